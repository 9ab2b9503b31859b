/* SPDX-License-Identifier: Apache-2.0
 *
 * result.h - counts the result of a request for its route, and of each attempt for its replica.
 *
 * A request counts when its response begins, so that downloads and WebSockets count at once. */
#pragma once

#include "daemons/proxyd/pass/stream.h"
#include "daemons/proxyd/replica/outcome.h"

/* The replica's response has begun, with stream->status. */
void result_response(struct stream *stream);

/* The same for a refusal by the login service.  Only a server error counts for the route: the
 * application has not seen the request. */
void result_login_response(const struct stream *stream);

/* The attempt at stream->upstream has failed. */
void result_attempt_failed(const struct stream *stream, enum outcome_kind kind, unsigned status);

/* The replica has not completed a response that it began.  This counts as one more request. */
void result_broken_off(const struct stream *stream);

/* proxyd responds itself, with stream->status. */
void result_own_response(const struct stream *stream);

/* The client has left before a response began. */
void result_abandoned(const struct stream *stream);

/* The request still has no response.  Call this when it is queued, and about once a second. */
void result_wait(struct stream *stream);

/* It no longer waits.  Call this before the stream changes its replica or its table. */
void result_stop_waiting(struct stream *stream);
