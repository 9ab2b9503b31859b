/* SPDX-License-Identifier: Apache-2.0
 *
 * relay.h - forwards calls and streams to the other daemons of this node, so that the control
 * socket serves the methods of all daemons. */
#pragma once

#include "daemons/raftd/forward/spread.h"

struct relay;

/* Connects to each daemon on first use. */
struct relay *relay_new(struct node *node, struct link *link, struct spread *spread);
void relay_free(struct relay *relay);

/* The name of the daemon that serves @method, or NULL. */
const char *relay_owner(const char *method);

/* Forward @call to the daemon that serves its method, on this node or on the members it concerns.
 * Errors: UNAVAILABLE - that daemon is not running; those of spread_call(). */
int relay_pass(struct relay *relay, struct jaco_call *call, struct jaco_err *err);

/* Call the non-streaming @method of daemon @name on behalf of @call.  @on_reply gets the reply,
 * with @call as its context.  Errors: UNAVAILABLE - the daemon is not running. */
int relay_ask(struct relay *relay, struct jaco_call *call, const char *name, const char *method,
	      struct wire_bin params, jaco_raw_fn *on_reply, struct jaco_err *err);

/* Is a call for which spread_is_run() holds open on this node, from here or from another member? */
bool relay_has_run(const struct relay *relay, const struct wire_secrets_query *query);

/* The connection to daemon @name, opened on demand; NULL if the daemon is not running.  Borrowed
 * until the next call. */
struct jaco_client *relay_client(struct relay *relay, const char *name);
