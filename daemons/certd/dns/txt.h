/* SPDX-License-Identifier: Apache-2.0
 *
 * txt.h - looks up the TXT records of a name through the system resolvers (resolv.conf(5)).
 *
 * See exchange.h for the transport and retries.  Responses are untrusted. */
#pragma once

#include <stddef.h>

#include "libjaco/base/err.h"
#include "libjaco/io/loop.h"

struct txt_query;

/* @texts has one string per record, borrowed until the callback returns; @n is 0 for NXDOMAIN too.
 * @err is NULL unless no resolver answered.
 * Errors: UNAVAILABLE. */
typedef void txt_fn(void *ctx, const char *const *texts, size_t n, const struct jaco_err *err);

/* Never returns NULL; @fn is called once, from the loop.  @name has no trailing dot. */
struct txt_query *txt_start(struct jaco_loop *loop, const char *name, txt_fn *fn, void *ctx);

/* The same for the CNAME record of @name; the text is its target. */
struct txt_query *txt_start_cname(struct jaco_loop *loop, const char *name, txt_fn *fn, void *ctx);

/* No callback follows.  Accepts NULL. */
void txt_cancel(struct txt_query *lookup);
