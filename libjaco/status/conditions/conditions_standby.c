/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_standby.c - detects standbys that are missing or behind, or should take over. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/loss.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/conditions/planned.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

#define PROMOTION_MS 10000 /* after its time, until a takeover that has not begun needs a person */
#define KEPT_MS      86400000 /* of a note whose end no node reports */
#define SETUP_MS 60000 /* until a standby that does not get started is a fault */

struct standby_check {
	struct jaco_conditions *list;
	const struct wire_deployment *deployment;
	const struct wire_service *service; /* the owner */
	struct jaco_standby_seen seen;
};

static struct jaco_conditions_item *standby_add(const struct standby_check *check,
						enum jaco_conditions_id id, const char *host,
						const char *cause)
{
	struct jaco_conditions_item *item =
		jaco_conditions_item_add(check->list, id, host,
					 jaco_arena_printf(check->list->arena, "%s/%s",
							   check->deployment->name,
							   check->service->name),
					 NULL, 0);

	item->deployment = check->deployment->name;
	item->cause = cause;
	return item;
}

static void standby_advise(const struct standby_check *check, struct jaco_conditions_item *item,
			   const char *template)
{
	item->remedy =
		jaco_conditions_item_remedy(check->list, template, JACO_VALUES("name", item->name));
}

static bool standby_is_older(uint64_t since, int64_t ms)
{
	return jaco_time_wall_ms() - (int64_t)since > ms;
}

/* Since when the service runs; 0: it does not. */
static uint64_t standby_find_start(const struct standby_check *check)
{
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(check->list->view, check->deployment->name,
				     check->service->name, check->list->arena, &n);

	for (size_t i = 0; i < n; i++)
		if (rows[i].state == JACO_REPLICA_RUNNING &&
		    !jaco_liveness_is_lost(check->list->view, rows[i].node))
			return JACO_MAX(rows[i].since, check->deployment->updated);
	return 0;
}

/* A primary that is unreachable has not written since then. */
static const char *standby_describe_loss(const struct standby_check *check)
{
	const struct jaco_standby_seen *seen = &check->seen;
	struct jaco_arena *arena = check->list->arena;

	if (seen->takeover.is_synchronous || !seen->heard_ms || !seen->copy.copied)
		return jaco_standby_loss(seen->takeover.is_synchronous, seen->copy.copied, arena);
	return jaco_arena_printf(arena, "up to %s of writes",
				 jaco_standby_format_span(jaco_standby_risk_ms(seen, 0), arena));
}

/* For a standby that is behind. */
static const char *standby_describe_risk(const struct standby_check *check)
{
	struct jaco_arena *arena = check->list->arena;
	int64_t risk_ms = jaco_standby_risk_ms(&check->seen, jaco_time_wall_ms());

	return jaco_arena_printf(arena, "a takeover could lose %s of writes, and max_loss is %s",
				 risk_ms == INT64_MAX ? "an unknown span"
						      : jaco_standby_format_span(risk_ms, arena),
				 jaco_standby_format_span(check->seen.max_loss_ms, arena));
}

static void standby_add_offer(const struct standby_check *check, enum jaco_conditions_id id)
{
	const struct jaco_standby_seen *seen = &check->seen;
	struct jaco_arena *arena = check->list->arena;
	const char *node = seen->record->node;
	int64_t left_ms = (int64_t)JACO_MIN(seen->record->takes_over, (uint64_t)INT64_MAX) -
			  jaco_time_wall_ms();
	struct jaco_conditions_item *item;
	const char *cause =
		jaco_arena_printf(arena, "its standby on %s can take over, and loses %s", node,
				  standby_describe_loss(check));

	if (seen->gap.service)
		cause = jaco_arena_printf(arena, "%s of its copy; but %s", cause,
					  jaco_needs_describe(&seen->gap, node, arena));
	else if ((seen->is_primary_away || seen->facts.has_ended) && seen->facts.may_lose &&
		 jaco_standby_is_behind(seen, jaco_time_wall_ms()))
		cause = jaco_arena_printf(arena, "its standby on %s waits: %s", node,
					  standby_describe_risk(check));
	if (seen->facts.is_standby_full)
		cause = jaco_arena_printf(arena, "%s; first make room on the full disk of %s",
					  cause, node);
	item = standby_add(check, id, seen->record->from_node, cause);
	if (left_ms <= -PROMOTION_MS)
		return;
	/* hooks must report it anew if it comes to need a person */
	item->key = jaco_arena_printf(arena, "automatic %s", item->key);
	item->remedy = (struct jaco_remedy){
		.text = jaco_arena_printf(
			arena, "no action is needed: it takes over in %s, unless %s recovers",
			jaco_standby_format_span(JACO_MAX(left_ms, 1), arena), item->host)};
}

static bool standby_add_takeover(const struct standby_check *check)
{
	const struct jaco_standby_seen *seen = &check->seen;

	if (!jaco_standby_is_last(seen) || seen->takeover.refusal || seen->record->operation)
		return false;
	standby_add_offer(check, seen->is_primary_away ? JACO_CONDITIONS_STANDBY_NEEDED
						       : JACO_CONDITIONS_STANDBY_DETACHED);
	return true;
}

#define NEEDS_START "it is made when the service runs again"

static bool standby_is_idle(const struct standby_check *check)
{
	return check->deployment->stopped ||
	       jaco_report_asleep(check->list->view, check->deployment->name, check->service->name);
}

static bool standby_needs_start(const struct standby_check *check)
{
	return check->service->standby && !JACO_STANDBY_COPIES_FILES(check->service->standby) &&
	       standby_is_idle(check);
}

static const char *standby_describe_progress(const struct standby_check *check)
{
	const struct wire_obs_standby *copy = &check->seen.copy;
	struct jaco_arena *arena = check->list->arena;

	if (standby_needs_start(check))
		return NEEDS_START;
	if (check->seen.record->reuses && !copy->bytes)
		return jaco_arena_printf(arena, "%s is updating the data of the old primary",
					 check->seen.record->node);
	return jaco_arena_printf(
		arena, "%s has %.1f MB%s", check->seen.record->node, (double)copy->bytes / 1e6,
		copy->total ? jaco_arena_printf(arena, " of %.1f MB", (double)copy->total / 1e6)
			    : "");
}

/* A standby that returns from a reboot is as old as the reboot was long.  Without a @problem, there
 * is nothing to fix. */
static void standby_add_late(const struct standby_check *check, const char *problem)
{
	const struct wire_standby *record = check->seen.record;
	struct jaco_conditions *list = check->list;
	struct jaco_conditions_item *one =
		standby_add(check, JACO_CONDITIONS_STANDBY_BEHIND, record->node, problem);

	if (check->seen.is_copy_away) { /* the node has the alarm */
		one->is_note = true;
		one->remedy = (struct jaco_remedy){.text = NULL};
	} else if (!record->complete) {
		one->code = "standby_missing";
		one->effect = jaco_arena_printf(list->arena, "the %s cannot be made", one->key);
	} else {
		one->cause = jaco_faults_join(standby_describe_risk(check), problem ? problem : "",
					      list->arena);
	}
	if (!problem)
		standby_advise(check, one,
			       "it is catching up; if its data is too large or busy for that, give "
			       "the service a higher max_loss in jaco.yaml and run `jaco apply`");
	jaco_conditions_item_excuse_by(list, one,
				       jaco_planned_find_delay(list->view, record, list->arena));
}

static void standby_add_backlog(const struct standby_check *check, const char *problem)
{
	struct jaco_arena *arena = check->list->arena;
	int64_t backlog_ms = jaco_standby_backlog_ms(&check->seen, jaco_time_wall_ms());
	const char *cause = jaco_arena_printf(
		arena, "a takeover loses nothing, but must first replay the log of the last %s",
		jaco_standby_format_span(backlog_ms / 60000 * 60000, arena));

	standby_advise(check,
		       standby_add(check, JACO_CONDITIONS_STANDBY_BEHIND, check->seen.record->node,
				   jaco_faults_join(cause, problem ? problem : "", arena)),
		       "it catches up when long writes end, or large tables rest for a while; if "
		       "they never do, partition those tables");
}

/* The leader extends the standby to an anonymous volume by itself. */
static void standby_add_gap(const struct standby_check *check)
{
	const struct jaco_needs_gap *gap = &check->seen.gap;
	const char *node = check->seen.record->node;
	struct jaco_conditions_item *one =
		standby_add(check, JACO_CONDITIONS_STANDBY_UNFIT, node,
			    jaco_needs_describe(gap, node, check->list->arena));
	const struct wire_piece *piece;

	if (gap->need)
		return;
	if (gap->deployment) {
		standby_advise(check, one,
			       "mount that volume in {name} too, with external: true, so that the "
			       "standby copies it; then run `jaco apply`");
		return;
	}
	piece = jaco_records_piece(check->deployment, gap->place);
	if (piece && piece->writers.n == 0 && JACO_STANDBY_COPIES_FILES(check->seen.record)) {
		standby_advise(check, one,
			       "mount that path without :ro, so that the standby copies it; then "
			       "run `jaco apply`");
		return;
	}
	if (piece || !JACO_STANDBY_COPIES_FILES(check->seen.record)) {
		standby_advise(check, one,
			       "mount that path with :ro if the service only reads it, or write "
			       "protect: true in jaco.yaml, then run `jaco apply`; PostgreSQL with "
			       "several volumes needs standby: copy");
		return;
	}
	standby_advise(check, one,
		       "it gets that volume while its service runs and no rollout is unfinished; "
		       "see `jaco status {name}`");
}

static void standby_add_no_image(const struct standby_check *check)
{
	standby_advise(check,
		       standby_add(check, JACO_CONDITIONS_STANDBY_UNFIT, check->seen.record->node,
				   check->seen.copy.no_image),
		       "check that its node reaches the registry; it is retried automatically. If "
		       "neither a node nor the registry "
		       "can provide the image, release a newer one with `jaco apply --pull`");
}

static void standby_add_lag(const struct standby_check *check)
{
	const struct jaco_standby_seen *seen = &check->seen;
	const struct wire_standby *record = seen->record;
	const char *problem = seen->copy.problem ? seen->copy.problem : seen->primary.problem;
	uint64_t started = standby_find_start(check);
	bool is_failing = seen->takeover.cause == JACO_TAKEOVER_NO_ENGINE || seen->facts.is_failing;
	bool is_late =
		record->complete
			? jaco_standby_is_behind(seen, jaco_time_wall_ms())
			: problem && standby_is_older(JACO_MAX(started, record->started), SETUP_MS);

	if (seen->is_copy_away)
		standby_add_late(check, jaco_arena_printf(check->list->arena, "%s is unreachable",
							  record->node));
	else if (is_failing && !seen->takeover.refusal)
		standby_add_offer(check, JACO_CONDITIONS_STANDBY_OFFERED);
	else if (record->complete && seen->gap.service)
		standby_add_gap(check);
	else if (started && is_late)
		standby_add_late(check, problem);
	else if (started && jaco_standby_backlog_ms(seen, jaco_time_wall_ms()))
		standby_add_backlog(check, problem);
	else if (record->complete && seen->copy.no_image)
		standby_add_no_image(check);
	else if (!record->complete)
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_COPYING, record->node,
				  problem ? problem : standby_describe_progress(check));
}

static void standby_add_fence(const struct standby_check *check)
{
	const char *prefix = jaco_keys_node(check->list->arena, "");

	if (jaco_loss_can_fence(jaco_view_count(check->list->view, prefix)))
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_FRAGILE, NULL,
				  "a service with a standby runs only with a majority");
}

bool jaco_conditions_takeover_add(struct jaco_conditions *list,
				  const struct wire_deployment *record, const char *service)
{
	struct standby_check check = {list, record, NULL,
				      jaco_standby_find(list->view, record, service)};

	if (check.seen.record)
		check.service = jaco_records_service(record, check.seen.record->service);
	return check.service && standby_add_takeover(&check);
}

/* What takeovers leave behind. */
static void standby_add_previous(const struct standby_check *check)
{
	const struct jaco_view *view = check->list->view;
	const char *prefix =
		jaco_keys_operation(check->list->arena, jaco_arena_printf(check->list->arena, "%s/",
									  check->deployment->name));
	const char *without_slots = NULL;

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_operation, one) {
		if (!one->switched || one->created != check->deployment->created ||
		    !jaco_str_eq(one->part, check->service->name))
			continue;
		if (one->logical_slots && !standby_is_older(one->started, KEPT_MS))
			without_slots = one->node;
	}
	if (check->seen.primary.logical_slots)
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_LACKS_SLOTS,
				  check->seen.record->from_node, "its standby does not have them");
	else if (without_slots)
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_DROPPED_SLOTS, without_slots,
				  "its standby took over");
}

static void standby_add_missing(const struct standby_check *check)
{
	struct jaco_arena *arena = check->list->arena;
	struct jaco_copies copies = jaco_copies_read(check->list->view, check->deployment, arena);
	const char *lack = jaco_standby_describe_tie(&copies, check->service);

	if (lack)
		standby_advise(check,
			       standby_add(check, JACO_CONDITIONS_STANDBY_MISSING, NULL, lack),
			       "provide that on a second node, or give the service standby: false "
			       "in jaco.yaml and run `jaco apply`");
	else
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_MISSING, NULL,
				  "no other node is ready, is allowed to run it, and has the host "
				  "paths that it reads");
}

void jaco_conditions_standby_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	for (size_t i = 0; !record->deleting && i < record->services.n; i++) {
		struct standby_check check = {list, record, &record->services.v[i]};
		uint64_t started;

		if (!check.service->standby)
			continue;
		check.seen = jaco_standby_find(list->view, record, check.service->name);
		standby_add_previous(&check);
		standby_add_fence(&check);
		if (check.seen.record) {
			if (!check.seen.record->operation && !standby_add_takeover(&check))
				standby_add_lag(&check);
			continue;
		}
		started = standby_find_start(&check);
		if (started && standby_is_older(started, SETUP_MS) &&
		    jaco_standby_is_scattered(list->view, record, check.service->standby))
			standby_add(&check, JACO_CONDITIONS_STANDBY_MISSING, NULL,
				    "the services that share a volume with it have data on "
				    "different nodes")
				->remedy = jaco_conditions_item_remedy(
				list,
				"remove the volume that they only read from one of them, then run "
				"`jaco apply`",
				JACO_VALUES("name", record->name));
		else if (started && standby_is_older(started, SETUP_MS))
			standby_add_missing(&check);
		else if (standby_is_idle(&check))
			(void)standby_add(&check, JACO_CONDITIONS_STANDBY_COPYING, NULL,
					  NEEDS_START);
	}
}
