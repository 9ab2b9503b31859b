/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_standby.c - detects standbys that are missing or behind, or should take over. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/report.h"
#include "libjaco/status/standby.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/standby.h"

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
		    !jaco_conditions_item_is_lost(check->list->view, rows[i].node))
			return JACO_MAX(rows[i].since, check->deployment->updated);
	return 0;
}

static void standby_add_offer(const struct standby_check *check, enum jaco_conditions_id id)
{
	const struct jaco_standby_seen *seen = &check->seen;
	struct jaco_arena *arena = check->list->arena;

	(void)standby_add(check, id, seen->record->from_node,
			  jaco_arena_printf(arena, "its standby on %s can take over, and loses %s",
					    seen->record->node, jaco_standby_loss(seen, arena)));
}

static bool standby_add_takeover(const struct standby_check *check)
{
	const struct jaco_standby_seen *seen = &check->seen;

	if (!jaco_standby_is_last(seen) || seen->is_copy_away || seen->record->operation)
		return false;
	standby_add_offer(check, seen->is_primary_away ? JACO_CONDITIONS_STANDBY_NEEDED
						       : JACO_CONDITIONS_STANDBY_DETACHED);
	return true;
}

static const char *standby_describe_progress(const struct standby_check *check)
{
	const struct wire_obs_standby *copy = &check->seen.copy;
	struct jaco_arena *arena = check->list->arena;

	return jaco_arena_printf(
		arena, "%s has %.1f MB%s", check->seen.record->node, (double)copy->bytes / 1e6,
		copy->total ? jaco_arena_printf(arena, " of %.1f MB", (double)copy->total / 1e6)
			    : "");
}

static void standby_add_lag(const struct standby_check *check)
{
	const struct jaco_standby_seen *seen = &check->seen;
	const struct wire_standby *record = seen->record;
	const char *problem = seen->copy.problem ? seen->copy.problem : seen->primary.problem;
	uint64_t started = standby_find_start(check);
	bool is_late = started && standby_is_older(started, SETUP_MS) &&
		       standby_is_older(record->started, SETUP_MS);
	struct jaco_arena *arena = check->list->arena;

	if (seen->is_copy_away) {
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_AWAY, record->node, "");
	} else if (!record->complete) {
		(void)standby_add(check,
				  problem && is_late ? JACO_CONDITIONS_STANDBY_FAILING
						     : JACO_CONDITIONS_STANDBY_COPYING,
				  record->node,
				  problem ? problem : standby_describe_progress(check));
	} else if (jaco_standby_lacks_engine(jaco_conditions_item_topic(
			   check->list->view, record->from_node, "engine"))) {
		standby_add_offer(check, JACO_CONDITIONS_STANDBY_OFFERED);
	} else if (is_late && !record->synchronous && !seen->copy.streaming &&
		   standby_is_older(JACO_MAX(seen->copy.copied, started), JACO_STANDBY_LATE_MS)) {
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_BEHIND, record->node,
				  jaco_arena_printf(arena, "it lacks %s%s%s",
						    jaco_standby_loss(seen, arena),
						    problem ? ": " : "", problem ? problem : ""));
	} else if (problem) {
		(void)standby_add(check, JACO_CONDITIONS_STANDBY_DELAYED, record->node, problem);
	}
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

void jaco_conditions_standby_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	for (size_t i = 0; !record->deleting && i < record->services.n; i++) {
		struct standby_check check = {list, record, &record->services.v[i]};
		uint64_t started;

		if (!check.service->standby)
			continue;
		check.seen = jaco_standby_find(list->view, record, check.service->name);
		if (check.seen.record) {
			if (!check.seen.record->operation && !standby_add_takeover(&check))
				standby_add_lag(&check);
			continue;
		}
		started = standby_find_start(&check);
		if (started && standby_is_older(started, SETUP_MS))
			(void)standby_add(&check, JACO_CONDITIONS_STANDBY_MISSING, NULL,
					  "no other node is ready and allowed to run it");
	}
}
