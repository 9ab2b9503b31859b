/* SPDX-License-Identifier: Apache-2.0
 *
 * proc.h - child processes watched by pidfd (pidfd_open(2)), so no SIGCHLD handler is shared. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"
#include "libjaco/io/loop.h"

struct jaco_proc;
/* @status as waitpid(2) gives it. */
typedef void jaco_proc_fn(struct jaco_proc *proc, int status, void *ctx);

struct jaco_proc {
	pid_t pid; /* 0 when none runs */
	int pidfd;
	struct jaco_io io;
	jaco_proc_fn *fn;
	void *ctx;
};

#define JACO_PROC_INIT ((struct jaco_proc){.pidfd = -1})

struct jaco_proc_options {
	const char *const *argv; /* NULL-terminated; argv[0] is looked up in PATH */
	const char *const *env;  /* NULL-terminated additions "K=V", or NULL */
	int in_fd;               /* becomes standard input; 0: inherit */
	int out_fd;              /* becomes standard output; -1: inherit */
	int err_fd;              /* becomes standard error; 0: the same as out_fd */
	const int *fds;          /* passed on as sd_listen_fds(3) takes them; ascending, above 2 */
	size_t n_fds;            /* 0: none */
	const char *fd_names;    /* theirs, with ':' between them */
	bool keeps_fds;          /* also those of who started us: /dev/fd/N may be an argument */
	bool own_group;          /* its own process group */
	bool die_with_parent;    /* SIGTERM when we die (prctl(2) PR_SET_PDEATHSIG) */
	bool is_daemon;          /* it keeps our protection from the out-of-memory killer */
};

/* The oom_score_adj (proc(5)) that protects JACO's daemons, as in their units.  Without
 * CAP_SYS_RESOURCE, as in an unprivileged container, a process cannot get it. */
#define JACO_PROC_OOM_SCORE (-500)
bool jaco_proc_is_protected(void);
void jaco_proc_protect(bool on);

/* The child has standard input, output and error, and @options->fds, whatever else is open here. */
int jaco_proc_start(struct jaco_loop *loop, struct jaco_proc *proc,
		    const struct jaco_proc_options *options, jaco_proc_fn *fn, void *ctx,
		    struct jaco_err *err);

/* Send @signo to a running child through its pidfd: never to a recycled pid. */
void jaco_proc_signal(struct jaco_proc *proc, int signo);

/* SIGKILL, reap, forget; @fn is not called. */
void jaco_proc_fini(struct jaco_proc *proc);

/* The path of the program @name in the directory of this one. */
const char *jaco_proc_find_sibling(const char *name, struct jaco_arena *arena);

/* --- without a loop, for commands that wait --- */

/* The pid, for jaco_proc_wait().  @out_fd (or NULL) reads its standard output. */
pid_t jaco_proc_spawn(const struct jaco_proc_options *options, int *out_fd, struct jaco_err *err);

/* Wait for the end of @pid: its status as waitpid(2) gives it. */
int jaco_proc_wait(pid_t pid);

/* Start and wait; what it writes to standard output is appended to @out (or NULL).  Its status.
 * Errors: LIMIT_EXCEEDED - it wrote more than @out holds, and was stopped. */
int jaco_proc_run(const struct jaco_proc_options *options, struct jaco_buf *out,
		  struct jaco_err *err);
