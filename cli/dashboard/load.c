/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/load.h"

#include <string.h>

#include "cli/dashboard/load_table.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define ANSWER_MS     10000
#define STEPS_MAX     400
#define ALL_STEPS_MAX 64 /* for all deployments */
#define TIME_MAX      (UINT64_C(1) << 48)

struct load_request {
	struct jaco_life life;
	struct jaco_httpd_call *http;
	const char *fields;
	struct jaco_pending *pending;
	struct jaco_timer deadline;
	struct load_table table;
};

static void load_request_free(struct jaco_life *life)
{
	struct load_request *request = JACO_CONTAINER_OF(life, struct load_request, life);

	load_table_fini(&request->table);
	jaco_free(request);
}

static void load_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	struct load_request *request = ctx;

	jaco_client_cancel(request->pending);
	jaco_life_end(&request->life);
}

/* @problem may be NULL. */
static void load_reply(struct load_request *request, const char *problem)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	load_table_add(&request->table, &(struct wire_load_series){.node = "", .problem = problem});
	load_table_print(&request->table, &text);
	jaco_httpd_on_gone(request->http, NULL, NULL);
	jaco_httpd_reply(request->http, 200, request->fields, text.data, text.n);
	load_on_disconnect(NULL, request);
}

static void load_on_series(void *ctx, const void *event)
{
	load_table_add(&((struct load_request *)ctx)->table, event);
}

static void load_on_end(void *ctx, const void *out, const struct jaco_err *err)
{
	struct load_request *request = ctx;

	request->pending = NULL;
	if (err && err->code == JACO_UNKNOWN_METHOD)
		load_reply(request, "this version of JACO keeps no history. Upgrade the cluster");
	else
		load_reply(request, err ? err->text : NULL);
}

static void load_on_deadline(struct jaco_timer *timer, void *ctx)
{
	load_reply(ctx, "not all nodes answered in time");
}

/* Modifies @text, from which @query borrows. */
static bool load_parse(char *text, struct wire_load_query *query, uint64_t *out_n)
{
	const char *start = strsep(&text, "/"), *step = strsep(&text, "/");
	const char *n = strsep(&text, "/");

	if (!text || !jaco_str_to_u64(start, TIME_MAX, &query->since) ||
	    !jaco_str_to_u64(step, TIME_MAX, &query->step_ms) ||
	    !jaco_str_to_u64(n, *text ? STEPS_MAX : ALL_STEPS_MAX, out_n) || !query->step_ms ||
	    !*out_n)
		return false;
	query->until = query->since + *out_n * query->step_ms;
	query->nodes = jaco_str_eq(text, "-");
	query->deployment = *text && !query->nodes ? text : NULL;
	return true;
}

void load_send(struct cli *cli, struct jaco_httpd_call *http, const char *fields)
{
	struct wire_load_query query = {.has = 0};
	struct load_request *request;
	char text[128];
	uint64_t n;

	if (!jaco_str_copy(text, sizeof(text), jaco_httpd_query(http)) ||
	    !load_parse(text, &query, &n)) {
		jaco_httpd_reply(http, 400, fields, NULL, 0);
		return;
	}
	request = jaco_alloc(sizeof(*request));
	*request = (struct load_request){.http = http,
					 .fields = fields,
					 .table = {.start_ms = query.since,
						   .step_ms = query.step_ms,
						   .n = (size_t)n,
						   .by_service = query.deployment != NULL}};
	jaco_life_begin(&request->life, &cli->loop, load_request_free);
	jaco_life_timer(&request->life, &request->deadline, load_on_deadline, request);
	jaco_timer_arm(&request->deadline, ANSWER_MS);
	jaco_httpd_on_gone(http, load_on_disconnect, request);
	request->pending = jaco_client_stream(&cli->client, &wire_hookd_load_history, &query,
					      load_on_series, load_on_end, request);
}
