/* SPDX-License-Identifier: Apache-2.0
 *
 * attach.c - creates and starts an exec instance, relays its stream and fetches its exit status.
 *
 * Without a terminal, output arrives in chunks with the header that demux.h describes.  Chunks are
 * passed on as they arrive, since the output need not consist of lines. */
#include "libjaco/engine/attach_inner.h"

#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/call.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/io/sock.h"

#define HEADER_BYTES 8
#define POLL_MS      20  /* for the exit status, and for queued input */
#define POLLS_MAX    250 /* a command normally exits soon after its output closes */
#define MARK_BYTES         16
#define ENGINE_HANGUP_KEYS "\x03\x04" /* Ctrl+C, Ctrl+D */

/* --- hanging up: the engine leaves the programs of a terminal running when its user disconnects.
 * They are identified by an inherited environment variable. --- */

/* Generate the "JACO_TERMINAL=..." variable for a new terminal. */
static void engine_hangup_mark(char out[static ENGINE_HANGUP_MARK])
{
	size_t n = strlen("JACO_TERMINAL=");

	(void)jaco_str_copy(out, ENGINE_HANGUP_MARK, "JACO_TERMINAL=");
	jaco_random_hex(out + n, MARK_BYTES);
}

/* Send the keys only if the script could not run: Ctrl+D would exit a shell, and its background
 * processes would lose the terminal. */
static void hangup_on_done(void *ctx, const struct jaco_err *err)
{
	int fd = (int)(intptr_t)ctx;

	if (err) /* the container has ended or has no shell */
		(void)send(fd, ENGINE_HANGUP_KEYS, strlen(ENGINE_HANGUP_KEYS),
			   MSG_DONTWAIT | MSG_NOSIGNAL);
	jaco_fd_close(&fd);
}

static void hangup_finish_create(struct engine_call *call, const struct jaco_http_reply *reply,
				 struct jaco_err *err)
{
	static const char detached[] = "{\"Detach\":true}";
	json_auto_t *root = engine_call_object(reply, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	char id[ENGINE_ID_BYTES] = "";

	json_cursor_name(&at, "Id", id, sizeof(id));
	if (!*id) {
		engine_call_complete(call, err);
		return;
	}
	call->finish = engine_call_finish;
	engine_call_request(call, "POST", "/exec/", id, "/start",
			    (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS,
						       .body = detached,
						       .body_bytes = strlen(detached)});
}

/* Send SIGHUP to all processes with @mark, as the @user who started them (NULL: the container's).
 * Does not wait.  @take_fd: the terminal connection, which gets ENGINE_HANGUP_KEYS if the container
 * has no shell. */
static void engine_hangup(struct engine *engine, const char *container, const char *user,
			  const char *mark, int take_fd)
{
	/* Skip daemons, which have detached from the terminal: their tty_nr is 0 (proc(5)).  Other
	 * processes lose the terminal when their shell exits, so collect all pids first. */
	static const char script[] = "for p in /proc/[0-9]*; do "
				     "grep -qs \"$1\" $p/environ && "
				     "! grep -qs ') . [0-9]* [0-9]* [0-9]* 0 ' $p/stat && "
				     "all=\"$all ${p#/proc/}\"; done; "
				     "[ -z \"$all\" ] || kill -HUP $all";
	const char *words[] = {"sh", "-c", script, "sh", mark};
	struct jaco_strings command = {.items = words, .n = JACO_ARRAY_SIZE(words)};
	struct engine_call *call = engine_call_begin(engine, hangup_finish_create, hangup_on_done,
						     (void *)(intptr_t)take_fd);
	json_t *root = json_object();

	json_out_set_strings(root, "Cmd", &command);
	json_out_str(root, "User", user);
	engine_call_post_json(call, "/containers/", container, "/exec", root);
}

void engine_attach_cancel(struct engine_attach *attach)
{
	if (!attach || jaco_life_is_over(&attach->life))
		return;
	if (attach->stage == STAGE_STREAMING && attach->has_terminal) {
		if (*attach->terminal.mark)
			engine_hangup(attach->engine, attach->terminal.container,
				      attach->terminal.user, attach->terminal.mark,
				      fcntl(attach->chan.fd, F_DUPFD_CLOEXEC, 0));
		else /* the container's own terminal; the container is removed */
			jaco_chan_send(&attach->chan, ENGINE_HANGUP_KEYS,
				       strlen(ENGINE_HANGUP_KEYS));
	}
	engine_attach_release(attach);
}

/* --- exit status --- */

static void attach_finish_inspect(struct engine_call *call, const struct jaco_http_reply *reply,
				  struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_attach *attach = call->ctx;
	int64_t status = json_cursor_int(&at, "ExitCode");
	bool is_running = json_cursor_bool(&at, "Running");

	(void)engine_call_end(call);
	attach->call = NULL;
	if (err->code == JACO_OK && is_running && attach->n_polls++ < POLLS_MAX) {
		jaco_timer_arm(&attach->timer, POLL_MS);
		return;
	}
	if (err->code == JACO_OK && is_running)
		jaco_err_set(err, JACO_UNAVAILABLE,
			     "the command closed its output but is still running");
	attach->status = (int)(status & 0xff);
	engine_attach_complete(attach, err->code == JACO_OK ? NULL : err);
}

static void attach_finish_wait(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_attach *attach = call->ctx;

	attach->status = (int)(json_cursor_int(&at, "StatusCode") & 0xff);
	engine_attach_complete(attach, err->code == JACO_OK ? NULL : err);
}

static void attach_query_status(struct engine_attach *attach)
{
	if (attach->kind == ATTACH_CONTAINER) {
		attach->call = engine_call_new(attach->engine, attach_finish_wait, attach);
		engine_call_request(attach->call, "POST", "/containers/", attach->id, "/wait",
				    (struct jaco_http_request){.timeout_ms = 0});
	} else {
		attach->call = engine_call_new(attach->engine, attach_finish_inspect, attach);
		engine_call_request(attach->call, "GET", "/exec/", attach->id, "/json",
				    (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS});
	}
}

static void attach_close_input(struct engine_attach *attach)
{
	if (!attach->is_finishing || attach->chan.fd < 0)
		return;
	jaco_chan_flush(&attach->chan);
	if (jaco_chan_queued(&attach->chan) > 0) {
		jaco_timer_arm(&attach->timer, POLL_MS);
		return;
	}
	attach->is_finishing = false;
	(void)shutdown(attach->chan.fd, SHUT_WR); /* the peer may have closed already */
}

static void attach_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct engine_attach *attach = ctx;

	if (attach->why.code)
		engine_attach_complete(attach, &attach->why);
	else if (attach->stage == STAGE_STREAMING)
		attach_close_input(attach);
	else
		attach_query_status(attach);
}

/* --- the stream --- */

/* Pass on one piece of the output.  Returns the bytes consumed; 0: more input is needed. */
static size_t attach_relay_output(struct engine_attach *attach, const char *data, size_t n)
{
	const uint8_t *header = (const uint8_t *)data;
	size_t part;

	if (attach->has_terminal || attach->kind == ATTACH_PORT) {
		part = JACO_MIN(n, (size_t)ENGINE_ATTACH_PART);
		attach->ops->on_output(attach->ctx, false, data, part);
		return part;
	}
	if (attach->left == 0) {
		if (n < HEADER_BYTES)
			return 0;
		attach->is_stderr = header[0] == 2;
		attach->left = (size_t)header[4] << 24 | (size_t)header[5] << 16 |
			       (size_t)header[6] << 8 | header[7];
		return HEADER_BYTES;
	}
	part = JACO_MIN(JACO_MIN(n, attach->left), (size_t)ENGINE_ATTACH_PART);
	attach->left -= part;
	attach->ops->on_output(attach->ctx, attach->is_stderr, data, part);
	return part;
}

static void attach_on_data(struct jaco_chan *chan, void *ctx)
{
	struct engine_attach *attach = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	size_t used = 0, n = 1;

	if (attach->stage == STAGE_REQUESTED) {
		int64_t head = engine_attach_head(attach, &chan->in, &err);

		if (head < 0)
			engine_attach_complete(attach, &err);
		if (head <= 0)
			return;
		engine_attach_start(attach);
		used = (size_t)head;
	}
	while (n > 0 && used < chan->in.n && !jaco_life_is_over(&attach->life)) {
		n = attach_relay_output(attach, chan->in.data + used, chan->in.n - used);
		used += n;
	}
	jaco_buf_consume(&chan->in, used);
}

static void attach_on_chan_end(struct jaco_chan *chan, const struct jaco_err *err, void *ctx)
{
	struct engine_attach *attach = ctx;

	if (attach->stage != STAGE_STREAMING || attach->kind == ATTACH_PORT) {
		engine_attach_complete(attach, attach->kind == ATTACH_PORT ? NULL : err);
		return;
	}
	attach->stage = STAGE_ENDED;
	attach_query_status(attach);
}

static const struct jaco_chan_ops chan_ops = {.on_data = attach_on_data,
					      .on_end = attach_on_chan_end};

static int attach_start_exec(struct engine_attach *attach, struct jaco_err *err)
{
	const struct engine_info *info = &attach->engine->info;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT, request = JACO_BUF_INIT;

	jaco_buf_printf(&body, "{\"Detach\":false,\"Tty\":%s}",
			attach->has_terminal ? "true" : "false");
	jaco_buf_printf(&request,
			"POST /v%u.%u/exec/%s/start HTTP/1.1\r\nHost: engine\r\n"
			"Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Type: application/json\r\n"
			"Content-Length: %zu\r\n\r\n%s",
			info->api_major, info->api_minor, attach->id, body.n, jaco_buf_str(&body));
	return engine_attach_request(attach, &request, &chan_ops, err);
}

/* --- setup --- */

static void attach_finish_create(struct engine_call *call, const struct jaco_http_reply *reply,
				 struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_attach *attach = call->ctx;

	json_cursor_name(&at, "Id", attach->id, sizeof(attach->id));
	if (err->code == JACO_OK && strspn(attach->id, "0123456789abcdef") == 0)
		json_cursor_fail(&at, "Id", "is missing");
	(void)engine_call_end(call);
	attach->call = NULL;
	if (err->code != JACO_OK || attach_start_exec(attach, err) < 0)
		engine_attach_complete(attach, err);
}

static json_t *attach_describe_exec(const struct engine_attach_spec *spec, const char *mark)
{
	json_t *root = json_pack("{s:b, s:b, s:b, s:b}", "AttachStdin", true, "AttachStdout", true,
				 "AttachStderr", true, "Tty", spec->has_terminal);
	json_t *env = json_out_strings(spec->env);

	json_out_set_strings(root, "Cmd", spec->command);
	if (*mark)
		json_array_append_new(env, json_string(mark));
	json_out_list(root, "Env", env);
	json_out_str(root, "User", spec->user);
	json_out_str(root, "WorkingDir", spec->workdir);
	return root;
}

static struct engine_attach *attach_new(struct engine *engine, enum engine_attach_kind kind,
					const struct engine_attach_ops *ops, void *ctx)
{
	struct engine_attach *attach = engine_attach_new(engine, kind, ops, ctx);

	jaco_life_timer(&attach->life, &attach->timer, attach_on_timer, attach);
	return attach;
}

struct engine_attach *engine_attach(struct engine *engine, const char *container,
				    const struct engine_attach_spec *spec,
				    const struct engine_attach_ops *ops, void *ctx)
{
	struct engine_attach *attach = attach_new(engine, ATTACH_COMMAND, ops, ctx);

	attach->has_terminal = spec->has_terminal;
	if (spec->has_terminal) {
		engine_hangup_mark(attach->terminal.mark);
		attach->terminal.user = spec->user ? jaco_strdup(spec->user) : NULL;
		(void)jaco_str_copy(attach->terminal.container, sizeof(attach->terminal.container),
				    container);
	}
	attach->call = engine_call_new(engine, attach_finish_create, attach);
	engine_call_post_json(attach->call, "/containers/", container, "/exec",
			      attach_describe_exec(spec, attach->terminal.mark));
	return attach;
}

/* Report @err from the loop: the caller of engine_attach_container() or engine_attach_port() does
 * not have the handle yet. */
static void attach_fail_later(struct engine_attach *attach, const struct jaco_err *err)
{
	attach->why = *err;
	jaco_timer_arm(&attach->timer, 0);
}

struct engine_attach *engine_attach_container(struct engine *engine, const char *container,
					      bool has_terminal,
					      const struct engine_attach_ops *ops, void *ctx)
{
	struct engine_attach *attach = attach_new(engine, ATTACH_CONTAINER, ops, ctx);
	jaco_auto(jaco_buf) struct jaco_buf request = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	attach->has_terminal = has_terminal;
	(void)jaco_str_copy(attach->id, sizeof(attach->id), container);
	jaco_buf_printf(&request, "POST /v%u.%u", engine->info.api_major, engine->info.api_minor);
	engine_call_path(&request, "/containers/", container,
			 "/attach?stream=1&stdin=1&stdout=1&stderr=1");
	jaco_buf_add_str(&request, " HTTP/1.1\r\nHost: engine\r\nConnection: Upgrade\r\n"
				   "Upgrade: tcp\r\nContent-Length: 0\r\n\r\n");
	if (engine_attach_request(attach, &request, &chan_ops, &err) < 0)
		attach_fail_later(attach, &err);
	return attach;
}

/* --- ports --- */

static void attach_on_connected(struct jaco_io *io, unsigned events, void *ctx)
{
	struct engine_attach *attach = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_io_stop(io);
	if (jaco_sock_error(attach->fd, &err) < 0) {
		engine_attach_complete(attach, &err);
		return;
	}
	jaco_chan_open(&attach->chan, &attach->life, jaco_fd_take(&attach->fd), false,
		       ENGINE_ATTACH_INPUT, &chan_ops, attach);
	attach->has_chan = attach->chan.hears_out = true;
	engine_attach_start(attach);
}

struct engine_attach *engine_attach_port(struct engine *engine, uint32_t address, uint16_t port,
					 const struct engine_attach_ops *ops, void *ctx)
{
	struct engine_attach *attach = attach_new(engine, ATTACH_PORT, ops, ctx);
	struct jaco_addr addr = jaco_addr_ipv4(address, port);
	struct jaco_err err = JACO_ERR_INIT;
	bool is_pending = false;

	attach->fd = jaco_sock_connect(&addr, &is_pending, &err);
	if (attach->fd < 0) {
		attach_fail_later(attach, &err);
		return attach;
	}
	jaco_life_watch(&attach->life, &attach->connecting, attach->fd, JACO_IO_WRITE,
			attach_on_connected, attach);
	return attach;
}

/* --- input and control --- */

void engine_attach_write(struct engine_attach *attach, const void *data, size_t n)
{
	if (attach->kind == ATTACH_WRITE)
		engine_archive_write(attach, data, n);
	else if (attach->stage == STAGE_STREAMING && attach->has_chan)
		jaco_chan_send(&attach->chan, data, n);
}

void engine_attach_finish(struct engine_attach *attach)
{
	if (attach->kind == ATTACH_WRITE)
		engine_archive_finish(attach);
	if (attach->kind == ATTACH_WRITE || attach->kind == ATTACH_READ)
		return;
	attach->is_finishing = attach->stage == STAGE_STREAMING;
	attach_close_input(attach);
}

bool engine_attach_has_room(const struct engine_attach *attach)
{
	return !attach->resize && jaco_chan_queued(&attach->chan) < ENGINE_ATTACH_WAITING;
}

static void attach_on_resized(void *ctx, const struct jaco_err *err)
{
	struct engine_attach *attach = ctx;

	(void)err; /* the command may have just exited */
	attach->resize = NULL;
}

void engine_attach_resize(struct engine_attach *attach, uint32_t rows, uint32_t columns)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	if (!attach->has_terminal || attach->stage != STAGE_STREAMING)
		return;
	engine_cancel(attach->resize);
	attach->resize =
		engine_call_begin(attach->engine, engine_call_finish, attach_on_resized, attach);
	engine_call_path(&path, attach->kind == ATTACH_CONTAINER ? "/containers/" : "/exec/",
			 attach->id, "/resize");
	jaco_buf_printf(&path, "?h=%u&w=%u", rows, columns);
	engine_call_send(attach->resize, "POST", &path,
			 (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS});
}

void engine_attach_pause(struct engine_attach *attach, bool on)
{
	if (attach->kind == ATTACH_READ && attach->call)
		engine_pause(attach->call, on);
	else if (attach->stage == STAGE_STREAMING && attach->has_chan)
		jaco_chan_read(&attach->chan, !on);
}
