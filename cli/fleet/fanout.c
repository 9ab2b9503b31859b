/* SPDX-License-Identifier: Apache-2.0
 *
 * fanout.c - forks a child with a pipe per host; a line starting with RESULT_MARK is its result. */
#include "cli/fleet/fanout.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/connect/ssh.h"
#include "cli/connect/sudo.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define RESULT_MARK    '\1'
#define LINE_MAX_BYTES 8192
#define LINE_SPLIT     65536 /* longer output lines are split */

struct child {
	pid_t pid;
	int fd; /* -1 after EOF */
	struct jaco_buf output;
};

static void fanout_write_line(char first, const char *fmt, va_list args)
{
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_INIT;
	char text[LINE_MAX_BYTES];

	(void)vsnprintf(text, sizeof(text), fmt, args);
	for (char *at = text; *at; at++)
		if (*at == '\n')
			*at = ' ';
	if (first)
		jaco_buf_add_char(&line, first);
	jaco_buf_printf(&line, "%s\n", text);
	(void)!write(STDOUT_FILENO, line.data, line.n);
}

void fanout_print(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	fanout_write_line('\0', fmt, args);
	va_end(args);
}

void fanout_set_result(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	fanout_write_line(RESULT_MARK, fmt, args);
	va_end(args);
}

JACO_NORETURN static void fanout_child_main(struct cli *cli, const struct fanout_host *member,
					    int out_fd, fanout_fn *fn, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	const char *hint;

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	sudo_stop_prompting();
	if (dup2(out_fd, STDOUT_FILENO) < 0)
		_exit(JACO_INTERNAL);
	if ((!member->probe_ms ||
	     ssh_first(&member->host, 1, "exit 0", member->probe_ms, NULL, &err) >= 0) &&
	    fn(cli, member->host, ctx, &err) >= 0)
		_exit(0);
	hint = jaco_err_get_detail(&err, "hint");
	fanout_print("FAILED: %s", err.text);
	if (hint)
		fanout_print("Hint: %s", hint);
	_exit(err.code == JACO_OK ? JACO_INTERNAL : (int)err.code);
}

/* A child exits with the code of its error. */
static enum jaco_code fanout_wait_child(pid_t pid)
{
	int status = pid > 0 ? jaco_proc_wait(pid) : -1;

	return status >= 0 && WIFEXITED(status) ? (enum jaco_code)WEXITSTATUS(status)
						: JACO_INTERNAL;
}

static void fanout_handle_line(struct cli *cli, struct fanout_host *member, int width,
			       const char *line)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	if (*line == RESULT_MARK)
		member->result = jaco_arena_strdup(&cli->arena, line + 1);
	else if (cli->format == CLI_TABLE)
		printf("%-*s  %s\n", width, member->host, out_printable(&arena, line));
	else
		fprintf(stderr, "%s: %s\n", member->host, out_printable(&arena, line));
}

/* Consume one line from the buffer; false if no complete line is available. */
static bool fanout_consume_line(struct cli *cli, struct fanout_host *member, struct child *child,
				int width)
{
	char *end = child->output.n ? memchr(child->output.data, '\n', child->output.n) : NULL;
	size_t n = end ? (size_t)(end - child->output.data) : child->output.n;

	if (!end && (n == 0 || (n < LINE_SPLIT && child->fd >= 0)))
		return false;
	if (end)
		*end = '\0';
	fanout_handle_line(cli, member, width, child->output.data);
	jaco_buf_consume(&child->output, n + (end != NULL));
	return true;
}

static void fanout_read_child(struct cli *cli, struct fanout_host *member, struct child *child,
			      int width)
{
	char chunk[LINE_MAX_BYTES];
	ssize_t n = read(child->fd, chunk, sizeof(chunk));

	if (n < 0 && errno == EINTR)
		return;
	if (n > 0)
		jaco_buf_add(&child->output, chunk, (size_t)n);
	else
		jaco_fd_close(&child->fd);
	while (fanout_consume_line(cli, member, child, width))
		;
	fflush(stdout);
}

static int fanout_start_child(struct cli *cli, const struct fanout_host *member,
			      struct child *child, fanout_fn *fn, void *ctx, struct jaco_err *err)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return jaco_err_errno(err, "pipe");
	fflush(stdout);
	child->fd = ends[0];
	child->pid = fork();
	if (child->pid == 0)
		fanout_child_main(cli, member, ends[1], fn, ctx);
	jaco_fd_close(&ends[1]);
	return child->pid < 0 ? jaco_err_errno(err, "fork") : 0;
}

static void fanout_poll_children(struct cli *cli, struct fanout_host *members,
				 struct child *children, size_t n, int width)
{
	struct pollfd fds[FANOUT_MAX];
	size_t left;

	do {
		left = 0;
		for (size_t i = 0; i < n; i++) {
			fds[i] = (struct pollfd){.fd = children[i].fd, .events = POLLIN};
			left += children[i].fd >= 0;
		}
		if (left && poll(fds, n, -1) > 0)
			for (size_t i = 0; i < n; i++)
				if (children[i].fd >= 0 && fds[i].revents)
					fanout_read_child(cli, &members[i], &children[i], width);
	} while (left);
}

int fanout_run(struct cli *cli, struct fanout_host *members, size_t n, fanout_fn *fn, void *ctx,
	       struct jaco_err *err)
{
	struct child children[FANOUT_MAX] = {{.fd = -1}};
	int width = 0, n_failed = 0, rc = 0;

	if (n > FANOUT_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "more than %d hosts at once",
				    FANOUT_MAX);
	for (size_t i = 0; i < n; i++) {
		children[i] = (struct child){.fd = -1, .output = JACO_BUF_INIT};
		width = JACO_MAX(width, (int)strlen(members[i].host));
	}
	for (size_t i = 0; i < n && rc >= 0; i++)
		rc = fanout_start_child(cli, &members[i], &children[i], fn, ctx, err);
	fanout_poll_children(cli, members, children, n, width);
	for (size_t i = 0; i < n; i++) {
		members[i].code = fanout_wait_child(children[i].pid);
		members[i].has_failed = members[i].code != JACO_OK;
		n_failed += members[i].has_failed;
		jaco_buf_fini(&children[i].output);
	}
	return rc < 0 ? rc : n_failed;
}
