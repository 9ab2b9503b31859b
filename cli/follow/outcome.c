/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/outcome.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/status/remedy.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/report_rollback.h"
#include "libjaco/wire/records.h"

static const struct wire_rollout *
outcome_rollout(const struct jaco_view *view, const struct wire_deployment *deployment, size_t i)
{
	return jaco_view_getf(view, "/rollout/%s/%s", deployment->name,
			      deployment->services.v[i].name);
}

/* "revision 4 (rollback to revision 2)" */
static const char *outcome_describe(const struct wire_deployment *deployment,
				    struct jaco_arena *arena)
{
	const char *text = jaco_arena_printf(arena, "revision %" PRIu64, deployment->revision);

	return deployment->message ? jaco_arena_printf(arena, "%s (%s)", text, deployment->message)
				   : text;
}

static int outcome_report_rollback(const struct jaco_view *view,
				   const struct wire_deployment *deployment, struct jaco_err *err)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_rollout *rollout = outcome_rollout(view, deployment, i);

		if (rollout && rollout->reason && rollout->to_revision >= deployment->undoes)
			return jaco_err_set(err, JACO_HEALTH_GATE_FAILED,
					    "%s/%s: revision %" PRIu64
					    " failed and was rolled back: %.*s",
					    deployment->name, rollout->service, deployment->undoes,
					    (int)strcspn(rollout->reason, "\n"), rollout->reason);
	}
	return jaco_err_set(err, JACO_HEALTH_GATE_FAILED,
			    "%s: revision %" PRIu64 " failed and was rolled back", deployment->name,
			    deployment->undoes);
}

int outcome_check(const struct jaco_view *view, const char *name, uint64_t revision,
		  struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_deployment *deployment = jaco_keys_find_deployment(view, name);

	if (!deployment || deployment->deleting || deployment->stopped)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s was %s during the rollout of revision %" PRIu64, name,
				    deployment && !deployment->deleting ? "stopped" : "deleted",
				    revision);
	if (deployment->revision <= revision ||
	    (deployment->continues && deployment->continues <= revision))
		return 0;
	if (deployment->undoes == revision)
		return outcome_report_rollback(view, deployment, err);
	jaco_err_set(err, JACO_CONFLICT,
		     "revision %" PRIu64 " of %s was replaced by %s before its rollout finished",
		     revision, name, outcome_describe(deployment, &arena));
	jaco_err_detail(err, "hint", "to see who applied it, run: jaco history %s", name);
	return -JACO_CONFLICT;
}

/* Give each of the @choices its own line below the error, if all of them fit. */
static bool outcome_list_choices(const char *choices, struct jaco_err *err)
{
	struct jaco_err listed = *err;
	char key[24];

	for (unsigned i = 2; *choices; i++) {
		const char *end = strstr(choices, "; ");
		size_t n = end ? (size_t)(end - choices) : strlen(choices);

		if (n >= sizeof(listed.details[0].value) ||
		    listed.n_details == JACO_ERR_DETAILS_MAX)
			return false;
		(void)jaco_str_format(key, sizeof(key), "finding_%u", i);
		jaco_err_detail(&listed, key, "%.*s", (int)n, choices);
		choices += end ? n + strlen("; ") : n;
	}
	*err = listed;
	return true;
}

/* Only services that the failed revision has touched count: another may have been down before. */
static bool outcome_explain_rollback(const struct jaco_view *view,
				     const struct wire_deployment *deployment, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_rollout *converted = NULL;
	bool is_serving = true, has_failed = false, is_half_done = false;

	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_rollout *rollout = outcome_rollout(view, deployment, i);
		struct jaco_report_progress progress;

		if (!rollout || rollout->to_revision < deployment->undoes)
			continue;
		progress = jaco_report_service(view, deployment->name, &deployment->services.v[i],
					       &arena);
		is_serving &= progress.ready >= progress.wanted && progress.old_ready == 0;
		if (deployment->services.v[i].upgraded > deployment->restores &&
		    rollout->state == JACO_ROLLOUT_ROLLED_BACK)
			converted = rollout;
		has_failed |= rollout->to_revision == deployment->revision &&
			      rollout->state == JACO_ROLLOUT_PAUSED;
		is_half_done |= deployment->services.v[i].one_shot &&
				!deployment->services.v[i].inspectable &&
				rollout->state == JACO_ROLLOUT_ROLLED_BACK;
	}
	jaco_err_detail(err, "hint", "revision %" PRIu64 " was rolled back%s%s %s %s",
			deployment->undoes,
			is_half_done ? ", except for any data that its migration changed" : "",
			is_serving ? ";" : ", but", outcome_describe(deployment, &arena),
			is_serving ? "is serving" : "is not ready");
	jaco_err_detail(err, "rolled_back", "%" PRIu64, deployment->undoes);
	if (is_serving)
		jaco_err_detail(err, "serving", "%" PRIu64, deployment->revision);
	if (converted) {
		const char *choices,
			*text = jaco_report_rollout(view, deployment, converted, &choices, &arena);

		(void)jaco_str_format(err->text, sizeof(err->text), "%s", text);
		jaco_str_make_utf8(err->text);
		(void)outcome_list_choices(jaco_remedy_for(deployment, choices, &arena), err);
	}
	return is_serving || has_failed || converted;
}

/* A domain of @deployment that no container serves; or NULL. */
static const char *outcome_find_outage(const struct jaco_view *view,
				       const struct wire_deployment *deployment,
				       struct jaco_arena *arena)
{
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route) {
		const struct wire_service *service =
			jaco_str_eq(route->deployment, deployment->name) && route->service
				? jaco_records_service(deployment, route->service)
				: NULL;
		struct jaco_report_progress progress;

		if (!service)
			continue;
		progress = jaco_report_service(view, deployment->name, service, arena);
		if (progress.wanted > 0 && progress.ready + progress.old_ready == 0)
			return jaco_arena_printf(arena, "%s%s",
						 jaco_str_eq(route->domain, "*") ? deployment->name
										 : route->domain,
						 jaco_str_eq(route->path, "/") ? "" : route->path);
	}
	return NULL;
}

/* They are too long for a hint, and matter more than the end of the reason. */
static void outcome_add_choices(const struct jaco_view *view,
				const struct wire_deployment *deployment,
				const struct wire_rollout *rollout, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *change = jaco_migrated_find(view, deployment, rollout->from_revision).change;
	size_t room = sizeof(err->text) - sizeof("; ");
	const char *outage = outcome_find_outage(view, deployment, &arena), *choices;
	const char *paused = jaco_report_rollout(view, deployment, rollout, &choices, &arena);
	/* without a migration, the rollback was tried first, and the error says so */
	const char *text = rollout->migrated ? err->text : paused;
	char *reason = outage ? jaco_arena_printf(&arena, "%s is down: %s", outage, text)
			      : jaco_arena_strdup(&arena, text);
	bool is_listed;

	if (!rollout->migrated)
		jaco_err_detail(err, "hint",
				"revision %" PRIu64 " is paused: %s has converted its files",
				deployment->revision, rollout->service);
	else if (change)
		jaco_err_detail(err, "hint", "revision %" PRIu64 " is paused: %s has changed",
				deployment->revision, change);
	else
		jaco_err_detail(err, "hint",
				"revision %" PRIu64 " is paused: it may have migrated data",
				deployment->revision);
	choices = jaco_remedy_for(deployment, choices, &arena);
	is_listed = outcome_list_choices(choices, err);
	room -= is_listed ? 0 : JACO_MIN(room, strlen(choices));
	reason[JACO_MIN(room, strlen(reason))] = '\0';
	jaco_str_make_utf8(reason);
	(void)jaco_str_format(err->text, sizeof(err->text), "%s%s%s", reason, is_listed ? "" : "; ",
			      is_listed ? "" : choices);
}

/* The scheduler reacts to a failed replica at once, but to a missing image only after a timeout. */
static bool outcome_explain_rollout(const struct jaco_view *view,
				    const struct wire_deployment *deployment, size_t i,
				    struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_service *service = &deployment->services.v[i];
	const struct wire_rollout *rollout = outcome_rollout(view, deployment, i);
	struct jaco_report_progress progress;

	if (!rollout || rollout->to_revision != deployment->revision || !rollout->from_revision ||
	    (service->rollout && service->rollout->on_failure != JACO_ON_FAILURE_ROLLBACK))
		return true;
	if (rollout->state == JACO_ROLLOUT_ROLLED_BACK) {
		jaco_err_detail(err, "hint",
				"revision %" PRIu64 " is being rolled back to revision %" PRIu64,
				deployment->revision, rollout->from_revision);
		return false;
	}
	progress = jaco_report_service(view, deployment->name, service, &arena);
	if (rollout->state != JACO_ROLLOUT_IN_PROGRESS || !progress.failed)
		return true;
	jaco_err_detail(err, "hint",
			"unless %s starts in time, revision %" PRIu64
			" is rolled back to revision %" PRIu64
			", or paused if it has migrated data",
			service->name, deployment->revision, rollout->from_revision);
	return progress.worst->state != JACO_REPLICA_FAILED;
}

bool outcome_explain(const struct jaco_view *view, const char *name, uint64_t revision,
		     struct jaco_err *err)
{
	const struct wire_deployment *deployment = jaco_keys_find_deployment(view, name);
	bool is_final = true;

	if (!deployment || deployment->deleting || deployment->stopped)
		return true;
	if (deployment->undoes == revision)
		return outcome_explain_rollback(view, deployment, err);
	for (size_t i = 0; deployment->revision == revision && i < deployment->services.n; i++) {
		const struct wire_rollout *rollout = outcome_rollout(view, deployment, i);

		if (rollout && rollout->to_revision == revision &&
		    jaco_report_needs_choice(deployment, rollout)) {
			outcome_add_choices(view, deployment, rollout, err);
			return true;
		}
		is_final &= outcome_explain_rollout(view, deployment, i, err);
	}
	return is_final;
}
