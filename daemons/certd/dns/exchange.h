/* SPDX-License-Identifier: Apache-2.0
 *
 * exchange.h - sends one DNS message to a list of servers and receives the response.
 *
 * Servers are tried in turn, over UDP and then TCP if the response is truncated (RFC 7766 section
 * 5).  Only the ID and question of a response are checked; the rest is untrusted. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/io/loop.h"
#include "libjaco/io/sock.h"

#define EXCHANGE_SERVERS_MAX 3    /* resolv.conf(5) */

struct exchange;

/* @msg is a response, borrowed until the callback returns, or NULL if all servers failed, which
 * ends the exchange.  Return true to accept the response, false to try the next server. */
typedef bool exchange_fn(void *ctx, const uint8_t *msg, size_t n);

/* The resolvers of this machine (resolv.conf(5)); at least one. */
size_t exchange_resolvers(struct jaco_addr out[static EXCHANGE_SERVERS_MAX]);

/* Never returns NULL; @fn is called from the loop.  @query must have an unpredictable ID.  With no
 * servers or an empty query, @fn receives NULL. */
struct exchange *exchange_start(struct jaco_loop *loop, const struct jaco_addr *servers,
				size_t n_servers, const uint8_t *query, size_t n, exchange_fn *fn,
				void *ctx);

/* No callback follows.  Accepts NULL. */
void exchange_cancel(struct exchange *exchange);
