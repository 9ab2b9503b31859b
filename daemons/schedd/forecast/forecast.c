/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/forecast/forecast.h"

#include "daemons/schedd/commit.h"
#include "daemons/schedd/data/standby.h"
#include "daemons/schedd/fill.h"
#include "daemons/schedd/forecast/actors.h"
#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/absence.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

#define ROWS_MAX    2000   /* as in without_answer */
#define PATIENCE_MS 240000 /* for the next replica to leave, beyond reschedule_after and a fence */
/* The real passes wait meanwhile.  A failure needs few, but a drain some for each replica. */
#define PASSES_MIN  40
#define RECORDS_MAX 200000 /* that all further passes read */
#define STALLED_MAX 100    /* passes until the next replica has left: a plan may change for ever */

struct forecast {
	const struct forecast_input *in;
	const struct wire_without_query *query;
	struct jaco_arena *arena;
	struct future future;
	const char **keys; /* of the replicas on the node */
	size_t n_keys;
};

static const struct wire_replica_gen *forecast_find_newest(const struct wire_replica *replica)
{
	return replica && replica->generations.n && !replica->done
		       ? &replica->generations.v[replica->generations.n - 1]
		       : NULL;
}

/* --- the run --- */

static void forecast_mark_node(struct forecast *f)
{
	const char *host = f->query->host;
	struct wire_node *node = future_edit(&f->future, jaco_keys_node(f->arena, host));
	uint64_t now_ms = (uint64_t)f->in->now_ms;

	node->absent = f->query->planned && !f->query->drain;
	if (f->query->planned) {
		node->intent = JACO_NODE_INTENT_DRAINING;
		node->drain_started = now_ms;
		node->drain_limit_ms = INT32_MAX;
		node->drain_force = false;
	} else if (!jaco_liveness_is_lost(f->in->view, host)) {
		*(struct wire_obs_liveness *)future_edit(
			&f->future, jaco_arena_printf(f->arena, "/obs/node/%s/liveness", host)) =
			(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE,
						   .since = now_ms,
						   .heard = now_ms,
						   .down = true};
	}
}

/* Without these reports, no step waits for traffic, and no service goes to sleep. */
static void forecast_drop_traffic(struct forecast *f)
{
	static const char *const topics[] = {"dns", "ingress", "requests"};
	const char *prefix = jaco_keys_node(f->arena, "");

	JACO_VIEW_FOREACH_RECORD(f->in->view, prefix, wire_node, node)
		for (size_t i = 0; i < JACO_ARRAY_SIZE(topics); i++)
			future_remove(&f->future, jaco_arena_printf(f->arena, "/obs/node/%s/%s",
								    node->host, topics[i]));
}

static void forecast_fill(const struct forecast *f, struct world *world, struct jaco_arena *arena)
{
	bool has_failed = !f->query->planned && jaco_str_eq(f->in->self, f->query->host);

	fill_world(world, &f->future.view, has_failed ? "" : f->in->self, f->future.now_ms,
		   f->in->reschedule_after_ms, arena);
}

/* Returns when time alone changes the plans. */
static int64_t forecast_pass(struct forecast *f)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct future *future = &f->future;
	struct standby_plan standbys;
	struct wire_txn txn;
	struct world world;
	struct plan plan;
	size_t n_done;

	actors_run_operations(future);
	actors_run_containers(future);
	forecast_fill(f, &world, &arena);
	plan_make(&plan, &world, &arena);
	(void)standby_plan(&standbys, &future->view, &future->view, &world, &arena);
	(void)commit_build(&txn, &n_done, &plan, &world, &future->view, &arena);
	future_commit(future, &txn);
	future_commit(future, &standbys.txn);
	for (size_t i = 0; i < standbys.n_promotions; i++)
		actors_submit(future, &standbys.promotions[i]);
	return JACO_MIN(plan.next_ms, standbys.next_ms);
}

static size_t forecast_count_unsettled(const struct forecast *f)
{
	size_t n = 0;

	for (size_t i = 0; i < f->n_keys; i++) {
		const struct wire_replica *replica = jaco_view_get(&f->future.view, f->keys[i]);
		const struct wire_replica_gen *gen = forecast_find_newest(replica);
		const struct wire_obs_gen *seen =
			gen ? jaco_view_seen(&f->future.view, replica->id, gen) : NULL;

		n += gen && (jaco_str_eq(gen->host, f->query->host) || !seen || !seen->healthy);
	}
	return n;
}

/* The steps of the clock grow, or the timers of unrelated jobs would use up the passes. */
static void forecast_run(struct forecast *f)
{
	struct future *future = &f->future;
	int64_t progress_ms = future->now_ms;
	int64_t patience_ms = PATIENCE_MS + 4 * JACO_MAX(f->in->reschedule_after_ms, 0);
	size_t n_passes = PASSES_MIN + RECORDS_MAX / future->view.n;
	size_t n_unsettled = f->n_keys, n_stalled = 0;

	while (n_unsettled > 0 && n_passes-- > 0 && n_stalled++ < STALLED_MAX) {
		uint64_t revision = future->view.revision;
		int64_t next_ms = forecast_pass(f), waited_ms = future->now_ms - progress_ms;
		size_t n = forecast_count_unsettled(f);

		if (n < n_unsettled) {
			progress_ms = future->now_ms;
			n_unsettled = n;
			n_stalled = 0;
		}
		if (future->view.revision != revision)
			continue;
		if (next_ms - progress_ms > patience_ms)
			break;
		future->now_ms = JACO_MAX(next_ms, future->now_ms + waited_ms / 2 + 1000);
	}
}

/* --- the rows --- */

/* The promotion that has moved the data of @row's service in this run; or NULL. */
static const struct wire_operation *forecast_find_takeover(const struct forecast *f,
							   const struct wire_without_row *row)
{
	const char *prefix =
		jaco_keys_operation(f->arena, jaco_arena_printf(f->arena, "%s/", row->deployment));

	JACO_VIEW_FOREACH_RECORD(&f->future.view, prefix, wire_operation, one)
		if (one->standby && one->switched && wire_strs_has(&one->services, row->service) &&
		    jaco_view_get(f->in->view,
				  jaco_standby_key(one->deployment, one->standby, f->arena)))
			return one;
	return NULL;
}

static void forecast_describe_move(const struct forecast *f, const struct wire_replica_gen *gen,
				   struct wire_without_row *row)
{
	const struct wire_operation *takeover = forecast_find_takeover(f, row);
	const struct wire_obs_gen *seen = jaco_view_seen(&f->future.view, row->id, gen);

	row->code = takeover ? "standby" : seen ? seen->code : NULL;
	if (seen && seen->waits_for) {
		row->message = jaco_arena_printf(f->arena, "%sit waits for %s",
						 takeover ? "its standby takes over, but " : "",
						 seen->waits_for);
		return;
	}
	row->to = gen->host;
	if (takeover)
		row->message = jaco_arena_printf(
			f->arena, "its standby takes over, and loses %s",
			jaco_standby_loss(takeover->lossless || !takeover->abandons,
					  takeover->copied, f->arena));
}

/* Why the standby of @row's service has not taken over; NULL if it has none that could. */
static const char *forecast_describe_standby(const struct forecast *f,
					     const struct wire_without_row *row)
{
	const struct jaco_view *view = &f->future.view;
	struct jaco_standby_seen seen = jaco_standby_find(
		view, jaco_keys_find_deployment(view, row->deployment), row->service);

	if (!seen.record || seen.takeover.refusal)
		return NULL;
	if (seen.gap.service)
		return jaco_arena_printf(
			f->arena, "its standby waits: %s",
			jaco_needs_describe(&seen.gap, seen.record->node, f->arena));
	return jaco_arena_printf(
		f->arena, "it needs `jaco promote %s/%s`, which starts it on %s and loses %s",
		row->deployment, seen.record->service, seen.record->node,
		jaco_standby_loss(!seen.takeover.loses, seen.takeover.copied, f->arena));
}

static void forecast_describe_loss(const struct forecast *f, const struct world_replica *replica,
				   struct wire_without_row *row)
{
	row->message = forecast_describe_standby(f, row);
	if (row->message) {
		row->code = "standby";
	} else if (replica->is_global) {
		row->code = "global";
		row->message = "each node runs its own replica";
	} else if (replica->code[0]) {
		row->code = replica->code;
		row->message = replica->message;
	} else if (f->in->reschedule_after_ms < 0) {
		row->code = "reschedule_off";
		row->message = "reschedule_after is off, so no replica moves automatically";
	} else {
		row->code = "no_eligible_node";
		row->message = "no other node can take it";
	}
}

/* Fill in what has become of the replica at @key.  False: it gets no row. */
static bool forecast_describe(const struct forecast *f, struct placement *placement,
			      const char *key, struct wire_without_row *row)
{
	const struct wire_replica *record = jaco_view_get(&f->future.view, key);
	size_t n;
	const struct world_replica *all =
		world_replicas(placement->world, row->deployment, row->service, &n);
	const struct world_replica *replica = JACO_FIND(all, n, .id, row->id);

	if (!record || !record->generations.n || !replica)
		return false;
	if (!jaco_str_eq(replica->now.host, f->query->host)) {
		forecast_describe_move(f, &record->generations.v[record->generations.n - 1], row);
		return !f->query->planned;
	}
	if (!f->query->planned) {
		forecast_describe_loss(f, replica, row);
		return true;
	}
	row->code = f->query->drain ? "blocks" : replica->is_global ? "global" : "stays";
	row->message =
		(f->query->drain ? drain_find_obstacle : absence_why_stays)(placement, replica);
	return row->message && !replica->is_done;
}

static struct wire_without_row forecast_begin_row(const struct wire_replica *replica)
{
	return (struct wire_without_row){
		.id = replica->id, .deployment = replica->deployment, .service = replica->service};
}

static void forecast_add_row(const struct forecast *f, struct wire_without_answer *answer,
			     struct wire_without_row row)
{
	if (answer->replicas.n < ROWS_MAX) {
		*JACO_ARENA_APPEND(f->arena, answer->replicas.v, answer->replicas.n) = row;
		return;
	}
	answer->omitted++;
	answer->omitted_missing += !row.to;
}

/* Choose the replicas to follow.  Those that other nodes would stop get their rows at once. */
static void forecast_select(struct forecast *f, struct wire_without_answer *answer)
{
	const char *prefix = jaco_keys_replica(f->arena, "");
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(f->in->view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;
		const struct wire_replica_gen *gen = forecast_find_newest(replica);
		const struct wire_service *service = jaco_records_service(
			jaco_keys_find_deployment(f->in->view, replica->deployment),
			replica->service);
		struct wire_without_row row = forecast_begin_row(replica);

		if (!gen || jaco_str_eq(replica->phase, "leaving"))
			continue;
		if (jaco_str_eq(gen->host, f->query->host)) {
			if (!service || !service->job)
				*JACO_ARENA_APPEND(f->arena, f->keys, f->n_keys) = entry->key;
		} else if (f->query->no_majority && gen->fence_ms) {
			row.code = "quorum_lost";
			row.message = jaco_arena_printf(
				f->arena, "%s stops it, since it runs only with a majority",
				gen->host);
			forecast_add_row(f, answer, row);
		}
	}
}

/* The missing replicas come first, so that a truncated list has the rows that matter. */
struct wire_without_answer forecast_answer(const struct forecast_input *in,
					   const struct wire_without_query *query,
					   struct jaco_arena *arena)
{
	struct forecast f = {in, query, arena, future_begin(in->view, in->now_ms, arena)};
	struct wire_without_answer answer = {.has = 0};
	struct wire_without_row *moved = NULL;
	struct placement placement;
	struct world world;
	size_t n_moved = 0;

	forecast_select(&f, &answer);
	forecast_mark_node(&f);
	forecast_drop_traffic(&f);
	if (!query->no_majority)
		forecast_run(&f);
	forecast_fill(&f, &world, arena);
	placement_init(&placement, &world, arena);
	for (size_t i = 0; i < f.n_keys; i++) {
		struct wire_without_row row =
			forecast_begin_row(jaco_view_get(in->view, f.keys[i]));

		if (!forecast_describe(&f, &placement, f.keys[i], &row))
			continue;
		if (row.to)
			*JACO_ARENA_APPEND(arena, moved, n_moved) = row;
		else
			forecast_add_row(&f, &answer, row);
	}
	for (size_t i = 0; i < n_moved; i++)
		forecast_add_row(&f, &answer, moved[i]);
	return answer;
}
