/* SPDX-License-Identifier: Apache-2.0
 *
 * forward_auth.h - asks a route's login service before a request goes to the application.
 *
 * One stream does both, so the login service gets the same retries, queue and wake-up as any other.
 * The request body waits meanwhile.  Only a 2xx response lets the request pass; any other
 * response goes to the client. */
#pragma once

#include "daemons/proxyd/pass/stream.h"

/* Open and send the stream of a request, for a route with `auth`.  The login service is not asked
 * about a client that @is_exempt. */
void forward_auth_start(struct worker *worker, const struct stream_start *start, bool is_exempt);
