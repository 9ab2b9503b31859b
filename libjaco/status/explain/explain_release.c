/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_release.c - names a recent release as a possible cause, and offers its rollback. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/status/report/report_rollback.h"

#define TRIAL_MS   (INT64_C(5) * 60 * 1000)
#define OFFERED_MS (INT64_C(60) * 60 * 1000) /* an alarm may be read long after it began */

struct release {
	uint64_t number, previous; /* 0: none is recent */
};

/* Did a replica fail for good between @from_ms and the end of the trial?  If another service had
 * only just started, schedd excused that, and no second crash will follow to settle it. */
static bool release_has_failed(const struct jaco_view *view, const struct wire_rollout *rollout,
			       uint64_t from_ms, struct jaco_arena *arena)
{
	const char *prefix = jaco_keys_replica(
		arena, jaco_arena_printf(arena, "%s/%s/", rollout->deployment, rollout->service));

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		for (size_t i = 0; i < replica->generations.n; i++) {
			const struct wire_obs_gen *seen =
				jaco_view_seen(view, replica->id, &replica->generations.v[i]);

			if (seen && seen->state == JACO_REPLICA_FAILED && seen->failures &&
			    seen->since >= from_ms && seen->since < from_ms + TRIAL_MS)
				return true;
		}
	}
	return false;
}

/* Can a fault of now have begun with the release of @rollout?  schedd knows that once the trial has
 * ended, or a service that it needs has gone down, or its data has moved. */
static bool release_is_suspect(const struct jaco_view *view, const struct wire_deployment *record,
			       const struct wire_rollout *rollout, int64_t limit_ms,
			       struct jaco_arena *arena)
{
	uint64_t ended = rollout->trial_began ? rollout->trial_began : rollout->updated;
	int64_t age_ms = jaco_time_wall_ms() - (int64_t)ended;

	if (!(rollout->from_revision || rollout->trial) || rollout->old_failed > rollout->old_ok)
		return false;
	if (rollout->state == JACO_ROLLOUT_PAUSED)
		return age_ms < limit_ms;
	if (rollout->troubled) /* a later switch of data is the likelier cause */
		return age_ms < (record->release ? JACO_MIN(TRIAL_MS, limit_ms) : limit_ms);
	if (rollout->needs || record->release)
		return false;
	return age_ms < TRIAL_MS ||
	       (age_ms < limit_ms && release_has_failed(view, rollout, ended, arena));
}

/* The current release, or an earlier one if that was the last to change @subject. */
static struct release release_find(const struct jaco_view *view,
				   const struct wire_deployment *record, const char *subject,
				   int64_t limit_ms, struct jaco_arena *arena)
{
	struct release found = {record->release ? record->release : record->revision,
				jaco_report_find_target(view, record)};
	const struct wire_rollout *own =
		subject ? jaco_view_getf(view, "/rollout/%s/%s", record->name, subject) : NULL;
	bool is_suspect = false;

	if (own && own->trial && own->trial < found.number && own->from_revision &&
	    !record->restores && release_is_suspect(view, record, own, limit_ms, arena))
		found = (struct release){own->trial, own->from_revision};
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_rollout *rollout = jaco_view_getf(
			view, "/rollout/%s/%s", record->name, record->services.v[i].name);

		if (!rollout || rollout->to_revision < found.number)
			continue;
		if (rollout->state == JACO_ROLLOUT_ROLLED_BACK)
			return (struct release){.number = 0};
		is_suspect |= release_is_suspect(view, record, rollout, limit_ms, arena);
	}
	return is_suspect && found.previous && !record->previous_failed && !record->undoes &&
			       !record->with_data
		       ? found
		       : (struct release){.number = 0};
}

/* An automatic rollback may return to a release that was replaced before its fault showed. */
static struct release release_find_restored(const struct wire_deployment *record)
{
	bool has_served = record->way_back && record->previous_ended &&
			  record->previous + 1 == record->restores &&
			  record->way_back->ended > record->previous_ended + 2 * TRIAL_MS;

	return !has_served && record->previous && record->previous < record->restores
		       ? (struct release){record->restores, record->previous}
		       : (struct release){.number = 0};
}

/* The ways back from @release, as the end of a sentence; NULL: there is none. */
static const char *release_describe_rollback(const struct jaco_view *view,
					     const struct wire_deployment *record,
					     struct release release, struct jaco_arena *arena)
{
	struct jaco_report_ways ways = jaco_report_ways(view, record, release.previous, arena);
	const char *plain = ways.plain;

	if (plain && jaco_migrated_find(view, record, release.previous).change)
		plain = jaco_arena_printf(arena, "%s, although {change} has changed", plain);
	if (plain && ways.with_data)
		return jaco_arena_printf(arena, "%s; if that fails, run %s", plain, ways.with_data);
	return plain ? plain : ways.with_data;
}

bool chain_is_new_release(const struct chain *chain, const struct wire_deployment *record)
{
	struct release release =
		release_find(chain->view, record, NULL, CHAIN_RELEASE_MS, chain->arena);

	return release.number && !record->converts &&
	       !jaco_migrated_find(chain->view, record, release.previous).is_found;
}

bool chain_has_served(const struct chain *chain, const struct wire_deployment *record,
		      const struct jaco_requests_fault *fault)
{
	if (!record || record->undoes)
		return false;
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_rollout *rollout = jaco_keys_find_rollout(
			chain->view, jaco_arena_printf(chain->arena, "%s/%s", record->name,
						       record->services.v[i].name));

		if (rollout && (rollout->state != JACO_ROLLOUT_COMPLETED ||
				fault->began < JACO_MAX(rollout->trial_began, rollout->updated) +
						       2 * TRIAL_MS))
			return false;
	}
	return true;
}

static bool release_is_offered(const struct jaco_remedy *remedy)
{
	for (size_t i = 0; i < remedy->n_commands; i++)
		if (remedy->commands[i].words.n > 1 &&
		    jaco_str_eq(remedy->commands[i].words.v[1], "rollback"))
			return true;
	return false;
}

/* After an automatic rollback, only newer code or older data can undo a conversion. */
static void release_add_conversion(struct jaco_remedy *remedy, const struct jaco_view *view,
				   const struct wire_deployment *record, struct jaco_arena *arena)
{
	bool was_rollback = jaco_report_has_failed_rollback(record);
	uint64_t target = was_rollback ? record->way_back->revision : record->restores;
	uint64_t suspect = was_rollback ? record->restores : record->undoes;
	const char *with_data = jaco_report_ways(view, record, target, arena).with_data;

	jaco_remedy_add(remedy, &(struct jaco_remedy_scope){record, .arena = arena},
			jaco_arena_printf(arena,
					  "; if revision %llu %s, correct that release and run "
					  "`jaco apply`%s%s",
					  (unsigned long long)suspect,
					  was_rollback ? "is the cause" : "has converted the data",
					  with_data ? ", or run " : "", with_data ? with_data : ""),
			NULL);
}

void chain_add_rollback(struct jaco_remedy *remedy, const struct jaco_view *view,
			const struct wire_deployment *record, const char *service,
			struct jaco_arena *arena)
{
	struct release release;
	const char *ways;

	if (!record || record->stopped || !remedy->text || release_is_offered(remedy))
		return;
	if (record->undoes && jaco_time_wall_ms() - (int64_t)record->updated >= OFFERED_MS)
		return;
	if (record->undoes && jaco_report_is_stranded(view, record)) {
		release_add_conversion(remedy, view, record, arena);
		return;
	}
	release = record->undoes ? release_find_restored(record)
				 : release_find(view, record, service, OFFERED_MS, arena);
	ways = release.number ? release_describe_rollback(view, record, release, arena) : NULL;
	if (!ways)
		return;
	jaco_remedy_add(
		remedy, &(struct jaco_remedy_scope){.arena = arena},
		jaco_arena_printf(arena, "; if revision %llu is the cause, run %s",
				  (unsigned long long)release.number, ways),
		JACO_VALUES("change", jaco_migrated_find(view, record, release.previous).change));
}

void chain_offer_rollback(struct chain *chain, const struct wire_deployment *record,
			  const char *service)
{
	bool is_fault = !chain->is_passing || (chain->row && chain->row->restarts);

	if (is_fault && !chain->is_result && !jaco_str_eq(chain->code, "node_absent"))
		chain_add_rollback(&chain->remedy, chain->view, record, service, chain->arena);
}
