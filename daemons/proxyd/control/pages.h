/* SPDX-License-Identifier: Apache-2.0
 *
 * pages.h - stores one copy of each deployment's error pages, shared by all route tables. */
#pragma once

#include "daemons/proxyd/decide/page.h"
#include "libjaco/daemon/view.h"

#define PAGES_SLOTS 256

struct page_store {
	uint64_t generation;
	struct page_set *slots[PAGES_SLOTS]; /* by deployment */
};

/* Load the pages in @view for the table of @generation. */
void pages_follow(struct page_store *store, const struct jaco_view *view, uint64_t generation);

/* The pages of @deployment for the latest table, or NULL. */
const struct pages *pages_find(const struct page_store *store, const char *deployment);

/* Release the pages that only tables before @generation used; UINT64_MAX: all pages. */
void pages_prune(struct page_store *store, uint64_t generation);
