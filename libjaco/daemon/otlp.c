/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/otlp.h"

#include <inttypes.h>
#include <string.h>

#include <jansson.h>

#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define SEND_MS 60000 /* longer than the timeout of a proxy in front of a slow receiver */

#define RETRY_MS     1000 /* the first pause; it doubles up to RETRY_MAX_MS */
#define RETRY_MAX_MS 60000
#define WAIT_S_MAX   600 /* upper limit for Retry-After */

struct jaco_http_call *jaco_otlp_post(struct jaco_http *http, const char *endpoint,
				      const char *path, const struct jaco_buf *body,
				      jaco_http_done_fn *done, void *ctx)
{
	static const char *const headers[] = {"Content-Type: application/json", "User-Agent: jaco",
					      NULL};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n = strlen(endpoint);

	if (jaco_str_ends(endpoint, JACO_OTLP_TRACES))
		n -= strlen(JACO_OTLP_TRACES);
	while (n > 0 && endpoint[n - 1] == '/')
		n--;
	return jaco_http_start(
		http,
		&(struct jaco_http_request){
			.method = "POST",
			.url = jaco_arena_printf(&arena, "%.*s%s", (int)n, endpoint, path),
			.headers = headers,
			.body = body->data,
			.body_bytes = body->n,
			.timeout_ms = SEND_MS,
			.use_env_proxy = true},
		done, ctx);
}

/* 64-bit numbers are text in this protocol, but some receivers send numbers. */
static uint64_t otlp_count(const json_t *value)
{
	const char *text = json_string_value(value);
	uint64_t n = 0;

	if (text)
		return jaco_str_to_u64(text, UINT64_MAX, &n) ? n : 0;
	return (uint64_t)JACO_MAX(json_integer_value(value), 0);
}

const char *jaco_otlp_refusal(const char *answer, size_t n, uint64_t *out_rejected,
			      struct jaco_arena *arena)
{
	static const char *const counts[] = {"rejectedSpans", "rejectedDataPoints",
					     "rejectedLogRecords"};
	json_auto_t *json = json_loadb(answer, n, 0, NULL);
	const json_t *partial = json_object_get(json, "partialSuccess");
	const char *why = json_string_value(json_object_get(partial, "errorMessage"));
	uint64_t rejected = 0;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(counts); i++)
		rejected = JACO_MAX(rejected, otlp_count(json_object_get(partial, counts[i])));
	if (out_rejected)
		*out_rejected = rejected;
	if (!rejected)
		return NULL;
	return jaco_arena_printf(arena, "it rejected %" PRIu64 " records%s%.200s", rejected,
				 why ? ": " : "", why ? why : "");
}

const char *jaco_otlp_check(const struct jaco_http_reply *reply, const struct jaco_err *err,
			    uint64_t *out_rejected, struct jaco_arena *arena)
{
	if (out_rejected)
		*out_rejected = 0;
	if (err)
		return jaco_arena_strdup(arena, err->text);
	if (reply->status < 200 || reply->status >= 300)
		return jaco_arena_printf(arena, "it returned status %d", reply->status);
	return jaco_otlp_refusal(reply->body, reply->body_bytes, out_rejected, arena);
}

int64_t jaco_otlp_retry_ms(const struct jaco_http_reply *reply, const struct jaco_err *err,
			   unsigned n)
{
	int64_t pause_ms = RETRY_MS, wait_s = 0;

	if (err ? err->code == JACO_MESSAGE_TOO_LARGE
		: reply->status != 429 && (reply->status < 502 || reply->status > 504))
		return -1;
	if (!err)
		wait_s = jaco_retry_after_parse(jaco_http_header(reply->call, "Retry-After"),
						jaco_time_wall_ms(), WAIT_S_MAX);
	for (; n > 1 && pause_ms < RETRY_MAX_MS; n--)
		pause_ms = jaco_time_backoff(pause_ms, RETRY_MAX_MS);
	return wait_s ? wait_s * 1000 : pause_ms + jaco_random_below((uint32_t)pause_ms / 4);
}
