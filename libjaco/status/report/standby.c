/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/report/standby.h"

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

const char *jaco_standby_loss(bool is_lossless, uint64_t copied, struct jaco_arena *arena)
{
	char age[16];

	if (is_lossless || !copied)
		return is_lossless ? "nothing" : "the last changes";
	jaco_report_age(age, copied);
	return jaco_arena_printf(arena, "the changes of the last %s", age);
}

const char *jaco_standby_format_span(int64_t ms, struct jaco_arena *arena)
{
	char *text = jaco_arena_alloc(arena, JACO_DURATION_TEXT_BYTES);

	jaco_duration_render(text, (ms + 999) / 1000 * 1000);
	return text;
}

static const char *standby_state(const struct jaco_standby_seen *seen)
{
	const struct wire_standby *record = seen->record;

	if (record->operation)
		return "promoting";
	if (seen->is_copy_away)
		return "unreachable";
	if (!record->complete)
		return "copying";
	if (seen->takeover.cause == JACO_TAKEOVER_NO_DATA)
		return "detached";
	if (record->synchronous)
		return "synchronous";
	return jaco_standby_is_behind(seen, jaco_time_wall_ms()) ? "behind" : "current";
}

static struct wire_standby_row standby_row(const struct jaco_view *view,
					   const struct wire_deployment *deployment,
					   const struct wire_service *service)
{
	struct jaco_standby_seen seen = jaco_standby_find(view, deployment, service->name);
	struct wire_standby_row row = {.deployment = deployment->name,
				       .service = service->name,
				       .kind = service->standby->kind,
				       .state = "missing"};

	if (!seen.record) {
		if (jaco_standby_find_promotion(view, deployment->name, service->name))
			row.state = "promoting";
		return row;
	}
	row.state = standby_state(&seen);
	row.primary = seen.record->from_node;
	row.node = seen.record->node;
	row.copied = seen.takeover.copied;
	row.lag_bytes = seen.primary.lag_bytes;
	row.problem = seen.copy.problem ? seen.copy.problem : seen.primary.problem;
	return row;
}

struct wire_standby_row *jaco_standby_rows(const struct jaco_view *view, const char *deployment,
					   struct jaco_arena *arena, size_t *out_n)
{
	const char *prefix = jaco_keys_deployment(arena, deployment ? deployment : "");
	struct wire_standby_row *rows = NULL;

	*out_n = 0;
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_deployment, record) {
		if (record->deleting || (deployment && !jaco_str_eq(record->name, deployment)))
			continue;
		for (size_t i = 0; i < record->services.n; i++) {
			if (!record->services.v[i].standby)
				continue;
			*JACO_ARENA_APPEND(arena, rows, *out_n) =
				standby_row(view, record, &record->services.v[i]);
		}
	}
	return rows;
}

const char *jaco_standby_describe_tie(const struct jaco_copies *copies,
				      const struct wire_service *owner)
{
	const struct wire_standby_policy *policy = owner->standby;

	for (size_t i = 0; i < policy->services.n; i++) {
		const struct wire_service *service =
			jaco_records_service(copies->deployment, policy->services.v[i]);

		for (size_t k = 0; service && !service->job && k < service->needs.n; k++) {
			const struct wire_need *need = &service->needs.v[k];
			int n = __builtin_popcountll(jaco_needs_list_lacking(copies, need));

			if (!need->volume && n > 0 && (size_t)n + 1 >= copies->n_members)
				return jaco_arena_printf(
					copies->arena, "%s needs %s, which no second node has",
					service->name, jaco_needs_name(need, copies->arena));
		}
	}
	return NULL;
}
