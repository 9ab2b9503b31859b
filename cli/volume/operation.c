/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/volume/operation.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/command/ask.h"
#include "cli/follow/await.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/report/report_operation.h"

#define DRAW_MS    500
#define LINE_MS    10000 /* between progress lines without a terminal */
#define CLEANUP_MS 30000 /* to wait for the volumes of a failed operation to be removed */
#define PATIENT_MS 60000 /* to wait for the record */
#define RECORD_MS  150000 /* to wait until the storage has a record of a restore */
#define PAUSE_MS   200

static const char *const prefixes[] = {"/operation/", "/deployment/", "/obs/node/", NULL};

/* What the command knows about one operation. */
struct followed {
	struct wire_operation *record;
	uint64_t revision; /* of the record that was copied; 0: it has not been seen */
	int64_t since_ms;  /* when its phase was first seen */
	int64_t first_ms;  /* when first_bytes was seen; 0: none have been */
	uint64_t first_bytes;
	int said; /* the phase of the last line without a terminal, plus 1 */
	bool is_over;
};

struct follower {
	struct cli *cli;
	struct followed *all;
	size_t n;
	int64_t watch_ms;
	int64_t drawn_ms;
	bool is_tty, is_drawn;
};

static const char *operation_kind(enum jaco_operation_kind kind)
{
	return jaco_enum_word(&jaco_operation_kind_enum, (int)kind);
}

static void operation_copy(struct cli *cli, const struct jaco_view_entry *entry,
			   struct wire_operation *out)
{
	*out = *(struct wire_operation *)jaco_view_copy(entry, &cli->arena);
}

/* --- progress --- */

/* ", 12.0 MB/s, 1m5s left", or "". */
static const char *operation_describe_rate(struct followed *one,
					   const struct wire_obs_operation *work,
					   struct jaco_arena *arena)
{
	int64_t now_ms = jaco_time_now_ms();
	char left[JACO_DURATION_TEXT_BYTES];
	double rate;

	if (!work || work->finished || work->phase > JACO_PHASE_HOLD || work->bytes == 0)
		return "";
	if (!one->first_ms || work->bytes < one->first_bytes) {
		one->first_ms = now_ms;
		one->first_bytes = work->bytes;
	}
	if (now_ms - one->first_ms < 1000 || work->bytes == one->first_bytes)
		return "";
	rate = (double)(work->bytes - one->first_bytes) * 1000 / (double)(now_ms - one->first_ms);
	if (work->total <= work->bytes)
		return jaco_arena_printf(arena, ", %.1f MB/s", rate / 1e6);
	jaco_duration_render(
		left,
		(int64_t)JACO_MIN((double)(work->total - work->bytes) / rate + 1, 1e7) * 1000);
	return jaco_arena_printf(arena, ", %.1f MB/s, %s left", rate / 1e6, left);
}

static const char *operation_describe(struct followed *one, const struct jaco_view *view,
				      struct jaco_arena *arena)
{
	const struct wire_operation *record = one->record;

	return jaco_arena_printf(
		arena, "%s/%s: %s%s", record->deployment, record->part,
		jaco_report_operation_step(view, record, arena),
		operation_describe_rate(one, jaco_report_operation_work(view, record), arena));
}

/* A terminal gets one line that is updated; a log gets one for each phase, and now and then. */
static void operation_draw(struct follower *follower, const struct jaco_view *view)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	bool is_due =
		jaco_time_now_ms() - follower->drawn_ms >= (follower->is_tty ? DRAW_MS : LINE_MS);
	size_t width = out_error_width(follower->cli), n = 0;
	const char *first = NULL;

	for (size_t i = 0; i < follower->n; i++) {
		struct followed *one = &follower->all[i];
		const struct wire_obs_operation *work;
		const char *text;
		int phase;

		if (one->is_over || !one->revision)
			continue;
		work = jaco_report_operation_work(view, one->record);
		phase = 1 + (int)JACO_MAX(one->record->phase, work ? work->phase : 0);
		text = operation_describe(one, view, &arena);
		first = first ? first : text;
		n++;
		if (follower->is_tty || (!is_due && (phase <= one->said || !one->record->attempt)))
			continue;
		out_say(follower->cli, "%s", text);
		one->said = phase;
	}
	if (!is_due || !first)
		return;
	follower->drawn_ms = jaco_time_now_ms();
	if (!follower->is_tty)
		return;
	if (n > 1)
		first = jaco_arena_printf(&arena, "%zu left; %s", n, first);
	fprintf(stderr, "\r%.*s\033[K", width > 1 ? (int)width - 1 : 200,
		text_log_line(&arena, first, false));
	follower->is_drawn = true;
}

/* --- following --- */

static bool operation_is_over(const struct follower *follower, const struct followed *one,
			      const struct jaco_view *view)
{
	const struct wire_operation *record = one->record;
	int64_t waited_ms = jaco_time_now_ms() - one->since_ms;

	if (record->unrecorded && !record->problem && waited_ms < RECORD_MS)
		return false;
	if (record->phase == JACO_PHASE_WATCH)
		return waited_ms >= follower->watch_ms;
	if (record->phase == JACO_PHASE_FAILED)
		return record->switched || record->cleaned || waited_ms >= CLEANUP_MS ||
		       !jaco_report_operation_work(view, record);
	return record->phase == JACO_PHASE_DONE;
}

static int operation_update(struct follower *follower, struct followed *one,
			    const struct jaco_view *view, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_operation *record = one->record;
	const struct jaco_view_entry *entry =
		jaco_view_entry(view, jaco_operation_key(record->deployment, record->id, &arena));

	if (!entry)
		return jaco_time_now_ms() - one->since_ms < PATIENT_MS
			       ? 0
			       : jaco_err_set(err, JACO_PATH_NOT_FOUND,
					      "the %s of %s/%s is no longer known. See jaco audit",
					      operation_kind(record->kind), record->deployment,
					      record->part);
	if (entry->revision != one->revision) {
		if (((const struct wire_operation *)entry->msg)->phase != record->phase)
			one->since_ms = jaco_time_now_ms();
		one->revision = entry->revision;
		operation_copy(follower->cli, entry, record);
	}
	one->is_over = operation_is_over(follower, one, view);
	return 0;
}

static int operation_watch(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct follower *follower = ctx;
	size_t n_over = 0;

	for (size_t i = 0; i < follower->n; i++) {
		struct followed *one = &follower->all[i];

		if (!one->is_over && operation_update(follower, one, view, err) < 0)
			return jaco_err_pass(err);
		n_over += one->is_over;
	}
	operation_draw(follower, view);
	return n_over == follower->n;
}

int operation_follow(struct cli *cli, struct wire_operation *operations, size_t n, int64_t watch_ms,
		     struct jaco_err *err)
{
	struct follower follower = {
		.cli = cli,
		.all = jaco_arena_alloc_n(&cli->arena, n + 1, sizeof(*follower.all)),
		.n = n,
		.watch_ms = watch_ms,
		.drawn_ms = jaco_time_now_ms(),
		.is_tty = isatty(STDERR_FILENO) && !cli->is_quiet};
	jaco_auto(await) struct await await = {.cli = cli, .prefixes = prefixes};
	int rc;

	if (n == 0)
		return 0;
	for (size_t i = 0; i < n; i++)
		follower.all[i] =
			(struct followed){.record = &operations[i], .since_ms = follower.drawn_ms};
	await.what = jaco_arena_printf(&cli->arena, "the %s", operation_kind(operations->kind));
	/* once it has switched, the same command would replace the data a second time */
	await.hint = jaco_arena_printf(
		&cli->arena, "To follow it, run %s; to cancel it before its switch, run: %s",
		jaco_operation_type(operations)->replaces ? "jaco status"
							  : "the same command again",
		jaco_report_operation_cancel(operations, &cli->arena));
	rc = await_until(&await, AWAIT_FOREVER, operation_watch, &follower, err);
	if (follower.is_drawn)
		fputs("\r\033[K", stderr);
	return JACO_MIN(rc, 0);
}

int operation_check(const struct wire_operation *operation, struct jaco_err *err)
{
	bool has_new_data = operation->switched && !operation->reverted;
	const char *state = has_new_data ? " and keeps the new data"
			    : operation->from_node || operation->database
				    ? " and still has its previous data"
				    : "";

	if (operation->phase != JACO_PHASE_FAILED)
		return 0;
	return jaco_err_set(err, JACO_CONTAINER_EXITED, "%s/%s was %s%s%s: %s",
			    operation->deployment, operation->part,
			    has_new_data ? "" : "not ",
			    jaco_operation_type(operation)->done, state,
			    operation->message ? operation->message : "no reason is known");
}

void operation_await_guests(struct cli *cli, const struct wire_operation *operation, int64_t ms)
{
	for (size_t i = 0; ms >= 0 && i < operation->guests.n; i++) {
		const char *guest = operation->guests.v[i], *name, *service;
		struct jaco_err err = JACO_ERR_INIT;
		struct wire_deployment record;

		if (cli_split_ref(cli, guest, &name, &service, &err) >= 0 &&
		    revision_current(cli, name, true, &record) && !record.stopped &&
		    wait_services(cli, name, (struct wire_strs){&service, 1}, ms, &err) < 0)
			fprintf(stderr, "Warning: %s does not run on the new data: %s\n", guest,
				err.text);
	}
}

int operation_await_services(struct cli *cli, struct wire_operation *operation, int64_t ms,
			     struct jaco_err *err)
{
	struct jaco_err why = JACO_ERR_INIT;
	int rc = operation->services.n == 0 || operation->reverted
			 ? 0
			 : wait_services(cli, operation->deployment, operation->services, ms, &why);

	if (operation->patience_ms && operation_follow(cli, operation, 1, ms + PATIENT_MS, err) < 0)
		return jaco_err_pass(err);
	*err = why;
	if (!operation->reverted && rc >= 0)
		operation_await_guests(cli, operation, ms);
	if (!operation->reverted)
		return JACO_MIN(rc, 0);
	for (size_t i = 0; i < operation->volumes.n; i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];

		out_say(cli, "the new data is kept in %s on %s",
			one->bound ? jaco_operation_previous(operation, one, &cli->arena)
			: *one->from == '/' ? one->from
					    : jaco_arena_printf(&cli->arena, "volume %s", one->to),
			operation->node);
	}
	if (rc >= 0) /* it runs on the previous data already */
		(void)operation_check(operation, err);
	if (jaco_operation_type(operation)->changes_node)
		return jaco_err_wrap(err, "%s does not run on %s and returns to %s",
				     operation->deployment, operation->node, operation->from_node);
	return jaco_err_wrap(err, "%s/%s returns to its previous data", operation->deployment,
			     operation->part);
}

/* The service may have been waiting for @volume, because it was missing.  The node is asked, since
 * its published listing may be older than a removal. */
static bool operation_lacks_volume(struct cli *cli, const char *node, const char *volume)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct inventory seen;

	if (cli_view(cli, &view, inventory_prefixes, NULL) < 0)
		return false;
	seen = inventory_query(cli, &view);
	for (size_t i = 0; i < seen.n; i++)
		if (jaco_str_eq(seen.v[i].node, node))
			return !jaco_copies_is_listed(seen.v[i].volumes, volume);
	return false;
}

const char *operation_amount(struct cli *cli, const struct wire_operation *operation)
{
	if (operation->bytes < 100000)
		return "";
	return jaco_arena_printf(&cli->arena, "%.1f MB ", (double)operation->bytes / 1e6);
}

void operation_say_unused(struct cli *cli, const struct wire_operation *operation)
{
	const char *path = operation->volumes.v[0].from, *name = operation->deployment;

	if (operation->from_node && !jaco_str_eq(operation->from_node, operation->node))
		out_say(cli, "%s still uses %s on %s. To replace that, restore without --node",
			name, path, operation->from_node);
	else if (operation->exchanges)
		operation_say_previous(cli, operation);
	else if (operation->result && !jaco_str_eq(operation->result, path))
		out_say(cli,
			"%s still uses %s, which is unchanged. To use the restored files instead:\n"
			"  jaco stop %s --wait\n"
			"  on %s: mv -T %s %s.old && mv -T %s %s\n"
			"  jaco start %s",
			name, path, name, operation->node, path, operation->result,
			operation->result, path, name);
}

void operation_say_previous(struct cli *cli, const struct wire_operation *operation)
{
	bool is_directory = jaco_operation_is_directory(operation), is_kept = false;

	for (size_t i = 0; operation->from_node && i < operation->volumes.n; i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];
		const char *kept = jaco_operation_previous(operation, one, &cli->arena);

		if (!is_directory && one->from[0] == '/') {
			out_say(cli,
				"the previous data is kept in %s on %s; files that arrive there no "
				"longer reach the service. If %s had files at that path, they are "
				"in %s",
				one->from, operation->from_node, operation->node, kept);
			continue;
		}
		if (!is_directory && operation_lacks_volume(cli, operation->from_node, kept))
			continue;
		is_kept = true;
		if (!is_directory)
			out_say(cli,
				"the previous data is kept in volume %s. To delete it, run: jaco "
				"volume remove %s --node %s",
				kept, kept, operation->from_node);
		else if (operation->volumes.n == 1)
			out_say(cli,
				"the previous data is kept in %s on %s until you delete that "
				"directory",
				kept, operation->node);
		else
			out_say(cli, "if %s was replaced, its previous data is kept in %s on %s",
				one->from, kept, operation->node);
	}
	if (is_kept && jaco_operation_type(operation)->replaces)
		out_say(cli, "to take the %s back, run: jaco backup restore %s/%s --undo",
			operation_kind(operation->kind), operation->deployment, operation->part);
}

int operation_hint_return(struct jaco_err *err)
{
	jaco_err_detail(err, "hint",
			"A restore keeps the previous data; jaco volume list shows it. To return "
			"to a volume, write its name as name: in the compose file, and apply");
	return jaco_err_pass(err);
}

void operation_say_loss(struct cli *cli, const struct wire_operation *operation)
{
	if (operation->unrecorded)
		out_say(cli,
			"warning: the storage has no record of this restore yet (%s). Until it "
			"has, the loss of the cluster would undo the restore",
			operation->problem ? operation->problem : "its node did not respond");
	if (jaco_operation_has_open_loss(operation))
		out_say(cli,
			"jaco status reports the lost changes until you run: jaco loss dismiss "
			"%s/%s",
			operation->deployment, operation->part);
}

int operation_finish(struct cli *cli, struct wire_operation *operation, struct jaco_err *err)
{
	if (operation_follow(cli, operation, 1, -1, err) < 0)
		return jaco_err_pass(err);
	if (operation->switched) {
		out_say(cli, "%s", jaco_report_operation_outcome(operation, &cli->arena));
		operation_say_previous(cli, operation);
		operation_say_loss(cli, operation);
	}
	return operation_check(operation, err);
}

void operation_say_detached(struct cli *cli, const struct wire_operation *operation)
{
	out_say(cli, "%s/%s: the %s has started. To see its progress, run: jaco status %s",
		operation->deployment, operation->part, operation_kind(operation->kind),
		operation->deployment);
}

/* --- requests --- */

static const char *const node_prefixes[] = {"/node/", "/obs/node/", NULL};

int operation_check_reachable(struct cli *cli, const char *node, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (cli_view(cli, &view, node_prefixes, err) < 0)
		return jaco_err_pass(err);
	if (jaco_keys_find_node(&view, node) && jaco_liveness_is_lost(&view, node))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not responding", node);
	return 0;
}

/* Repeating the request is safe: deployd answers with the operation that it has started. */
/* Wait for an election: the loss of a node is a common reason to submit or cancel. */
static int operation_call(struct cli *cli, const struct jaco_method *method, const void *req,
			  void *out, struct jaco_err *err)
{
	int64_t began_ms = jaco_time_now_ms();
	int rc;

	while ((rc = cli_call(cli, method, req, out, err)) == -JACO_NO_LEADER &&
	       jaco_time_now_ms() - began_ms < CLI_CALL_MS) {
		jaco_err_clear(err);
		jaco_loop_once(&cli->loop, PAUSE_MS);
	}
	return rc;
}

int operation_plan(struct cli *cli, const struct wire_operation_submit *req,
		   struct wire_operation *out, struct jaco_err *err)
{
	return operation_call(cli, &wire_raftd_operation_plan, req, out, err);
}

/* Request the operation, and let the user answer the questions that deployd has. */
static int operation_request_confirmed(struct cli *cli, const struct wire_operation_submit *req,
				       struct wire_operation_submitted *out, struct jaco_err *err)
{
	const struct jaco_method *method =
		req->database ? &wire_raftd_operation_database : &wire_raftd_operation_submit;
	struct wire_operation_submit sent = *req;

	sent.interactive = ask_is_possible(cli);
	if (operation_call(cli, method, &sent, out, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < out->warnings.n; i++)
		fprintf(stderr, "Warning: %s\n", out->warnings.v[i]);
	/* the error names only the first question, and --yes answers all */
	for (size_t i = 1; !cli->is_tty && !cli_opt(cli, "yes") && i < out->questions.n; i++)
		fprintf(stderr, "Warning: %s\n", out->questions.v[i]);
	/* every restore needs --yes, so that does not show that these are known */
	for (size_t i = 0;
	     req->kind == JACO_OPERATION_RESTORE && cli_opt(cli, "yes") && i < out->questions.n;
	     i++)
		fprintf(stderr, "Warning: %s\n", out->questions.v[i]);
	for (size_t i = 0; i < out->questions.n; i++) {
		int rc = cli_confirm(
			cli, jaco_arena_printf(&cli->arena, "%s Continue?", out->questions.v[i]),
			"yes", err);

		if (rc <= 0)
			return rc ? rc : jaco_err_set(err, JACO_CONFLICT, "nothing was changed");
	}
	sent.confirmed = true;
	return out->questions.n ? operation_call(cli, method, &sent, out, err) : 0;
}

int operation_submit(struct cli *cli, const struct wire_operation_submit *req,
		     struct wire_operation *out, struct jaco_err *err)
{
	struct wire_operation_submitted got;

	do {
		if (operation_request_confirmed(cli, req, &got, err) < 0)
			return -(int)err->code;
		*out = (struct wire_operation){.deployment = req->deployment,
					       .id = got.id,
					       .kind = req->kind,
					       .part = req->part};
		if (got.busy || got.existing)
			out_say(cli, "%s/%s: %s", req->deployment, req->part,
				got.busy ? "waiting for another operation on this data"
					 : "this is already in progress");
	} while (got.busy && operation_follow(cli, out, 1, -1, err) >= 0);
	return got.busy ? -(int)err->code : 0;
}

static bool operation_matches(const struct wire_operation *record, enum jaco_operation_kind kind,
			      const char *deployment, const char *part)
{
	return record->kind == kind &&
	       (!deployment || jaco_str_eq(record->deployment, deployment)) &&
	       (!part || jaco_str_eq(record->part, part));
}

int operation_find_pending(struct cli *cli, enum jaco_operation_kind kind, const char *deployment,
			   const char *part, struct wire_operation *out, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct jaco_view_entry *entry;

	if (cli_view(cli, &view, prefixes, err) < 0)
		return -(int)err->code;
	JACO_VIEW_FOREACH(&view, "/operation/", entry) {
		if (!operation_matches(entry->msg, kind, deployment, part) ||
		    !jaco_operation_is_pending(entry->msg) ||
		    ((const struct wire_operation *)entry->msg)->database)
			continue;
		operation_copy(cli, entry, out);
		return 1;
	}
	return 0;
}

int operation_cancel(struct cli *cli, enum jaco_operation_kind kind, const char *ref,
		     struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *command = jaco_operation_type(&(struct wire_operation){.kind = kind})->command;
	const char *deployment = NULL, *part = NULL;
	const struct jaco_view_entry *entry;
	struct wire_operation *found = NULL;
	size_t n = 0;

	if ((ref && cli_split_ref(cli, ref, &deployment, &part, err) < 0) ||
	    cli_view(cli, &view, prefixes, err) < 0)
		return -(int)err->code;
	JACO_VIEW_FOREACH(&view, "/operation/", entry) {
		const struct wire_operation *record = entry->msg;

		if (!jaco_str_eq(jaco_operation_type(record)->command, command) ||
		    !operation_matches(record, record->kind, deployment, part) ||
		    record->dismissed ||
		    (record->switched && record->phase != JACO_PHASE_FAILED))
			continue;
		operation_copy(cli, entry, JACO_ARENA_APPEND(&cli->arena, found, n));
	}
	for (size_t i = 0; i < n; i++) {
		struct wire_operation_ref req = {.deployment = found[i].deployment,
						 .id = found[i].id};

		if (operation_call(cli, &wire_raftd_operation_cancel, &req, NULL, err) < 0)
			return -(int)err->code;
		out_say(cli, "%s/%s: the %s %s", found[i].deployment, found[i].part,
			operation_kind(found[i].kind),
			found[i].phase == JACO_PHASE_FAILED
				? "had failed, and is no longer reported"
				: "is cancelled, and the data is unchanged");
	}
	return n ? 0
		 : jaco_err_set(err, JACO_PATH_NOT_FOUND, "no %s of %s is running or has failed",
				operation_kind(kind), ref ? ref : "any data");
}
