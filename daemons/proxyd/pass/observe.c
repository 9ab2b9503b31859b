/* SPDX-License-Identifier: Apache-2.0
 *
 * observe.c - see observe.h. */
#include "daemons/proxyd/pass/observe.h"

#include "daemons/proxyd/pass/stats.h"
#include "daemons/proxyd/replica/upstream.h"
#include "libjaco/base/mem.h"

#define ROUND_MS      1000
#define ROUND_SAMPLES 8
#define UPLOAD_BYTES  65536 /* with a larger body, the client's link decides the response time */

struct symptoms *observe_lock(struct outcome *outcome)
{
	(void)pthread_mutex_lock(&outcome->lock);
	if (!outcome->symptoms)
		outcome->symptoms = jaco_alloc(sizeof(struct symptoms));
	return outcome->symptoms;
}

void observe_unlock(struct outcome *outcome, int64_t now_ms)
{
	struct symptoms *symptoms = outcome->symptoms;

	atomic_store_explicit(&outcome->failing_paths, paths_expire(&symptoms->paths, now_ms),
			      memory_order_relaxed);
	(void)pthread_mutex_unlock(&outcome->lock);
}

static inline bool observe_is_sampled(const struct stream *s, struct outcome *outcome)
{
	const struct worker *w = s->part.worker;
	struct outcome_round *round = &outcome->lanes[w->index].round;
	uint64_t client = UINT64_C(1) << s->sample.client;

	if (w->now_ms >= round->until_ms)
		*round = (struct outcome_round){.until_ms = w->now_ms + ROUND_MS};
	if (round->n >= ROUND_SAMPLES && (round->clients & client))
		return false;
	round->n++;
	round->clients |= client;
	return true;
}

static void observe_note(const struct stream *s, struct outcome *outcome,
			 const struct paths_pattern *pattern)
{
	int64_t now_ms = s->part.worker->now_ms;
	int64_t own_ms = s->up.bytes > UPLOAD_BYTES ? 0 : now_ms - s->start_ms;
	struct symptoms_response response = {.pattern = pattern,
					     .request = s->sample,
					     .status = s->status,
					     .ms = own_ms + s->login_ms,
					     .by_login = s->route->guarded ||
							 (s->status < 400 && s->login_ms > own_ms)};

	symptoms_note_response(observe_lock(outcome), &response, now_ms);
	observe_unlock(outcome, now_ms);
}

/* Not inlined, so that most requests do not pay for its stack frame. */
__attribute__((noinline)) static void observe_if_among(const struct stream *s, uint64_t paths)
{
	struct paths_pattern pattern;

	paths_read(s->out->data, s->head_n, s->sample.is_asset, &pattern);
	if (paths >> pattern.id % 64 & 1)
		observe_note(s, s->route->outcome, &pattern);
}

void observe_response(const struct stream *s)
{
	struct outcome *outcome = s->route->outcome;
	uint64_t paths;

	if (!outcome)
		return;
	paths = observe_is_sampled(s, outcome)
			? UINT64_MAX
			: atomic_load_explicit(&outcome->failing_paths, memory_order_relaxed);
	if (JACO_UNLIKELY(paths))
		observe_if_among(s, paths);
}

void observe_refusal(const struct stream *s, const struct iobuf *request)
{
	struct outcome *outcome = s->route->guarded->outcome;
	struct paths_pattern pattern;

	if (!outcome || s->status != 404 || !observe_is_sampled(s, outcome))
		return;
	paths_read(request->data, request->n, s->sample.is_asset, &pattern);
	observe_note(s, outcome, &pattern);
}

void observe_failure(const struct stream *s, enum outcome_kind kind, unsigned status)
{
	struct outcome *outcome = (s->route->guarded ? s->route->guarded : s->route)->outcome;
	bool has_path = s->out && !s->route->guarded && kind != OUTCOME_REFUSED;
	int64_t now_ms = s->part.worker->now_ms;
	struct paths_pattern pattern;
	struct symptoms *symptoms;
	bool is_general = true;

	if (!outcome)
		return;
	symptoms = observe_lock(outcome);
	if (has_path) {
		paths_read(s->out->data, s->head_n, s->sample.is_asset, &pattern);
		is_general = paths_note_failed(&symptoms->paths, &pattern, s->sample.client, status,
					       now_ms);
	}
	symptoms_note_bad(symptoms, SYMPTOMS_FAILED, s->sample.client, is_general, now_ms);
	observe_unlock(outcome, now_ms);
}

__attribute__((noinline)) static void observe_rank(const struct stream *s, bool is_failure,
						   uint64_t us, uint64_t weight)
{
	struct paths_pattern pattern;

	paths_read(s->out->data, s->head_n, s->sample.is_asset, &pattern);
	stats_note_path(s->route->stats, s->route->service, &pattern,
			&(struct ranking_counts){.requests = weight,
						 .failures = is_failure ? weight : 0,
						 .total_us = us * weight,
						 .longest_us = us},
			s->part.worker->now_ms);
}

/* Scanners try thousands of paths that do not exist, so a quick 404 does not count. */
void observe_path(const struct stream *s, bool is_failure)
{
	const struct worker *w = s->part.worker;
	bool is_upload = !s->up.is_done || s->up.bytes > UPLOAD_BYTES;
	uint64_t us = is_upload ? 0 : ((uint64_t)w->now_ns - s->start_ns) / 1000;
	bool is_bad = is_failure || us >= RANKING_SLOW_US;
	unsigned weight;

	if (!s->route->stats || s->route->guarded || (s->status == 404 && !is_bad))
		return;
	weight = stats_weigh(s->route->stats, w->index, is_bad, w->now_ms);
	if (JACO_UNLIKELY(weight))
		observe_rank(s, is_failure, us, weight);
}

bool observe_departure(const struct stream *s)
{
	int64_t now_ms = s->part.worker->now_ms, ms = now_ms - s->start_ms;
	struct outcome *outcome = s->route->outcome;
	struct paths_pattern pattern;
	struct paths_known *known;
	bool is_late;

	if (!outcome || !s->out)
		return true; /* a login service has no long polls */
	paths_read(s->out->data, s->head_n, s->sample.is_asset, &pattern);
	known = paths_find(&observe_lock(outcome)->paths, pattern.id, now_ms);
	if (known && outcome_has_served(s->upstream->endpoint.outcome, now_ms - ms / 2))
		known->poll = UINT8_MAX;
	is_late = known && !known->poll && paths_is_slow(known, ms);
	observe_unlock(outcome, now_ms);
	return is_late;
}

void observe_bad(const struct route *route, enum symptoms_kind kind,
		 const struct jaco_netmatch_ip *client, bool is_general, int64_t now_ms)
{
	if (!route->outcome)
		return;
	symptoms_note_bad(observe_lock(route->outcome), kind, sample_client(client), is_general,
			  now_ms);
	observe_unlock(route->outcome, now_ms);
}

void observe_good(const struct route *route, enum symptoms_kind kind, int64_t now_ms)
{
	if (!route->outcome)
		return;
	symptoms_note_good(observe_lock(route->outcome), kind, now_ms);
	observe_unlock(route->outcome, now_ms);
}
