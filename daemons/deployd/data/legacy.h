/* SPDX-License-Identifier: Apache-2.0
 *
 * legacy.h - helps to convert /volume/<deployment>/<volume>, in which earlier releases stored the
 * current copies.  libjaco/rules/data_legacy.c reads that form. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/rules/data.h"

/* The deployments, also deleted ones, whose records are not converted yet. */
struct wire_strs legacy_list_due(const struct api_facts *facts);

/* Remove from @data the switches that an older version has recorded, but never used.  @manifest is
 * the current one of their deployment, or NULL. */
void legacy_drop_ignored(struct jaco_data *data, const struct jaco_manifest *manifest);

/* Delete the older records of @deployment. */
void legacy_delete(struct draft *txn, const struct api_facts *facts, const char *deployment);
