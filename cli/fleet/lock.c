/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/fleet/lock.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "cli/connect/ssh.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

/* Prints an empty line, or the holder.  The later lines let TCP notice a client that has vanished;
 * those of a week fit into the pipe. */
static const char lock_script[] =
	"exec 9>>" LOCK_PATH "; flock -w 3 9 || { head -n 1 " LOCK_PATH "; exit; }\n"
	"%s"
	"echo \"jaco %s is running, from ${SSH_CONNECTION%%%% *}, since $(date -u '+%%F %%R') "
	"UTC\" "
	">" LOCK_PATH "\n"
	"while echo; do sleep 10; done 9>&- 2>&1 & cat; kill $!";

int lock_server(const struct cli *cli, const char *host, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, command = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf head = JACO_BUF_SECRET(0);
	jaco_auto(jaco_fd) int nothing = open("/dev/null", O_WRONLY | O_CLOEXEC);
	struct ssh_args args;
	char holder[200] = "";
	int input[2], output;
	pid_t pid;

	jaco_buf_printf(&script, lock_script, cli_opt(cli, "dry-run") ? "exit\n" : "",
			cli->command->words);
	ssh_wrap_as_root(&command, script.data);
	(void)ssh_learn_password(host);
	ssh_use_password(host, &command, &head);
	if (ssh_build_args(&args, host, command.data, false, err) < 0)
		return jaco_err_pass(err);
	if (pipe2(input, O_CLOEXEC) < 0 || jaco_fd_write(input[1], head.data, head.n, -1) < 0)
		return jaco_err_errno(err, "pipe");
	/* input[1] and output stay open: closing them releases the lock */
	pid = jaco_proc_spawn(&(struct jaco_proc_options){.argv = args.argv,
							  .in_fd = input[0],
							  .out_fd = -1,
							  .err_fd = nothing,
							  .die_with_parent = true},
			      &output, err);
	jaco_fd_close(&input[0]);
	if (pid < 0)
		return jaco_err_pass(err);
	if (read(output, holder, sizeof(holder) - 1) <= 0 || *holder == '\n')
		return 0;
	jaco_err_set(err, JACO_CONFLICT, "%.*s", (int)strcspn(holder, "\n"), holder);
	jaco_err_detail(err, "hint",
			"wait until it ends. If that machine has lost its network, the servers "
			"notice within about 15 minutes");
	return -JACO_CONFLICT;
}

int lock_fleet(const struct cli *cli, const struct fleet *fleet, struct jaco_err *err)
{
	for (size_t i = 0; i < fleet->context.n_servers; i++)
		if (!fleet_is_lost(fleet, i) && lock_server(cli, fleet_host(fleet, i), err) < 0)
			return jaco_err_pass(err);
	return 0;
}
