/* SPDX-License-Identifier: Apache-2.0
 *
 * exec.c - jaco exec and run: runs a command in a container, attached to the local terminal or
 * standard streams.
 *
 * Input is sent in numbered chunks, a few in flight at a time.  The node acknowledges a chunk when
 * the command has room for more, so a slow command applies backpressure. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/connect/pick.h"
#include "cli/follow/job.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define CHUNK_BYTES   16384
#define CHUNKS_MAX    4 /* in flight */
#define SESSION_BYTES 16

struct exec {
	struct cli *cli;
	struct wire_exec_open open;
	char session[2 * SESSION_BYTES + 1];
	uint64_t number; /* sequence number of the next chunk */
	unsigned n_in_flight;
	bool has_input; /* stdin has not reached EOF */
	bool is_started, is_done;
	bool is_pollable; /* stdin can be polled; a regular file cannot, but never blocks */
	struct jaco_io input;
	struct jaco_timer read_timer;
	struct jaco_signal resized, ended[2];
	struct termios saved_termios;
	bool is_raw;
	int status;
	int rc;
	struct jaco_err *err;
};

/* --- local terminal --- */

static void exec_restore_terminal(struct exec *exec)
{
	if (exec->is_raw)
		(void)tcsetattr(STDIN_FILENO, TCSAFLUSH,
				&exec->saved_termios); /* fails after a hangup */
	exec->is_raw = false;
}

static void exec_enter_raw_mode(struct exec *exec)
{
	struct termios raw;

	if (!exec->open.terminal || tcgetattr(STDIN_FILENO, &exec->saved_termios) < 0)
		return;
	raw = exec->saved_termios;
	cfmakeraw(&raw);
	exec->is_raw = tcsetattr(STDIN_FILENO, TCSADRAIN, &raw) == 0;
}

static void exec_read_window_size(struct exec *exec)
{
	struct winsize size;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) < 0 &&
	    ioctl(STDIN_FILENO, TIOCGWINSZ, &size) < 0)
		return;
	exec->open.rows = size.ws_row;
	exec->open.columns = size.ws_col;
}

static void exec_finish(struct exec *exec, int status)
{
	exec->is_done = true;
	exec->status = status;
}

static void exec_fail(struct exec *exec, const struct jaco_err *err)
{
	exec_finish(exec, exec->status);
	*exec->err = *err;
	exec->rc = -(int)err->code;
}

/* --- input --- */

/* Read stdin only while another chunk may be sent. */
static void exec_update_input(struct exec *exec)
{
	bool wants = exec->is_started && !exec->is_done && exec->has_input &&
		     exec->n_in_flight < CHUNKS_MAX;

	if (exec->is_pollable)
		jaco_io_set(&exec->input, wants ? JACO_IO_READ : 0);
	else if (wants)
		jaco_timer_arm_if_idle(&exec->read_timer, 0);
}

static void exec_on_sent(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct exec *exec = ctx;

	exec->n_in_flight--;
	if (err) /* the command exited or closed stdin; the output stream reports which */
		exec->has_input = false;
	if (err && err->code != JACO_CONTAINER_EXITED && !exec->is_done)
		exec_fail(exec, err); /* the node would wait for this chunk forever */
	exec_update_input(exec);
}

static void exec_send_chunk(struct exec *exec, struct wire_exec_send *chunk)
{
	chunk->node = exec->open.node;
	chunk->replica = exec->open.replica;
	chunk->session = exec->session;
	chunk->number = exec->number++;
	exec->n_in_flight++;
	(void)jaco_client_call(&exec->cli->client, &wire_runtimed_exec_send, chunk, 0, exec_on_sent,
			       exec);
}

static void exec_read_input(struct exec *exec)
{
	char data[CHUNK_BYTES];
	ssize_t n = read(STDIN_FILENO, data, sizeof(data));
	struct wire_exec_send chunk = {.data = {.data = data, .n = n > 0 ? (size_t)n : 0},
				       .end = n <= 0};

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	exec->has_input = n > 0;
	exec_send_chunk(exec, &chunk);
}

static void exec_on_read_timer(struct jaco_timer *timer, void *ctx)
{
	struct exec *exec = ctx;

	if (exec->has_input && exec->n_in_flight < CHUNKS_MAX)
		exec_read_input(exec);
	exec_update_input(exec);
}

static void exec_on_input(struct jaco_io *io, unsigned events, void *ctx)
{
	exec_read_input(ctx);
	exec_update_input(ctx);
}

static void exec_on_resize(struct jaco_signal *sig, int signo, void *ctx)
{
	struct exec *exec = ctx;

	exec_read_window_size(exec);
	if (exec->is_started && !exec->is_done)
		exec_send_chunk(exec, &(struct wire_exec_send){.rows = exec->open.rows,
							       .columns = exec->open.columns});
}

/* --- output --- */

static void exec_on_output(void *ctx, const void *event)
{
	const struct wire_exec_said *output = event;
	struct exec *exec = ctx;

	if (exec->is_done)
		return;
	if (JACO_HAS(output, exec_said, status))
		exec->status = (int)output->status;
	if (!exec->is_started) {
		exec->is_started = true;
		exec_enter_raw_mode(exec);
		if (!exec->has_input)
			exec_send_chunk(exec, &(struct wire_exec_send){.end = true});
		exec_update_input(exec);
	}
	if (jaco_fd_write(output->is_stderr ? STDERR_FILENO : STDOUT_FILENO, output->data.data,
			  output->data.n, -1) < 0)
		exec_finish(exec, 128 + SIGPIPE);
}

static void exec_on_end(void *ctx, const void *out, const struct jaco_err *err)
{
	struct exec *exec = ctx;

	if (exec->is_done)
		return;
	if (err)
		exec_fail(exec, err);
	else
		exec_finish(exec, exec->status);
}

static void exec_on_signal(struct jaco_signal *sig, int signo, void *ctx)
{
	exec_finish(ctx, 128 + signo);
}

/* --- command line --- */

/* Without -i, ignore any other kind of stdin, such as /dev/null inherited from a daemon. */
static bool exec_wants_stdin(const struct cli *cli)
{
	struct stat st;

	if (cli_opt(cli, "interactive") || isatty(STDIN_FILENO))
		return true;
	return fstat(STDIN_FILENO, &st) == 0 &&
	       (S_ISREG(st.st_mode) || S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode));
}

static int exec_parse_tty_options(struct exec *exec, struct jaco_err *err)
{
	const struct cli *cli = exec->cli;
	bool is_terminal = isatty(STDIN_FILENO) && cli->is_tty;

	if (cli_opt(cli, "tty") && cli_opt(cli, "no-tty"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--tty and --no-tty cannot be used together");
	if (cli_opt(cli, "tty") && !isatty(STDIN_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--tty: standard input is not a terminal");
	exec->open.terminal = cli_opt(cli, "tty") || (is_terminal && !cli_opt(cli, "no-tty"));
	if (exec->open.terminal)
		exec_read_window_size(exec);
	return 0;
}

static void exec_build_env(struct exec *exec)
{
	struct jaco_arena *arena = &exec->cli->arena;
	struct jaco_strings given = cli_opts(exec->cli, "env");
	struct wire_strs *env = &exec->open.env;
	const char *term = getenv("TERM");

	if (exec->open.terminal && term)
		*JACO_ARENA_APPEND(arena, env->v, env->n) =
			jaco_arena_printf(arena, "TERM=%s", term);
	for (size_t i = 0; i < given.n; i++)
		*JACO_ARENA_APPEND(arena, env->v, env->n) = given.items[i];
}

static void exec_start_watchers(struct exec *exec)
{
	struct jaco_loop *loop = &exec->cli->loop;
	struct stat st;

	exec->has_input = exec_wants_stdin(exec->cli);
	exec->is_pollable = exec->has_input && fstat(STDIN_FILENO, &st) == 0 &&
			    (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) || isatty(STDIN_FILENO));
	jaco_timer_init(loop, &exec->read_timer, exec_on_read_timer, exec);
	if (exec->is_pollable)
		jaco_io_start(loop, &exec->input, STDIN_FILENO, 0, exec_on_input, exec);
	if (!exec->open.terminal)
		return;
	jaco_signal_start(loop, &exec->resized, SIGWINCH, exec_on_resize, exec);
	jaco_signal_start(loop, &exec->ended[0], SIGTERM, exec_on_signal, exec);
	jaco_signal_start(loop, &exec->ended[1], SIGHUP, exec_on_signal, exec);
}

static void exec_stop_watchers(struct exec *exec)
{
	exec_restore_terminal(exec);
	jaco_timer_fini(&exec->read_timer);
	jaco_io_stop(&exec->input);
	jaco_signal_stop(&exec->resized);
	jaco_signal_stop(&exec->ended[0]);
	jaco_signal_stop(&exec->ended[1]);
}

static int exec_pick(struct exec *exec, struct jaco_err *err)
{
	struct cli *cli = exec->cli;
	struct wire_replica_row row;

	if (exec->open.once)
		return pick_for_run(cli, cli_arg(cli, 0), &exec->open, err);
	if (pick_container(cli, cli_arg(cli, 0), false, &row, err) < 0)
		return jaco_err_pass(err);
	exec->open.node = row.node;
	exec->open.replica = row.id;
	return 0;
}

static int exec_explain_failure(const struct exec *exec, struct jaco_err *err)
{
	const struct wire_exec_open *open = &exec->open;

	if (!open->service || exec->is_started)
		return jaco_err_pass(err);
	return jaco_err_wrap(err, "cannot run a command in %s/%s", open->deployment, open->service);
}

int exec_run(struct cli *cli, struct jaco_err *err)
{
	struct exec exec = {.cli = cli, .err = err};

	exec.open.once = jaco_str_eq(cli->command->words, "run");
	if (exec.open.once && cli->n_args == 1)
		return job_run(cli, cli_arg(cli, 0), err);
	if (exec_parse_tty_options(&exec, err) < 0 || exec_pick(&exec, err) < 0)
		return -(int)err->code;
	jaco_random_hex(exec.session, SESSION_BYTES);
	exec.open.session = exec.session;
	exec.open.command = (struct wire_strs){.v = cli->args + 1, .n = cli->n_args - 1};
	exec.open.user = cli_opt(cli, "user");
	exec.open.workdir = cli_opt(cli, "workdir");
	exec_build_env(&exec);
	exec_start_watchers(&exec);
	(void)jaco_client_stream(&cli->client, &wire_runtimed_exec_open, &exec.open, exec_on_output,
				 exec_on_end, &exec);
	while (!exec.is_done)
		jaco_loop_once(&cli->loop, 1000);
	exec_stop_watchers(&exec);
	jaco_client_close(&cli->client); /* no callback may run after we return */
	cli->is_connected = false;
	return exec.rc < 0 ? exec_explain_failure(&exec, err) : exec.status;
}
