/* SPDX-License-Identifier: Apache-2.0
 *
 * deliver.h - delivers one notification to one hook, by a POST to a URL or by running a command. */
#pragma once

#include "libjaco/io/http.h"
#include "libjaco/io/loop.h"
#include "libjaco/wire/wire.h"

/* Timeout for the URL to respond or the command to exit. */
#define DELIVER_MS 20000

struct delivery;

/* @err is NULL on success: a 2xx response or exit status 0.  Its detail `reply` is the start of a
 * refusal, which may quote the secret URL. */
typedef void delivery_fn(void *ctx, const struct jaco_err *err);

/* @hook is an http:// or https:// URL, or the path of a program.  Unless the delivery is cancelled,
 * @fn runs exactly once, from the loop. */
struct delivery *delivery_start(struct jaco_loop *loop, struct jaco_http *http, const char *hook,
				const struct wire_hook_call *call, delivery_fn *fn, void *ctx);

/* Kills a running command and its process group.  Accepts NULL. */
void delivery_cancel(struct delivery *delivery);
