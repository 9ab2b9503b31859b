/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/freeze.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/process.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define IDS_BYTES (1U << 16)
#define POLL_US   100

enum { PID_SEEN = 1, PID_MEMBER = 2, PID_ATTACHED = 4 };

struct freeze {
	const char *ids;
	uint8_t *flags; /* by process or thread id */
	pid_t *pending; /* attached in this round */
	size_t n_pending, cap_pending;
};

/* A thread that waits in one of these changes no file, and stops before it returns.  The parent of
 * vfork(2) would wait for a child that is stopped. */
static const long harmless_calls[] = {
#ifdef SYS_vfork
	SYS_vfork,
#endif
	SYS_clone, SYS_clone3, SYS_fsync, SYS_fdatasync, SYS_msync, SYS_syncfs};

/* --- finding the processes --- */

static bool freeze_is_member(struct freeze *freeze, pid_t pid)
{
	if (!(freeze->flags[pid] & PID_SEEN))
		freeze->flags[pid] |= PID_SEEN | (process_is_in(pid, freeze->ids) ? PID_MEMBER : 0);
	return freeze->flags[pid] & PID_MEMBER;
}

static bool freeze_has_limit(const char *limits, const char *name, unsigned long long most)
{
	const char *line = strstr(limits, name);
	unsigned long long hard;

	return line && sscanf(line + strlen(name), "%*s %llu", &hard) == 1 && hard <= most;
}

/* A process that can neither open nor write a file keeps running.  sshd has one for each login,
 * whose sandbox would kill it when the kernel resumes its sleep with restart_syscall(2). */
static bool freeze_is_sandboxed(pid_t pid)
{
	char limits[PROCESS_TEXT_BYTES];

	process_read(pid, "limits", limits);
	return freeze_has_limit(limits, "Max file size", 0) &&
	       freeze_has_limit(limits, "Max open files", 1);
}

/* --- stopping their threads --- */

static bool freeze_has_ended(pid_t thread)
{
	char text[PROCESS_TEXT_BYTES];
	const char *name_end;

	process_read(thread, "stat", text);
	name_end = strrchr(text, ')');
	return !name_end || jaco_str_starts(name_end, ") Z") || jaco_str_starts(name_end, ") X");
}

static int freeze_attach(struct freeze *freeze, pid_t thread, struct jaco_err *err)
{
	if (freeze->flags[thread] & PID_ATTACHED)
		return 0;
	freeze->flags[thread] |= PID_ATTACHED;
	if (ptrace(PTRACE_SEIZE, thread, NULL, NULL) < 0 ||
	    ptrace(PTRACE_INTERRUPT, thread, NULL, NULL) < 0) {
		int rc = jaco_err_errno(err,
					"a debugger or a security policy prevents ptrace(2) of "
					"process %d",
					thread);

		return err->sys_errno == ESRCH || freeze_has_ended(thread) ? 0 : rc;
	}
	*JACO_APPEND(freeze->pending, freeze->n_pending, freeze->cap_pending) = thread;
	return 0;
}

static int freeze_attach_process(struct freeze *freeze, pid_t pid, struct jaco_err *err)
{
	char path[64];
	DIR *threads;
	int rc = 0;

	if (!(freeze->flags[pid] & PID_ATTACHED) && freeze_is_sandboxed(pid))
		return 0;
	(void)jaco_str_format(path, sizeof(path), "/proc/%d/task", pid);
	threads = opendir(path);
	if (!threads)
		return errno == ENOENT || errno == ESRCH
			       ? 0
			       : jaco_err_errno(err, "cannot read %s", path);
	for (pid_t thread; rc == 0 && (thread = process_next(threads));)
		rc = freeze_attach(freeze, thread, err);
	(void)closedir(threads);
	return rc;
}

/* WNOWAIT: a signal that has stopped the thread would otherwise be lost when this process ends. */
static bool freeze_is_stopped(pid_t thread)
{
	siginfo_t info = {.si_pid = 0};
	char text[PROCESS_TEXT_BYTES];
	uint64_t call;

	if (waitid(P_PID, (id_t)thread, &info, WSTOPPED | WEXITED | WNOHANG | WNOWAIT | __WALL) <
		    0 ||
	    info.si_pid != 0)
		return true;
	process_read(thread, "syscall", text);
	text[strcspn(text, " ")] = '\0';
	for (size_t i = 0; i < JACO_ARRAY_SIZE(harmless_calls); i++)
		if (jaco_str_to_u64(text, INT32_MAX, &call) && (long)call == harmless_calls[i])
			return true;
	return freeze_has_ended(thread);
}

/* Returns the number of threads that still ran.  They may have started others meanwhile. */
static int freeze_round(struct freeze *freeze, DIR *processes, struct jaco_err *err)
{
	freeze->n_pending = 0;
	rewinddir(processes);
	for (pid_t pid; (pid = process_next(processes));)
		if (freeze_is_member(freeze, pid) && freeze_attach_process(freeze, pid, err) < 0)
			return jaco_err_pass(err);
	for (size_t i = 0; i < freeze->n_pending; i++)
		while (!freeze_is_stopped(freeze->pending[i]))
			(void)usleep(POLL_US);
	return (int)freeze->n_pending;
}

/* SIGKILL ends this process even while it is stopped itself. */
static int freeze_set_deadline(struct jaco_err *err)
{
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
	struct itimerspec when = {.it_value = {.tv_nsec = FREEZE_MS * 1000000L}};
	timer_t timer;

	if (timer_create(CLOCK_MONOTONIC, &event, &timer) < 0 ||
	    timer_settime(timer, 0, &when, NULL) < 0)
		return jaco_err_errno(err, "cannot set a timer");
	return 0;
}

static int freeze_all(struct freeze *freeze, struct jaco_err *err)
{
	DIR *processes = opendir("/proc");
	int rc;

	if (!processes)
		return jaco_err_errno(err, "cannot read /proc");
	for (pid_t pid; (pid = process_next(processes));) /* the slow part, while they run */
		(void)freeze_is_member(freeze, pid);
	rc = freeze_set_deadline(err) < 0 ? jaco_err_pass(err) : 1;
	while (rc > 0)
		rc = freeze_round(freeze, processes, err);
	(void)closedir(processes);
	return rc;
}

/* The child.  Returns its exit status. */
static int freeze_hold(const char *ids, int in, int report)
{
	struct freeze freeze = {.ids = ids, .flags = jaco_alloc(PROCESS_PIDS_MAX)};
	struct pollfd next_line = {.fd = in, .events = POLLIN};
	struct jaco_err err = JACO_ERR_INIT;
	int rc = freeze_all(&freeze, &err);

	if (rc < 0)
		(void)dprintf(report, "failed %s\n", err.text);
	else if (dprintf(report, "frozen\n") < 0 || poll(&next_line, 1, -1) < 0)
		rc = -1;
	jaco_free(freeze.flags);
	jaco_free(freeze.pending);
	return rc < 0;
}

/* --- the parent --- */

static int freeze_once(const struct jaco_buf *ids, int in, int report, struct jaco_err *err)
{
	pid_t child;
	int status;

	if (ids->overflow || (ids->n + 1) % (PROCESS_ID_BYTES + 1) != 0)
		return jaco_err_set(err, JACO_PARSE_FAILED, "received invalid ids of containers");
	child = fork();
	if (child == 0)
		_exit(freeze_hold(ids->data, in, report));
	if (child < 0 || waitpid(child, &status, 0) < 0)
		return jaco_err_errno(err, "cannot start a process");
	if (WIFEXITED(status) && WEXITSTATUS(status) != 0)
		return 0;
	return dprintf(report, "%s\n", WIFEXITED(status) ? "thawed" : "expired") < 0
		       ? jaco_err_errno(err, "cannot report the result")
		       : 0;
}

/* Reads single bytes, because the child must see that the next line is waiting. */
int freeze_serve(int in, int report, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_BOUND(IDS_BYTES);
	char c;

	while (read(in, &c, 1) == 1) {
		if (c != '\n') {
			jaco_buf_add_char(&line, c);
			continue;
		}
		if (line.n > 0 && freeze_once(&line, in, report, err) < 0)
			return jaco_err_pass(err);
		jaco_buf_reset(&line);
	}
	return 0;
}
