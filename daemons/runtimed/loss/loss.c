/* SPDX-License-Identifier: Apache-2.0
 *
 * loss.c - does the work that follows an operation which may have lost writes.
 *
 * After a takeover, the old node compares its copy with the data in use, and removes it if there is
 * no difference.  After a restore, its node records the restore in the storage.  The results go to
 * the operation's record, so nothing is stored here, and every task may be repeated. */
#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/loss/comparison.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/directories.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/former.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"

#define WAIT_MS         500
#define REPORT_MS       10000
#define RECORD_RETRY_MS 600000
#define COPY_RETRY_MS   21600000 /* each attempt may read all the data */
#define NAMES_MAX       3        /* see difference in state.def */
#define NAME_BYTES      100

LIST_HEAD(losses, loss);

enum loss_task { LOSS_NONE, LOSS_COMPARE, LOSS_REMOVE, LOSS_RECORD };

struct loss {
	struct jaco_life life;
	LIST_ENTRY(loss) link;
	struct runtimed *rt;
	struct jaco_arena arena;
	const struct wire_operation *record; /* a copy */
	enum loss_task task;
	bool is_wanted, is_running;
	bool is_done; /* it is reported until the record shows that */
	struct backoff backoff;
	struct jaco_timer wake;
	struct jaco_pending *rpc;

	struct comparison comparison;
	struct wire_difference found;
	const char *names[NAMES_MAX];

	size_t n_removed; /* steps: the two for the directories, then one for each volume */
	struct copier *copier;
	struct engine_call *call;

	struct once *restic;
	char words[LAST_OUTPUT_BYTES];
};

static void loss_stop(struct loss *loss)
{
	comparison_end(&loss->comparison);
	copier_end(loss->copier);
	engine_cancel(loss->call);
	once_end(loss->restic);
	jaco_client_cancel(loss->rpc);
	loss->copier = NULL;
	loss->call = NULL;
	loss->restic = NULL;
	loss->rpc = NULL;
	loss->is_running = false;
}

static void loss_on_reported(void *ctx, const void *reply, const struct jaco_err *err)
{
	((struct loss *)ctx)->rpc = NULL;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot update the record of a loss", err);
}

/* End the attempt, and report it.  @problem is NULL on success. */
static void loss_finish(struct loss *loss, const char *problem)
{
	struct wire_loss_report report = {.deployment = loss->record->deployment,
					  .id = loss->record->id};
	int64_t now = runtimed_now(loss->rt);
	char text[JACO_TEXT_MAX + 1];

	if (problem) {
		(void)jaco_str_copy(text, sizeof(text), problem);
		last_output_sanitize(text);
		report.problem = text;
	} else {
		report.difference = loss->task == LOSS_COMPARE ? &loss->found : NULL;
		report.removed = loss->task == LOSS_REMOVE;
		report.recorded = loss->task == LOSS_RECORD;
	}
	loss_stop(loss);
	loss->is_done = !problem;
	loss->rpc = jaco_client_call(&loss->rt->daemon->raftd, &wire_raftd_loss_report, &report,
				     REPORT_MS, loss_on_reported, loss);
	backoff_fail(&loss->backoff, now,
		     loss->task == LOSS_RECORD ? RECORD_RETRY_MS : COPY_RETRY_MS);
	jaco_timer_arm(&loss->wake, problem ? loss->backoff.next_ms - now : REPORT_MS);
}

static void loss_on_failure(void *ctx, const struct jaco_err *err)
{
	loss_finish(ctx, err->text);
}

/* --- comparing --- */

static bool loss_read_count(char **rest, uint64_t *out)
{
	return *rest && jaco_str_to_u64(strsep(rest, " "), INT64_MAX, out);
}

static void loss_on_compared(void *ctx, char *rest)
{
	struct loss *loss = ctx;
	struct wire_difference *found = &loss->found;
	const char *word = strsep(&rest, " ");

	if (jaco_str_eq(word, "name") && rest && found->names.n < NAMES_MAX) {
		char *name = jaco_arena_printf(&loss->arena, "%.*s", NAME_BYTES, rest);

		last_output_sanitize(name);
		loss->names[found->names.n++] = name;
	} else if (jaco_str_eq(word, "compared") && loss_read_count(&rest, &found->missing) &&
		   loss_read_count(&rest, &found->changed) &&
		   loss_read_count(&rest, &found->deleted)) {
		loss_finish(loss, NULL);
	} else {
		loss_finish(loss, "jaco-copy printed an unexpected line");
	}
}

static void loss_compare(struct loss *loss)
{
	static const struct copier_ops ops = {.on_line = loss_on_compared,
					      .on_failure = loss_on_failure};
	const char *node = former_find_successor(loss->rt, loss->record);

	loss->found = (struct wire_difference){.names.v = loss->names};
	if (!node)
		loss_finish(loss, "no reachable node has the data in use");
	else
		comparison_begin(&loss->comparison, loss->rt, loss->record, node, &ops, loss);
}

/* --- removing --- */

static void loss_remove_next(struct loss *loss);

static void loss_on_directories(void *ctx, char *line)
{
	struct loss *loss = ctx;

	copier_end(loss->copier);
	loss->copier = NULL;
	loss_remove_next(loss);
}

static void loss_on_removed(void *ctx, const struct jaco_err *err)
{
	struct loss *loss = ctx;

	loss->call = NULL;
	if (err)
		loss_finish(loss, err->text);
	else
		loss_remove_next(loss);
}

/* "demote" leaves a directory alone that another node may share. */
static void loss_remove_next(struct loss *loss)
{
	static const struct copier_ops ops = {.on_line = loss_on_directories,
					      .on_failure = loss_on_failure};
	static const char *const tasks[] = {"demote", "discard"};
	const struct wire_operation *record = loss->record;
	size_t index;

	while (loss->n_removed < JACO_ARRAY_SIZE(tasks)) {
		loss->copier =
			directories_begin(loss->rt, record, tasks[loss->n_removed++], &ops, loss);
		if (loss->copier)
			return;
	}
	index = loss->n_removed++ - JACO_ARRAY_SIZE(tasks);
	if (index < record->volumes.n && *record->volumes.v[index].from != '/') {
		loss->call = engine_volume_remove(loss->rt->engine, record->volumes.v[index].from,
						  loss_on_removed, loss);
		return;
	}
	jaco_log_info("removed an old copy without a difference",
		      KV_STR(deployment, record->deployment), KV_STR(service, record->part));
	volumes_refresh(loss->rt);
	loss_finish(loss, NULL);
}

/* It is the only second copy until the next standby is complete.  A retained container would
 * keep the engine from removing it. */
static bool loss_may_remove(const struct runtimed *rt, const struct wire_deployment *deployment,
			    const struct wire_operation *takeover)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_standby *next =
		jaco_standby_find(rt->view, deployment, takeover->part).record;

	return jaco_former_is_redundant(rt->view, takeover, &arena) && next && next->complete &&
	       !retained_find(rt, takeover->deployment, 0);
}

/* A helper of the comparison may still have the volumes. */
static bool loss_has_helper(const struct loss *loss)
{
	for (size_t i = 0; i < loss->record->volumes.n; i++)
		if (copier_has_volume(loss->rt, loss->record->volumes.v[i].from))
			return true;
	return false;
}

/* --- recording a restore --- */

static void loss_on_restic_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	if (is_stderr)
		quote_add(((struct loss *)ctx)->rt, NULL, ((struct loss *)ctx)->words, data, n);
}

static void loss_on_restic_end(void *ctx, int status, const struct jaco_err *err)
{
	struct loss *loss = ctx;

	loss->restic = NULL;
	if (err || status == 0)
		loss_finish(loss, err ? err->text : NULL);
	else
		loss_finish(loss, *loss->words ? loss->words : "the storage did not respond");
}

static void loss_record(struct loss *loss)
{
	static const struct engine_attach_ops ops = {.on_output = loss_on_restic_output,
						     .on_end = loss_on_restic_end};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_operation *record = loss->record;
	const struct slot *job = once_find_service(
		loss->rt, record->deployment,
		jaco_arena_printf(&arena, JACO_BACKUP_JOB "%s", record->part), &arena);
	const char *words[] = {
		"restored", jaco_arena_printf(&arena, "%s/%s", record->deployment, record->part),
		jaco_arena_printf(&arena, "%" PRIu64 ":%" PRIu64 ":%s", record->rewound, record->at,
				  record->snapshot ? record->snapshot : "")};
	struct jaco_strings argv = {.items = words, .n = JACO_ARRAY_SIZE(words)}, env = {.n = 0};

	loss->words[0] = '\0';
	if (job)
		loss->restic =
			once_begin(job, &(struct engine_attach_spec){.command = &argv, .env = &env},
				   &ops, loss);
	else /* it is no longer backed up */
		loss_finish(loss, NULL);
}

/* --- following the records --- */

static enum loss_task loss_choose_task(const struct runtimed *rt,
				       const struct wire_operation *record)
{
	const struct wire_deployment *deployment;
	struct jaco_err ignored = JACO_ERR_INIT;

	if (!record->rewound || !rt->is_engine_up || rt->is_evicted ||
	    !jaco_str_eq(record->abandons ? record->from_node : record->node, rt->daemon->host))
		return LOSS_NONE;
	deployment = jaco_keys_find_deployment(rt->view, record->deployment);
	if (!deployment || deployment->deleting || deployment->created != record->created)
		return LOSS_NONE;
	if (!record->abandons)
		return record->unrecorded ? LOSS_RECORD : LOSS_NONE;
	if (record->difference ? !loss_may_remove(rt, deployment, record)
			       : !jaco_former_is_comparable(rt->view, record))
		return LOSS_NONE;
	if (former_check(rt, record, &ignored) < 0)
		return LOSS_NONE;
	return record->difference ? LOSS_REMOVE : LOSS_COMPARE;
}

static void loss_on_wake(struct jaco_timer *timer, void *ctx)
{
	runtimed_poke(((struct loss *)ctx)->rt);
}

static void loss_on_over(struct jaco_life *life)
{
	struct loss *loss = JACO_CONTAINER_OF(life, struct loss, life);

	jaco_arena_fini(&loss->arena);
	jaco_free(loss);
}

static struct loss *loss_get(struct runtimed *rt, const struct jaco_view_entry *entry,
			     enum loss_task task)
{
	struct loss *loss;

	LIST_FOREACH(loss, rt->parts.loss, link)
		if (loss->record->id == ((const struct wire_operation *)entry->msg)->id &&
		    loss->task == task)
			return loss;
	loss = jaco_alloc(sizeof(*loss));
	loss->rt = rt;
	loss->task = task;
	loss->record = jaco_view_copy(entry, &loss->arena);
	jaco_life_begin(&loss->life, rt->loop, loss_on_over);
	jaco_life_timer(&loss->life, &loss->wake, loss_on_wake, loss);
	LIST_INSERT_HEAD(rt->parts.loss, loss, link);
	return loss;
}

static void loss_end(struct loss *loss)
{
	loss_stop(loss);
	LIST_REMOVE(loss, link);
	jaco_life_end(&loss->life);
}

/* A restore is reported only after the database that it replaces has saved its log and stopped.
 * Comparisons take turns, since a node that returns may have many. */
static bool loss_must_wait(const struct loss *loss, const struct wire_operation *now)
{
	const struct loss *other;

	if (loss->task == LOSS_RECORD)
		return now->source == JACO_SOURCE_DUMP && now->phase == JACO_PHASE_WATCH &&
		       !jaco_operation_is_directory(now) && operation_has_writers(loss->rt, now);
	LIST_FOREACH(other, loss->rt->parts.loss, link)
		if (other->is_running && other->task == loss->task)
			return true;
	return loss->task == LOSS_REMOVE && loss_has_helper(loss);
}

static void loss_step(struct loss *loss, const struct wire_operation *now)
{
	struct jaco_err err = JACO_ERR_INIT;

	loss->is_wanted = true;
	if (loss->restic && once_is_stuck(loss->restic, &err))
		loss_finish(loss, err.text);
	if (loss->is_running || loss->wake.is_armed)
		return;
	if (!loss->is_done && loss_must_wait(loss, now)) {
		jaco_timer_arm(&loss->wake, WAIT_MS);
		return;
	}
	loss->is_running = true;
	loss->n_removed = 0;
	if (loss->is_done)
		loss_finish(loss, NULL);
	else if (loss->task == LOSS_COMPARE)
		loss_compare(loss);
	else if (loss->task == LOSS_REMOVE)
		loss_remove_next(loss);
	else
		loss_record(loss);
}

static void loss_sweep(struct runtimed *rt, struct pass *pass)
{
	const struct jaco_view_entry *entry;

	if (!rt->view->is_current)
		return;
	JACO_VIEW_FOREACH(rt->view, "/operation/", entry) {
		enum loss_task task = loss_choose_task(rt, entry->msg);

		if (task != LOSS_NONE)
			loss_step(loss_get(rt, entry, task), entry->msg);
	}
	for (struct loss *one = LIST_FIRST(rt->parts.loss), *next; one; one = next) {
		next = LIST_NEXT(one, link);
		if (!one->is_wanted && !one->call) /* a removal makes its own copy incomplete */
			loss_end(one);
		one->is_wanted = false;
	}
}

static void loss_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	while (!LIST_EMPTY(rt->parts.loss))
		loss_end(LIST_FIRST(rt->parts.loss));
}

const struct part loss_part = {
	.size = sizeof(struct losses), .sweep = loss_sweep, .stop = loss_stop_all};
