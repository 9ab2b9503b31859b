/* SPDX-License-Identifier: Apache-2.0
 *
 * supervise.c - jaco supervise: all daemons in the foreground, for machines without systemd.
 *
 * No order between them: each serves what it can.  A daemon that ends is
 * started again with back-off 100 ms to 5 s and gets the sockets back that it gave us to keep
 * (fdstore.h); SIGTERM stops all, SIGHUP is passed on.  Output goes to <root>/log/<daemon>.log, or
 * to standard error with --foreground-logs. */
#include <assert.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/dashboard/domain.h"
#include "cli/host/fdstore.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/notify.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/daemons.h"

#define LOCK_WAIT_MS     1000
#define BACKOFF_FIRST_MS 100
#define BACKOFF_MAX_MS   5000
#define STEADY_MS        10000 /* a run that long forgets the back-off */
#define STOP_MS          20000 /* then SIGKILL */

#define N_CHILDREN (JACO_DAEMONS + 1) /* and the dashboard */
static_assert(N_CHILDREN <= FDSTORE_OWNERS_MAX, "each daemon's sockets are kept apart");

struct supervisor;

struct child {
	struct supervisor *supervisor;
	const char *name;
	char path[PATH_MAX];
	struct jaco_proc proc;
	struct jaco_timer restart;
	struct jaco_time started;
	int64_t backoff_ms;
	int listen_fd; /* of the dashboard, which starts when somebody connects; else -1 */
	struct jaco_io visitor;
};

struct supervisor {
	struct jaco_loop loop;
	const char *root;
	const char *config;
	const char *log_level;
	bool to_stderr;
	bool is_stopping;
	int lock_fd; /* two supervisors would steal each other's sockets */
	struct fdstore kept;
	struct child children[N_CHILDREN];
	struct jaco_signal signals[4];
	struct jaco_timer kill;
};

/* Installed below libexec; in a build tree beside us. */
int supervise_find_binary(const char *libexec, const char *name, char out[static 4096],
			  struct jaco_err *err)
{
	char self[PATH_MAX] = "";
	const char *dir = libexec ? libexec : JACO_LIBEXECDIR;
	char *slash =
		readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 ? strrchr(self, '/') : NULL;

	if (slash)
		*slash = '\0';
	(void)jaco_str_format(out, PATH_MAX, "%.3000s/../daemons/%s/jaco-%s", self, name, name);
	if (libexec || access(out, X_OK) < 0)
		(void)jaco_str_format(out, PATH_MAX, "%s/jaco-%s", dir, name);
	if (access(out, X_OK) == 0)
		return 0;
	return jaco_err_set(err, JACO_UNAVAILABLE, "jaco-%s is not in %s; pass --libexec DIR", name,
			    dir);
}

static int open_log(const struct child *child, struct jaco_err *err)
{
	char path[PATH_MAX];
	int fd;

	if (child->supervisor->to_stderr)
		return -1;
	(void)jaco_str_format(path, sizeof(path), "%.3000s/log/%s.log", child->supervisor->root,
			      child->name);
	fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	if (fd < 0)
		jaco_err_errno(err, "open %s", path);
	return fd;
}

static void on_child_exit(struct jaco_proc *proc, int status, void *ctx);

static void start_child(struct child *child)
{
	struct supervisor *supervisor = child->supervisor;
	struct jaco_err err = JACO_ERR_INIT;
	jaco_auto(jaco_fd) int log = open_log(child, &err);
	const char *argv[12] = {child->path, "--root", supervisor->root};
	const char *const env[] = {supervisor->kept.address, NULL};
	size_t n = 3, owner = (size_t)(child - supervisor->children);
	int fds[FDSTORE_MAX];
	char fd_names[FDSTORE_NAMES_BYTES];
	struct jaco_proc_options options = {
		.argv = argv,
		.env = env,
		.out_fd = log,
		.fds = fds,
		.n_fds = fdstore_list(&supervisor->kept, owner, fds, fd_names),
		.fd_names = fd_names,
		.own_group = true,
		.is_daemon = child->listen_fd < 0,
		.die_with_parent = true};

	if (child->listen_fd >= 0) {
		argv[n++] = child->name;
		options.fds = &child->listen_fd;
		options.n_fds = 1;
		options.fd_names = DOMAIN_LISTENER;
	} else if (supervisor->config) {
		argv[n++] = "--config";
		argv[n++] = supervisor->config;
	}
	if (child->listen_fd < 0 && supervisor->log_level) {
		argv[n++] = "--log-level";
		argv[n++] = supervisor->log_level;
	}
	child->started = jaco_loop_now(&supervisor->loop);
	if (jaco_proc_start(&supervisor->loop, &child->proc, &options, on_child_exit, child, &err) <
	    0) {
		JACO_LOG_FAILURE(JACO_LOG_ERR, "not started", &err, KV_STR(path, child->path));
		jaco_timer_arm(&child->restart, child->backoff_ms);
		return;
	}
	fdstore_set_owner(&supervisor->kept, owner, child->proc.pid);
	jaco_log_info("started", KV_STR(path, child->path), KV_INT(pid, child->proc.pid));
}

static void on_visitor(struct jaco_io *io, unsigned events, void *ctx)
{
	jaco_io_stop(io);
	start_child(ctx);
}

static void await_visitor(struct child *child)
{
	jaco_io_start(&child->supervisor->loop, &child->visitor, child->listen_fd, JACO_IO_READ,
		      on_visitor, child);
}

/* As PID 1 of a container we inherit servers that outlive their parent process. */
static void reap_orphans(struct supervisor *supervisor)
{
	siginfo_t info = {.si_pid = 0};

	while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid > 0) {
		for (size_t i = 0; i < N_CHILDREN; i++)
			if (supervisor->children[i].proc.pid == info.si_pid)
				return; /* on_child_exit() comes, then the others */
		(void)waitpid(info.si_pid, NULL, 0);
		info.si_pid = 0;
	}
}

static void on_orphan(struct jaco_signal *sig, int signo, void *ctx)
{
	reap_orphans(ctx);
}

static bool any_running(const struct supervisor *supervisor)
{
	for (size_t i = 0; i < N_CHILDREN; i++)
		if (supervisor->children[i].proc.pid > 0)
			return true;
	return false;
}

static void on_child_exit(struct jaco_proc *proc, int status, void *ctx)
{
	struct child *child = ctx;
	struct supervisor *supervisor = child->supervisor;
	struct jaco_time now = jaco_loop_now(&supervisor->loop);

	reap_orphans(supervisor);
	if (supervisor->is_stopping) {
		if (!any_running(supervisor))
			jaco_loop_stop(&supervisor->loop);
		return;
	}
	if (jaco_time_diff_ms(now, child->started) > STEADY_MS)
		child->backoff_ms = BACKOFF_FIRST_MS;
	jaco_log_warning(
		"exited; restarting", KV_STR(path, child->path),
		KV_INT(status, WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status)),
		KV_INT(ms, child->backoff_ms));
	jaco_timer_arm(&child->restart, child->backoff_ms);
	child->backoff_ms = jaco_time_backoff(child->backoff_ms, BACKOFF_MAX_MS);
}

static void on_restart(struct jaco_timer *timer, void *ctx)
{
	struct child *child = ctx;

	if (child->supervisor->is_stopping)
		return;
	if (child->listen_fd >= 0)
		await_visitor(child);
	else
		start_child(child);
}

static void signal_all(struct supervisor *supervisor, int signo)
{
	for (size_t i = 0; i < N_CHILDREN; i++)
		jaco_proc_signal(&supervisor->children[i].proc, signo);
}

static void on_kill(struct jaco_timer *timer, void *ctx)
{
	signal_all(ctx, SIGKILL);
}

static void on_stop(struct jaco_signal *sig, int signo, void *ctx)
{
	struct supervisor *supervisor = ctx;

	if (supervisor->is_stopping)
		return;
	supervisor->is_stopping = true;
	signal_all(supervisor, SIGTERM);
	fdstore_hang_up(&supervisor->kept);
	jaco_timer_arm(&supervisor->kill, STOP_MS);
	if (!any_running(supervisor))
		jaco_loop_stop(&supervisor->loop);
}

static void on_hup(struct jaco_signal *sig, int signo, void *ctx)
{
	signal_all(ctx, signo);
}

/* Where jaco-proxyd connects; in a package jaco-dashboard.socket listens there. */
static int listen_for_dashboard(struct child *child, struct jaco_err *err)
{
	char path[PATH_MAX];

	(void)jaco_str_copy(child->path, sizeof(child->path), "/proc/self/exe");
	(void)jaco_str_format(path, sizeof(path), "%.3000s/run", child->supervisor->root);
	if (jaco_fs_mkdirs(path, 0755, err) < 0)
		return -(int)err->code;
	(void)jaco_str_format(path, sizeof(path), "%.3000s/run/dashboard.sock",
			      child->supervisor->root);
	child->listen_fd = jaco_sock_listen_unix(path, 0600, NULL, err);
	return child->listen_fd < 0 ? -(int)err->code : 0;
}

static int prepare(struct cli *cli, struct supervisor *supervisor, struct jaco_err *err)
{
	char absolute[PATH_MAX];
	char logs[PATH_MAX];
	char lock[PATH_MAX];
	const char *root = cli_opt(cli, "root");

	if (!root)
		root = getenv("JACO_ROOT");
	if (!root)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"--root DIR is required: the directory for all files of this node");
	(void)jaco_str_format(logs, sizeof(logs), "%.3000s/log", root);
	if (jaco_fs_mkdirs(logs, 0750, err) < 0)
		return -(int)err->code;
	if (!realpath(root, absolute))
		return jaco_err_errno(err, "%s", root);
	(void)jaco_str_format(lock, sizeof(lock), "%.3000s/supervise.lock", root);
	supervisor->lock_fd = jaco_fs_lock(lock, LOCK_WAIT_MS, err);
	if (supervisor->lock_fd < 0)
		return jaco_err_wrap(err, "jaco supervise on %s", root);
	supervisor->root = jaco_arena_strdup(&cli->arena, absolute);
	supervisor->config = cli_opt(cli, "config");
	supervisor->log_level = cli_opt(cli, "log-level");
	supervisor->to_stderr = cli_opt(cli, "foreground-logs") != NULL;
	for (size_t i = 0; i < N_CHILDREN; i++) {
		struct child *child = &supervisor->children[i];

		child->supervisor = supervisor;
		child->name = i < JACO_DAEMONS ? jaco_daemons[i].name : "dashboard";
		child->backoff_ms = BACKOFF_FIRST_MS;
		child->proc = JACO_PROC_INIT;
		child->listen_fd = -1;
		if (i == JACO_DAEMONS) {
			if (listen_for_dashboard(child, err) < 0)
				return -(int)err->code;
			continue;
		}
		if (supervise_find_binary(cli_opt(cli, "libexec"), child->name, child->path, err) <
		    0)
			return -(int)err->code;
	}
	if (jaco_loop_open(&supervisor->loop, err) < 0)
		return -(int)err->code;
	return fdstore_open(&supervisor->kept, &supervisor->loop, err);
}

int supervise_run(struct cli *cli, struct jaco_err *err)
{
	struct supervisor supervisor = {.lock_fd = -1};
	int rc;

	closefrom(STDERR_FILENO + 1); /* a lock of who started us is not ours to hold */
	jaco_log_open("supervise", JACO_LOG_TEXT, JACO_LOG_INFO);
	jaco_proc_protect(true);
	if (prepare(cli, &supervisor, err) < 0)
		return -(int)err->code;
	jaco_signal_start(&supervisor.loop, &supervisor.signals[0], SIGTERM, on_stop, &supervisor);
	jaco_signal_start(&supervisor.loop, &supervisor.signals[1], SIGINT, on_stop, &supervisor);
	jaco_signal_start(&supervisor.loop, &supervisor.signals[2], SIGHUP, on_hup, &supervisor);
	jaco_signal_start(&supervisor.loop, &supervisor.signals[3], SIGCHLD, on_orphan,
			  &supervisor);
	jaco_timer_init(&supervisor.loop, &supervisor.kill, on_kill, &supervisor);
	for (size_t i = 0; i < N_CHILDREN; i++) {
		jaco_timer_init(&supervisor.loop, &supervisor.children[i].restart, on_restart,
				&supervisor.children[i]);
		if (supervisor.children[i].listen_fd >= 0)
			await_visitor(&supervisor.children[i]);
		else
			start_child(&supervisor.children[i]);
	}
	jaco_notify("READY=1");
	rc = jaco_loop_run(&supervisor.loop, err);
	for (size_t i = 0; i < N_CHILDREN; i++) {
		jaco_proc_fini(&supervisor.children[i].proc);
		jaco_timer_fini(&supervisor.children[i].restart);
		jaco_io_stop(&supervisor.children[i].visitor);
		jaco_fd_close(&supervisor.children[i].listen_fd);
	}
	jaco_timer_fini(&supervisor.kill);
	fdstore_close(&supervisor.kept);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(supervisor.signals); i++)
		jaco_signal_stop(&supervisor.signals[i]);
	jaco_loop_close(&supervisor.loop);
	jaco_fd_close(&supervisor.lock_fd);
	return rc;
}
