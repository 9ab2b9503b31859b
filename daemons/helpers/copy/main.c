/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-copy - reads or writes volumes for runtimed, in a helper container without network.
 *
 *   jaco-copy send DIR      writes the records of a move to stdout, see passes.h
 *   jaco-copy receive DIR   applies the records on stdin, and reports its progress on stdout
 *   jaco-copy measure DIR NAME...  prints a line for each subdirectory: the bytes in its NAME
 *   jaco-copy seed DIR CONTENT [edited]     gives a directory its files from Git, see merge.h;
 *                                           prints the file that it keeps, or an empty line
 *   jaco-copy create DIR TYPE NAME ATTRS    creates the source of a mount, see place.h
 *   jaco-copy place DIR NAME NEW KEPT...    in each subdirectory, replaces NAME with NEW
 *   jaco-copy discard DIR NAME NEW KEPT...  removes NEW instead
 *   jaco-copy prepare|find|flush|exchange DIR NAME NEW KEPT...  see place.h; may print a refusal
 *   jaco-copy release DIR PATH STANDBY      ends PostgreSQL's waiting for a standby, see release.h
 *
 * The last five print "placed" when they have finished.  For standbys:
 *
 *   jaco-copy serve DIR [BOOT]     like send, see passes.h
 *   jaco-copy follow DIR [ORIGIN [BOOT]]    like receive, see follow.h; ORIGIN may be -
 *   jaco-copy describe DIR [TOKEN] writes the names and hashes of a copy, for serve
 *   jaco-copy identify DIR         prints the identity of the volumes, see roots.h
 *   jaco-copy promote DIR NAME NEW KEPT...  after a line on stdin, like place; or prints why not
 *   jaco-copy demote DIR NAME NEW KEPT...   renames the previous original to NEW, see place.h
 *   jaco-copy freeze DIR           stops the writers for a moment, see freeze.h; DIR is not used
 *   jaco-copy mirror DIR TARGET    makes one such copy on the same node, see mirror.h
 *
 * For the copy that a takeover has left behind, where VOLUME is the three words of visit.h:
 *
 *   jaco-copy digests DIR VOLUME...        see differ.h, also for the next two
 *   jaco-copy compare DIR VOLUME... TIME
 *   jaco-copy export DIR VOLUME...
 *   jaco-copy duplicate DIR VOLUME         see duplicate.h; prints "placed"
 *
 * DIR has one subdirectory per volume.  All exit when stdin ends.  The program may use no library
 * but the C library, which is all that its container has. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "daemons/helpers/copy/differ.h"
#include "daemons/helpers/copy/duplicate.h"
#include "daemons/helpers/copy/follow.h"
#include "daemons/helpers/copy/freeze.h"
#include "daemons/helpers/copy/measure.h"
#include "daemons/helpers/copy/mirror.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/passes.h"
#include "daemons/helpers/copy/place.h"
#include "daemons/helpers/copy/receive.h"
#include "daemons/helpers/copy/release.h"
#include "daemons/helpers/copy/roots.h"
#include "daemons/helpers/copy/send.h"
#include "libjaco/base/str.h"

static int main_place(int base, const char *role, char **names, size_t n, struct jaco_err *err)
{
	for (size_t i = 0; i < n; i++, names += 3) {
		jaco_auto(names_fd) int parent = -1;
		char number[24];

		(void)jaco_str_format(number, sizeof(number), "%zu", i);
		parent = openat(base, number, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (parent < 0)
			return jaco_err_errno(err, "cannot open the parent of %.200s", names[0]);
		if ((jaco_str_eq(role, "discard") ? receive_remove(parent, names[1], err)
		     : jaco_str_eq(role, "demote")
			     ? place_demote(parent, names[0], names[1], names[2], err)
			     : place_exchange(parent, names[0], names[1], names[2], err)) < 0)
			return -(int)err->code;
	}
	return 0;
}

/* runtimed takes an exit for a failure. */
static int main_linger(int rc)
{
	char ignored[4096];

	while (rc >= 0 && read(STDIN_FILENO, ignored, sizeof(ignored)) > 0)
		;
	return rc;
}

static int main_report(int rc, const char *line, struct jaco_err *err)
{
	if (rc >= 0 && dprintf(STDOUT_FILENO, "%s\n", line) < 0)
		return jaco_err_errno(err, "cannot report the result");
	return main_linger(rc);
}

static int main_describe(int base, const char *text, struct jaco_err *err)
{
	struct sender *sender;
	uint64_t token;
	int rc;

	if (!jaco_str_to_u64(text, UINT64_MAX, &token))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "invalid token: %.40s", text);
	/* Rule 10.  After a power cut, marks may not show what the replay has changed. */
	if (faccessat(base, "0/" RECORD_REPLAYED, F_OK, 0) == 0)
		token = 0;
	sender = send_new(base, STDOUT_FILENO);
	rc = send_describe(sender, token, err);
	send_free(sender);
	return main_linger(rc);
}

/* Each of @paths is below @base.  Its line has the two numbers of measure.h, or is empty. */
static int main_measure(int base, char **paths, size_t n, struct jaco_err *err)
{
	for (size_t i = 0; i < n; i++) {
		jaco_auto(names_fd) int dir =
			openat(base, paths[i], O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		char bytes[48] = "";

		if (dir >= 0) {
			struct measure sum = measure_directory(dir);

			(void)jaco_str_format(bytes, sizeof(bytes), "%llu %llu",
					      (unsigned long long)sum.bytes,
					      (unsigned long long)sum.busy_bytes);
		}
		if (dprintf(STDOUT_FILENO, "%s\n", bytes) < 0)
			return jaco_err_errno(err, "cannot report the result");
	}
	return main_linger(0);
}

static int main_promote(int base, char **names, size_t n, struct jaco_err *err)
{
	char text[512];

	if (read(STDIN_FILENO, text, 1) != 1)
		return 0;
	for (size_t i = 0; i < n; i++) {
		jaco_auto(names_fd) int parent = -1;
		const char *obstacle;

		(void)jaco_str_format(text, sizeof(text), "%zu", i);
		parent = openat(base, text, O_PATH | O_DIRECTORY | O_CLOEXEC);
		obstacle = place_find_obstacle(parent, names[3 * i]);
		if (!obstacle)
			continue;
		(void)jaco_str_format(text, sizeof(text),
				      "the directory %.200s is %s on the standby's node",
				      names[3 * i], obstacle);
		return main_report(0, text, err);
	}
	return main_report(main_place(base, "place", names, n, err), "placed", err);
}

/* A refusal is a line, and proves that no directory was changed.  A failure proves nothing. */
static int main_replace(int base, place_step_fn *step, char **names, size_t n, struct jaco_err *err)
{
	bool has_any = false;
	char text[512];

	for (size_t i = 0; i < n; i++) {
		jaco_auto(names_fd) int parent = -1;
		int rc;

		(void)jaco_str_format(text, sizeof(text), "%zu", i);
		parent = openat(base, text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (parent < 0)
			return jaco_err_errno(err, "cannot open the parent of %.200s",
					      names[3 * i]);
		rc = step(parent, names[3 * i], names[3 * i + 1], names[3 * i + 2], err);
		if (rc == -JACO_CONFLICT && !has_any)
			return main_report(0, err->text, err);
		if (rc < 0)
			return rc;
		has_any |= rc > 0;
	}
	(void)jaco_str_format(text, sizeof(text), "there is no directory %.200s",
			      names[step == place_prepare ? 0 : 1]);
	return main_report(0, has_any ? "placed" : text, err);
}

static place_step_fn *main_find_step(const char *role)
{
	return jaco_str_eq(role, "prepare")    ? place_prepare
	       : jaco_str_eq(role, "find")     ? place_find
	       : jaco_str_eq(role, "flush")    ? place_flush
	       : jaco_str_eq(role, "exchange") ? place_replace
					       : NULL;
}

static int main_run_former(int base, const char *role, char **args, size_t n, struct jaco_err *err)
{
	uint64_t ms;

	if (n % 3 == 0 && jaco_str_eq(role, "digests"))
		return main_linger(differ_list(base, args, n / 3, err));
	if (n % 3 == 1 && jaco_str_eq(role, "compare") &&
	    jaco_str_to_u64(args[n - 1], UINT64_MAX, &ms))
		return main_linger(differ_compare(base, args, n / 3, ms, err));
	if (n % 3 == 0 && jaco_str_eq(role, "export"))
		return main_linger(differ_export(base, args, n / 3, err));
	if (n == 3 && jaco_str_eq(role, "duplicate"))
		return main_report(duplicate_volume(base, args, err), "placed", err);
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "unknown task or arguments: %.40s", role);
}

static int main_run_on(int base, const char *role, char **args, size_t n, struct jaco_err *err)
{
	char identity[RECORD_IDENTITY_BYTES] = "", kept[PATH_MAX] = "";

	if (n == 0 && jaco_str_eq(role, "send"))
		return passes_serve_move(base, STDIN_FILENO, STDOUT_FILENO, err);
	if (n == 0 && jaco_str_eq(role, "receive"))
		return receive_all(base, STDIN_FILENO, STDOUT_FILENO, err);
	if (jaco_str_eq(role, "measure"))
		return main_measure(base, args, n, err);
	if (n >= 1 && jaco_str_eq(role, "seed"))
		return main_report(place_seed(base, args[0], n > 1, kept, err), kept, err);
	if (n == 3 && jaco_str_eq(role, "create"))
		return main_report(place_create(base, args[0], args[1], args[2], err), "placed",
				   err);
	if (n == 2 && jaco_str_eq(role, "release"))
		return main_report(release_data(base, args[0], args[1], err), "placed", err);
	if (n % 3 == 0 && (jaco_str_eq(role, "discard") || jaco_str_eq(role, "demote") ||
			   jaco_str_eq(role, "place")))
		return main_report(main_place(base, role, args, n / 3, err), "placed", err);
	if (n > 0 && n % 3 == 0 && main_find_step(role))
		return main_replace(base, main_find_step(role), args, n / 3, err);
	if (n % 3 == 0 && jaco_str_eq(role, "promote"))
		return main_promote(base, args, n / 3, err);
	if (n <= 1 && jaco_str_eq(role, "serve"))
		return passes_serve_standby(base, STDIN_FILENO, STDOUT_FILENO, n ? args[0] : NULL,
					    err);
	if (n == 1 && jaco_str_eq(role, "mirror"))
		return mirror_serve(base, args[0], STDIN_FILENO, STDOUT_FILENO, err);
	if (n <= 2 && jaco_str_eq(role, "follow"))
		return main_linger(follow_all(base, STDIN_FILENO, STDOUT_FILENO,
					      n && *args[0] != '-' ? args[0] : NULL,
					      n > 1 ? args[1] : NULL, err));
	if (n <= 1 && jaco_str_eq(role, "describe"))
		return main_describe(base, n ? args[0] : "0", err);
	if (n == 0 && jaco_str_eq(role, "identify"))
		return main_report(roots_identify(base, identity, err), identity, err);
	return main_run_former(base, role, args, n, err);
}

static int main_run(char **args, size_t n, struct jaco_err *err)
{
	jaco_auto(names_fd) int base = -1;

	if (n < 2)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "usage: jaco-copy TASK DIR ...");
	if (jaco_str_eq(args[0], "freeze"))
		return freeze_serve(STDIN_FILENO, STDOUT_FILENO, err);
	base = open(args[1], O_PATH | O_DIRECTORY | O_CLOEXEC);
	return base < 0 ? jaco_err_errno(err, "cannot open %s", args[1])
			: main_run_on(base, args[0], args + 2, n - 2, err);
}

int main(int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (main_run(argv + 1, argc > 0 ? (size_t)argc - 1 : 0, &err) >= 0)
		return 0;
	(void)fprintf(stderr, "%s\n", err.text);
	return jaco_code_exit(err.code);
}
