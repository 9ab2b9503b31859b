/* SPDX-License-Identifier: Apache-2.0
 *
 * deliver.c - sends a notification to a URL as JSON, or to a command as environment variables with
 * the message as its argument.  No shell is involved. */
#include "daemons/hookd/notify/deliver.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "daemons/hookd/notify/chat.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/config.h"
#include "libjaco/io/life.h"
#include "libjaco/io/proc.h"
#include "libjaco/wire/print.h"

#define FAULTS_BYTES 100000 /* Linux allows 128 KiB for one variable */

struct delivery {
	struct jaco_life life;
	struct jaco_timer timer; /* command timeout; fires at once if the start failed */
	struct jaco_proc proc;
	struct jaco_http_call *post;
	struct jaco_err failure;
	delivery_fn *fn;
	void *ctx;
};

static void delivery_free(struct jaco_life *life)
{
	struct delivery *delivery = JACO_CONTAINER_OF(life, struct delivery, life);

	jaco_proc_fini(&delivery->proc);
	jaco_free(delivery);
}

static void delivery_kill(struct delivery *delivery)
{
	if (delivery->proc.pid > 0)
		(void)kill(-delivery->proc.pid, SIGKILL); /* the whole process group */
}

static void delivery_finish(struct delivery *delivery, const struct jaco_err *err)
{
	jaco_life_end(&delivery->life);
	delivery->fn(delivery->ctx, err);
}

/* --- URLs --- */

static void delivery_on_reply(void *ctx, const struct jaco_http_reply *reply,
			      const struct jaco_err *err)
{
	struct delivery *delivery = ctx;
	struct jaco_err refusal = JACO_ERR_INIT;

	delivery->post = NULL;
	if (jaco_life_is_over(&delivery->life))
		return;
	if (err || (reply->status >= 200 && reply->status < 300)) {
		delivery_finish(delivery, err);
		return;
	}
	jaco_err_set(&refusal, JACO_UNAVAILABLE, "it returned status %d", reply->status);
	if (*reply->body)
		jaco_err_detail(&refusal, "reply", "%s", reply->body);
	delivery_finish(delivery, &refusal);
}

static void delivery_post(struct delivery *delivery, struct jaco_http *http, const char *url,
			  const struct wire_hook_call *call)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	json_t *event = jaco_json_from_msg(&wire_hook_call_desc, call);
	json_t *json = chat_body(jaco_config_shown(url, &arena), url, event);
	const char *headers[] = {"Content-Type: application/json", "User-Agent: jaco", NULL};

	if (json_is_string(json)) {
		headers[0] = "Content-Type: text/plain; charset=utf-8";
		jaco_buf_add_str(&body, json_string_value(json));
	} else {
		jaco_json_print_compact(&body, json);
	}
	json_decref(json);
	json_decref(event);
	delivery->post = jaco_http_start(http,
					 &(struct jaco_http_request){.method = "POST",
								     .url = url,
								     .headers = headers,
								     .body = body.data,
								     .body_bytes = body.n,
								     .timeout_ms = DELIVER_MS,
								     .use_env_proxy = true},
					 delivery_on_reply, delivery);
}

/* --- commands --- */

static void delivery_on_exit(struct jaco_proc *proc, int status, void *ctx)
{
	struct delivery *delivery = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_life_is_over(&delivery->life))
		return;
	jaco_timer_disarm(&delivery->timer);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 127)
		jaco_err_set(&err, JACO_UNAVAILABLE, "jaco-hookd cannot run it");
	else if (!WIFEXITED(status))
		jaco_err_set(&err, JACO_UNAVAILABLE, "it was killed by signal %d",
			     WTERMSIG(status));
	else if (WEXITSTATUS(status) != 0)
		jaco_err_set(&err, JACO_UNAVAILABLE, "it exited with status %d",
			     WEXITSTATUS(status));
	delivery_finish(delivery, err.code ? &err : NULL);
}

static void delivery_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct delivery *delivery = ctx;

	if (delivery->failure.code == JACO_OK) {
		delivery_kill(delivery);
		jaco_err_set(&delivery->failure, JACO_TIMEOUT, "it ran for more than %d s",
			     DELIVER_MS / 1000);
	}
	delivery_finish(delivery, &delivery->failure);
}

/* The first faults, as a JSON array that fits into the environment. */
static const char *delivery_format_faults(const struct wire_hook_call *call,
					  struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < call->faults.n && text.n < FAULTS_BYTES; i++) {
		json_auto_t *one = jaco_json_from_msg(&wire_hook_fault_desc, &call->faults.v[i]);

		jaco_buf_add_str(&text, i ? "," : "");
		jaco_json_print_compact(&text, one);
	}
	return jaco_arena_printf(arena, "JACO_FAULTS=[%s]", jaco_buf_str(&text));
}

static void delivery_run(struct delivery *delivery, struct jaco_loop *loop, const char *path,
			 const struct wire_hook_call *call)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	char since[JACO_RFC3339_BYTES] = "";
	const char *argv[] = {path, call->text, NULL};
	const char *env[10];
	struct jaco_proc_options options = {
		.argv = argv, .env = env, .out_fd = -1, .own_group = true, .die_with_parent = true};
	size_t n = 0;

	if (call->since)
		jaco_rfc3339_render(since, (int64_t)call->since);
	env[n++] = jaco_arena_printf(&arena, "JACO_EVENT=%s", call->event);
	env[n++] = jaco_arena_printf(&arena, "JACO_STATE=%s", call->state);
	env[n++] = jaco_arena_printf(&arena, "JACO_ABOUT=%s", call->about);
	env[n++] = jaco_arena_printf(&arena, "JACO_TEXT=%s", call->text);
	env[n++] = jaco_arena_printf(&arena, "JACO_REMEDY=%s", call->remedy ? call->remedy : "");
	env[n++] = jaco_arena_printf(&arena, "JACO_SINCE=%s", since);
	env[n++] = jaco_arena_printf(&arena, "JACO_CLUSTER=%s", call->cluster ? call->cluster : "");
	env[n++] = jaco_arena_printf(&arena, "JACO_NODE=%s", call->node);
	env[n++] = delivery_format_faults(call, &arena);
	env[n] = NULL;
	if (jaco_proc_start(loop, &delivery->proc, &options, delivery_on_exit, delivery,
			    &delivery->failure) < 0)
		jaco_timer_arm(&delivery->timer, 0);
	else
		jaco_timer_arm(&delivery->timer, DELIVER_MS);
}

struct delivery *delivery_start(struct jaco_loop *loop, struct jaco_http *http, const char *hook,
				const struct wire_hook_call *call, delivery_fn *fn, void *ctx)
{
	struct delivery *delivery = jaco_alloc(sizeof(*delivery));

	*delivery = (struct delivery){.proc = JACO_PROC_INIT, .fn = fn, .ctx = ctx};
	jaco_life_begin(&delivery->life, loop, delivery_free);
	jaco_life_timer(&delivery->life, &delivery->timer, delivery_on_timer, delivery);
	if (hook[0] == '/')
		delivery_run(delivery, loop, hook, call);
	else
		delivery_post(delivery, http, hook, call);
	return delivery;
}

void delivery_cancel(struct delivery *delivery)
{
	if (!delivery)
		return;
	jaco_http_cancel(delivery->post);
	delivery_kill(delivery);
	jaco_life_end(&delivery->life);
}
