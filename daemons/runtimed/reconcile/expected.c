/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/expected.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/reconcile/outcome.h"
#include "daemons/runtimed/volume/survey.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

#define RETRY_MS 5000 /* somebody may copy the data back by hand */
#define POLL_MS  5    /* for the look at a path */

static struct jaco_copies expected_read(const struct slot *slot, struct jaco_arena *arena)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	return deployment ? jaco_copies_read(slot->rt->view, deployment, arena)
			  : (struct jaco_copies){.n = 0};
}

/* Is @place one of its anonymous volumes, and not hidden by another mount now? */
static bool expected_is_own_anonymous(const struct slot *slot, const char *place)
{
	const char *id = slot->once ? once_volume_owner(slot->once) : slot->id;
	char name[JACO_REPLICA_VOLUME_BYTES];

	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];

		jaco_replica_volume_render(name, slot->deployment, id, mount->target);
		if (jaco_str_eq(name, place))
			return mount->type == JACO_MOUNT_VOLUME && !mount->source;
	}
	(void)jaco_str_format(name, sizeof(name), JACO_REPLICA_VOLUME_PREFIX "%s.", id);
	return jaco_str_starts(place, name);
}

/* Does a volume of @slot bind the directory @place? */
static bool expected_is_bound(const struct slot *slot, const char *place)
{
	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];
		const struct jaco_volume *volume =
			mount->engine_name
				? jaco_manifest_volume(slot->spec->manifest, mount->source)
				: NULL;

		if (jaco_str_eq(jaco_mounts_find_bound(volume), place))
			return true;
	}
	return false;
}

/* The next place after @after that @slot must find; NULL if there is none.  A container keeps its
 * volumes, but the engine creates a missing path again at each start. */
static const char *expected_find_next(const struct slot *slot, const struct jaco_copies *copies,
				      const char *after)
{
	const char *next = NULL;

	for (size_t i = 0; i < copies->n; i++) {
		const struct wire_copy *copy = &copies->v[i];
		const struct wire_piece *piece =
			jaco_records_piece(copies->deployment, copy->place);

		if (copy->users.n == 0 || strcmp(copy->place, after) <= 0 ||
		    (next && strcmp(copy->place, next) >= 0) ||
		    (slot->has_container && *copy->place != '/'))
			continue;
		if (jaco_pieces_access(slot->service, copy->place,
				       copy->written || (piece && piece->name)
					       ? JACO_REACH_INSIDE
					       : JACO_REACH_EXACT) ||
		    expected_is_bound(slot, copy->place) ||
		    (jaco_copies_is_anonymous(copies, copy) &&
		     expected_is_own_anonymous(slot, copy->place)))
			next = copy->place;
	}
	return next;
}

/* A saved view may be older than the first backup, or than a restore of the cluster's state. */
static bool expected_is_unknown(const struct slot *slot)
{
	const struct jaco_view *view = slot->rt->view;
	struct jaco_expected one;
	size_t at = 0;

	return !view->is_current && !slot->has_container && slot->service->is_stateful &&
	       jaco_expected_next(view, jaco_keys_find_deployment(view, slot->deployment), &at,
				  &one);
}

static void expected_reset(struct slot *slot, bool is_found)
{
	slot->expected = (struct slot_expected){.is_found = is_found,
						.surveyed_ms = slot->expected.surveyed_ms};
}

/* Most one-off containers are exempt: a restore fills the data in one. */
void expected_add_facts(struct slot *slot, struct plan_facts *facts)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct slot_expected *state = &slot->expected;
	struct jaco_copies copies = {.n = 0};

	if (slot_may_run(slot) || (slot->is_once && !once_is_stand_in(slot->once)) ||
	    slot->intent != PLAN_RUN || slot->r.state == JACO_REPLICA_COMPLETED) {
		expected_reset(slot, false);
		return;
	}
	if (state->had_container && !slot->has_container)
		expected_reset(slot, false);
	state->had_container = slot->has_container;
	if (!state->is_found)
		copies = expected_read(slot, &arena);
	/* a new container would create the replaced volume again, if that is gone */
	facts->needs_view = expected_is_unknown(slot) || slot_is_replaced(slot);
	facts->needs_data = expected_find_next(slot, &copies, "") || facts->needs_view;
	facts->missing_data = state->missing[0] ? state->missing : NULL;
	facts->data_retry_ms = state->retry_ms;
}

bool expected_is_absent(const char *path)
{
	struct stat st;

	return !jaco_pieces_is_hidden(path) && stat(path, &st) < 0 && errno == ENOENT;
}

/* Does a restore still fill the directory that @slot has missed?  It has files before the end. */
static bool expected_is_half_restored(const struct slot *slot)
{
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, "/operation/", wire_operation, operation)
		if (jaco_str_eq(slot->expected.missing, slot->expected.place) &&
		    jaco_operation_is_pending(operation) &&
		    jaco_operation_is_directory(operation) &&
		    jaco_str_eq(operation->node, slot->rt->daemon->host) &&
		    operation_is_used_by(operation, slot))
			return true;
	return false;
}

/* A replica waits for its data, but the user of a command would not learn why. */
static void expected_fail_command(struct slot *slot)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONFLICT, "its data is missing on %s: %.400s. See jaco status %s",
		     slot->rt->daemon->host, slot->expected.missing, slot->deployment);
	once_fail(slot->once, &err);
}

/* Judge the current place.  False: the step has ended. */
static bool expected_judge(struct slot *slot, struct jaco_copies_found found)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_copies copies = expected_read(slot, &arena);
	struct slot_expected *state = &slot->expected;

	if (!found.is_pending && !expected_is_half_restored(slot) &&
	    jaco_copies_admits(&copies, slot->service_name, state->place, slot->rt->daemon->host,
			       found))
		return true;
	state->retry_ms = runtimed_now(slot->rt) + (found.is_pending ? POLL_MS : RETRY_MS);
	if (!found.is_pending) {
		if (!state->missing[0])
			volumes_refresh(slot->rt);
		(void)jaco_str_copy(state->missing, sizeof(state->missing), state->place);
		state->since_ms = 0;
		if (slot->once)
			expected_fail_command(slot);
	}
	outcome_good(slot);
	return false;
}

static void expected_on_volume(void *ctx, const char *name, const char *deployment,
			       int64_t created_ms, bool is_preview)
{
	((struct slot *)ctx)->expected.created_ms = created_ms;
}

static void expected_continue(struct slot *slot, engine_done_fn *on_inspected)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_copies copies = expected_read(slot, &arena);
	struct slot_expected *state = &slot->expected;
	const char *place;

	while (slot->service && (place = expected_find_next(slot, &copies, state->place))) {
		(void)jaco_str_copy(state->place, sizeof(state->place), place);
		if (*place != '/') {
			state->created_ms = 0;
			slot->call =
				engine_volume_inspect(slot->rt->engine, slot->rt->cluster_id, place,
						      expected_on_volume, on_inspected, slot);
			return;
		}
		if (!expected_judge(slot, survey_look(slot->rt, place, state->since_ms)))
			return;
	}
	expected_reset(slot, slot->service != NULL);
	outcome_good(slot);
}

/* The engine is asked for each volume, since its last listing may be older than a removal. */
static void expected_on_inspected(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;
	struct jaco_copies_found found = {err ? JACO_CONTENT_MISSING : JACO_CONTENT_FILLED,
					  (uint64_t)slot->expected.created_ms};

	slot->call = NULL;
	if (err && err->code != JACO_PATH_NOT_FOUND)
		outcome_bad(slot, err);
	else if (expected_judge(slot, found))
		expected_continue(slot, expected_on_inspected);
}

void expected_find(struct slot *slot)
{
	slot->expected.place[0] = '\0';
	if (!slot->expected.since_ms)
		slot->expected.since_ms = runtimed_now(slot->rt);
	expected_continue(slot, expected_on_inspected);
}
