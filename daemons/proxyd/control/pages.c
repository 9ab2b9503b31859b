/* SPDX-License-Identifier: Apache-2.0
 *
 * pages.c - see pages.h. */
#include "daemons/proxyd/control/pages.h"

#include <string.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/wire/wire.h"

/* Immutable: a new revision of the record gets a new set. */
struct page_set {
	struct page_set *next;
	char *deployment;
	uint64_t revision;   /* of the record */
	uint64_t generation; /* of the last table that uses it */
	struct pages pages;
};

static size_t pages_slot_of(const char *deployment)
{
	return jaco_hash_text(JACO_HASH_START, deployment) % PAGES_SLOTS;
}

static struct page_set *page_set_new(const struct wire_route *route, uint64_t revision)
{
	struct page_set *set = jaco_alloc(sizeof(*set));

	set->deployment = jaco_strdup(route->deployment);
	set->revision = revision;
	for (size_t i = 0; i < route->error_pages.n; i++) {
		const struct wire_error_page *page = &route->error_pages.v[i];
		enum page_kind kind = page_kind(page->name);

		/* answer.h detects HTML by the first character */
		if (kind != PAGE_KINDS && !set->pages.text[kind])
			set->pages.text[kind] =
				jaco_strdup(page->text + strspn(page->text, " \t\r\n"));
	}
	return set;
}

static void page_set_free(struct page_set *set)
{
	for (int kind = 0; kind < PAGE_KINDS; kind++)
		jaco_free((char *)set->pages.text[kind]);
	jaco_free(set->deployment);
	jaco_free(set);
}

void pages_follow(struct page_store *store, const struct jaco_view *view, uint64_t generation)
{
	const struct jaco_view_entry *entry;

	store->generation = generation;
	JACO_VIEW_FOREACH(view, "/route/", entry) {
		const struct wire_route *route = entry->msg;
		struct page_set **slot, *set;

		if (!route->error_pages.n)
			continue;
		slot = &store->slots[pages_slot_of(route->deployment)];
		for (set = *slot; set; set = set->next)
			if (set->revision == entry->revision &&
			    strcmp(set->deployment, route->deployment) == 0)
				break;
		if (!set) {
			set = page_set_new(route, entry->revision);
			set->next = *slot;
			*slot = set;
		}
		set->generation = generation;
	}
}

const struct pages *pages_find(const struct page_store *store, const char *deployment)
{
	for (struct page_set *set = store->slots[pages_slot_of(deployment)]; set; set = set->next)
		if (set->generation == store->generation &&
		    strcmp(set->deployment, deployment) == 0)
			return &set->pages;
	return NULL;
}

void pages_prune(struct page_store *store, uint64_t generation)
{
	for (size_t i = 0; i < PAGES_SLOTS; i++)
		for (struct page_set **at = &store->slots[i]; *at;) {
			struct page_set *set = *at;

			if (set->generation >= generation) {
				at = &set->next;
				continue;
			}
			*at = set->next;
			page_set_free(set);
		}
}
