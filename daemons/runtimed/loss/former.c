/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/loss/former.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/operation/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/former.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"

struct former_mounts {
	struct jaco_arena arena;
	struct jaco_strings places;
	struct copier_spec spec;
};

/* The record of volume @index; NULL if that names no node.  It outlives its deployment. */
static const struct wire_data *former_read_record(const struct runtimed *rt,
						  const struct wire_operation *takeover,
						  size_t index, struct jaco_arena *arena)
{
	const struct wire_operation_volume *one = &takeover->volumes.v[index];
	struct jaco_data data = jaco_data_read_named(rt->view, takeover->deployment, arena);
	const struct wire_data *record = jaco_data_trace(&data, one->from, one->name);

	return record && record->node ? record : NULL;
}

/* A directory has the same path on every node, so the data in use may come back to it. */
static bool former_is_current(const struct runtimed *rt, const struct wire_operation *takeover,
			      size_t index, struct jaco_arena *arena)
{
	const struct wire_data *current = former_read_record(rt, takeover, index, arena);

	return current && jaco_str_eq(current->node, rt->daemon->host) &&
	       jaco_str_eq(current->place, jaco_former_find(rt->view, takeover, index, arena));
}

/* Until a container has stopped, or an operation has ended. */
static bool former_is_busy(const struct runtimed *rt, const struct wire_operation *takeover,
			   size_t index, struct jaco_arena *arena)
{
	struct wire_operation_volume old = {
		.from = jaco_former_find(rt->view, takeover, index, arena)};
	struct wire_operation users = {.deployment = takeover->deployment, .volumes = {&old, 1}};
	const struct slot *slot;

	JACO_VIEW_FOREACH_RECORD(rt->view, "/operation/", wire_operation, other)
		if (jaco_operation_is_pending(other) &&
		    jaco_str_eq(other->node, rt->daemon->host) &&
		    JACO_FIND(other->volumes.v, other->volumes.n, .from, old.from))
			return true;
	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot_may_run(slot) && operation_is_used_by(&users, slot))
			return true;
	return false;
}

int former_check(const struct runtimed *rt, const struct wire_operation *takeover,
		 struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *host = rt->daemon->host;

	if (!rt->view->is_current || !rt->is_engine_up ||
	    !jaco_liveness_topic(rt->view, host, "volumes"))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not ready yet", host);
	if (!takeover || !jaco_str_eq(takeover->from_node, host) ||
	    !jaco_former_exists(rt->view, takeover, &arena))
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s no longer has the old copy",
				    host);
	for (size_t i = 0; i < takeover->volumes.n; i++) {
		if (former_is_current(rt, takeover, i, &arena))
			return jaco_err_set(err, JACO_CONFLICT,
					    "the old copy on %s is the current data again", host);
		if (former_is_busy(rt, takeover, i, &arena))
			return jaco_err_set(err, JACO_UNAVAILABLE,
					    "the old copy on %s is still in use", host);
	}
	return 0;
}

const char *former_find_successor(const struct runtimed *rt, const struct wire_operation *takeover)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *node = NULL;

	for (size_t i = 0; i < takeover->volumes.n; i++) {
		const struct wire_data *current = former_read_record(rt, takeover, i, &arena);

		if (!current || (node && !jaco_str_eq(node, current->node)))
			return NULL;
		node = current->node;
	}
	return node && !jaco_liveness_is_lost(rt->view, node) ? node : NULL;
}

/* Of a directory, the parent is mounted: the engine would create a missing one. */
static void former_mount(struct former_mounts *mounts, const char *name, const char *place,
			 const char *kept)
{
	struct jaco_arena *arena = &mounts->arena;
	const char *slash = strrchr(place, '/');
	size_t n = slash ? (size_t)(slash + 1 - place) : strlen(place);
	char *label = jaco_arena_strdup(arena, name);

	for (char *at = label; (at = strchr(at, '/'));)
		*at = '-';
	jaco_strings_add(arena, &mounts->places, jaco_arena_strndup(arena, place, n));
	jaco_strings_add(arena, &mounts->spec.args, label);
	jaco_strings_add(arena, &mounts->spec.args, slash ? place + n : ".");
	jaco_strings_add(arena, &mounts->spec.args, slash ? kept + n : ".");
}

static void former_mount_old(struct former_mounts *mounts, const struct runtimed *rt,
			     const struct wire_operation *takeover, size_t index)
{
	const struct wire_operation_volume *one = &takeover->volumes.v[index];

	former_mount(mounts, one->name, jaco_former_find(rt->view, takeover, index, &mounts->arena),
		     jaco_operation_previous(takeover, one, &mounts->arena));
}

/* Releases @mounts. */
static struct copier *former_begin(struct former_mounts *mounts, struct runtimed *rt,
				   const struct wire_operation *takeover,
				   const struct copier_ops *ops, void *ctx)
{
	struct copier *copier;

	for (size_t i = 0; i < takeover->volumes.n; i++) {
		const struct wire_data *current =
			former_read_record(rt, takeover, i, &mounts->arena);
		struct wire_operation_volume one = {.from = current ? current->place : ""};

		mounts->spec.has_host_users |=
			copier_needs_host_users(rt, takeover->deployment, &one, 1);
	}
	mounts->spec.volumes = mounts->places.items;
	mounts->spec.n_volumes = mounts->places.n;
	copier = copier_begin(rt, &mounts->spec, ops, ctx);
	jaco_arena_fini(&mounts->arena);
	return copier;
}

struct copier *former_begin_digests(struct runtimed *rt, const struct wire_operation *takeover,
				    const struct copier_ops *ops, void *ctx)
{
	struct former_mounts mounts = {.spec = {.is_sender = true, .task = "digests"}};

	for (size_t i = 0; i < takeover->volumes.n; i++) {
		const char *place = former_read_record(rt, takeover, i, &mounts.arena)->place;

		former_mount(&mounts, takeover->volumes.v[i].name, place, place);
	}
	return former_begin(&mounts, rt, takeover, ops, ctx);
}

struct copier *former_begin_reader(struct runtimed *rt, const struct wire_operation *takeover,
				   bool exports, const struct copier_ops *ops, void *ctx)
{
	struct former_mounts mounts = {
		.spec = {.is_sender = true, .task = exports ? "export" : "compare"}};

	for (size_t i = 0; i < takeover->volumes.n; i++)
		former_mount_old(&mounts, rt, takeover, i);
	if (!exports)
		jaco_strings_add(&mounts.arena, &mounts.spec.args,
				 jaco_arena_printf(&mounts.arena, "%" PRIu64, takeover->rewound));
	return former_begin(&mounts, rt, takeover, ops, ctx);
}

struct copier *former_begin_duplicate(struct runtimed *rt, const struct wire_operation *takeover,
				      size_t index, const char *target,
				      const struct copier_ops *ops, void *ctx)
{
	struct former_mounts mounts = {.spec = {.task = "duplicate"}};

	former_mount_old(&mounts, rt, takeover, index);
	jaco_strings_add(&mounts.arena, &mounts.places, target);
	return former_begin(&mounts, rt, takeover, ops, ctx);
}
