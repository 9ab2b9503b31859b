/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/expected.h"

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

static void expected_add_copy(struct jaco_copies *copies, const struct wire_piece *piece,
			      const struct wire_node *node)
{
	struct wire_copy copy = {.place = piece->place,
				 .node = node->host,
				 .node_id = node->raft_id,
				 .written = true};
	const struct wire_service *user;

	copy.users.v = jaco_arena_alloc_n(copies->arena, piece->writers.n + piece->readers.n + 1,
					  sizeof(*copy.users.v));
	for (size_t i = 0; (user = jaco_records_get_user(copies->deployment, piece, i)); i++)
		if (!user->job && !user->disposable && !jaco_records_has_copies(user) &&
		    (piece->writers.n > 0 || !jaco_copies_is_bound(copies, user->name)))
			copy.users.v[copy.users.n++] = user->name;
	(void)jaco_copies_add(copies, copy);
}

static bool expected_uses_any(const struct wire_deployment *deployment, const char *service,
			      const struct wire_strs *places)
{
	for (size_t i = 0; i < places->n; i++)
		if (jaco_records_is_user(jaco_records_piece(deployment, places->v[i]), service))
			return true;
	return false;
}

/* Does the switch take data away from @host?  The users on other nodes stay where they are. */
static bool expected_is_source(const struct jaco_copies *copies, const char *host,
			       const struct data_switch *change)
{
	for (const struct wire_copy *copy = copies->v; copy < copies->v + copies->n; copy++)
		if (jaco_str_eq(copy->node, host) && wire_dict_get(&change->places, copy->place))
			return true;
	return false;
}

static void expected_leave_rest(const struct jaco_copies *copies, struct wire_copy *copy,
				const struct wire_strs *places, const struct data_switch *change)
{
	struct wire_strs staying = {
		.v = jaco_arena_alloc_n(copies->arena, copy->users.n + 1, sizeof(*staying.v))};

	if (jaco_str_eq(copy->node, change->node) || jaco_copies_find_backup(copies, copy->place))
		return;
	if (jaco_copies_is_anonymous(copies, copy) &&
	    !expected_is_source(copies, copy->node, change))
		return;
	for (size_t i = 0; i < copy->users.n; i++)
		if (!expected_uses_any(copies->deployment, copy->users.v[i], places))
			staying.v[staying.n++] = copy->users.v[i];
	copy->users = staying;
}

int expected_switch(struct draft *txn, const struct api_facts *facts,
		    const struct wire_deployment *deployment, const struct data_switch *change,
		    struct jaco_err *err)
{
	struct wire_strs places = {.n = 0}, replaced = {.n = 0};
	const struct jaco_copies_member *member;
	struct jaco_copies copies;
	size_t n = 0;

	for (size_t i = 0; i < change->places.n; i++) {
		const struct wire_pair *one = &change->places.v[i];

		wire_strs_add(&places, one->value, txn->arena);
		if (!change->keeps_old && !jaco_str_eq(one->key, one->value))
			wire_strs_add(&replaced, one->key, txn->arena);
	}
	if (places.n == 0)
		return 0;
	copies = api_facts_get_copies(facts, deployment);
	member = jaco_copies_member(&copies, change->node);
	if (change->node && !member)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", change->node);
	for (size_t i = 0; change->leaves_rest && i < copies.n; i++)
		expected_leave_rest(&copies, &copies.v[i], &places, change);
	for (size_t i = 0; i < copies.n; i++) {
		struct wire_copy copy = copies.v[i];

		if (!jaco_path_is_below_any(copy.place, replaced.v, replaced.n) &&
		    !(member && jaco_path_is_below_any(copy.place, places.v, places.n)))
			copies.v[n++] = copy;
	}
	copies.n = n;
	for (size_t i = 0; member && i < deployment->pieces.n; i++)
		if (!deployment->pieces.v[i].disposable &&
		    wire_strs_has(&places, deployment->pieces.v[i].place))
			expected_add_copy(&copies, &deployment->pieces.v[i], member->node);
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
		bool is_stranded = replica->generations.n > 0 &&
				   expected_uses_any(copies->deployment, replica->service, places);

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
