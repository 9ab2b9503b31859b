/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/mirror.h"

#include <fcntl.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/passes.h"
#include "daemons/helpers/copy/receive.h"
#include "daemons/helpers/copy/stream.h"

struct mirror {
	struct receiver receiver;
	int out;
};

static int mirror_on_record(void *ctx, const struct record *record, const void *raw, size_t n,
			    struct jaco_err *err)
{
	struct mirror *mirror = ctx;

	if (record->type != RECORD_NOTE && record->type != RECORD_END)
		return receive_apply(&mirror->receiver, record, err);
	if (record->type == RECORD_END && record->a != RECORD_END_LAST)
		return 0;
	return stream_write(mirror->out, raw, n) < 0
		       ? jaco_err_errno(err, "cannot report the progress")
		       : 0;
}

/* Both processes return, so each prints its own error.  The receiver is the parent: its failure
 * ends the container. */
int mirror_serve(int base, const char *target, int in, int out, struct jaco_err *err)
{
	jaco_auto(names_fd) int top = open(target, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct mirror mirror = {.receiver = RECEIVER_INIT(top), .out = out};
	int ends[2], rc;
	pid_t sender;

	if (top < 0 || pipe2(ends, O_CLOEXEC) < 0)
		return jaco_err_errno(err, "cannot open %s", target);
	sender = fork();
	if (sender < 0)
		return jaco_err_errno(err, "cannot start a process");
	(void)close(ends[sender != 0]);
	if (sender == 0)
		return passes_serve_mirror(base, in, ends[1], err);
	rc = stream_read(ends[0], mirror_on_record, &mirror, err);
	receive_fini(&mirror.receiver);
	return rc;
}
