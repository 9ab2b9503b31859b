/* SPDX-License-Identifier: Apache-2.0
 *
 * result.c - see result.h. */
#include "daemons/proxyd/pass/result.h"

#include "daemons/proxyd/pass/observe.h"
#include "daemons/proxyd/pass/stats.h"
#include "daemons/proxyd/replica/hang.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/upstream.h"

#define WAITING_MS 2000
#define GIVE_UP_MS 3000 /* a client that leaves sooner has changed its mind */
#define USUAL_MS   600000 /* a slow success is remembered for this long */

static bool result_is_late(const struct stream *s)
{
	return (uint64_t)s->part.worker->now_ns - s->start_ns >= (uint64_t)WAITING_MS * JACO_MS;
}

/* 501 and 505 reject a method or protocol version, which is the client's choice. */
static bool result_is_server_error(unsigned status)
{
	return status >= 500 && status != 501 && status != 505;
}

/* The longest that the route has recently taken to succeed; 0 if that was not long. */
static int64_t result_usual_ms(const struct outcome *route, int64_t now_ms)
{
	return route && atomic_load(&route->slow_until_ms) > now_ms ? atomic_load(&route->slow_ms)
								    : 0;
}

static void result_note_slow(const struct stream *s)
{
	int64_t now_ms = s->part.worker->now_ms, ms = now_ms - s->start_ms;
	struct outcome *route = s->route->outcome;

	if (ms + WAITING_MS < result_usual_ms(route, now_ms))
		return;
	atomic_store(&route->slow_ms, ms);
	atomic_store(&route->slow_until_ms, now_ms + 2 * ms + USUAL_MS);
}

/* A failure at the login service counts for the route that it guards. */
static void result_route_failed(const struct stream *s, enum outcome_kind kind, unsigned status)
{
	const struct route *route = s->route->guarded ? s->route->guarded : s->route;
	unsigned worker = s->part.worker->index;

	outcome_count(route->outcome, worker, kind,
		      status | (s->route->guarded ? OUTCOME_BY_LOGIN : 0) |
			      (s->is_timed_out ? OUTCOME_BY_TIMEOUT : 0));
	observe_failure(s, kind, status);
	if (route->stats)
		stats_failure(route->stats, worker);
}

static void result_sample(const struct stream *s, bool is_failure)
{
	const struct route_endpoint *endpoint = &s->upstream->endpoint;

	if (endpoint->outcome)
		sample_note(&endpoint->outcome->lanes[s->part.worker->index].sample,
			    s->route->outcome ? s->route->outcome->pages : NULL, s->sample,
			    &(struct sample_result){.status = s->status,
						    .is_failure = is_failure,
						    .ms = s->part.worker->now_ms - s->start_ms,
						    .revision = endpoint->revision,
						    .generation = endpoint->generation});
}

void result_response(struct stream *s)
{
	enum outcome_kind kind = result_is_server_error(s->status) ? OUTCOME_ERROR : OUTCOME_OK;
	struct outcome *replica = s->upstream->endpoint.outcome;
	unsigned worker = s->part.worker->index;

	if (kind == OUTCOME_OK) {
		outcome_count(s->route->outcome, worker, kind, s->status);
		observe_response(s);
	} else if (!s->route->guarded) {
		result_route_failed(s, kind, s->status);
	}
	outcome_count(replica, worker, kind, s->status);
	observe_path(s, kind != OUTCOME_OK);
	result_sample(s, kind != OUTCOME_OK);
	if (replica && kind == OUTCOME_OK) {
		atomic_store_explicit(&replica->lanes[worker].ok_ms, s->part.worker->now_ms,
				      memory_order_relaxed);
		outcome_note_first(&replica->first_ok_ms, s->part.worker->now_ms);
	}
	if (JACO_UNLIKELY(outcome_is_hung(replica)))
		atomic_store(&replica->hung_ms, 0);
	if (JACO_UNLIKELY(s->route_gauge)) {
		if (kind == OUTCOME_OK)
			result_note_slow(s);
		result_stop_waiting(s);
	}
}

void result_login_response(const struct stream *s)
{
	if (result_is_server_error(s->status))
		result_route_failed(s, OUTCOME_ERROR, s->status);
}

void result_attempt_failed(const struct stream *s, enum outcome_kind kind, unsigned status)
{
	if (kind == OUTCOME_REFUSED && s->waiter.line) /* it retries many times a second */
		return;
	outcome_count(s->upstream->endpoint.outcome, s->part.worker->index, kind, status);
	if (kind != OUTCOME_REFUSED)
		result_sample(s, true);
}

void result_broken_off(const struct stream *s)
{
	if (s->is_stream || result_is_server_error(s->status)) /* streams end in this way */
		return;
	if (!s->route->guarded)
		result_route_failed(s, OUTCOME_BROKEN, 0);
	result_attempt_failed(s, OUTCOME_BROKEN, 0);
}

/* A long poll or slow report outlasts the drain of its replica, however good the release is. */
static bool result_has_outlasted_replica(const struct stream *s)
{
	int64_t now_ms = s->part.worker->now_ms, ms = now_ms - s->start_ms;

	return s->status == 502 && s->upstream && s->upstream->is_gone && ms >= GIVE_UP_MS &&
	       ms < result_usual_ms(s->route->outcome, now_ms) + GIVE_UP_MS;
}

void result_own_response(const struct stream *s)
{
	if (s->status < 500) /* the client's own error */
		return;
	if (s->out)
		observe_path(s, true);
	if (result_has_outlasted_replica(s)) {
		if (s->route->stats)
			stats_failure(s->route->stats, s->part.worker->index);
		return;
	}
	result_route_failed(s,
			    s->status == 503   ? OUTCOME_REFUSED
			    : s->status == 504 ? OUTCOME_TIMED_OUT
					       : OUTCOME_BROKEN,
			    s->status);
}

/* Clients also leave long polls and slow pages.  But the replica then serves other requests, or
 * such pages succeed for others after that time, or their path has never been quick. */
static bool result_is_overdue(const struct stream *s)
{
	int64_t now_ms = s->part.worker->now_ms;

	return s->up.is_done && !s->is_stream && observe_departure(s) &&
	       !outcome_has_served(s->upstream->endpoint.outcome, s->start_ms) &&
	       now_ms - s->start_ms >= result_usual_ms(s->route->outcome, now_ms) + GIVE_UP_MS;
}

void result_abandoned(const struct stream *s)
{
	if (!result_is_late(s))
		return;
	if (s->out)
		observe_path(s, false);
	if (!s->uconn || s->uconn->is_connecting) {
		result_route_failed(s, OUTCOME_REFUSED, 0);
	} else if (outcome_is_hung(s->upstream->endpoint.outcome) || result_is_overdue(s)) {
		result_route_failed(s, OUTCOME_TIMED_OUT, 0);
		result_attempt_failed(s, OUTCOME_TIMED_OUT, 0);
	}
}

static void result_raise_gauge(const struct stream *s, _Atomic uint64_t **gauge,
			       struct outcome *outcome)
{
	if (*gauge || !outcome)
		return;
	*gauge = &outcome->lanes[s->part.worker->index].waiting;
	atomic_fetch_add_explicit(*gauge, 1, memory_order_relaxed);
}

static void result_lower_gauge(_Atomic uint64_t **gauge)
{
	if (*gauge)
		atomic_fetch_sub_explicit(*gauge, 1, memory_order_relaxed);
	*gauge = NULL;
}

/* The upstream's outcome follows the current table.  Only the one in the stream's own table is sure
 * to live as long as the stream. */
static struct outcome *result_find_held_outcome(const struct stream *s)
{
	const struct hold *hold = s->hold;

	if (hold == s->part.worker->hold)
		return s->upstream->endpoint.outcome;
	for (uint32_t i = 0; i < hold->table->n_endpoints; i++)
		if (hold->upstreams[i] == s->upstream)
			return hold->table->endpoints[i].outcome;
	return NULL;
}

void result_wait(struct stream *s)
{
	bool is_sent = s->uconn && !s->uconn->is_connecting;

	if (s->is_started || (is_sent && !s->up.is_done && s->uconn->writable)) /* uploading */
		return;
	if (is_sent && (s->route->n_targets > 1 || s->route->is_reported))
		hang_suspect(s->upstream, s->route);
	if (s->uconn && !result_is_late(s))
		return;
	result_raise_gauge(s, &s->route_gauge, s->route->outcome);
	if (s->uconn && s->route_gauge && !s->replica_gauge)
		result_raise_gauge(s, &s->replica_gauge, result_find_held_outcome(s));
}

void result_stop_waiting(struct stream *s)
{
	result_lower_gauge(&s->route_gauge);
	result_lower_gauge(&s->replica_gauge);
}
