/* SPDX-License-Identifier: Apache-2.0
 *
 * exec.c - runs a command in a running container and reports its exit status.  Health checks use
 * this too: neither Docker nor Podman can run a check on request without counting the result. */
#include "libjaco/engine/call.h"

#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/engine/json_out.h"

#define EXEC_MS   (5 * 60 * 1000)
#define POLLS_MAX 100 /* a command normally exits soon after its output closes */

static void exec_inspect(struct engine_call *call);

static void exec_finish_inspect(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	int64_t status = json_cursor_int(&at, "ExitCode");

	if (err->code == JACO_OK && json_cursor_bool(&at, "Running") &&
	    call->n_polls++ < POLLS_MAX) {
		exec_inspect(call);
		return;
	}
	if (err->code == JACO_OK && json_cursor_bool(&at, "Running"))
		jaco_err_set(err, JACO_UNAVAILABLE, "closed its output but is still running");
	if (err->code == JACO_OK && status != 0)
		jaco_err_set(err, JACO_CONTAINER_EXITED, "exited with status %lld",
			     (long long)status);
	engine_call_complete(call, err);
}

static void exec_inspect(struct engine_call *call)
{
	call->finish = exec_finish_inspect;
	engine_call_get(call, "/exec/", call->filter, "/json", ENGINE_QUICK_MS);
}

static void exec_finish_run(struct engine_call *call, const struct jaco_http_reply *reply,
			    struct jaco_err *err)
{
	demux_fini(&call->demux);
	if (err->code != JACO_OK)
		engine_call_complete(call, err);
	else
		exec_inspect(call);
}

static void exec_finish_create(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	static const char how[] = "{\"Detach\":false,\"Tty\":false}";

	if (err->code || engine_json_id(reply->body, reply->body_bytes, call->filter, err) < 0) {
		engine_call_complete(call, err);
		return;
	}
	demux_init(&call->demux, false, engine_call_on_line, call);
	call->finish = exec_finish_run;
	engine_call_request(call, "POST", "/exec/", call->filter, "/start",
			    (struct jaco_http_request){.timeout_ms = EXEC_MS,
						       .body = how,
						       .body_bytes = sizeof(how) - 1,
						       .on_data = engine_call_on_output});
}

static json_t *exec_describe_hook(const struct jaco_hook *hook)
{
	json_t *root = json_pack("{s:b, s:b}", "AttachStdout", true, "AttachStderr", true);
	json_t *env = json_array();

	for (size_t i = 0; i < hook->environment.n; i++)
		json_array_append_new(env, json_sprintf("%s=%s", hook->environment.items[i].key,
							hook->environment.items[i].value));
	json_out_list(root, "Env", env);
	json_out_set_strings(root, "Cmd", &hook->command);
	json_out_str(root, "User", hook->user);
	json_out_str(root, "WorkingDir", hook->working_dir);
	if (hook->privileged)
		json_object_set_new(root, "Privileged", json_true());
	return root;
}

struct engine_call *engine_exec(struct engine *engine, const char *container,
				const struct jaco_hook *hook, demux_line_fn *each_line,
				engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, exec_finish_create, done, ctx);

	call->each.line = each_line;
	engine_call_post_json(call, "/containers/", container, "/exec", exec_describe_hook(hook));
	return call;
}

static void exec_append_args(json_t *argv, const json_t *list, size_t from)
{
	for (size_t i = from; i < json_array_size(list); i++)
		json_array_append(argv, json_array_get(list, i));
}

/* Test is ["CMD", arg...], ["CMD-SHELL", line] or just the arguments.  NULL: no check. */
static json_t *exec_healthcheck_argv(const struct json_cursor *config)
{
	struct json_cursor check = json_cursor_enter(config, "Healthcheck");
	const json_t *test = json_cursor_array(&check, "Test"),
		     *shell = json_cursor_array(config, "Shell");
	const char *kind = json_string_value(json_array_get(test, 0));
	bool is_shell = kind && jaco_str_eq(kind, "CMD-SHELL");
	json_t *argv;

	if (!kind || jaco_str_eq(kind, "NONE"))
		return NULL;
	argv = is_shell && json_array_size(shell) == 0 ? json_pack("[s, s]", "/bin/sh", "-c")
						       : json_array();
	if (is_shell)
		exec_append_args(argv, shell, 0);
	exec_append_args(argv, test, is_shell || jaco_str_eq(kind, "CMD"));
	return argv;
}

static void exec_finish_container(struct engine_call *call, const struct jaco_http_reply *reply,
				  struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct json_cursor config = json_cursor_enter(&at, "Config");
	json_t *argv = err->code == JACO_OK ? exec_healthcheck_argv(&config) : NULL;

	if (err->code == JACO_OK && !argv)
		jaco_err_set(err, JACO_DOCKER_ERROR, "the engine reports no health check");
	if (err->code != JACO_OK) {
		json_decref(argv);
		engine_call_complete(call, err);
		return;
	}
	call->finish = exec_finish_create;
	engine_call_post_json(call, "/containers/", call->filter, "/exec",
			      json_pack("{s:b, s:b, s:o}", "AttachStdout", true, "AttachStderr",
					true, "Cmd", argv));
}

struct engine_call *engine_check(struct engine *engine, const char *container,
				 demux_line_fn *each_line, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, exec_finish_container, done, ctx);

	call->each.line = each_line;
	jaco_str_copy(call->filter, sizeof(call->filter), container);
	engine_call_get(call, engine->info.is_podman ? ENGINE_PODMAN_CONTAINERS : "/containers/",
			container, "/json", ENGINE_SLOW_MS);
	return call;
}
