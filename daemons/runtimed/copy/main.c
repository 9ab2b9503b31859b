/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-copy - reads or writes volumes for runtimed, in a helper container without network.
 *
 *   jaco-copy send DIR      writes records to stdout, when a letter on stdin asks for them:
 *                           w - passes while the writers run, until little is left to copy
 *                           l - the last pass, after the writers have stopped
 *   jaco-copy receive DIR   applies the records on stdin, and reports its progress on stdout
 *
 * DIR has one subdirectory per volume.  Both exit when stdin ends.  The program may use no library
 * but the C library, which is all that its container has. */
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "daemons/runtimed/copy/names.h"
#include "daemons/runtimed/copy/receive.h"
#include "daemons/runtimed/copy/send.h"
#include "libjaco/base/str.h"

#define PASSES_MAX   8
#define SHORT_PASS_S 0.05

static double main_now_s(void)
{
	struct timespec now = {.tv_sec = 0};

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Each pass sends what changed during the previous one.  Stop when that no longer gains much. */
static int main_send_warm(struct sender *sender, struct jaco_err *err)
{
	double previous_s = 0;

	if (send_total(sender, err) < 0)
		return -(int)err->code;
	for (int i = 0; i < PASSES_MAX; i++) {
		double start_s = main_now_s(), took_s;

		if (send_pass(sender, err) < 0)
			return -(int)err->code;
		took_s = main_now_s() - start_s;
		if (took_s < SHORT_PASS_S || (i > 0 && took_s > previous_s * 0.75))
			break;
		previous_s = took_s;
	}
	return send_end(sender, RECORD_END_WARM, err);
}

static int main_send(int base, struct jaco_err *err)
{
	struct sender *sender = send_new(base, STDOUT_FILENO);
	char command;
	int rc = 0;

	while (rc >= 0 && read(STDIN_FILENO, &command, 1) == 1) {
		rc = command == 'l' ? send_pass(sender, err) : main_send_warm(sender, err);
		if (rc >= 0 && command == 'l')
			rc = send_end(sender, RECORD_END_LAST, err);
	}
	send_free(sender);
	return rc;
}

static int main_run(const char *role, const char *path, struct jaco_err *err)
{
	jaco_auto(names_fd) int base = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (base < 0)
		return jaco_err_errno(err, "cannot open %s", path);
	return jaco_str_eq(role, "send") ? main_send(base, err)
					 : receive_all(base, STDIN_FILENO, STDOUT_FILENO, err);
}

int main(int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (argc != 3 || !(jaco_str_eq(argv[1], "send") || jaco_str_eq(argv[1], "receive")))
		jaco_err_set(&err, JACO_VALIDATION_FAILED, "usage: jaco-copy send|receive DIR");
	else if (main_run(argv[1], argv[2], &err) >= 0)
		return 0;
	(void)fprintf(stderr, "%s\n", err.text);
	return jaco_code_exit(err.code);
}
