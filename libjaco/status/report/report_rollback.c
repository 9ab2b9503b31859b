/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/report/report_rollback.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/rules/way_back.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

#define EARLIER_MS 60000 /* a backup that precedes the release by more is pointed out */
#define APPLY      "correct the image or the settings, and run `jaco apply` again"

static const char *report_name_command(const struct wire_deployment *deployment, uint64_t revision,
				       struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "jaco rollback %s --to %llu", deployment->name,
				 (unsigned long long)revision);
}

/* Has the revision that was rolled back automatically run on data?  schedd has found no migration,
 * but it cannot tell one from the writes of another service. */
static bool report_has_run_on_data(const struct jaco_view *view,
				   const struct wire_deployment *deployment)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		const struct wire_rollout *rollout = jaco_keys_find_rollout(
			view, jaco_arena_printf(&arena, "%s/%s", deployment->name, service->name));

		if (service->stateful && !service->job && rollout &&
		    rollout->to_revision >= deployment->undoes)
			return true;
	}
	return jaco_migrated_find_extension(view, deployment, deployment->restores) != NULL;
}

bool jaco_report_has_failed_rollback(const struct wire_deployment *deployment)
{
	return deployment->undoes && deployment->way_back &&
	       deployment->way_back->revision < deployment->restores;
}

bool jaco_report_is_stranded(const struct jaco_view *view, const struct wire_deployment *deployment)
{
	if (!deployment->restores || deployment->retries)
		return false;
	return deployment->undoes
		       ? jaco_report_has_failed_rollback(deployment) ||
				 report_has_run_on_data(view, deployment)
		       : jaco_migrated_find(view, deployment, deployment->restores).is_found;
}

uint64_t jaco_report_find_target(const struct jaco_view *view,
				 const struct wire_deployment *deployment)
{
	if (jaco_report_is_stranded(view, deployment))
		return deployment->restores;
	return deployment->previous_failed ? 0 : deployment->previous;
}

const char *jaco_report_rollback(const struct jaco_view *view,
				 const struct wire_deployment *deployment, struct jaco_arena *arena)
{
	if (!deployment || !deployment->previous || deployment->previous_failed ||
	    jaco_report_is_stranded(view, deployment) ||
	    jaco_way_back_read(view, deployment, deployment->previous, arena).is_futile)
		return NULL;
	return report_name_command(deployment, deployment->previous, arena);
}

const char *jaco_report_loss(uint64_t since_ms, uint64_t release_ms, struct jaco_arena *arena)
{
	int64_t earlier_ms = (int64_t)(release_ms - since_ms);
	char time[JACO_RFC3339_BYTES];
	const char *text;

	jaco_rfc3339_render(time, (int64_t)since_ms);
	text = jaco_arena_printf(arena, "gives up the writes since %.10s %.8s UTC", time,
				 time + strlen("2027-01-05T"));
	if (earlier_ms <= EARLIER_MS)
		return text;
	return jaco_arena_printf(arena, "%s, %s before the release", text,
				 jaco_standby_format_span(earlier_ms - earlier_ms % 60000, arena));
}

static const char *report_describe_plain(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 uint64_t revision, const struct jaco_rollback *rollback,
					 struct jaco_arena *arena)
{
	if (rollback->kept_database)
		return jaco_arena_printf(arena,
					 ", which loses no data, and keeps the version of %s",
					 rollback->kept_database);
	if (jaco_migrated_find(view, deployment, revision).is_found)
		return ", which loses no data and undoes no migration";
	if (jaco_migrated_find_extension(view, deployment, revision))
		return ", which keeps the migration";
	return "";
}

struct jaco_report_ways jaco_report_ways(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 uint64_t revision, struct jaco_arena *arena)
{
	struct jaco_rollback rollback = jaco_way_back_read(view, deployment, revision, arena);
	const char *command = report_name_command(deployment, revision, arena);
	struct jaco_report_ways ways = {.plain = NULL};

	if (!rollback.is_futile && !jaco_report_is_stranded(view, deployment))
		ways.plain = jaco_arena_printf(
			arena, "`%s`%s", command,
			report_describe_plain(view, deployment, revision, &rollback, arena));
	if (rollback.since_ms &&
	    (rollback.kept_database || jaco_report_is_stranded(view, deployment) ||
	     jaco_migrated_find(view, deployment, revision).is_found))
		ways.with_data = jaco_arena_printf(
			arena, "`jaco rollback %s --to %llu --with-data`, which %s",
			deployment->name, (unsigned long long)revision,
			jaco_report_loss(rollback.since_ms, deployment->way_back->ended, arena));
	return ways;
}

const char *jaco_report_undone(const struct jaco_view *view,
			       const struct wire_deployment *deployment, struct jaco_arena *arena)
{
	const struct wire_strs *names = &deployment->taken_back;
	const char *kept =
		jaco_way_back_read(view, deployment, deployment->restores, arena).kept_database;
	const char *text = "";

	for (size_t i = 0; i < names->n; i++)
		text = jaco_arena_printf(arena, "%s%s%.64s", text, i ? ", " : "; ", names->v[i]);
	if (names->n > 0)
		text = jaco_arena_printf(arena, "%s %s earlier value%s again", text,
					 names->n == 1 ? "has its" : "have their",
					 names->n == 1 ? "" : "s");
	if (kept && deployment->restores)
		text = jaco_arena_printf(
			arena, "%s; %s keeps its new version, which has converted its files", text,
			kept);
	return text;
}

static bool report_has_converted(const struct wire_deployment *deployment,
				 const struct wire_rollout *rollout, uint64_t revision)
{
	const struct wire_service *service = jaco_records_service(deployment, rollout->service);

	return revision && service && service->upgraded > revision;
}

bool jaco_report_needs_choice(const struct wire_deployment *deployment,
			      const struct wire_rollout *rollout)
{
	return rollout->migrated ||
	       (rollout->state == JACO_ROLLOUT_PAUSED &&
		report_has_converted(deployment, rollout, deployment->previous));
}

/* The choices that lose no data come first. */
static const char *report_list_choices(struct jaco_report_ways ways, bool is_overdue,
				       struct jaco_arena *arena)
{
	const char *text = APPLY;

	if (ways.plain)
		text = jaco_arena_printf(arena, "run %s; or %s", ways.plain, text);
	if (is_overdue)
		text = jaco_arena_printf(arena, "wait, as it keeps running; or %s", text);
	return ways.with_data ? jaco_arena_printf(arena, "%s; or run %s", text, ways.with_data)
			      : text;
}

static const char *report_advise(const struct jaco_view *view,
				 const struct wire_deployment *deployment,
				 const struct wire_rollout *rollout, struct jaco_arena *arena)
{
	uint64_t target = jaco_report_find_target(view, deployment);
	struct jaco_report_ways ways = {.plain = NULL};

	if (rollout->state == JACO_ROLLOUT_ROLLED_BACK) {
		if (!report_has_converted(deployment, rollout, deployment->restores))
			return APPLY "; the previous revision keeps running";
		ways.with_data =
			jaco_report_ways(view, deployment, deployment->restores, arena).with_data;
	} else if (target) {
		ways = jaco_report_ways(view, deployment, target, arena);
	}
	return report_list_choices(ways, rollout->overdue, arena);
}

const char *jaco_report_rollout(const struct jaco_view *view,
				const struct wire_deployment *deployment,
				const struct wire_rollout *rollout, const char **out_remedy,
				struct jaco_arena *arena)
{
	const char *full_reason =
		rollout->reason ? rollout->reason : "a replica did not become healthy";
	const char *why = jaco_arena_strndup(arena, full_reason, strcspn(full_reason, "\n"));
	bool is_undone = rollout->state == JACO_ROLLOUT_ROLLED_BACK && !rollout->from_revision;
	uint64_t number = is_undone ? deployment->undoes : rollout->to_revision;
	const char *undone = deployment->undoes && number == deployment->undoes
				     ? jaco_report_undone(view, deployment, arena)
				     : "";

	*out_remedy = report_advise(view, deployment, rollout, arena);
	if (rollout->state != JACO_ROLLOUT_ROLLED_BACK)
		return jaco_arena_printf(arena,
					 "%s/%s: the rollout of revision %" PRIu64 " is paused: %s",
					 deployment->name, rollout->service, number, why);
	return jaco_arena_printf(arena,
				 "%s/%s: revision %" PRIu64 " failed and was rolled back%s%s%s: %s",
				 deployment->name, rollout->service, number, *undone ? " (" : "",
				 *undone ? undone + strlen("; ") : "", *undone ? ")" : "", why);
}
