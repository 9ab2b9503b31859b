/* SPDX-License-Identifier: Apache-2.0
 *
 * failure.c - see failure.h. */
#include "daemons/proxyd/pass/failure.h"

#include <errno.h>

#include "daemons/proxyd/decide/cors.h"
#include "daemons/proxyd/decide/page.h"
#include "daemons/proxyd/pass/attempt.h"
#include "daemons/proxyd/pass/choice.h"
#include "daemons/proxyd/pass/stats.h"
#include "daemons/proxyd/replica/hang.h"

#define HUNG_MS       30000 /* a replica that is merely busy answers a probe sooner */
#define HANG_FOUND_MS 15000 /* hang.c needs less to notice */

static const struct answer bad_gateway = {502, "Bad Gateway", NULL, NULL};
static const struct answer unavailable = {503, "Service Unavailable", "Retry-After: 1\r\n", NULL};
static const struct answer gateway_timeout = {504, "Gateway Timeout", NULL, NULL};
static const struct answer request_timeout = {408, "Request Timeout", NULL, NULL};

/* --- responses --- */

void failure_respond(struct stream *s, const struct answer *a)
{
	char fields[CORS_FIELDS_BYTES];
	struct answer shared = *a;

	attempt_end(s, false);
	s->status = a->status;
	result_own_response(s);
	page_use(&shared, s->pages, false);
	if (s->route->n_cors)
		cors_share(&shared, s->origin, fields, sizeof(fields));
	s->ops->answer(s, &shared);
}

static void failure_count_ejection(struct stream *s, int64_t ms)
{
	if (ms <= 0 || s->waiter.line) /* queued requests retry many times a second */
		return;
	WORKER_COUNT(s->part.worker, ejections);
	if (s->route->stats)
		stats_ejection(s->route->stats, s->part.worker->index);
}

/* The replica failed: respond with @a, or abort a response that has begun. */
static void failure_of_replica(struct stream *s, const struct answer *a)
{
	WORKER_COUNT(s->part.worker, bad_gateway);
	failure_count_ejection(s, balance_failed(&s->upstream->peer, s->part.worker->now_ms));
	if (s->is_started) {
		result_broken_off(s);
		s->ops->finished(s, false);
		return;
	}
	result_attempt_failed(s, a == &gateway_timeout ? OUTCOME_TIMED_OUT : OUTCOME_BROKEN,
			      a->status);
	failure_respond(s, a);
}

void failure_bad_gateway(struct stream *s)
{
	failure_of_replica(s, &bad_gateway);
}

static void failure_give_up(struct stream *s, const struct answer *a)
{
	WORKER_COUNT(s->part.worker, unavailable);
	failure_respond(s, a);
}

void failure_unavailable(struct stream *s)
{
	failure_give_up(s, &unavailable);
}

/* --- without a replica --- */

bool failure_wait(struct stream *s)
{
	int64_t ms;

	s->waiter.is_passive = s->route->is_passive;
	ms = queue_join(&s->waiter, s->part.worker, s->route->queue, s->route->hold_ms);
	if (ms <= 0)
		return false;
	attempt_end(s, false);
	result_wait(s);
	attempt_set_deadline(s, ms);
	return true;
}

static bool failure_is_paused(const struct stream *s, const struct route *route)
{
	return route && route->paused_until_ms > s->part.worker->now_ms;
}

/* Pauses that overlap can outlast the hold time, at whose end the request would be refused. */
bool failure_pause(struct stream *s)
{
	bool is_late =
		s->waiter.line && s->waiter.until_ms - s->part.worker->now_ms < ATTEMPT_CHECK_MS;

	if (is_late || !failure_is_paused(s, s->route) || !failure_wait(s))
		return false;
	s->was_paused = true;
	return true;
}

/* Either the database stopped under the request, or the request is one of the first afterwards,
 * and got a connection to the old database from the application's pool. */
bool failure_blames_switch(struct stream *s)
{
	return attempt_is_repeatable(s) && attempt_may_retry(s) &&
	       (s->was_paused || failure_is_paused(s, choice_find_current(s)));
}

bool failure_resume(struct stream *s)
{
	attempt_reset(s);
	result_stop_waiting(s);
	choice_refresh(s);
	if (s->hold != s->part.worker->hold || s->route->maintenance)
		failure_unavailable(s); /* its route was removed or changed */
	else if (s->route->is_passive && route_is_asleep(s->route))
		failure_respond(s, &answer_asleep);
	else
		return true;
	return false;
}

static bool failure_try_elsewhere(struct stream *s, bool at_once, const struct answer *a)
{
	result_attempt_failed(s, OUTCOME_REFUSED, 0);
	failure_count_ejection(
		s, balance_refused(&s->upstream->peer, s->part.worker->now_ms, at_once));
	if (s->n_tried < BALANCE_TRIED_MAX)
		s->tried[s->n_tried++] = s->upstream->peer.id;
	if (attempt_may_retry(s))
		return true;
	if (!failure_wait(s))
		failure_give_up(s, a);
	return false;
}

bool failure_not_connected(struct stream *s, bool at_once)
{
	return failure_try_elsewhere(s, at_once, &unavailable);
}

bool failure_node_lost(struct stream *s)
{
	if (s->is_started)
		s->ops->finished(s, false);
	else if (attempt_is_repeatable(s))
		return failure_try_elsewhere(s, false, &gateway_timeout);
	else
		failure_of_replica(s, &gateway_timeout);
	return false;
}

bool failure_closed(struct stream *s, int error)
{
	struct uconn *u = s->uconn;
	bool untouched = !u->in || u->in->n == 0;

	if (error == ETIMEDOUT || error == EHOSTUNREACH)
		return failure_node_lost(s);
	if (u->is_reused && untouched && attempt_is_repeatable(s) && attempt_may_retry(s)) {
		/* The replica had already closed this idle connection (RFC 9112 section 9.3.1).
		 * That is not a failure, so the attempt does not count. */
		s->tries--;
		return true;
	}
	failure_bad_gateway(s);
	return false;
}

static void failure_no_response(struct stream *s)
{
	s->is_timed_out = true;
	failure_of_replica(s, &gateway_timeout);
}

/* Is it the replica that @s waits for, under a limit that the route has not set? */
static bool failure_has_default_limit(const struct stream *s)
{
	const struct uconn *u = s->uconn;

	if (!u || u->is_connecting || !s->upstream->endpoint.outcome)
		return false;
	if (s->is_started)
		return !s->route->idle_ms && !s->down.is_done && !u->readable &&
		       !(u->in && u->in->n);
	return !s->route->response_ms && (s->up.is_done || !u->writable);
}

void failure_extend_deadline(struct stream *s)
{
	int64_t now_ms = s->part.worker->now_ms, hung_ms;

	if (s->deadline_ms - now_ms > HUNG_MS + HANG_FOUND_MS || !failure_has_default_limit(s))
		return;
	hang_suspect(s->upstream, s->route);
	hung_ms = atomic_load(&s->upstream->endpoint.outcome->hung_ms);
	if (s->deadline_ms <= now_ms && (!hung_ms || now_ms - hung_ms < HUNG_MS))
		s->deadline_ms = now_ms + ATTEMPT_CHECK_MS;
}

bool failure_timed_out(struct stream *s)
{
	WORKER_COUNT(s->part.worker, timeouts);
	if (s->is_started || (s->n_interims && !s->ops->flush(s))) /* the client is at fault */
		s->ops->finished(s, false);
	else if (s->uconn && s->uconn->is_connecting)
		return failure_try_elsewhere(s, false, &gateway_timeout);
	else if (!s->up.is_done && !s->is_upload_broken && s->uconn && s->uconn->writable)
		failure_respond(s, &request_timeout);
	else
		failure_no_response(s);
	return false;
}
