/* SPDX-License-Identifier: Apache-2.0
 *
 * failure.h - handles a request whose replica fails, or that has none: it is retried, waits in its
 * service's queue, or gets an error.
 *
 * A function that returns "retry" has either finished with the request (false), or leaves it to the
 * caller to send it again (true). */
#pragma once

#include "daemons/proxyd/pass/stream.h"

/* End the stream with proxyd's own response. */
void failure_respond(struct stream *stream, const struct answer *answer);

/* The replica's response is invalid: respond with 502, or abort a response that has begun. */
void failure_bad_gateway(struct stream *stream);

/* Respond with 503. */
void failure_unavailable(struct stream *stream);

/* Queue the request until its service has a replica.  Returns false if it may not wait. */
bool failure_wait(struct stream *stream);

/* Queue the request if its route is paused.  Returns false if it goes to a replica now. */
bool failure_pause(struct stream *stream);

/* The replica has responded with a server error.  Returns true if a switch of the deployment's data
 * may be the cause, and the caller sends the request again. */
bool failure_blames_switch(struct stream *stream);

/* The queue lets the request try again.  Returns "retry". */
bool failure_resume(struct stream *stream);

/* The connection failed; @at_once: it was refused.  Returns "retry". */
bool failure_not_connected(struct stream *stream, bool at_once);

/* The replica closed or reset before a complete response head; @error is 0 or an errno.  Returns
 * "retry". */
bool failure_closed(struct stream *stream, int error);

/* The replica's node has stopped responding.  Returns "retry". */
bool failure_node_lost(struct stream *stream);

/* A default limit of a response ends only the wait for a replica that hangs. */
void failure_extend_deadline(struct stream *stream);

/* The stream's deadline has passed.  Returns "retry". */
bool failure_timed_out(struct stream *stream);
