/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/cluster/parts.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/subview.h"

struct update {
	struct parts *parts;
	const struct parts_input *in;
	struct jaco_err *err;
	bool has_changed, has_failed;
};

static void parts_retire(struct parts *parts, struct zone_table *take_table)
{
	if (!take_table)
		return;
	parts->replaced = jaco_grow(parts->replaced, &parts->cap_replaced, parts->n_replaced + 1,
				    sizeof(struct zone_table *));
	parts->replaced[parts->n_replaced++] = take_table;
}

static void parts_free_replaced(struct parts *parts)
{
	while (parts->n_replaced > 0)
		zone_table_free(parts->replaced[--parts->n_replaced]);
}

static void parts_set_table(struct parts *parts, struct part *part, struct zone_table *take_table)
{
	parts_retire(parts, part->table);
	part->table = take_table;
	if (take_table)
		jaco_strmap_put(&parts->directory.tables, part->deployment, take_table);
	else
		(void)jaco_strmap_remove(&parts->directory.tables, part->deployment);
}

static void parts_remove(struct parts *parts, struct part *part)
{
	parts->is_common_stale |= part->is_common;
	parts_set_table(parts, part, NULL);
	(void)jaco_strmap_remove(&parts->by_name, part->deployment);
	LIST_REMOVE(part, link);
	scopes_memory_fini(&part->memory);
	jaco_arena_fini(&part->arena);
	jaco_free(part);
}

static struct part *parts_get(struct parts *parts, const char *deployment)
{
	struct part *part = jaco_strmap_find(&parts->by_name, deployment);

	if (part)
		return part;
	part = jaco_alloc(sizeof(*part));
	(void)jaco_str_copy(part->deployment, sizeof(part->deployment), deployment);
	jaco_strmap_put(&parts->by_name, part->deployment, part);
	LIST_INSERT_HEAD(&parts->list, part, link);
	return part;
}

static void parts_read(const struct parts_input *in, struct part *part, struct jaco_arena *arena,
		       struct scopes *out)
{
	struct jaco_view own;

	jaco_subview_of(&own, in->view, part->deployment, arena);
	scopes_read(&own, in->host, in->now_ms, &part->memory, arena, out);
}

static void parts_copy_lists(struct part *part, const struct scopes *scopes)
{
	struct jaco_arena *arena = &part->arena;
	size_t listeners_bytes = scopes->n_listeners * sizeof(*part->listeners);

	jaco_arena_fini(arena);
	*arena = jaco_arena_sized(listeners_bytes + scopes->n_listeners * (JACO_NAME_MAX + 1) + 32);
	part->n_listeners = scopes->n_listeners;
	part->listeners = jaco_arena_memdup(arena, scopes->listeners, listeners_bytes);
	for (size_t i = 0; i < part->n_listeners; i++) {
		part->listeners[i].deployment = part->deployment;
		part->listeners[i].network = jaco_arena_strdup(arena, scopes->listeners[i].network);
	}
	part->n_draining = scopes->n_draining;
	part->draining = jaco_arena_memdup(arena, scopes->draining,
					   part->n_draining * sizeof(*part->draining));
	for (size_t i = 0; i < part->n_draining; i++)
		part->draining[i].replica = jaco_arena_strdup(arena, scopes->draining[i].replica);
}

static struct zone_table_spec parts_spec(const struct update *u, const struct zone_spec *scopes,
					 size_t n)
{
	return (struct zone_table_spec){.scopes = scopes,
					.n_scopes = n,
					.alias_zone = u->in->alias_zone,
					.pool = u->in->pool,
					.n_pool = u->in->n_pool,
					.serial = u->parts->serial + 1,
					.directory = &u->parts->directory};
}

/* NULL: it has failed. */
static struct zone_table *parts_build(struct update *u, const struct zone_table_spec *spec)
{
	struct zone_table *table = NULL;
	struct jaco_err err = JACO_ERR_INIT;

	u->parts->n_built++;
	if (zone_table_build(spec, &table, &err) == 0)
		return table;
	u->has_failed = true;
	*u->err = err;
	return NULL;
}

static void parts_update_table(struct update *u, struct part *part, const struct scopes *scopes)
{
	struct zone_table_spec spec = parts_spec(u, scopes->scopes, scopes->n_scopes);
	bool is_common = !zone_table_is_separable(&spec);
	struct zone_table *table = NULL;

	if (!u->in->is_forced && is_common == part->is_common &&
	    memcmp(part->digest, scopes->digest, sizeof(part->digest)) == 0)
		return;
	u->has_changed = true;
	if (!is_common)
		table = parts_build(u, &spec);
	if (!is_common && !table)
		return;
	u->parts->is_common_stale |= is_common || part->is_common;
	part->is_common = is_common;
	parts_set_table(u->parts, part, table);
	memcpy(part->digest, scopes->digest, sizeof(part->digest));
}

static void parts_update_one(struct update *u, const char *deployment)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct part *part = parts_get(u->parts, deployment);
	struct scopes scopes;

	if (part->round == u->parts->round)
		return;
	part->round = u->parts->round;
	parts_read(u->in, part, &arena, &scopes);
	part->hold_until_ms = scopes.hold_ms ? u->in->now_ms + scopes.hold_ms : 0;
	parts_copy_lists(part, &scopes);
	parts_update_table(u, part, &scopes);
}

/* A deployment that has no record of any kind left is forgotten. */
static void parts_update_all(struct update *u)
{
	char buffer[JACO_DEPLOYMENT_MAX + 1], last[JACO_DEPLOYMENT_MAX + 1] = "";
	struct parts *parts = u->parts;
	struct part *part, *next;

	for (size_t i = 0; i < u->in->view->n; i++) {
		const char *owner = jaco_view_owner(u->in->view->v[i], buffer);

		if (owner && strcmp(owner, last) != 0 && jaco_str_copy(last, sizeof(last), owner))
			parts_update_one(u, last);
	}
	for (part = LIST_FIRST(&parts->list); part; part = next) {
		next = LIST_NEXT(part, link);
		if (part->round == parts->round)
			continue;
		parts_remove(parts, part);
		u->has_changed = true;
	}
}

static void parts_update_common(struct update *u)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct parts *parts = u->parts;
	struct zone_spec *all = NULL;
	struct zone_table_spec spec;
	struct zone_table *table;
	struct part *part;
	size_t n = 0;

	LIST_FOREACH(part, &parts->list, link) {
		struct scopes scopes;

		if (!part->is_common)
			continue;
		parts_read(u->in, part, &arena, &scopes);
		for (size_t i = 0; i < scopes.n_scopes; i++) {
			all = jaco_arena_append(&arena, all, n, sizeof(*all));
			all[n++] = scopes.scopes[i];
		}
	}
	spec = parts_spec(u, all, n);
	table = parts_build(u, &spec);
	if (!table)
		return;
	parts_retire(parts, parts->common);
	parts->directory.common = parts->common = table;
	parts->is_common_stale = false;
	u->has_changed = true;
}

int parts_update(struct parts *parts, const struct jaco_changes *changes,
		 const struct parts_input *in, struct jaco_err *err)
{
	struct update u = {.parts = parts, .in = in, .err = err};

	parts_free_replaced(parts);
	parts->round++;
	if (changes->is_all || in->is_forced)
		parts_update_all(&u);
	for (size_t i = 0; i < changes->n; i++)
		parts_update_one(&u, changes->v[i]);
	if (parts->is_common_stale || !parts->common || in->is_forced)
		parts_update_common(&u);
	parts->serial += u.has_changed;
	return u.has_failed ? jaco_err_pass(err) : u.has_changed;
}

const struct zone *parts_find_zone(const struct parts *parts, const struct part *part,
				   const char *network)
{
	const struct zone_table *table = part->is_common ? parts->common : part->table;

	return table ? zone_table_find(table, part->deployment, network) : NULL;
}

void parts_fini(struct parts *parts)
{
	for (struct part *part = LIST_FIRST(&parts->list), *next; part; part = next) {
		next = LIST_NEXT(part, link);
		parts_remove(parts, part);
	}
	parts_free_replaced(parts);
	zone_table_free(parts->common);
	jaco_free(parts->replaced);
	jaco_strmap_fini(&parts->by_name);
	jaco_strmap_fini(&parts->directory.tables);
	*parts = (struct parts){.round = 0};
}
