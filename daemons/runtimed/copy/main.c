/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-copy - reads or writes volumes for runtimed, in a helper container without network.
 *
 *   jaco-copy send DIR      writes records to stdout, when a letter on stdin asks for them:
 *                           w - passes while the writers run, until little is left to copy
 *                           l - the last pass, after the writers have stopped
 *   jaco-copy receive DIR   applies the records on stdin, and reports its progress on stdout
 *   jaco-copy seed DIR      gives a directory its first files, see place.h
 *   jaco-copy place DIR NAME NEW KEPT...    in each subdirectory, replaces NAME with NEW
 *   jaco-copy discard DIR NAME NEW KEPT...  removes NEW instead
 *   jaco-copy release DIR PATH STANDBY      ends PostgreSQL's waiting for a standby, see release.h
 *
 * The last four print "placed" when they have finished.
 * DIR has one subdirectory per volume.  All exit when stdin ends.  The program may use no library
 * but the C library, which is all that its container has. */
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "daemons/runtimed/copy/names.h"
#include "daemons/runtimed/copy/place.h"
#include "daemons/runtimed/copy/receive.h"
#include "daemons/runtimed/copy/release.h"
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

static int main_place(int base, bool is_discarded, char **names, size_t n, struct jaco_err *err)
{
	for (size_t i = 0; i < n; i++, names += 3) {
		jaco_auto(names_fd) int parent = -1;
		char number[24];

		(void)jaco_str_format(number, sizeof(number), "%zu", i);
		parent = openat(base, number, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (parent < 0)
			return jaco_err_errno(err, "cannot open the parent of %.200s", names[0]);
		if ((is_discarded ? receive_remove(parent, names[1], err)
				  : place_exchange(parent, names[0], names[1], names[2], err)) < 0)
			return -(int)err->code;
	}
	return 0;
}

static int main_report(int rc, struct jaco_err *err)
{
	char ignored;

	if (rc < 0)
		return rc;
	if (dprintf(STDOUT_FILENO, "placed\n") < 0 || read(STDIN_FILENO, &ignored, 1) < 0)
		return jaco_err_errno(err, "cannot report the result");
	return 0;
}

static int main_run(char **args, size_t n, struct jaco_err *err)
{
	jaco_auto(names_fd) int base = n < 2 ? -1 : open(args[1], O_PATH | O_DIRECTORY | O_CLOEXEC);
	const char *role = n < 2 ? "" : args[0];
	bool is_discarded = jaco_str_eq(role, "discard");

	if (n >= 2 && base < 0)
		return jaco_err_errno(err, "cannot open %s", args[1]);
	if (n == 2 && jaco_str_eq(role, "send"))
		return main_send(base, err);
	if (n == 2 && jaco_str_eq(role, "receive"))
		return receive_all(base, STDIN_FILENO, STDOUT_FILENO, err);
	if (n == 2 && jaco_str_eq(role, "seed"))
		return main_report(place_seed(base, err), err);
	if (n == 4 && jaco_str_eq(role, "release"))
		return main_report(release_data(base, args[2], args[3], err), err);
	if (n % 3 == 2 && (is_discarded || jaco_str_eq(role, "place")))
		return main_report(main_place(base, is_discarded, args + 2, n / 3, err), err);
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "usage: jaco-copy send|receive|seed|place|discard|release DIR ...");
}

int main(int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (main_run(argv + 1, argc > 0 ? (size_t)argc - 1 : 0, &err) >= 0)
		return 0;
	(void)fprintf(stderr, "%s\n", err.text);
	return jaco_code_exit(err.code);
}
