/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/passes.h"

#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/roots.h"
#include "daemons/helpers/copy/send.h"

#define WALKS_MAX    8
#define SHORT_WALK_S 0.05

static double passes_now_s(void)
{
	struct timespec now = {.tv_sec = 0};

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Each walk sends what changed during the previous one.  Stop when that no longer gains much.  A
 * standby gets a second walk in any case, since a quiet one saves the freeze. */
static int passes_warm(struct sender *sender, bool is_standby, struct jaco_err *err)
{
	double previous_s = 0;

	for (int i = 0; i < WALKS_MAX; i++) {
		double start_s = passes_now_s(), took_s;

		if (send_pass(sender, err) < 0 ||
		    (is_standby && send_end(sender, RECORD_END_WARM, err) < 0))
			return jaco_err_pass(err);
		took_s = passes_now_s() - start_s;
		if (send_was_quiet(sender) || (took_s < SHORT_WALK_S && (i > 0 || !is_standby)) ||
		    (i > 0 && took_s > previous_s * 0.75))
			break;
		previous_s = took_s;
	}
	return 0;
}

static int passes_run_move(struct sender *sender, char command, struct jaco_err *err)
{
	if (command == 'l')
		return send_pass(sender, err) < 0 ? jaco_err_pass(err)
						  : send_end(sender, RECORD_END_LAST, err);
	if (send_total(sender, err) < 0 || passes_warm(sender, false, err) < 0)
		return jaco_err_pass(err);
	return send_end(sender, RECORD_END_WARM, err);
}

int passes_serve_move(int base, int in, int out, struct jaco_err *err)
{
	struct sender *sender = send_new(base, out);
	char command;
	int rc = 0;

	while (rc >= 0 && read(in, &command, 1) == 1)
		rc = passes_run_move(sender, command, err);
	send_free(sender);
	return rc;
}

/* A deleted volume is still mounted here, and looks empty: that must not be committed. */
static int passes_run_standby(struct sender *sender, int base, char command, struct jaco_err *err)
{
	char ignored[RECORD_IDENTITY_BYTES];

	switch (command) {
	case 'w':
		if (send_audit(sender, err) < 0 || passes_warm(sender, true, err) < 0)
			return jaco_err_pass(err);
		return send_note(sender,
				 send_was_quiet(sender) ? RECORD_NOTE_QUIET : RECORD_NOTE_WARM,
				 send_find_slow_file_system(sender), err);
	case 'a':
		return send_audit_all(sender, err);
	case 't':
		send_trust_audit(sender);
		return 0;
	case 'f':
	case 'l':
		return send_snapshot(sender, command == 'f', err);
	case 'c':
		return roots_identify(base, ignored, err) < 0
			       ? jaco_err_pass(err)
			       : send_end(sender, RECORD_END_LAST, err);
	default:
		return send_note(sender, RECORD_NOTE_DROPPED, "", err);
	}
}

/* Returns 0 if @in has ended. */
static int passes_begin_standby(struct sender *sender, int base, int in, const char *boot,
				struct jaco_err *err)
{
	char origin[RECORD_IDENTITY_BYTES];
	int rc;

	if (roots_identify(base, origin, err) < 0 || send_origin(sender, origin, boot, err) < 0)
		return jaco_err_pass(err);
	rc = send_load(sender, in, err);
	if (rc > 0 &&
	    (send_total(sender, err) < 0 || send_note(sender, RECORD_NOTE_LOADED, "", err) < 0))
		return jaco_err_pass(err);
	return rc;
}

static int passes_run_letters(struct sender *sender, int base, int in, struct jaco_err *err)
{
	char command;

	while (read(in, &command, 1) == 1)
		if (passes_run_standby(sender, base, command, err) < 0)
			return jaco_err_pass(err);
	return 0;
}

int passes_serve_standby(int base, int in, int out, const char *boot, struct jaco_err *err)
{
	struct sender *sender = send_new(base, out);
	int rc = passes_begin_standby(sender, base, in, boot, err);

	if (rc > 0)
		rc = passes_run_letters(sender, base, in, err);
	send_free(sender);
	return rc;
}

int passes_serve_mirror(int base, int in, int out, struct jaco_err *err)
{
	struct sender *sender = send_new(base, out);
	int rc;

	send_watch(sender);
	rc = passes_run_letters(sender, base, in, err);
	send_free(sender);
	return rc;
}
