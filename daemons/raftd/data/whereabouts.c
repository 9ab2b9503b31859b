/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/whereabouts.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/subview.h"

struct whereabouts {
	struct raftd *raftd;
	struct jaco_arena *arena;
	struct jaco_view *view;
};

static void whereabouts_add(const struct whereabouts *all, const char *key, uint64_t revision,
			    const struct jaco_desc *desc, const void *msg)
{
	struct jaco_view_entry *entry = jaco_arena_alloc(all->arena, sizeof(*entry));
	struct jaco_view *view = all->view;

	*entry = (struct jaco_view_entry){.key = jaco_arena_strdup(all->arena, key),
					  .revision = revision,
					  .desc = desc,
					  .msg = msg};
	*JACO_ARENA_APPEND(all->arena, view->v, view->n) = entry;
}

static int whereabouts_add_stored(const struct whereabouts *all, const char *prefix,
				  const struct jaco_desc *desc, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	uint64_t revision;

	for (;;) {
		void *msg = jaco_arena_alloc(all->arena, desc->size);
		int rc = store_next(&all->raftd->node.store, prefix, key, desc, all->arena, msg,
				    &revision, err);

		if (rc <= 0)
			return rc;
		whereabouts_add(all, key, revision, desc, msg);
	}
}

/* Returns the message, which the view shares; NULL if there is none. */
static void *whereabouts_add_observed(const struct whereabouts *all, const char *key,
				      const struct jaco_desc *desc)
{
	const struct record *record = records_find(&all->raftd->node.records, key);
	void *msg = jaco_arena_alloc(all->arena, desc->size);

	if (!record ||
	    jaco_unpack(desc, record->value.data, record->value.n, all->arena, msg, NULL) < 0)
		return NULL;
	whereabouts_add(all, key, 0, desc, msg);
	return msg;
}

static void whereabouts_overlay(struct wire_obs_places *report, const struct wire_places_seen *seen,
				struct jaco_arena *arena)
{
	struct wire_obs_place *all =
		jaco_arena_alloc_n(arena, report->places.n + seen->places.n + 1, sizeof(*all));
	size_t n = 0;

	for (; n < seen->places.n; n++)
		all[n] = seen->places.v[n];
	for (size_t i = 0; i < report->places.n; i++) {
		size_t k = 0;

		while (k < seen->places.n && !jaco_str_eq(all[k].place, report->places.v[i].place))
			k++;
		if (k == seen->places.n)
			all[n++] = report->places.v[i];
	}
	JACO_SORT(all, n, place);
	report->places.v = all;
	report->places.n = n;
}

static void whereabouts_add_reports(const struct whereabouts *all, const char *host,
				    const struct wire_apply *req)
{
	struct jaco_arena *arena = all->arena;
	const char *key = jaco_arena_printf(arena, "/obs/node/%s/places", host);
	struct wire_obs_places *places = whereabouts_add_observed(all, key, &wire_obs_places_desc);

	if (!places) {
		places = jaco_arena_alloc(arena, sizeof(*places));
		whereabouts_add(all, key, 0, &wire_obs_places_desc, places);
	}
	for (size_t i = 0; req && i < req->seen.n; i++)
		if (jaco_str_eq(req->seen.v[i].node, host))
			whereabouts_overlay(places, &req->seen.v[i], arena);
	(void)whereabouts_add_observed(all, jaco_arena_printf(arena, "/obs/node/%s/volumes", host),
				       &wire_obs_volumes_desc);
	(void)whereabouts_add_observed(all, jaco_arena_printf(arena, "/obs/node/%s/liveness", host),
				       &wire_obs_liveness_desc);
}

static void whereabouts_add_container(const struct whereabouts *all,
				      const struct wire_replica *replica)
{
	size_t n = replica->generations.n;

	if (n > 0)
		(void)whereabouts_add_observed(
			all,
			jaco_arena_printf(all->arena, "/obs/replica/%s@%s", replica->id,
					  replica->generations.v[n - 1].host),
			&wire_obs_replica_desc);
}

int whereabouts_read(struct raftd *raftd, const struct wire_deployment *deployment,
		     const struct wire_apply *req, struct jaco_arena *arena,
		     struct jaco_copies *out, struct jaco_err *err)
{
	static const struct {
		const char *space;
		const struct jaco_desc *desc;
	} spaces[] = {{"counter", &wire_counter_desc},
		      {"expected", &wire_expected_desc},
		      {"replica", &wire_replica_desc},
		      {"volume", &wire_kept_volume_desc}};
	struct jaco_view *view = jaco_arena_alloc(arena, sizeof(*view));
	struct whereabouts all = {raftd, arena, view};
	int rc = whereabouts_add_stored(&all, jaco_keys_node(arena, ""), &wire_node_desc, err);

	for (size_t i = 0; rc >= 0 && i < JACO_ARRAY_SIZE(spaces); i++)
		rc = whereabouts_add_stored(
			&all,
			jaco_arena_printf(arena, "/%s/%s/", spaces[i].space, deployment->name),
			spaces[i].desc, err);
	if (rc < 0)
		return rc;
	for (size_t i = 0, n = view->n; i < n; i++)
		if (view->v[i]->desc == &wire_node_desc)
			whereabouts_add_reports(
				&all, ((const struct wire_node *)view->v[i]->msg)->host, req);
		else if (view->v[i]->desc == &wire_replica_desc)
			whereabouts_add_container(&all, view->v[i]->msg);
	if (view->n > 1)
		qsort(view->v, view->n, sizeof(*view->v), jaco_subview_compare);
	*out = jaco_copies_read(view, deployment, arena);
	jaco_copies_read_members(out);
	return 0;
}
