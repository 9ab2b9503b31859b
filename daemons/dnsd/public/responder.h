/* SPDX-License-Identifier: Apache-2.0
 *
 * responder.h - the thread that serves the public zone at one address, over UDP and TCP.
 *
 * It shares no socket, buffer or lock with the containers' resolver, so a flood does not delay
 * that.  Its memory and its connections are bounded. */
#pragma once

#include "daemons/dnsd/public/reply.h"

struct responder;

/* Start serving a copy of @zone.  The sockets are borrowed until responder_free().
 * NULL: out of threads or descriptors. */
struct responder *responder_new(int udp, int tcp, const struct reply_zone *zone,
				struct jaco_err *err);

/* Serve a copy of @zone from the next query on. */
void responder_set_zone(struct responder *responder, const struct reply_zone *zone);

/* Accepts NULL. */
void responder_free(struct responder *responder);
