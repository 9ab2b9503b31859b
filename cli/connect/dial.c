/* SPDX-License-Identifier: Apache-2.0
 *
 * dial.c - implements both ends of the ssh(1) tunnel to the control socket. */
#include "cli/connect/dial.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/connect/contexts.h"
#include "cli/connect/ssh.h"
#include "cli/connect/sudo.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

/* Between searches for a host; servers may ban a client whose logins keep failing. */
#define PAUSE_MIN_MS 1000
#define PAUSE_MAX_MS 15000

#define RESTART_MS      60000 /* raftd reads its whole state before it listens */
#define RESTART_POLL_MS 100

/* Members of group jaco do not need sudo. */
#define FIND_JACO                                                                                  \
	"j=jaco; [ -w /run/jaco/jaco.sock ] || [ \"$(id -u)\" = 0 ] || "                           \
	"j=\"env LC_ALL=C sudo -n jaco\"; "
#define NO_MEMBER  "it is not a member of a cluster"
#define LOGIN_MARK "jaco-login="

static const char remote_command[] = "exec sh -c '" FIND_JACO "exec $j dial-stdio'";

/* Without input, the remote end connects and exits; this fails on a host whose raftd is down.  A
 * host that left the cluster still runs raftd, but would refuse every command. */
static const char probe_command[] =
	"exec timeout 10 sh -c '" FIND_JACO "$j dial-stdio || exit; "
	"[ -z \"$JACO_LOGIN\" ] || echo \"" LOGIN_MARK "$JACO_LOGIN\"; "
	"$j --context local rpc cluster.status -o json 2>/dev/null | "
	"grep -Eq \"\\\"(removed\\\":|initialised\\\": *false)\" || exit 0; "
	"echo " NO_MEMBER " >&2; exit 1'";

void dial_await_restart(const char *path)
{
	static const char *const argv[] = {"systemctl",      "show", "--value",
					   "--property=Job", "jaco-raftd.service", NULL};
	struct jaco_time give_up = jaco_time_add_ms(jaco_time_now(), RESTART_MS);
	char job[32];

	if (!jaco_str_eq(path, CLI_SOCKET) || access(CLI_RUN_DIR, F_OK) < 0)
		return;
	while (program_first_line(argv, job, sizeof(job)) &&
	       jaco_time_before(jaco_time_now(), give_up))
		(void)poll(NULL, 0, RESTART_POLL_MS);
}

/* It ends with either side, so that the other one notices. */
static void dial_relay(int from, int to)
{
	struct pollfd fds[] = {{.fd = from, .events = POLLIN}, {.fd = to}};
	char chunk[65536];
	ssize_t n;

	do {
		n = poll(fds, JACO_ARRAY_SIZE(fds), -1);
		if (n > 0)
			n = fds[1].revents ? 0 : read(from, chunk, sizeof(chunk));
	} while (n > 0 ? jaco_fd_write(to, chunk, (size_t)n, -1) >= 0 : n < 0 && errno == EINTR);
}

/* --- local end --- */

struct dial_acceptor {
	const char *const *hosts;
	size_t n_hosts;
	size_t at;        /* the host in use */
	int64_t pause_ms; /* before the next search; 0: the last one found a host */
};

/* Has dial_switch() been called since the last check? */
static bool dial_take_switch(const sigset_t *signals)
{
	return sigtimedwait(signals, NULL, &(struct timespec){0}) > 0;
}

/* FIND_JACO does not test sudo first, because a rule of sudoers(5) may allow only jaco. */
static bool dial_lacks_password(const struct jaco_err *err)
{
	return err->code == JACO_INTERNAL && jaco_str_starts(err->text, "sudo") &&
	       (strstr(err->text, "password") || strstr(err->text, "authentication"));
}

/* Like ssh_first() with probe_command, but gets sudo's password if no host works without it. */
static int dial_probe(const char *const *hosts, size_t n, struct jaco_buf *out,
		      struct jaco_err *err)
{
	int found = ssh_first(hosts, n, probe_command, 0, out, err);
	bool may_help = found < 0 && dial_lacks_password(err);

	for (size_t i = 0; may_help && i < n; i++)
		if (ssh_learn_password(hosts[i]) &&
		    ssh_first(&hosts[i], 1, probe_command, 0, out, err) >= 0)
			return (int)i;
	return found;
}

/* The lost host comes last: its shared ssh(1) connection may take a minute to time out. */
static bool dial_find_next_host(struct dial_acceptor *acceptor)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *hosts[CONTEXT_SERVERS_MAX] = {NULL};
	size_t n = acceptor->n_hosts;
	int found;

	(void)poll(NULL, 0, (int)acceptor->pause_ms);
	for (size_t i = 0; i < n; i++)
		hosts[i] = acceptor->hosts[(acceptor->at + 1 + i) % n];
	found = dial_probe(hosts, n, NULL, &ignored);
	if (found >= 0 && (size_t)found < n) {
		acceptor->at = (acceptor->at + 1 + (size_t)found) % n;
		acceptor->pause_ms = 0;
		return true;
	}
	acceptor->pause_ms =
		jaco_time_backoff(JACO_MAX(acceptor->pause_ms, PAUSE_MIN_MS / 2), PAUSE_MAX_MS);
	return false;
}

/* A pipe that yields @head, and then all that arrives on @fd; or -1. */
static int dial_prepend(const struct jaco_buf *head, int fd)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -1;
	if (fork() == 0) {
		prctl(PR_SET_PDEATHSIG, SIGTERM);
		jaco_fd_close(&ends[0]);
		if (jaco_fd_write(ends[1], head->data, head->n, -1) >= 0)
			dial_relay(fd, ends[1]);
		_exit(0);
	}
	jaco_fd_close(&ends[1]);
	return ends[0];
}

/* A client that has given up has reported a failure, so its queued request must not be sent. */
static void dial_start_ssh(const char *host, int fd)
{
	jaco_auto(jaco_buf) struct jaco_buf command = JACO_BUF_INIT, head = JACO_BUF_SECRET(0);
	jaco_auto(jaco_fd) int input = -1;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct pollfd hangup = {.fd = fd};
	struct ssh_args args;

	jaco_buf_add_str(&command, remote_command);
	ssh_use_password(host, &command, &head);
	if (poll(&hangup, 1, 0) > 0 ||
	    ssh_build_args(&args, host, jaco_buf_str(&command), false, &ignored) < 0 ||
	    (head.n && (input = dial_prepend(&head, fd)) < 0))
		return;
	(void)jaco_proc_spawn(&(struct jaco_proc_options){.argv = args.argv,
							  .in_fd = head.n ? input : fd,
							  .out_fd = fd,
							  .err_fd = STDERR_FILENO},
			      NULL, &ignored);
}

/* Start one ssh(1) per connection, with the connection as its standard input and output. */
JACO_NORETURN static void dial_accept_loop(int listener, struct dial_acceptor acceptor,
					   pid_t parent)
{
	sigset_t switches;

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	sudo_stop_prompting();
	sigemptyset(&switches);
	sigaddset(&switches, SIGUSR1);
	sigprocmask(SIG_BLOCK, &switches, NULL);
	while (getppid() == parent) {
		jaco_auto(jaco_fd) int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

		while (waitpid(-1, NULL, WNOHANG) > 0)
			;
		if (fd < 0)
			continue;
		if (dial_take_switch(&switches) || acceptor.pause_ms) {
			if (!dial_find_next_host(&acceptor))
				continue;
			(void)dial_take_switch(&switches); /* the client timed out meanwhile */
		}
		dial_start_ssh(acceptor.hosts[acceptor.at], fd);
	}
	_exit(0);
}

static const char *dial_choose_host(const char *const *hosts, size_t n, struct jaco_buf *out,
				    struct jaco_err *err)
{
	bool may_ask = isatty(STDIN_FILENO);
	int found = dial_probe(hosts, n, out, err);

	/* the errors of a host that is no member say how to join */
	if (found < 0 && err->code != JACO_UNAVAILABLE)
		found = ssh_first(hosts, n, remote_command, 0, NULL, err);
	if (found >= 0)
		return hosts[found];
	/* a host may only need a prompt, such as for a passphrase */
	for (size_t i = 0; may_ask && i < n; i++) {
		if (ssh_open(hosts[i], true, err) >= 0 &&
		    (dial_probe(&hosts[i], 1, out, err) >= 0 || strstr(err->text, NO_MEMBER)))
			return hosts[i];
	}
	if (dial_lacks_password(err)) {
		ssh_refuse_sudo(err);
		return NULL;
	}
	if (err->code == JACO_INTERNAL)
		err->code = JACO_UNAVAILABLE;
	if (n > 1)
		jaco_err_wrap(err, "none of the %zu servers is responding", n);
	return NULL;
}

static bool dial_is_local(const char *const *hosts, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;

	if (access(CLI_SOCKET, W_OK) < 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (ssh_is_this_machine(hosts[i]))
			return ssh_run(NULL, probe_command, -1, &output, &ignored) >= 0;
	return false;
}

static int dial_open_tunnel(struct dial *dial, const char *const *hosts, size_t n_hosts,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf probed = JACO_BUF_INIT;
	const char *host = dial_choose_host(hosts, n_hosts, &probed, err);
	const char *login = strstr(jaco_buf_str(&probed), LOGIN_MARK);
	const char *tmp = getenv("TMPDIR");
	struct dial_acceptor acceptor = {.hosts = hosts, .n_hosts = n_hosts};
	pid_t parent = getpid();
	jaco_auto(jaco_fd) int listener = -1;

	if (!host)
		return -(int)err->code;
	dial->host = host;
	if (login)
		(void)sscanf(login, LOGIN_MARK "%64[A-Za-z0-9._-]", dial->login);
	while (hosts[acceptor.at] != host)
		acceptor.at++;
	(void)jaco_str_format(dial->dir, sizeof(dial->dir), "%s/jaco-dial-XXXXXX",
			      tmp && *tmp && strlen(tmp) < 64 ? tmp : "/tmp");
	if (!mkdtemp(dial->dir)) {
		*dial->dir = '\0';
		return jaco_err_errno(err, "a directory for the connection");
	}
	(void)jaco_str_format(dial->path, sizeof(dial->path), "%s/s", dial->dir);
	listener = jaco_sock_listen_unix(dial->path, 0600, NULL, err);
	if (listener < 0 || jaco_fd_set_nonblock(listener, false, err) < 0)
		return -(int)err->code;
	dial->acceptor = fork();
	if (dial->acceptor == 0)
		dial_accept_loop(listener, acceptor, parent);
	return dial->acceptor < 0 ? jaco_err_errno(err, "fork") : 0;
}

int dial_open(struct dial *dial, const char *const *hosts, size_t n_hosts, struct jaco_err *err)
{
	if (!dial_is_local(hosts, n_hosts))
		return dial_open_tunnel(dial, hosts, n_hosts, err);
	(void)jaco_str_copy(dial->path, sizeof(dial->path), CLI_SOCKET);
	return 0;
}

const char *dial_find_login(const struct dial *dial)
{
	const char *login = dial && *dial->login ? dial->login : getenv("JACO_LOGIN");

	return login && *login && strlen(login) < sizeof(dial->login) ? login : NULL;
}

void dial_switch(const struct dial *dial)
{
	if (dial->acceptor > 0)
		kill(dial->acceptor, SIGUSR1);
}

void dial_close(struct dial *dial)
{
	if (dial->acceptor > 0) {
		kill(dial->acceptor, SIGTERM);
		(void)waitpid(dial->acceptor, NULL, 0);
	}
	if (*dial->dir) {
		(void)unlink(dial->path);
		(void)rmdir(dial->dir);
	}
	*dial = (struct dial){.acceptor = 0};
}

/* --- remote end --- */

/* Use one process per direction so that neither blocks the other; EOF from raftd ends both. */
int dial_stdio(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = -1;
	struct jaco_addr addr;
	bool is_pending;
	pid_t pid;

	if (jaco_addr_unix(&addr, cli->socket, err) < 0)
		return -(int)err->code;
	fd = jaco_sock_connect(&addr, &is_pending, err);
	if (fd < 0) {
		jaco_err_clear(err);
		dial_await_restart(cli->socket);
		fd = jaco_sock_connect(&addr, &is_pending, err);
	}
	if (fd < 0 || jaco_fd_set_nonblock(fd, false, err) < 0)
		return jaco_err_wrap(err, "raftd is not responding on this server");
	pid = fork();
	if (pid < 0)
		return jaco_err_errno(err, "fork");
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGTERM);
		dial_relay(STDIN_FILENO, fd);
		(void)shutdown(fd, SHUT_WR);
		_exit(0);
	}
	dial_relay(fd, STDOUT_FILENO);
	(void)kill(pid, SIGTERM);
	(void)waitpid(pid, NULL, 0);
	return 0;
}
