/* SPDX-License-Identifier: Apache-2.0
 *
 * observe.h - passes requests and handshakes to the symptoms of their route.
 *
 * All workers share these under a lock, so good responses are only sampled: each second, a worker
 * takes a route's first few, the first of each client, and all of a path that is failing. */
#pragma once

#include "daemons/proxyd/decide/symptoms.h"
#include "daemons/proxyd/pass/stream.h"
#include "daemons/proxyd/replica/outcome.h"

/* Returns the symptoms of the route's @outcome, for use until observe_unlock().  Any thread. */
struct symptoms *observe_lock(struct outcome *outcome);
void observe_unlock(struct outcome *outcome, int64_t now_ms);

/* The application's response has begun, and is no failure. */
void observe_response(const struct stream *stream);

/* The login service has refused @request, the head that was meant for the application. */
void observe_refusal(const struct stream *stream, const struct iobuf *request);

void observe_failure(const struct stream *stream, enum outcome_kind kind, unsigned status);

/* Count the request for the ranking of its route's paths: its response begins, or it has ended
 * without one from a replica.  stream->out must still be the request. */
void observe_path(const struct stream *stream, bool is_failure);

/* The client has left after a long wait.  Returns whether its path is known to answer sooner. */
bool observe_departure(const struct stream *stream);

/* For what has no stream; as symptoms_note_bad() and symptoms_note_good(). */
void observe_bad(const struct route *route, enum symptoms_kind kind,
		 const struct jaco_netmatch_ip *client, bool is_general, int64_t now_ms);
void observe_good(const struct route *route, enum symptoms_kind kind, int64_t now_ms);
