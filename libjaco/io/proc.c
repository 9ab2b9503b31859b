/* SPDX-License-Identifier: Apache-2.0
 *
 * proc.c - start, watch and stop children. */
#include "libjaco/io/proc.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define FIRST_FD  3 /* SD_LISTEN_FDS_START */
#define OOM_SCORE "/proc/self/oom_score_adj"

bool jaco_proc_is_protected(void)
{
	jaco_auto(jaco_fd) int fd = open(OOM_SCORE, O_RDONLY | O_CLOEXEC);
	char text[16] = "", own[16];

	(void)jaco_str_format(own, sizeof(own), "%d\n", JACO_PROC_OOM_SCORE);
	return fd >= 0 && read(fd, text, sizeof(text) - 1) > 0 && jaco_str_eq(text, own);
}

void jaco_proc_protect(bool on)
{
	jaco_auto(jaco_fd) int fd = open(OOM_SCORE, O_WRONLY | O_CLOEXEC);

	if (fd >= 0)
		(void)dprintf(fd, "%d", on ? JACO_PROC_OOM_SCORE : 0);
}

/* In the child.  Ascending and distinct, the i-th is never below its place: none is overwritten
 * before it was moved. */
static void pass_fds(const struct jaco_proc_options *options)
{
	char number[24];

	for (size_t i = 0; i < options->n_fds; i++) {
		int place = FIRST_FD + (int)i;

		if (options->fds[i] != place ? dup2(options->fds[i], place) < 0
					     : fcntl(place, F_SETFD, 0) < 0)
			_exit(126);
	}
	(void)jaco_str_format(number, sizeof(number), "%zu", options->n_fds);
	(void)setenv("LISTEN_FDS", number, true);
	(void)jaco_str_format(number, sizeof(number), "%ld", (long)getpid());
	(void)setenv("LISTEN_PID", number, true);
	(void)setenv("LISTEN_FDNAMES", options->fd_names, true);
}

static void run_child(const struct jaco_proc_options *options)
{
	int err_fd = options->err_fd ? options->err_fd : options->out_fd;
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGPIPE, SIG_DFL);
	if (!options->is_daemon && jaco_proc_is_protected())
		jaco_proc_protect(false);
	if (options->own_group)
		(void)setpgid(0, 0);
	if (options->die_with_parent)
		(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	if ((options->in_fd > 0 && dup2(options->in_fd, STDIN_FILENO) < 0) ||
	    (options->out_fd >= 0 && dup2(options->out_fd, STDOUT_FILENO) < 0) ||
	    (err_fd >= 0 && dup2(err_fd, STDERR_FILENO) < 0))
		_exit(126);
	for (const char *const *e = options->env; e && *e; e++)
		(void)putenv((char *)*e);
	if (options->n_fds > 0)
		pass_fds(options);
	/* Ours are close-on-exec; those of who started us (a lock, say) would be held for ever. */
	if (!options->keeps_fds)
		closefrom(FIRST_FD + (int)options->n_fds);
	execvp(options->argv[0], (char *const *)options->argv);
	_exit(127);
}

static pid_t start_child(const struct jaco_proc_options *options, struct jaco_err *err)
{
	pid_t pid;

	for (size_t i = 0; i < options->n_fds; i++)
		JACO_ASSERT(options->fds[i] > (i > 0 ? options->fds[i - 1] : STDERR_FILENO));
	pid = fork();
	if (pid == 0)
		run_child(options);
	return pid < 0 ? jaco_err_errno(err, "fork") : pid;
}

static void on_exit_event(struct jaco_io *io, unsigned events, void *ctx)
{
	struct jaco_proc *proc = ctx;
	int status = 0;

	if (waitpid(proc->pid, &status, WNOHANG) != proc->pid)
		return;
	jaco_io_stop(io);
	jaco_fd_close(&proc->pidfd);
	proc->pid = 0;
	proc->fn(proc, status, proc->ctx);
}

int jaco_proc_start(struct jaco_loop *loop, struct jaco_proc *proc,
		    const struct jaco_proc_options *options, jaco_proc_fn *fn, void *ctx,
		    struct jaco_err *err)
{
	pid_t pid = start_child(options, err);
	int pidfd;

	if (pid < 0)
		return (int)pid;
	pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (pidfd < 0) {
		int rc = jaco_err_errno(err, "pidfd_open");

		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, NULL, 0);
		return rc;
	}
	*proc = (struct jaco_proc){.pid = pid, .pidfd = pidfd, .fn = fn, .ctx = ctx};
	jaco_io_start(loop, &proc->io, pidfd, JACO_IO_READ, on_exit_event, proc);
	return 0;
}

void jaco_proc_signal(struct jaco_proc *proc, int signo)
{
	if (proc->pid > 0)
		(void)syscall(SYS_pidfd_send_signal, proc->pidfd, signo, NULL, 0);
}

void jaco_proc_fini(struct jaco_proc *proc)
{
	if (proc->pid > 0) {
		jaco_proc_signal(proc, SIGKILL);
		(void)waitpid(proc->pid, NULL, 0);
	}
	jaco_io_stop(&proc->io);
	jaco_fd_close(&proc->pidfd);
	proc->pid = 0;
}

const char *jaco_proc_find_sibling(const char *name, struct jaco_arena *arena)
{
	char self[PATH_MAX] = "";

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0)
		self[0] = '\0';
	return jaco_arena_printf(arena, "%.*s%s", (int)(jaco_path_name(self) - self), self, name);
}

/* --- without a loop --- */

pid_t jaco_proc_spawn(const struct jaco_proc_options *options, int *out_fd, struct jaco_err *err)
{
	struct jaco_proc_options piped = *options;
	int ends[2];
	pid_t pid;

	if (!out_fd)
		return start_child(options, err);
	if (pipe2(ends, O_CLOEXEC) < 0)
		return jaco_err_errno(err, "pipe");
	piped.out_fd = ends[1];
	pid = start_child(&piped, err);
	jaco_fd_close(&ends[1]);
	*out_fd = ends[0];
	return pid;
}

int jaco_proc_wait(pid_t pid)
{
	int status = -1;

	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return status;
}

/* To the end of @fd, or until @out is full. */
static void read_output(int fd, struct jaco_buf *out)
{
	char chunk[4096];
	ssize_t n;

	do {
		n = read(fd, chunk, sizeof(chunk));
		if (n > 0)
			jaco_buf_add(out, chunk, (size_t)n);
	} while (!out->overflow && (n > 0 || (n < 0 && errno == EINTR)));
}

int jaco_proc_run(const struct jaco_proc_options *options, struct jaco_buf *out,
		  struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = -1;
	pid_t pid = jaco_proc_spawn(options, out ? &fd : NULL, err);

	if (pid < 0)
		return (int)pid;
	if (out)
		read_output(fd, out);
	if (!out || !out->overflow)
		return jaco_proc_wait(pid);
	jaco_fd_close(&fd); /* it may wait for room */
	(void)kill(pid, SIGTERM);
	(void)jaco_proc_wait(pid);
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "%s printed more than %zu bytes",
			    options->argv[0], out->max);
}
