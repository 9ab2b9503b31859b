/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.c - turns the records and reports about a standby into the facts of takeover.h.
 *
 * A standby belongs to one life of a deployment, and to the very volumes that it was made of.  Its
 * primary counts as failing only if a release that has worked keeps exiting by itself, outside a
 * rollout: another node would not cure a bad release. */
#include "libjaco/rules/standby.h"

#include <inttypes.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/wire/records.h"

#define INTERVAL_MIN_MS 7000 /* with the pass itself, a copy gets at most 10 s old */
#define BACKLOG_MS      300000 /* a replay of that much may take a minute */
#define PASS_RATIO      5
#define FAILURES_MIN    4      /* exits in a row, until a service keeps failing */
#define PROVEN_MS       600000 /* a release that fails later has worked */

/* Keeps sums of reported times from overflowing. */
static int64_t standby_bound_ms(uint64_t ms)
{
	return (int64_t)JACO_MIN(ms, (uint64_t)INT64_MAX / 8);
}

const char *jaco_standby_key(const char *deployment, uint64_t id, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/standby/%s/%" PRIu64, deployment, id);
}

bool jaco_standby_is_of(const struct wire_standby *standby,
			const struct wire_deployment *deployment, const char *service)
{
	return !standby->retired && standby->created == deployment->created &&
	       jaco_str_eq(standby->service, service);
}

bool jaco_standby_matches(const struct wire_standby *standby,
			  const struct wire_standby_policy *policy)
{
	if (!policy || policy->kind != standby->kind || policy->data.n != standby->volumes.n)
		return false;
	for (size_t i = 0; i < standby->volumes.n; i++)
		if (!jaco_str_eq(wire_dict_get(&policy->data, standby->volumes.v[i].name),
				 standby->volumes.v[i].from))
			return false;
	return true;
}

bool jaco_standby_is_apart(const struct jaco_view *view, const struct wire_deployment *deployment,
			   const struct wire_service *service)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_copies copies = jaco_copies_read(view, deployment, &arena);

	for (size_t i = 0; !service->standby_of && i < deployment->services.n; i++) {
		const struct wire_service *owner = &deployment->services.v[i];

		if (owner->standby && wire_strs_has(&owner->standby->services, service->name))
			return !jaco_str_eq(jaco_copies_find_last(&copies, owner->name),
					    jaco_copies_find_last(&copies, service->name));
	}
	return false;
}

bool jaco_standby_is_scattered(const struct jaco_view *view,
			       const struct wire_deployment *deployment,
			       const struct wire_standby_policy *policy)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_copies copies = jaco_copies_read(view, deployment, &arena);
	uint64_t common = UINT64_MAX;

	for (size_t i = 0; i < policy->data.n; i++) {
		uint64_t nodes = jaco_copies_locate(&copies, NULL, policy->data.v[i].value);

		common &= nodes ? nodes : UINT64_MAX;
	}
	return common == 0;
}

bool jaco_standby_has_directory(const struct wire_standby *standby)
{
	return standby->volumes.n > 0 && standby->volumes.v[standby->volumes.n - 1].from[0] == '/';
}

struct jaco_needs_gap jaco_standby_find_gap(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    const struct wire_standby_policy *policy,
					    const char *from, const char *to)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_group group = jaco_group_find(view, deployment, policy->services, &arena);
	struct jaco_needs_gap gap = {.service = NULL};
	struct jaco_needs_move move = {from, to};

	for (size_t i = 0; i < deployment->pieces.n; i++)
		if (wire_dict_get(&policy->data,
				  deployment->pieces.v[i].name ? deployment->pieces.v[i].name : ""))
			wire_strs_add(&move.carried, deployment->pieces.v[i].place, &arena);
	for (size_t i = 0; i < group.n && !gap.service; i++) {
		struct jaco_copies copies = jaco_copies_read(view, group.v[i].deployment, &arena);

		move.services = group.v[i].services;
		gap = jaco_needs_find_gap(&copies, &move);
		gap.deployment = i > 0 ? copies.deployment->name : NULL;
	}
	return gap;
}

int64_t jaco_standby_max_loss_ms(const struct wire_standby_policy *policy)
{
	return policy && policy->max_loss_ms ? standby_bound_ms(policy->max_loss_ms)
					     : JACO_TAKEOVER_LOSS_MS;
}

static void standby_see_policy(const struct jaco_view *view, struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, record->deployment);
	const struct wire_service *owner = jaco_records_service(deployment, record->service);

	seen->max_loss_ms = jaco_standby_max_loss_ms(owner ? owner->standby : NULL);
	if (!owner || !owner->standby)
		return;
	seen->facts.may_lose = owner->standby->failover;
	seen->facts.is_local = owner->standby->local != NULL;
	seen->gap = jaco_standby_find_gap(view, deployment, owner->standby, record->from_node,
					  record->node);
	seen->facts.has_gap = seen->gap.service != NULL;
	seen->facts.is_gap_fatal = seen->gap.is_fatal;
}

static bool standby_is_missed_by(const struct wire_standby *standby,
				 const struct wire_obs_replica *seen)
{
	return JACO_FIND(seen->generations.v, seen->generations.n, .code,
			 JACO_REPLICA_DATA_MISSING) &&
	       jaco_str_eq(seen->deployment, standby->deployment) &&
	       jaco_str_eq(seen->service, standby->service) &&
	       jaco_str_eq(seen->host, standby->from_node);
}

/* The records about a node; each may be NULL. */
struct jaco_standby_node {
	const struct wire_node *member;
	const struct wire_obs_liveness *liveness;
	const struct wire_obs_engine *engine;
};

static bool standby_is_full(struct jaco_standby_node node)
{
	return node.engine && jaco_str_eq(node.engine->state, "disk_full");
}

static enum jaco_takeover_code standby_check_node(struct jaco_standby_node node)
{
	if (!node.member)
		return JACO_TAKEOVER_REMOVED;
	if (node.liveness && node.liveness->state == JACO_LIVENESS_UNREACHABLE)
		return JACO_TAKEOVER_UNREACHABLE;
	if (node.engine && !jaco_str_eq(node.engine->state, "ready") &&
	    !jaco_str_eq(node.engine->state, "disk_full"))
		return JACO_TAKEOVER_NO_ENGINE;
	return JACO_TAKEOVER_OK;
}

bool jaco_standby_is_stuck(const struct wire_obs_standby *copy)
{
	return copy->problem && !copy->streaming;
}

static struct jaco_takeover_facts standby_make_facts(const struct wire_standby *record,
						     const struct wire_obs_standby *copy,
						     bool lacks_data,
						     struct jaco_standby_node primary,
						     struct jaco_standby_node standby)
{
	return (struct jaco_takeover_facts){
		.primary = standby_check_node(primary),
		.standby = standby_check_node(standby),
		.is_primary_draining =
			primary.member && primary.member->intent == JACO_NODE_INTENT_DRAINING,
		.is_standby_active =
			standby.member && standby.member->intent == JACO_NODE_INTENT_ACTIVE,
		.is_standby_full = standby_is_full(standby),
		.lacks_data = lacks_data,
		.is_complete = record->complete,
		.is_previous = copy->previous,
		.is_synchronous = record->synchronous,
		.is_detached = copy->foreign,
		.is_broken = copy->broken,
		.is_stuck = !JACO_STANDBY_COPIES_FILES(record) && !record->synchronous &&
			    jaco_standby_is_stuck(copy),
		.copied = copy->copied};
}

int64_t jaco_standby_pace(int64_t took_ms, int64_t frozen_ms, int64_t *credit_ms)
{
	int64_t for_pass_ms = JACO_MIN(PASS_RATIO * took_ms, JACO_STANDBY_SLOW_MS);
	int64_t for_freeze_ms = JACO_STANDBY_RATIO * frozen_ms - *credit_ms;
	int64_t interval_ms = JACO_MAX(INTERVAL_MIN_MS, JACO_MAX(for_pass_ms, for_freeze_ms));

	*credit_ms = JACO_MIN(interval_ms - for_freeze_ms, JACO_STANDBY_SLOW_MS);
	return interval_ms;
}

/* A third of the allowed age is kept for a pass that takes longer. */
int64_t jaco_standby_longest_interval_ms(int64_t took_ms, int64_t max_loss_ms)
{
	int64_t needed_ms = (max_loss_ms - JACO_TAKEOVER_PAUSE_MS) * 2 / 3 - took_ms;

	return JACO_MAX(needed_ms, JACO_MAX(INTERVAL_MIN_MS, took_ms * 3 / 2));
}

int64_t jaco_standby_risk_ms(const struct jaco_standby_seen *seen, int64_t now_ms)
{
	int64_t age_ms = (seen->heard_ms ? seen->heard_ms : now_ms) + seen->skew_ms -
			 standby_bound_ms(seen->copy.copied);

	if (seen->takeover.is_synchronous)
		return 0;
	if (seen->copy.streaming && !seen->is_copy_away)
		return JACO_TAKEOVER_PAUSE_MS;
	if (!seen->copy.copied)
		return INT64_MAX;
	/* it may be lost just before the next pass ends */
	if (!seen->is_primary_away && !seen->facts.has_ended)
		age_ms = JACO_MAX(age_ms, standby_bound_ms(seen->copy.lag_ms));
	return JACO_MAX(age_ms, 0) + JACO_TAKEOVER_PAUSE_MS;
}

bool jaco_standby_is_behind(const struct jaco_standby_seen *seen, int64_t now_ms)
{
	/* A removal erases when the primary was last heard, but not the verdict of that time. */
	if (seen->facts.primary == JACO_TAKEOVER_REMOVED && seen->record &&
	    seen->record->takes_over)
		return false;
	return jaco_standby_risk_ms(seen, now_ms) > seen->max_loss_ms;
}

const struct wire_obs_standby *jaco_standby_find_report(const struct wire_standby *standby,
							const struct wire_obs_standbys *seen)
{
	for (size_t i = 0; seen && i < seen->standbys.n; i++)
		if (seen->standbys.v[i].id == standby->id &&
		    jaco_str_eq(seen->standbys.v[i].deployment, standby->deployment))
			return &seen->standbys.v[i];
	return NULL;
}

static struct wire_obs_standby
standby_report_of(const struct jaco_view *view, const struct wire_standby *record, const char *host)
{
	const struct wire_obs_standby *report = jaco_standby_find_report(
		record, jaco_view_getf(view, "/obs/node/%s/standbys", host));

	return report ? *report : (struct wire_obs_standby){.has = 0};
}

static bool standby_is_away(const struct jaco_view *view, const char *host)
{
	return !jaco_keys_find_node(view, host) || jaco_liveness_is_lost(view, host);
}

static bool standby_lacks_data(const struct jaco_view *view, const struct wire_standby *record)
{
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/obs/replica/%s-%s-", record->deployment,
			      record->service);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_obs_replica, seen)
		if (standby_is_missed_by(record, seen))
			return true;
	return false;
}

static struct jaco_standby_node standby_see_node(const struct jaco_view *view, const char *host)
{
	return (struct jaco_standby_node){jaco_keys_find_node(view, host),
					  jaco_view_getf(view, "/obs/node/%s/liveness", host),
					  jaco_view_getf(view, "/obs/node/%s/engine", host)};
}

/* Only the program's own exits count.  A container that is slow, or that JACO stops for its health
 * check, may be working.  On a full disk, the engine may also refuse the next start. */
static bool standby_keeps_exiting(const struct wire_obs_gen *seen, bool is_full)
{
	bool is_refused = jaco_str_eq(seen->code, jaco_code_name(JACO_DOCKER_ERROR)) ||
			  jaco_str_eq(seen->code, jaco_code_name(JACO_CONTAINER_EXITED));
	bool is_down = seen->state == JACO_REPLICA_DEGRADED || seen->state == JACO_REPLICA_FAILED;

	if (!is_down || seen->started)
		return false;
	if (!seen->fault)
		return is_full && is_refused && seen->failures > 0;
	return seen->failures >= FAILURES_MIN &&
	       jaco_str_eq(seen->fault->code, jaco_faults_rows[JACO_FAULTS_EXITED].code);
}

/* A standby is only made of a service that runs, so an older container has worked. */
static bool standby_replica_fails(const struct jaco_view *view, const struct wire_standby *record,
				  const struct wire_replica *replica)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_obs_replica *seen = jaco_keys_find_obs_replica(
		view, jaco_arena_printf(&arena, "%s@%s", replica->id, record->from_node));
	const struct wire_replica_gen *wanted = replica->generations.v;
	const struct wire_obs_gen *last;
	bool is_settled = replica->generations.n == 1 &&
			  (!replica->phase || jaco_str_eq(replica->phase, "settled"));
	bool is_full, has_worked;

	if (!is_settled || !seen || !seen->generations.n)
		return false;
	last = &seen->generations.v[seen->generations.n - 1];
	is_full = standby_is_full(standby_see_node(view, record->from_node));
	has_worked = wanted->placed <= record->started || wanted->placed + PROVEN_MS <= last->since;
	return last->generation == wanted->generation && standby_keeps_exiting(last, is_full) &&
	       (is_full || has_worked);
}

static bool standby_is_failing(const struct jaco_view *view, const struct wire_standby *record)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *name = jaco_arena_printf(&arena, "%s/%s", record->deployment, record->service);
	const char *prefix = jaco_keys_replica(&arena, jaco_arena_printf(&arena, "%s/", name));
	const struct wire_rollout *rollout = jaco_keys_find_rollout(view, name);

	if (rollout && rollout->state != JACO_ROLLOUT_COMPLETED &&
	    rollout->state != JACO_ROLLOUT_ROLLED_BACK)
		return false;
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
		if (standby_replica_fails(view, record, replica))
			return true;
	return false;
}

static int64_t standby_read_skew(const struct wire_obs_liveness *node)
{
	return node ? JACO_MAX(JACO_MIN(node->skew_ms, INT64_MAX / 8), -INT64_MAX / 8) : 0;
}

/* When the node of @replica found that its last process had exited; 0: one may still run. */
static uint64_t standby_find_exit(const struct jaco_view *view, const struct wire_standby *record,
				  const struct wire_replica *replica)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_obs_replica *seen = jaco_keys_find_obs_replica(
		view, jaco_arena_printf(&arena, "%s@%s", replica->id, record->from_node));
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(view, record->deployment), replica->service);
	uint64_t last = 0;

	for (size_t i = 0; seen && i < seen->generations.n; i++) {
		const struct wire_obs_gen *gen = &seen->generations.v[i];

		if (gen->state == JACO_REPLICA_PENDING && !gen->container_id && service &&
		    service->job)
			return 1; /* it became due without the engine */
		if (!gen->gone)
			return 0;
		last = JACO_MAX(last, gen->since);
	}
	return last;
}

bool jaco_standby_is_writer(const struct jaco_view *view, const struct wire_standby *record,
			    const struct wire_replica *replica)
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(view, record->deployment), replica->service);

	return !replica->done && (!service || (jaco_str_eq(service->standby_of, record->service) &&
					       !(service->job && service->job->backup)));
}

/* Containers can outlive their engine. */
static void standby_see_exits(const struct jaco_view *view, struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;
	struct jaco_standby_node primary = standby_see_node(view, record->from_node);
	uint64_t last = primary.engine ? primary.engine->since : 0;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *prefix =
		jaco_keys_replica(&arena, jaco_arena_printf(&arena, "%s/", record->deployment));

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		uint64_t ended = standby_find_exit(view, record, replica);

		if (!jaco_standby_is_writer(view, record, replica))
			continue;
		seen->facts.has_ended = ended != 0;
		if (!ended)
			return;
		last = JACO_MAX(last, ended);
	}
	if (seen->facts.has_ended)
		seen->heard_ms = standby_bound_ms(last) - standby_read_skew(primary.liveness);
}

static void standby_see_times(const struct jaco_view *view, struct jaco_standby_seen *seen)
{
	const struct wire_obs_liveness *primary =
		standby_see_node(view, seen->record->from_node).liveness;
	const struct wire_obs_liveness *copy = standby_see_node(view, seen->record->node).liveness;

	if (primary && primary->state == JACO_LIVENESS_UNREACHABLE)
		seen->heard_ms = standby_bound_ms(primary->heard);
	else if (seen->facts.primary == JACO_TAKEOVER_NO_ENGINE)
		standby_see_exits(view, seen);
	seen->skew_ms = standby_read_skew(copy);
}

struct jaco_standby_seen jaco_standby_see(const struct jaco_view *view,
					  const struct wire_standby *record)
{
	struct jaco_standby_seen seen = {.record = record};

	if (record) {
		seen.primary = standby_report_of(view, record, record->from_node);
		seen.copy = standby_report_of(view, record, record->node);
		seen.is_primary_away = standby_is_away(view, record->from_node);
		seen.is_copy_away = standby_is_away(view, record->node);
		seen.facts =
			standby_make_facts(record, &seen.copy, standby_lacks_data(view, record),
					   standby_see_node(view, record->from_node),
					   standby_see_node(view, record->node));
		seen.facts.is_failing = standby_is_failing(view, record);
		standby_see_policy(view, &seen);
		standby_see_times(view, &seen);
	}
	seen.takeover = jaco_takeover_decide(&seen.facts);
	return seen;
}

struct jaco_standby_seen jaco_standby_find(const struct jaco_view *view,
					   const struct wire_deployment *deployment,
					   const char *service)
{
	const struct wire_service *user = jaco_records_service(deployment, service);
	char prefix[JACO_KEY_MAX];

	if (!user || !user->standby_of)
		return jaco_standby_see(view, NULL);
	(void)jaco_str_format(prefix, sizeof(prefix), "/standby/%s/", deployment->name);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_standby, standby)
		if (jaco_standby_is_of(standby, deployment, user->standby_of))
			return jaco_standby_see(view, standby);
	return jaco_standby_see(view, NULL);
}

const struct wire_operation *jaco_standby_find_promotion(const struct jaco_view *view,
							 const char *deployment,
							 const char *service)
{
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/operation/%s/", deployment);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_operation, one)
		if (one->source == JACO_SOURCE_STANDBY && one->phase == JACO_PHASE_WATCH &&
		    wire_strs_has(&one->services, service) && !standby_is_away(view, one->node))
			return one;
	return NULL;
}

int64_t jaco_standby_backlog_ms(const struct jaco_standby_seen *seen, int64_t now_ms)
{
	int64_t age_ms = now_ms + seen->skew_ms - standby_bound_ms(seen->copy.copied);

	return seen->record->tail && seen->takeover.is_synchronous && seen->copy.copied &&
			       !seen->is_primary_away && age_ms > BACKLOG_MS
		       ? age_ms
		       : 0;
}

bool jaco_standby_will_wait(const struct jaco_standby_seen *seen)
{
	return JACO_STANDBY_WAITS(seen->record) && !seen->primary.obstacle;
}

bool jaco_standby_is_last(const struct jaco_standby_seen *seen)
{
	return seen->record && (seen->record->complete || seen->record->reuses) &&
	       (seen->is_primary_away || seen->takeover.cause == JACO_TAKEOVER_NO_DATA);
}

bool jaco_standby_has_last_copy(const struct jaco_view *view,
				const struct wire_deployment *deployment,
				const struct wire_service *service)
{
	struct jaco_standby_seen seen = jaco_standby_find(view, deployment, service->name);

	return (jaco_standby_is_last(&seen) && !seen.takeover.refusal) ||
	       jaco_standby_find_promotion(view, deployment->name, service->name);
}
