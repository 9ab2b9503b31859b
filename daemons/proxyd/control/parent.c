/* SPDX-License-Identifier: Apache-2.0
 *
 * parent.c - see parent.h.
 *
 * Both the parent and the manager's descriptor store hold the successor's end of the connection.
 * So the server reads end-of-file and exits only when the parent is gone and the manager has
 * emptied its store, which happens on a stop but not on a restart. */
#include "daemons/proxyd/control/parent.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/proxyd/control/handover.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/confine.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/io/keep.h"
#include "libjaco/io/manager.h"

#define FIRST_FD 3 /* SD_LISTEN_FDS_START */
#define FD_NAME  "FDNAME="

struct parent {
	pid_t server;
	char name[JACO_KEEP_NAME_BYTES]; /* of the successor's end in the descriptor store */
	char address[JACO_MANAGER_ADDRESS_BYTES];
	int notices, signals;
	int ends[2]; /* the server's, the successor's */
	sigset_t before;
};

static void parent_pass_notices(const struct parent *parent)
{
	struct jaco_notice notice;

	while (jaco_manager_receive(parent->notices, &notice)) {
		const char *name = strstr(notice.text, FD_NAME);

		if (notice.pid != parent->server)
			;
		else if (notice.n_fds == 1 && name)
			jaco_keep_store(notice.fds[0], name + strlen(FD_NAME));
		else
			jaco_notify("%s", notice.text);
		jaco_notice_fini(&notice);
	}
}

/* Returns the parent's exit status, or -1 to keep running. */
static int parent_on_signal(const struct parent *parent)
{
	struct signalfd_siginfo info;
	int status;

	if (read(parent->signals, &info, sizeof(info)) != sizeof(info))
		return -1;
	if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT)
		return 0;
	if (info.ssi_signo != SIGCHLD) {
		(void)kill(parent->server, (int)info.ssi_signo);
		return -1;
	}
	if (waitpid(parent->server, &status, WNOHANG) != parent->server)
		return -1;
	jaco_keep_forget(parent->name);
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static int parent_run(const struct parent *parent)
{
	struct pollfd fds[] = {{.fd = parent->notices, .events = POLLIN},
			       {.fd = parent->signals, .events = POLLIN}};
	int status = -1;

	while (status < 0) {
		(void)poll(fds, JACO_ARRAY_SIZE(fds), -1);
		if (fds[1].revents)
			status = parent_on_signal(parent);
		parent_pass_notices(parent);
	}
	return status;
}

/* Inherited sockets belong to the server: a copy here would keep a closed port open. */
static void parent_close_passed(void)
{
	const char *text = getenv("LISTEN_FDS");
	uint64_t n;

	if (text && jaco_str_to_u64(text, INT16_MAX, &n) && n > 0)
		(void)close_range(FIRST_FD, FIRST_FD + (unsigned)n - 1, 0);
}

/* Make the variables that the manager addressed to the parent's PID apply to the server. */
static void parent_set_server_env(const struct parent *parent)
{
	char pid[24];

	(void)jaco_str_format(pid, sizeof(pid), "%ld", (long)getpid());
	if (getenv("LISTEN_PID"))
		(void)setenv("LISTEN_PID", pid, true);
	if (getenv("WATCHDOG_PID"))
		(void)setenv("WATCHDOG_PID", pid, true);
	(void)setenv("NOTIFY_SOCKET", parent->address, true);
}

static bool parent_open(struct parent *parent)
{
	sigset_t signals;

	parent->notices = jaco_manager_open(parent->address, NULL);
	if (parent->notices < 0)
		return false;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, parent->ends) < 0)
		return false;
	sigemptyset(&signals);
	for (const int *s = (const int[]){SIGTERM, SIGINT, SIGHUP, SIGABRT, SIGCHLD, 0}; *s; s++)
		sigaddset(&signals, *s);
	parent->signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
	if (parent->signals < 0)
		return false;
	return sigprocmask(SIG_BLOCK, &signals, &parent->before) == 0;
}

static void parent_close(struct parent *parent)
{
	jaco_fd_close(&parent->notices);
	jaco_fd_close(&parent->signals);
	jaco_fd_close(&parent->ends[1]);
}

int parent_split(void)
{
	struct parent parent = {.notices = -1, .signals = -1, .ends = {-1, -1}};

	if (!jaco_keep_is_possible())
		return -1;
	if (parent_open(&parent))
		parent.server = fork();
	else
		parent.server = -1;
	if (parent.server > 0) {
		jaco_fd_close(&parent.ends[0]);
		parent_close_passed();
		handover_name(parent.name);
		(void)fcntl(parent.ends[1], F_SETOWN, parent.server); /* see handover.h */
		jaco_keep_store(parent.ends[1], parent.name);
		(void)jaco_confine(JACO_CAP_NONE, JACO_SANDBOX_PLAIN, NULL);
		_exit(parent_run(&parent));
	}
	(void)sigprocmask(SIG_SETMASK, &parent.before, NULL);
	if (parent.server == 0)
		parent_set_server_env(&parent);
	else
		jaco_fd_close(&parent.ends[0]);
	parent_close(&parent);
	return parent.ends[0];
}
