/* SPDX-License-Identifier: Apache-2.0
 *
 * attempt.h - the current attempt of a stream at one replica: its deadline, its end, and whether
 * another one may follow.
 *
 * Inline, because every request runs these. */
#pragma once

#include "daemons/proxyd/pass/result.h"
#include "daemons/proxyd/pass/stream.h"
#include "daemons/proxyd/replica/upstream.h"
#include "libjaco/base/assert.h"

#define ATTEMPT_CHECK_MS 1000 /* interval for checking on a silent replica */

/* Release the connection, if there is one.  With @keep, it returns to the pool. */
static inline void attempt_end(struct stream *s, bool keep)
{
	struct uconn *u = s->uconn;

	if (JACO_UNLIKELY(s->route_gauge))
		result_stop_waiting(s);
	if (!u)
		return;
	JACO_ASSERT(s->upstream); /* the connection belongs to it */
	s->uconn = NULL;
	s->upstream->peer.in_flight--;
	s->upstream->peer.websockets -= s->is_websocket;
	if (JACO_UNLIKELY(s->is_passive)) {
		s->is_passive = false;
		s->upstream->peer.passive--;
	}
	if (keep)
		uconn_release(u);
	else
		uconn_end(u);
}

/* Most requests finish before the first check. */
static inline void attempt_set_deadline(struct stream *s, int64_t ms)
{
	s->deadline_ms = s->part.worker->now_ms + ms;
	part_time(&s->part, JACO_MIN(ms, (int64_t)ATTEMPT_CHECK_MS));
}

/* Is the request safe to repeat even if the replica has already processed it? */
static inline bool attempt_is_repeatable(const struct stream *s)
{
	return http1_is_idempotent(s->method) && s->up.in == HTTP1_NO_BODY;
}

static inline bool attempt_may_retry(const struct stream *s)
{
	return s->tries <= STREAM_RETRIES &&
	       s->part.worker->now_ms - s->start_ms < STREAM_RETRY_MS && s->up.bytes == 0 &&
	       !s->is_started;
}

/* Could the request be retried on another replica if this one fails? */
static inline bool attempt_has_fallback(const struct stream *s)
{
	return attempt_may_retry(s) && s->route->n_targets > s->n_tried + 1;
}

/* Treat the request as newly arrived: all replicas may be tried again. */
static inline void attempt_reset(struct stream *s)
{
	s->start_ms = s->body_since_ms = s->part.worker->now_ms;
	s->tries = 0;
	s->n_tried = 0;
	s->only_new = false;
}
