/* SPDX-License-Identifier: Apache-2.0
 *
 * hangup.c - sends SIGHUP through a shell script that runs in the container. */
#include "daemons/runtimed/engine/hangup.h"

#include <string.h>
#include <sys/socket.h>

#include "daemons/runtimed/engine/json_cursor.h"
#include "daemons/runtimed/engine/json_out.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define MARK_BYTES 16

void engine_hangup_mark(char out[static ENGINE_HANGUP_MARK])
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
	jaco_auto(json_ref) json_t *root = engine_call_object(reply, err);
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

void engine_hangup(struct engine *engine, const char *container, const char *user, const char *mark,
		   int take_fd)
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
