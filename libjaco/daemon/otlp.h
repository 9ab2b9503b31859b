/* SPDX-License-Identifier: Apache-2.0
 *
 * otlp.h - sends traces, metrics and logs to an OTLP/HTTP receiver, and reads its responses.
 *
 * OpenTelemetry Protocol 1, "JSON Protobuf Encoding": 64-bit numbers are text, enums are numbers.
 * Needs libcurl, so only daemons link it. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/io/http.h"

#define JACO_OTLP_TRACES "/v1/traces"

/* Send @body to @path below @endpoint, which may end in the path for traces. */
struct jaco_http_call *jaco_otlp_post(struct jaco_http *http, const char *endpoint,
				      const char *path, const struct jaco_buf *body,
				      jaco_http_done_fn *done, void *ctx);

/* Returns why the receiver did not accept everything that jaco_otlp_post() sent, or NULL.
 * @out_rejected (may be NULL): the number of rejected items after a partial success, else 0. */
const char *jaco_otlp_check(const struct jaco_http_reply *reply, const struct jaco_err *err,
			    uint64_t *out_rejected, struct jaco_arena *arena);

/* After the @n-th failure in a row of a request: the milliseconds to wait before it is sent again,
 * or -1 if the failure is final.  OTLP 1, "OTLP/HTTP Response". */
int64_t jaco_otlp_retry_ms(const struct jaco_http_reply *reply, const struct jaco_err *err,
			   unsigned n);

/* Like jaco_otlp_check(), for the body of a successful response. */
const char *jaco_otlp_refusal(const char *answer, size_t n, uint64_t *out_rejected,
			      struct jaco_arena *arena);
