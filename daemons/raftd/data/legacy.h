/* SPDX-License-Identifier: Apache-2.0
 *
 * legacy.h - writes data in the form that older members and commands read.
 *
 * They know /volume/<deployment>/<volume>, and take the engine name of a volume from the revision.
 * So while a member has an older version, each switch also makes a revision for each of its users.
 * libjaco/rules/data_legacy.c reads that form. */
#pragma once

#include "daemons/raftd/request/api_facts.h"
#include "daemons/raftd/store/draft.h"
#include "libjaco/rules/data.h"

/* False from the first record in /data/ on, since no older version can join then. */
bool legacy_is_needed(const struct jaco_view *view);

/* The deployments, also deleted ones, whose records can be converted now. */
struct wire_strs legacy_list_due(const struct api_facts *facts);

/* Remove from @data the switches that an older version has recorded, but never used.  @manifest is
 * the current one of their deployment, or NULL. */
void legacy_drop_ignored(struct jaco_data *data, const struct jaco_manifest *manifest);

/* Make @data the older records of @deployment. */
void legacy_put(struct draft *txn, const struct api_facts *facts,
		const struct wire_deployment *deployment, const struct jaco_data *data);

/* Give @deployment a revision with the copies of @manifest, which replaces the containers of
 * @users.  @who and @why are for the history.  Errors: the revision does not load. */
int legacy_revise(struct draft *txn, const struct api_facts *facts,
		  struct wire_deployment *deployment, const struct jaco_manifest *manifest,
		  const struct wire_strs *users, const char *who, const char *why,
		  struct jaco_err *err);

/* Does legacy_answer() apply to @key? */
bool legacy_completes(const char *key);

/* Complete the answer @entry to kv.get, whose value may be missing.  Commands find the current
 * copies in the current revision, and older ones look for a record in /volume/. */
void legacy_answer(const struct jaco_view *view, struct wire_entry *entry, bool is_remote,
		   struct jaco_arena *arena);
