/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/data/expected.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/expected.h"
#include "libjaco/wire/records.h"

static void expected_write(struct draft *txn, const struct jaco_view *view,
			   const struct wire_expected *record)
{
	const char *key =
		jaco_arena_printf(txn->arena, "/expected/%s/%s", record->deployment, record->part);
	const struct jaco_view_entry *stored = jaco_view_entry(view, key);

	if (stored || record->copies.n > 0)
		draft_replace(txn, key, stored ? stored->revision : 0, &wire_expected_desc, record);
}

/* Write @copies, in which a person has decided about @places. */
static void expected_accept(struct draft *txn, const struct jaco_copies *copies,
			    const struct wire_strs *places, uint64_t now_ms)
{
	struct wire_expected record = jaco_copies_record(copies);
	struct jaco_expected one;

	expected_write(txn, copies->view, &record);
	for (size_t at = 0; jaco_expected_next(copies->view, copies->deployment, &at, &one);) {
		bool is_affected = false;

		for (size_t i = 0; i < one.job->job->data.n; i++)
			is_affected |= jaco_path_is_below_any(one.job->job->data.v[i], places->v,
							      places->n);
		if (!one.record || !is_affected)
			continue;
		record = *one.record;
		record.data.n = 0; /* @copies has taken those entries over */
		record.deleted = 0;
		record.accepted = now_ms;
		expected_write(txn, copies->view, &record);
	}
}

/* --- a switch --- */

const char *expected_find_node(const struct jaco_view *view, const char *deployment,
			       const char *place)
{
	const struct wire_expected *record =
		jaco_view_getf(view, "/expected/%s/" JACO_COPIES_PART, deployment);

	for (size_t i = 0; record && i < record->copies.n; i++)
		if (record->copies.v[i].written && jaco_str_eq(record->copies.v[i].place, place))
			return record->copies.v[i].node;
	return NULL;
}

int expected_switch(struct draft *txn, const struct api_facts *facts,
		    const struct wire_deployment *deployment, const struct jaco_switch *change,
		    struct jaco_err *err)
{
	struct jaco_copies copies;
	struct wire_strs places;

	if (change->places.n == 0)
		return 0;
	copies = api_facts_get_copies(facts, deployment);
	if (change->node && !jaco_copies_member(&copies, change->node))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", change->node);
	places = jaco_switch_copies(&copies, change);
	expected_accept(txn, &copies, &places, facts->now_ms);
	return 0;
}

/* Host directories are not deleted, so they stay expected. */
void expected_delete_volumes(struct draft *txn, const struct api_facts *facts,
			     const char *deployment)
{
	const char *prefix = jaco_arena_printf(txn->arena, "/expected/%s/", deployment);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		struct wire_expected record =
			*(struct wire_expected *)jaco_view_copy(entry, txn->arena);
		size_t n = 0;

		if (record.directory || (record.data.n > 0 && record.data.v[0].name[0] == '/'))
			continue;
		for (size_t i = 0; i < record.copies.n; i++)
			if (*record.copies.v[i].place == '/')
				record.copies.v[n++] = record.copies.v[i];
		record.copies.n = n;
		record.data.n = 0;
		record.accepted = 0;
		if (record.saved >= record.deleted)
			record.deleted = facts->now_ms;
		if (n == 0 && jaco_str_eq(record.part, JACO_COPIES_PART))
			draft_delete(txn, entry->key);
		else
			draft_replace(txn, entry->key, entry->revision, entry->desc, &record);
	}
}

/* --- deploy.start_empty --- */

/* A replica waits for the node that has its data, even after its removal.  Drop such replicas, and
 * schedd places new ones. */
static void expected_drop_stranded(struct draft *txn, const struct jaco_copies *copies,
				   const struct wire_strs *places)
{
	const char *prefix = jaco_copies_replicas(copies, NULL);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(copies->view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;
		bool is_stranded =
			replica->generations.n > 0 &&
			jaco_switch_uses_any(copies->deployment, replica->service, places);

		for (size_t i = 0; i < replica->generations.n; i++)
			is_stranded &= !jaco_copies_member(copies, replica->generations.v[i].host);
		if (is_stranded)
			draft_delete(txn, entry->key);
	}
}

int expected_start_empty(struct draft *txn, const struct api_facts *facts,
			 const struct wire_deployment *deployment, const char *name,
			 struct jaco_err *err)
{
	struct jaco_copies copies = api_facts_get_copies(facts, deployment);
	struct wire_strs places = {.n = 0};
	struct jaco_expected part;
	struct wire_copy *kept;
	size_t n = 0;

	places.v = jaco_arena_alloc_n(facts->arena, copies.n + 1, sizeof(*places.v));
	kept = jaco_arena_alloc_n(facts->arena, copies.n + 1, sizeof(*kept));
	for (size_t i = 0; i < copies.n; i++)
		if (jaco_copies_is_meant(&copies, &copies.v[i], name) &&
		    jaco_copies_check(&copies, &copies.v[i]) != JACO_COPY_PRESENT)
			places.v[places.n++] = copies.v[i].place;
		else
			kept[n++] = copies.v[i];
	copies.v = kept;
	copies.n = n;
	expected_drop_stranded(txn, &copies, &places);
	for (size_t at = 0;
	     places.n == 0 && jaco_expected_next(copies.view, deployment, &at, &part);)
		if (jaco_str_eq(part.part, name))
			places = part.job->job->data;
	if (places.n == 0)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "no data of %s/%s is missing",
				    deployment->name, name);
	expected_accept(txn, &copies, &places, facts->now_ms);
	return 0;
}
