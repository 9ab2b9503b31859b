/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/confine.h"

#include <errno.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libjaco/daemon/daemon.h"
#include "tests/lib/test.h"

/* Without a filter, these arguments need no privilege and have no effect. */
static bool is_unshare_refused(void)
{
	return unshare(0) < 0 && errno == EPERM;
}

static bool is_setns_refused(void)
{
	return setns(-1, 0) < 0 && errno == EPERM;
}

static bool is_exec_refused(void)
{
	return execl("", "none", NULL) < 0 && errno == EPERM;
}

static bool holds_in(unsigned sandbox, bool (*check)(void))
{
	pid_t pid = fork();
	int status;

	if (pid == 0)
		_exit(jaco_confine(0, sandbox, &JACO_ERR_INIT) < 0 ? 2 : check());
	JT_EQ(waitpid(pid, &status, 0), pid);
	JT_EQ(WIFEXITED(status) && WEXITSTATUS(status) < 2, true);
	return WEXITSTATUS(status);
}

JT_CASE(right_to_start_a_child_allows_no_namespaces)
{
	JT_EQ(holds_in(JACO_SANDBOX_PLAIN, is_exec_refused), true);
	JT_EQ(holds_in(JACO_SANDBOX_EXEC, is_exec_refused), false);
	JT_EQ(holds_in(JACO_SANDBOX_EXEC, is_unshare_refused), true);
	JT_EQ(holds_in(JACO_SANDBOX_EXEC, is_setns_refused), true);
}

JT_MAIN(JT_RUN(right_to_start_a_child_allows_no_namespaces))
