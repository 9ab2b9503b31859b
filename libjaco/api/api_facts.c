/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/api_facts.h"

#include <string.h>
#include <sys/resource.h>

#include "daemons/raftd/raftd.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/rules/group.h"

/* Add or replace a record in the call's own list of entries.  The census is not changed. */
static void api_facts_put(struct api_facts *facts, const char *key, uint64_t revision,
			  const struct jaco_desc *desc, const void *msg)
{
	struct jaco_view *view = (struct jaco_view *)facts->view;
	struct jaco_view_entry *entry = jaco_arena_alloc(facts->arena, sizeof(*entry));
	size_t at = jaco_view_lower(view, key);

	*entry = (struct jaco_view_entry){.key = jaco_arena_strdup(facts->arena, key),
					  .revision = revision,
					  .desc = desc,
					  .msg = msg};
	if (at == view->n || !jaco_str_eq(view->v[at]->key, key)) {
		view->v = jaco_arena_grow(facts->arena, view->v, &view->cap, view->n + 1,
					  sizeof(struct jaco_view_entry *));
		memmove(view->v + at + 1, view->v + at,
			(view->n++ - at) * sizeof(struct jaco_view_entry *));
	}
	view->v[at] = entry;
}

#define SPARE_ENTRIES 16 /* the usual number of revisions */

static struct jaco_view *api_facts_borrow(const struct jaco_view *census, struct jaco_arena *arena)
{
	struct jaco_view *view = jaco_arena_alloc(arena, sizeof(*view));

	*view = (struct jaco_view){
		.n = census->n, .cap = census->n + SPARE_ENTRIES, .revision = census->revision};
	view->v = jaco_arena_alloc_n(arena, view->cap, sizeof(struct jaco_view_entry *));
	if (view->n > 0)
		memcpy(view->v, census->v, view->n * sizeof(struct jaco_view_entry *));
	return view;
}

/* A record shows the level of a node only some time after its upgrade or downgrade. */
static uint32_t api_facts_get_level(struct raftd *raftd, const struct wire_node *node)
{
	const struct link_peer *peer = link_find(&raftd->link, node->host);

	if (jaco_str_eq(node->host, raftd->node.host))
		return raftd->node.knows;
	return peer && peer->knows >= 0 ? (uint32_t)peer->knows : node->knows;
}

static void api_facts_add_levels(struct api_facts *facts, struct raftd *raftd)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, "/node/", entry) {
		struct wire_node *node = jaco_arena_memdup(facts->arena, entry->msg, sizeof(*node));

		node->knows = api_facts_get_level(raftd, node);
		api_facts_put(facts, entry->key, entry->revision, entry->desc, node);
	}
}

int api_facts_add_revisions(struct api_facts *facts, struct store *store,
			    const char *deployment, struct jaco_err *err)
{
	struct jaco_arena *arena = facts->arena;
	const char *prefix = jaco_keys_revision(arena, jaco_arena_printf(arena, "%s/", deployment));
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_revision revision;
	uint64_t version;
	int rc;

	while ((rc = store_next(store, prefix, key, &wire_revision_desc, arena, &revision, &version,
				err)) > 0)
		api_facts_put(facts, key, version, &wire_revision_desc,
			      jaco_arena_memdup(arena, &revision, sizeof(revision)));
	return rc;
}

int api_facts_add_sealed(struct api_facts *facts, struct store *store, const char *key,
			 struct jaco_err *err)
{
	struct wire_sealed *record = jaco_arena_alloc(facts->arena, sizeof(*record));
	uint64_t version;
	int rc = store_get(store, key, &wire_sealed_desc, facts->arena, record, &version, err);

	if (rc > 0)
		api_facts_put(facts, key, version, &wire_sealed_desc, record);
	return JACO_MIN(rc, 0);
}

/* The units of raftd and proxyd have the same limit, and `jaco supervise` passes on its own. */
static uint64_t api_facts_count_descriptors(void)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) < 0 ? UINT64_MAX : limit.rlim_max;
}

static struct api_facts *api_facts_take_view(struct raftd *raftd, struct jaco_arena *arena,
					     struct jaco_err *err)
{
	struct store *store = &raftd->node.store;
	const struct jaco_view *census = census_view(&store->census, &store->machine, err);
	struct api_facts *facts = jaco_arena_alloc(arena, sizeof(*facts));

	if (!census)
		return NULL;
	census_observe(&store->census, &raftd->node.records);
	*facts = (struct api_facts){.view = api_facts_borrow(census, arena),
				    .arena = arena,
				    .config = &raftd->node.daemon->config,
				    .seal_key = raftd->seal_key,
				    .host = raftd->node.host,
				    .now_ms = (uint64_t)jaco_time_wall_ms(),
				    .descriptors = api_facts_count_descriptors()};
	api_facts_add_levels(facts, raftd);
	return facts;
}

/* The records of earlier releases lack deployment.sharers, so the others are searched. */
static int api_facts_add_group(struct api_facts *facts, struct store *store, const char *deployment,
			       struct jaco_err *err)
{
	struct wire_strs all = {.n = 0};

	wire_strs_add(&all, deployment, facts->arena);
	for (size_t i = 0; i < all.n; i++) {
		const struct wire_deployment *record =
			jaco_keys_find_deployment(facts->view, all.v[i]);
		struct wire_strs more = {.n = 0};

		if (record)
			more = jaco_group_list_sharers(facts->view, record, facts->arena);
		for (size_t k = 0; k < more.n; k++)
			wire_strs_add(&all, more.v[k], facts->arena);
		if (api_facts_add_revisions(facts, store, all.v[i], err) < 0)
			return jaco_err_pass(err);
	}
	facts->sharers = (struct wire_strs){all.v + 1, all.n - 1};
	return 0;
}

struct api_facts *api_facts_read(struct raftd *raftd, const char *deployment,
				 struct jaco_arena *arena, struct jaco_err *err)
{
	struct store *store = &raftd->node.store;
	struct api_facts *facts = api_facts_take_view(raftd, arena, err);

	if (!facts || census_check(&store->census, deployment, err) < 0)
		return NULL;
	if (deployment && api_facts_add_group(facts, store, deployment, err) < 0)
		return NULL;
	return facts;
}

struct api_facts *api_facts_salvage(struct raftd *raftd, const char *deployment,
				    struct jaco_arena *arena, struct jaco_err *err)
{
	struct api_facts *facts = api_facts_take_view(raftd, arena, err);

	if (facts)
		(void)api_facts_add_revisions(facts, &raftd->node.store, deployment,
					      &JACO_ERR_INIT);
	return facts;
}

void api_facts_add_look(struct api_facts *facts, const struct wire_places_seen *seen)
{
	const char *key = jaco_arena_printf(facts->arena, "/obs/node/%s/places", seen->node);
	const struct wire_obs_places *last = jaco_view_get(facts->view, key);
	struct wire_obs_places *report = jaco_arena_alloc(facts->arena, sizeof(*report));
	struct wire_obs_place *all;
	size_t n = 0;

	if (seen->places.n == 0 || !jaco_keys_find_node(facts->view, seen->node))
		return;
	if (last)
		*report = *last;
	all = jaco_arena_alloc_n(facts->arena, report->places.n + seen->places.n + 1, sizeof(*all));
	for (; n < seen->places.n; n++)
		all[n] = seen->places.v[n];
	for (size_t i = 0; i < report->places.n; i++)
		if (!JACO_FIND(all, seen->places.n, .place, report->places.v[i].place))
			all[n++] = report->places.v[i];
	JACO_SORT(all, n, place);
	report->places.v = all;
	report->places.n = n;
	api_facts_put(facts, key, 0, &wire_obs_places_desc, report);
}

void api_facts_add_volumes(struct api_facts *facts, const struct wire_volume_seen *row)
{
	if (row->seen)
		api_facts_put(facts,
			      jaco_arena_printf(facts->arena, "/obs/node/%s/volumes", row->node), 0,
			      &wire_obs_volumes_desc, row->seen);
}
