/* SPDX-License-Identifier: Apache-2.0
 *
 * symptom_report.c - see symptom_report.h. */
#include "daemons/proxyd/control/symptom_report.h"

#include "daemons/proxyd/pass/observe.h"

#define SERVED_MS 600000 /* a client that was served during the failures counts for this long */

bool symptom_report_has_refusals(struct outcome *outcome, int64_t now_ms)
{
	struct symptoms *symptoms;
	bool has_any;

	if (!outcome->symptoms)
		return false;
	symptoms = observe_lock(outcome);
	has_any = symptoms_sum(symptoms, SYMPTOMS_LIMITED, now_ms).count ||
		  symptoms_sum(symptoms, SYMPTOMS_MISSING, now_ms).count ||
		  symptoms_sum(symptoms, SYMPTOMS_HANDSHAKES, now_ms).count;
	observe_unlock(outcome, now_ms);
	return has_any;
}

static uint32_t symptom_report_span(int64_t first_ms, int64_t last_ms)
{
	return last_ms > first_ms ? (uint32_t)JACO_MIN(last_ms - first_ms, (int64_t)UINT32_MAX) : 0;
}

static struct wire_symptom *symptom_report_convert(const struct symptoms_sum *sum,
						   int64_t offset_ms, struct jaco_arena *arena)
{
	struct wire_symptom out = {.count = sum->count,
				   .good = sum->good,
				   .client = sum->client,
				   .of_client = sum->of_client,
				   .general = sum->general,
				   .span_ms = symptom_report_span(sum->first_ms, sum->last_ms),
				   .good_at =
					   sum->good_ms ? (uint64_t)(sum->good_ms + offset_ms) : 0,
				   .by_login = sum->by_login,
				   .ms = sum->ms,
				   .usual_ms = sum->usual_ms};

	return sum->count ? jaco_arena_memdup(arena, &out, sizeof(out)) : NULL;
}

static void symptom_report_add_paths(const struct paths *paths, int64_t now_ms,
				     struct jaco_arena *arena, struct wire_route_requests *out)
{
	for (int i = 0; i < PATHS_FAILING; i++) {
		const struct paths_failing *path = &paths->failing[i];

		if (!path->count || now_ms - path->last_ms > SYMPTOMS_WINDOW_MS)
			continue;
		/* A whole hash would confirm guesses at a hidden word. */
		*JACO_ARENA_APPEND(arena, out->paths.v, out->paths.n) = (struct wire_failing_path){
			.name = jaco_arena_strdup(arena, path->pattern.name),
			.id = path->pattern.id % 1024,
			.count = path->count,
			.clients = path->clients,
			.span_ms = symptom_report_span(path->first_ms, path->last_ms),
			.status = path->status};
	}
}

void symptom_report_fill(struct outcome *outcome, int64_t now_ms, int64_t offset_ms,
			 struct jaco_arena *arena, struct wire_route_requests *out)
{
	struct wire_symptom **fields[SYMPTOMS_KINDS] = {[SYMPTOMS_FAILED] = &out->failed,
							[SYMPTOMS_LIMITED] = &out->limited,
							[SYMPTOMS_HANDSHAKES] = &out->handshakes,
							[SYMPTOMS_MISSING] = &out->missing,
							[SYMPTOMS_SLOW] = &out->slow};
	int64_t since_ms = now_ms - SYMPTOMS_WINDOW_MS;
	struct symptoms *symptoms;

	if (!outcome->symptoms)
		return;
	symptoms = observe_lock(outcome);
	for (int kind = 0; kind < SYMPTOMS_KINDS; kind++) {
		struct symptoms_sum sum = symptoms_sum(symptoms, (enum symptoms_kind)kind, now_ms);

		*fields[kind] = symptom_report_convert(&sum, offset_ms, arena);
		if (kind == SYMPTOMS_FAILED && sum.count)
			since_ms = JACO_MIN(since_ms, sum.first_ms);
	}
	out->clients = symptoms_clients(symptoms, JACO_MAX(since_ms, now_ms - SERVED_MS));
	out->day_clients = symptoms_clients(symptoms, now_ms - (int64_t)PATHS_MEMORY_S * 1000);
	symptom_report_add_paths(&symptoms->paths, now_ms, arena, out);
	observe_unlock(outcome, now_ms);
}
