/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/follow.h"

#include <stdio.h>
#include <string.h>

#include "daemons/helpers/copy/journal.h"
#include "daemons/helpers/copy/marks.h"
#include "daemons/helpers/copy/receive.h"
#include "daemons/helpers/copy/roots.h"
#include "daemons/helpers/copy/stream.h"
#include "libjaco/base/str.h"

struct follower {
	struct receiver receiver; /* of the first pass */
	struct journal journal;   /* of the others */
	bool is_complete;
	char identity[RECORD_IDENTITY_BYTES], origin[RECORD_IDENTITY_BYTES];
	bool is_origin_checked;
};

static int follow_report(const struct follower *follower, const char *word, const char *identity,
			 struct jaco_err *err)
{
	return dprintf(follower->receiver.report, "%s%s%s\n", word, *identity ? " " : "",
		       identity) < 0
		       ? jaco_err_errno(err, "cannot report the progress")
		       : 0;
}

static int follow_check_origin(struct follower *follower, const char *origin, struct jaco_err *err)
{
	if (follower->is_complete && !jaco_str_eq(origin, follower->origin) &&
	    !jaco_str_eq(follower->identity, follower->origin))
		return follow_report(follower, "foreign", "", err) < 0 ? jaco_err_pass(err) : 1;
	follower->is_origin_checked =
		jaco_str_copy(follower->origin, RECORD_IDENTITY_BYTES, origin);
	return 0;
}

static int follow_commit(struct follower *follower, struct jaco_err *err)
{
	char ignored[RECORD_IDENTITY_BYTES];

	receive_fini(&follower->receiver);
	if ((follower->is_complete ? journal_commit(&follower->journal, err)
				   : roots_flush(follower->receiver.base, err)) < 0 ||
	    roots_identify(follower->receiver.base, ignored, err) < 0)
		return jaco_err_pass(err);
	follower->is_complete = true;
	return follow_report(follower, "done", follower->origin, err);
}

/* No change may reach the journal, or empty the volume that contains it. */
static bool follow_is_allowed(const struct record *record)
{
	if (record->type == RECORD_KEY || record->type == RECORD_HASH ||
	    record->type == RECORD_MARK || record_is_own(record->path) ||
	    (record->type == RECORD_LINK && record_is_own(record->data)))
		return false;
	return record->type == RECORD_END || record->type == RECORD_ATTRS ||
	       strchr(record->path, '/');
}

static int follow_on_record(void *ctx, const struct record *record, const void *raw, size_t n,
			    struct jaco_err *err)
{
	struct follower *follower = ctx;

	if (receive_count(&follower->receiver, record, n, err) < 0)
		return jaco_err_pass(err);
	if (record->type == RECORD_NOTE)
		return record->a == RECORD_NOTE_ORIGIN
			       ? follow_check_origin(follower, record->data, err)
			       : 0;
	if (record->type == RECORD_TOTAL)
		return follower->is_complete ? 0 : receive_apply(&follower->receiver, record, err);
	if (!follower->is_origin_checked || !follow_is_allowed(record))
		return jaco_err_set(err, JACO_PARSE_FAILED, "received an unexpected record");
	if (record->type == RECORD_END && record->a == RECORD_END_LAST)
		return follow_commit(follower, err);
	if (follower->is_complete)
		return journal_add(&follower->journal, record, raw, n, err);
	return record->type == RECORD_END ? 0 : receive_apply(&follower->receiver, record, err);
}

int follow_all(int base, int in, int report, const char *origin, const char *boot,
	       struct jaco_err *err)
{
	struct follower follower = {.receiver = RECEIVER_INIT(base), .is_complete = origin != NULL};
	char *identity = follower.identity;
	int rc;

	follower.receiver.report = report;
	follower.receiver.boot = boot ? marks_make_token(base, boot) : 0;
	(void)jaco_str_copy(follower.origin, sizeof(follower.origin), origin ? origin : "");
	if (journal_open(&follower.journal, base, follower.receiver.boot, err) < 0 ||
	    roots_identify(base, identity, err) < 0 ||
	    follow_report(&follower, "ready", identity, err) < 0)
		rc = jaco_err_pass(err);
	else
		rc = stream_read(in, follow_on_record, &follower, err);
	journal_close(&follower.journal);
	receive_fini(&follower.receiver);
	return rc;
}
