/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/data/expected.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/gate.h"
#include "libjaco/wire/txn.h"

#define CHANGES_MAX  32           /* in one transaction */
#define BYTES_MAX    (256u << 10) /* after which it takes no more */

static bool expected_is_full(const struct wire_txn *txn)
{
	size_t bytes = 0;

	for (size_t i = 0; i < txn->puts.n; i++)
		bytes += txn->puts.v[i].value.n;
	return txn->puts.n + txn->deletes.n >= CHANGES_MAX || bytes > BYTES_MAX;
}

/* Returns whether @record is stored already. */
static bool expected_put(struct wire_txn *txn, const struct jaco_view *view,
			 const struct wire_expected *record, struct jaco_arena *arena)
{
	const char *key =
		jaco_arena_printf(arena, "/expected/%s/%s", record->deployment, record->part);
	const struct jaco_view_entry *stored = jaco_view_entry(view, key);
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_BOUND(JACO_VALUE_MAX - BYTES_MAX);

	if (expected_is_full(txn) || jaco_pack(&packed, &wire_expected_desc, record, NULL) < 0)
		return false;
	if (jaco_view_equals(stored, packed.data, packed.n))
		return true;
	(void)jaco_txn_put(txn, arena, key, stored ? stored->revision : 0, &wire_expected_desc,
			   record, NULL);
	return false;
}

/* The record of a deleted deployment stays: its volumes or its backups do. */
static void expected_drop_unlisted(struct wire_txn *txn, const struct jaco_view *view,
				   const struct wire_deployment *deployment, bool has_copies,
				   struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/expected/%s/", deployment->name);
	const struct jaco_view_entry *entry;
	struct jaco_expected one;

	JACO_VIEW_FOREACH(view, prefix, entry)
		if (!expected_is_full(txn) &&
		    !(has_copies && jaco_str_eq(entry->key + strlen(prefix), JACO_COPIES_PART)) &&
		    !jaco_expected_find(view, deployment->name, entry->key + strlen(prefix), &one))
			jaco_txn_delete(txn, arena, entry->key, entry->revision);
}

/* Convert counter.home, where earlier releases keep @homes, which are stored.  While a member has
 * such a release, it may become the leader, so both forms stay the same. */
static void expected_convert_counters(struct wire_txn *txn, const struct jaco_view *view,
				      const char *deployment, const struct wire_dict *homes,
				      struct jaco_arena *arena)
{
	bool is_mixed = homes->n > 0 && jaco_gate_require(view, "", NULL) < 0;

	for (size_t i = 0; i < homes->n && !expected_is_full(txn); i++) {
		const char *key = jaco_keys_counter(
			arena, jaco_arena_printf(arena, "%s/%s", deployment, homes->v[i].key));
		const struct jaco_view_entry *stored = jaco_view_entry(view, key);
		const char *home = is_mixed ? homes->v[i].value : NULL;
		struct wire_counter counter = {.next = 0};

		if (stored)
			counter = *(const struct wire_counter *)stored->msg;
		if (jaco_str_eq(counter.home, home))
			continue;
		counter.home = home;
		(void)jaco_txn_put(txn, arena, key, stored ? stored->revision : 0,
				   &wire_counter_desc, &counter, NULL);
	}
}

/* A preview's data is not protected, so its record learns no copies. */
static void expected_put_all(struct wire_txn *txn, const struct jaco_view *view,
			     const struct wire_deployment *deployment, struct jaco_arena *arena)
{
	struct jaco_copies copies = jaco_copies_read(view, deployment, arena);
	struct wire_expected record;
	struct jaco_expected one;
	bool has_record;

	if (!deployment->preview_of)
		jaco_copies_update(&copies);
	jaco_copies_update_homes(&copies);
	record = jaco_copies_record(&copies);
	has_record = copies.n + copies.homes.n > 0;
	if (has_record && expected_put(txn, view, &record, arena))
		expected_convert_counters(txn, view, deployment->name, &copies.homes, arena);
	if (deployment->preview_of)
		return;
	for (size_t at = 0; jaco_expected_next(view, deployment, &at, &one);)
		if (jaco_expected_update(&one, &copies, &record))
			(void)expected_put(txn, view, &record, arena);
	expected_drop_unlisted(txn, view, deployment, has_record, arena);
}

/* A later deployment of that name reads only the copies. */
static void expected_drop_homes(struct wire_txn *txn, const struct jaco_view *view,
				const char *deployment, struct jaco_arena *arena)
{
	const char *key = jaco_keys_expected(
		arena, jaco_arena_printf(arena, "%s/" JACO_COPIES_PART, deployment));
	const struct jaco_view_entry *stored = jaco_view_entry(view, key);
	const struct wire_expected *record = stored ? stored->msg : NULL;

	if (record && record->copies.n == 0 && !expected_is_full(txn))
		jaco_txn_delete(txn, arena, key, stored->revision);
}

bool expected_build(struct wire_txn *out, const struct jaco_view *view, struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	*out = (struct wire_txn){.has = 0};
	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *deployment = entry->msg;
		size_t before = out->puts.n + out->deletes.n;

		if (deployment->deleting)
			expected_drop_homes(out, view, deployment->name, arena);
		else
			expected_put_all(out, view, deployment, arena);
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
	       jaco_expected_check(&one, &node) == JACO_COPY_MISSING;
}

bool expected_is_offered(const struct jaco_view *view, const char *deployment, const char *job)
{
	struct jaco_expected one;

	return jaco_str_starts(job, JACO_BACKUP_JOB) &&
	       jaco_expected_find(view, deployment, job + strlen(JACO_BACKUP_JOB), &one) &&
	       jaco_expected_is_offered(one.record);
}
