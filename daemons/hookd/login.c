/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/login.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define POLL_MS      3000
#define RETRY_MS     60000
#define CALL_MS      10000
#define COMMAND_MS   20000
#define PASSWORD_MAX 8191
#define MESSAGE_MAX  300                 /* bytes of the command's error message */
#define WORDS_MAX    (JACO_TEXT_MAX / 2) /* each word takes at least two bytes */

static void login_kill(struct login *login)
{
	if (login->proc.pid > 0)
		(void)kill(-login->proc.pid, SIGKILL); /* the whole process group */
}

static void login_reset(struct login *login)
{
	jaco_fd_close(&login->out_fd);
	jaco_fd_close(&login->err_fd);
	jaco_free(login->registry);
	jaco_free(login->command);
	login->registry = login->command = NULL;
	login->is_timed_out = false;
	jaco_timer_arm(&login->wake, POLL_MS);
}

/* --- command output --- */

/* Called after the command exits.  One that overfills the 64 KiB pipe blocks and times out. */
static void login_read(int fd, struct jaco_buf *out)
{
	char chunk[1024];
	ssize_t n;

	while (!out->overflow && (n = read(fd, chunk, sizeof(chunk))) > 0)
		jaco_buf_add(out, chunk, (size_t)n);
	jaco_wipe(chunk, sizeof(chunk));
}

/* The password, or NULL unless the output is one line without control characters. */
static const char *login_password(struct jaco_buf *out)
{
	while (out->n > 0 && strchr("\r\n", out->data[out->n - 1]))
		out->data[--out->n] = '\0';
	for (size_t i = 0; i < out->n; i++)
		if ((unsigned char)out->data[i] < ' ')
			return NULL;
	return out->n > 0 && !out->overflow && jaco_str_is_utf8((const char *)out->data, out->n)
		       ? jaco_buf_str(out)
		       : NULL;
}

/* The last line of the command's standard error, which usually explains the failure. */
static const char *login_last_error(struct login *login, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf all = JACO_BUF_BOUND(64u << 10);
	char *text, *line;

	login_read(login->err_fd, &all);
	text = jaco_arena_strdup(arena, jaco_buf_str(&all));
	for (size_t n = strlen(text); n > 0 && (unsigned char)text[n - 1] <= ' '; n--)
		text[n - 1] = '\0';
	line = strrchr(text, '\n');
	line = line ? line + 1 : text;
	if (strlen(line) > MESSAGE_MAX)
		line[MESSAGE_MAX] = '\0';
	for (char *at = line; *at; at++)
		if ((unsigned char)*at < ' ')
			*at = ' ';
	jaco_str_make_utf8(line);
	return line;
}

static const char *login_problem(struct login *login, int status, const char *password,
				 struct jaco_arena *arena)
{
	const char *errors;

	if (login->is_timed_out)
		return jaco_arena_printf(arena, "it ran for more than %d s", COMMAND_MS / 1000);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
		return password ? NULL : "it must print the password, as one line";
	if (WIFEXITED(status) && WEXITSTATUS(status) == 127)
		return "it is not installed there, or user jaco-hookd may not run it";
	errors = login_last_error(login, arena);
	return jaco_arena_printf(arena, "it %s %d%s%s",
				 WIFEXITED(status) ? "exited with status" : "was killed by signal",
				 WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status),
				 *errors ? ": " : "", errors);
}

/* --- one renewal --- */

static void login_on_stored(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct login *login = ctx;

	login->rpc = NULL;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot store a registry login", err,
				 KV_STR(domain, login->registry));
	login_reset(login);
	if (err) /* the login is still due, so back off */
		jaco_timer_arm(&login->wake, RETRY_MS);
}

static void login_on_exit(struct jaco_proc *proc, int status, void *ctx)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_SECRET(PASSWORD_MAX);
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct login *login = ctx;
	struct wire_registry_renewed req = {.registry = login->registry, .command = login->command};

	jaco_timer_disarm(&login->wake);
	login_read(login->out_fd, &out);
	req.password = login_password(&out);
	req.problem = login_problem(login, status, req.password, &arena);
	if (req.problem) {
		req.password = NULL;
		jaco_log_warning("cannot renew a registry login", KV_STR(domain, login->registry),
				 KV_STR(reason, req.problem));
	}
	login->rpc = jaco_client_call(&login->daemon->raftd, &wire_raftd_registry_renewed, &req,
				      CALL_MS, login_on_stored, login);
}

static int login_pipe(int *out_read, int *out_write, struct jaco_err *err)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return jaco_err_errno(err, "pipe");
	*out_read = ends[0];
	*out_write = ends[1];
	return jaco_fd_set_nonblock(ends[0], true, err);
}

static int login_run(struct login *login, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int out = -1, errors = -1,
			       nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *argv[WORDS_MAX + 1] = {NULL};
	char *rest = jaco_arena_strdup(&arena, login->command);
	size_t n = 0;

	for (char *word; n < WORDS_MAX && (word = strtok_r(rest, " ", &rest));)
		argv[n++] = word;
	if (login_pipe(&login->out_fd, &out, err) < 0 ||
	    login_pipe(&login->err_fd, &errors, err) < 0)
		return -(int)err->code;
	return jaco_proc_start(&login->daemon->loop, &login->proc,
			       &(struct jaco_proc_options){.argv = argv,
							   .in_fd = nothing,
							   .out_fd = out,
							   .err_fd = errors,
							   .own_group = true,
							   .die_with_parent = true},
			       login_on_exit, login, err);
}

static void login_on_due(void *ctx, const void *reply, const struct jaco_err *why)
{
	const struct wire_registry_due *due = reply;
	struct login *login = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	login->rpc = NULL;
	jaco_timer_arm(&login->wake, POLL_MS);
	if (why || !due->registry || !due->command)
		return;
	login->registry = jaco_strdup(due->registry);
	login->command = jaco_strdup(due->command);
	if (login_run(login, &err) == 0) {
		jaco_timer_arm(&login->wake, COMMAND_MS);
		return;
	}
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot renew a registry login", &err,
			 KV_STR(domain, login->registry));
	login_reset(login);
}

static void login_on_wake(struct jaco_timer *timer, void *ctx)
{
	struct login *login = ctx;

	if (login->proc.pid > 0) {
		login->is_timed_out = true;
		login_kill(login);
	} else if (!login->rpc) {
		login->rpc = jaco_client_call(&login->daemon->raftd, &wire_raftd_registry_due, NULL,
					      CALL_MS, login_on_due, login);
	}
}

void login_open(struct login *login, struct jaco_daemon *daemon)
{
	*login = (struct login){
		.daemon = daemon, .proc = JACO_PROC_INIT, .out_fd = -1, .err_fd = -1};
	jaco_timer_init(&daemon->loop, &login->wake, login_on_wake, login);
	jaco_timer_arm(&login->wake, POLL_MS);
}

void login_close(struct login *login)
{
	jaco_client_cancel(login->rpc);
	login_kill(login);
	jaco_proc_fini(&login->proc);
	login_reset(login);
	jaco_timer_fini(&login->wake);
}
