/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/connect/dial.h"
#include "cli/dashboard/allowlist.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define QUEUE_MAX 1048576 /* bytes queued for a slow browser before the command blocks */
#define QUEUE_MS  50
#define ERROR_MAX 65536
#define IDLE      0x16 /* SYN, which terminals ignore */
#define SIDE_MAX  1000 /* maximum rows or columns of a terminal */

struct command {
	TAILQ_ENTRY(command) link;
	struct commands *commands;
	struct jaco_httpd_call *http;
	unsigned id;
	struct jaco_proc proc;
	struct jaco_io out;
	struct jaco_timer resume; /* armed while waiting for the browser to read */
	int out_fd, err_fd;
	bool has_terminal; /* out_fd is the pty master, and also takes input */
	bool has_exited;   /* the process has exited */
	int status;
};

/* --- arguments --- */

/* Target the page's cluster, even after `jaco context use`.  An established ssh(1) connection is
 * reused. */
static const char *const *command_make_argv(struct cli *cli, const json_t *words,
					    struct jaco_arena *arena)
{
	size_t n = 0, n_words = json_array_size(words);
	const char **argv =
		jaco_arena_alloc_n(arena, 2 * cli->n_options + n_words + 6, sizeof(*argv));

	argv[n++] = "/proc/self/exe";
	if (cli->ssh_hosts) {
		argv[n++] = "--socket";
		argv[n++] = cli->dial->path;
	}
	if (cli->context && !cli->ssh_hosts) {
		argv[n++] = "--context";
		argv[n++] = cli->context;
	}
	for (size_t i = 0; !cli->ssh_hosts && i < cli->n_options; i++) {
		if (cli->options[i].is_own || jaco_str_eq(cli->options[i].name, "output") ||
		    jaco_str_eq(cli->options[i].name, "quiet"))
			continue;
		argv[n++] = jaco_arena_printf(arena, "--%s", cli->options[i].name);
		argv[n++] = cli->options[i].value;
	}
	for (size_t i = 0; i < n_words; i++)
		argv[n++] = json_string_value(json_array_get(words, i));
	argv[n] = NULL;
	return argv;
}

/* --- output --- */

static void command_finish(struct command *command, int status, const char *error)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_io_stop(&command->out);
	jaco_buf_add_char(&text, '\0');
	jaco_buf_printf(&text, "{\"status\":%d,\"error\":", status);
	jaco_buf_add_json(&text, error);
	jaco_buf_add_char(&text, '}');
	jaco_httpd_send(command->http, text.data, text.n);
	jaco_httpd_end(command->http);
}

static void command_report_exit(struct command *command)
{
	char errors[ERROR_MAX];
	ssize_t n =
		command->err_fd >= 0 ? pread(command->err_fd, errors, sizeof(errors) - 1, 0) : 0;

	errors[n > 0 ? n : 0] = '\0';
	command_finish(command, WIFEXITED(command->status) ? WEXITSTATUS(command->status) : 1,
		       errors);
}

static void command_on_output(struct jaco_io *io, unsigned events, void *ctx)
{
	struct command *command = ctx;
	char data[16384];
	ssize_t n;

	if (jaco_httpd_queued(command->http) > QUEUE_MAX) {
		jaco_io_set(io, 0);
		jaco_timer_arm(&command->resume, QUEUE_MS);
		return;
	}
	n = read(io->fd, data, sizeof(data));
	for (ssize_t i = 0; i < n; i++) /* NUL is reserved for the start of the status */
		data[i] = data[i] ? data[i] : command->has_terminal ? IDLE : ' ';
	if (n < 0 && errno == EIO) /* the pty's slave side is closed (pty(7)) */
		n = 0;
	if (n > 0)
		jaco_httpd_send(command->http, data, (size_t)n);
	else if (n == 0 && command->has_exited)
		command_report_exit(command);
	else if (n == 0)
		jaco_io_set(io, 0); /* wait for the process to exit */
}

static void command_on_resume(struct jaco_timer *timer, void *ctx)
{
	struct command *command = ctx;

	jaco_io_set(&command->out, JACO_IO_READ);
}

/* Drain the pipe before reporting the exit status. */
static void command_on_exit(struct jaco_proc *proc, int status, void *ctx)
{
	struct command *command = ctx;

	command->has_exited = true;
	command->status = status;
	jaco_io_set(&command->out, JACO_IO_READ);
}

static void command_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	struct command *command = ctx;

	TAILQ_REMOVE(&command->commands->all, command, link);
	jaco_io_stop(&command->out);
	jaco_timer_fini(&command->resume);
	if (command->proc.pid)
		jaco_proc_fini(&command->proc);
	jaco_fd_close(&command->out_fd);
	jaco_fd_close(&command->err_fd);
	jaco_free(command);
}

/* --- startup --- */

/* A memfd that contains @text, positioned at the start; it can also be opened through /dev/fd. */
static int command_make_memfd(const json_t *text)
{
	int fd = memfd_create("manifest", MFD_CLOEXEC);

	if (fd >= 0 &&
	    (jaco_fd_write(fd, json_string_value(text), json_string_length(text), -1) < 0 ||
	     lseek(fd, 0, SEEK_SET) < 0))
		jaco_fd_close(&fd);
	return fd;
}

/* @size: [rows, columns]. */
static void command_set_window_size(struct command *command, const json_t *size)
{
	json_int_t rows = json_integer_value(json_array_get(size, 0)),
		   columns = json_integer_value(json_array_get(size, 1));
	struct winsize window = {.ws_row = (unsigned short)rows, .ws_col = (unsigned short)columns};

	if (rows < 1 || rows > SIDE_MAX || columns < 1 || columns > SIDE_MAX)
		return;
	(void)ioctl(command->out_fd, TIOCSWINSZ, &window);
	if (command->proc.pid) /* it has no controlling terminal, so the kernel sends none */
		jaco_proc_signal(&command->proc, SIGWINCH);
}

static int command_open_pty(struct command *command, const json_t *size, int *out_end,
			    struct jaco_err *err)
{
	command->out_fd = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK);
	if (command->out_fd < 0 || unlockpt(command->out_fd) < 0)
		return jaco_err_errno(err, "posix_openpt");
	command_set_window_size(command, size);
	*out_end = ioctl(command->out_fd, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
	return *out_end < 0 ? jaco_err_errno(err, "open a terminal") : 0;
}

static int command_start(struct command *command, const json_t *request, struct jaco_err *err)
{
	const char *env[] = {"JACO_NO_FILES=1", NULL, NULL};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct cli *cli = command->commands->cli;
	const json_t *words = json_object_get(request, "words");
	jaco_auto(jaco_fd) int out = -1, in = -1, file = -1, variables = -1;
	struct jaco_proc_options options = {.argv = command_make_argv(cli, words, &arena),
					    .env = env,
					    .die_with_parent = true,
					    .fd_names = "manifest:variables:errors"};
	bool is_merged = command->has_terminal || json_is_true(json_object_get(request, "merge"));
	int ends[2];

	if (command->has_terminal) {
		if (command_open_pty(command, json_object_get(request, "size"), &out, err) < 0)
			return -(int)err->code;
	} else {
		if (pipe2(ends, O_CLOEXEC) < 0)
			return jaco_err_errno(err, "pipe");
		command->out_fd = ends[0];
		out = ends[1];
		in = command_make_memfd(json_object_get(request, "input"));
	}
	file = command_make_memfd(json_object_get(request, "file"));
	variables = command_make_memfd(json_object_get(request, "variables"));
	command->err_fd = memfd_create("errors", MFD_CLOEXEC);
	if (file < 0 || variables < 0 || command->err_fd < 0 || (!command->has_terminal && in < 0))
		return jaco_err_errno(err, "memfd_create");
	if (is_merged)
		env[1] =
			command->has_terminal ? "TERM=xterm-256color" : "JACO_ERROR_FILE=/dev/fd/5";
	options.in_fd = command->has_terminal ? out : in;
	options.out_fd = out;
	options.err_fd = is_merged ? out : command->err_fd;
	options.fds = (const int[]){file, variables, command->err_fd};
	options.n_fds = 3;
	jaco_io_start(&cli->loop, &command->out, command->out_fd, JACO_IO_READ, command_on_output,
		      command);
	return jaco_proc_start(&cli->loop, &command->proc, &options, command_on_exit, command, err);
}

void command_run(struct commands *commands, struct jaco_httpd_call *http, const char *fields)
{
	size_t n;
	const char *body = jaco_httpd_body(http, &n);
	json_auto_t *request = json_loadb(body, n, 0, NULL);
	const json_t *words = json_object_get(request, "words");
	struct jaco_err err = JACO_ERR_INIT;
	struct command *command;
	char id[16];

	if (!allowlist_has(words)) {
		jaco_httpd_reply(http, 400, fields, NULL, 0);
		return;
	}
	command = jaco_alloc(sizeof(*command));
	*command = (struct command){.commands = commands,
				    .http = http,
				    .out_fd = -1,
				    .err_fd = -1,
				    .id = ++commands->last_id};
	command->has_terminal = jaco_str_eq(json_string_value(json_array_get(words, 0)), "exec");
	TAILQ_INSERT_TAIL(&commands->all, command, link);
	jaco_timer_init(&commands->cli->loop, &command->resume, command_on_resume, command);
	jaco_httpd_on_gone(http, command_on_disconnect, command);
	jaco_httpd_begin(http, fields);
	/* Firefox does not show a response to the page until the first body byte arrives */
	(void)jaco_str_format(id, sizeof(id), "%u\n", command->id);
	jaco_httpd_send(http, id, strlen(id));
	if (command_start(command, request, &err) < 0)
		command_finish(command, 1, err.text);
}

void command_input(struct commands *commands, struct jaco_httpd_call *http, const char *fields)
{
	struct command *command;
	uint64_t id;
	json_t *request;
	const json_t *typed;
	int status;
	size_t n;
	const char *body = jaco_httpd_body(http, &n);

	if (!jaco_str_to_u64(jaco_httpd_query(http), UINT32_MAX, &id))
		id = 0;
	TAILQ_FOREACH(command, &commands->all, link)
		if (command->id == id && command->has_terminal && !command->has_exited)
			break;
	request = command ? json_loadb(body, n, JSON_ALLOW_NUL, NULL) : NULL;
	typed = json_object_get(request, "typed");
	if (request)
		command_set_window_size(command, json_object_get(request, "size"));
	/* input that overflows the terminal's buffer was not typed; reject it */
	status = request && (!typed || jaco_fd_write(command->out_fd, json_string_value(typed),
						     json_string_length(typed), 0) >= 0)
			 ? 200
			 : 400;
	json_decref(request);
	jaco_httpd_reply(http, status, fields, NULL, 0);
}
