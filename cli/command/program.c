/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/program.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define OUTPUT_MAX (1u << 20)

pid_t program_start(const char *const *argv, int *out_fd, struct jaco_err *err)
{
	return jaco_proc_spawn(&(struct jaco_proc_options){.argv = argv, .err_fd = STDERR_FILENO},
			       out_fd, err);
}

int program_make_input(const struct jaco_buf *text, struct jaco_err *err)
{
	int fd = memfd_create("input", MFD_CLOEXEC);

	if (fd >= 0 && pwrite(fd, text->data, text->n, 0) == (ssize_t)text->n)
		return fd;
	jaco_err_errno(err, "cannot prepare the input of a program");
	jaco_fd_close(&fd);
	return -(int)err->code;
}

bool program_wait_ok(pid_t pid)
{
	return pid > 0 && jaco_proc_wait(pid) == 0;
}

int program_run(const char *const *argv, struct jaco_err *err)
{
	const struct jaco_proc_options options = {.argv = argv, .out_fd = STDERR_FILENO};
	const char *slash = strrchr(argv[0], '/');
	int status = jaco_proc_run(&options, NULL, err);

	return status <= 0 ? status
			   : jaco_err_set(err, JACO_VALIDATION_FAILED, "%s %s failed",
					  slash ? slash + 1 : argv[0], argv[1]);
}

bool program_first_line(const char *const *argv, char *out, size_t bytes)
{
	jaco_auto(jaco_fd) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(OUTPUT_MAX);
	const struct jaco_proc_options options = {.argv = argv, .err_fd = null};
	int status = jaco_proc_run(&options, &output, NULL);

	(void)jaco_str_copy(out, bytes, jaco_buf_str(&output));
	out[strcspn(out, "\n")] = '\0';
	return status == 0 && *out;
}
