/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/data/expected.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/gate.h"
#include "libjaco/wire/txn.h"

#define CHANGES_MAX 32 /* in one transaction */

/* An older leader would not update the records when volumes are deleted or replaced. */
static bool expected_is_supported(const struct jaco_view *view)
{
	return !jaco_gate_find_old_node(view, JACO_FEATURE_EXPECTED_DATA);
}

static bool expected_is_full(const struct wire_txn *txn)
{
	return txn->puts.n + txn->deletes.n >= CHANGES_MAX;
}

static void expected_put(struct wire_txn *txn, const struct jaco_expected *one, int64_t now_ms,
			 struct jaco_arena *arena)
{
	const char *key =
		jaco_arena_printf(arena, "/expected/%s/%s", one->deployment->name, one->part);
	const struct jaco_view_entry *stored = jaco_view_entry(one->view, key);
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_expected next;

	if (!jaco_expected_update(one, (uint64_t)now_ms, arena, &next) ||
	    jaco_pack(&packed, &wire_expected_desc, &next, &ignored) < 0 ||
	    jaco_view_equals(stored, packed.data, packed.n))
		return;
	(void)jaco_txn_put(txn, arena, key, stored ? stored->revision : 0, &wire_expected_desc,
			   &next, NULL);
}

/* The record of a deleted deployment stays: its volumes or its backups do. */
static void expected_drop_unlisted(struct wire_txn *txn, const struct jaco_view *view,
				   const struct wire_deployment *deployment,
				   struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/expected/%s/", deployment->name);
	const struct jaco_view_entry *entry;
	struct jaco_expected one;

	JACO_VIEW_FOREACH(view, prefix, entry)
		if (!expected_is_full(txn) &&
		    !jaco_expected_find(view, deployment->name, entry->key + strlen(prefix), &one))
			jaco_txn_delete(txn, arena, entry->key, entry->revision);
}

bool expected_build(struct wire_txn *out, const struct jaco_view *view, int64_t now_ms,
		    struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;
	struct jaco_expected one;

	*out = (struct wire_txn){.has = 0};
	if (!expected_is_supported(view))
		return false;
	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *deployment = entry->msg;
		size_t before = out->puts.n + out->deletes.n;

		if (deployment->deleting || deployment->preview_of)
			continue;
		for (size_t at = 0;
		     !expected_is_full(out) && jaco_expected_next(view, deployment, &at, &one);)
			expected_put(out, &one, now_ms, arena);
		expected_drop_unlisted(out, view, deployment, arena);
		if (out->puts.n + out->deletes.n > before)
			jaco_txn_compare(out, arena, entry->key, entry->revision);
	}
	return out->puts.n + out->deletes.n > 0;
}

bool expected_is_missing(const struct jaco_view *view, const char *deployment, const char *job)
{
	struct jaco_expected one;
	const char *node;

	return jaco_str_starts(job, JACO_BACKUP_JOB) &&
	       jaco_expected_find(view, deployment, job + strlen(JACO_BACKUP_JOB), &one) &&
	       jaco_expected_check(&one, &node) == JACO_EXPECTED_MISSING;
}
