/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_cleanup.h"

#include "daemons/runtimed/fence/data.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/standby/db_script.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/standby_kind.h"

#define PAUSE_MAX_MS 60000
#define REPEAT_MS    60000 /* for a binary log that nothing else limits */

LIST_HEAD(db_cleanups, db_cleanup);

/* One run of a container. */
struct db_cleanup {
	LIST_ENTRY(db_cleanup) entry;
	struct runtimed *rt;
	char container[ENGINE_ID_BYTES];
	int64_t up_since_ms;
	char kept[DB_NAME_BYTES]; /* the standby that stays; "": none */
	bool keeps_log;           /* it has point_in_time */
	struct db_script script;
	struct backoff backoff;
	struct jaco_timer retry;
	bool is_done;
	int64_t begun_ms;
	char problem[JACO_ERR_TEXT_MAX];
};

static void db_cleanup_free(struct db_cleanup *cleanup)
{
	db_script_stop(&cleanup->script);
	jaco_timer_fini(&cleanup->retry);
	LIST_REMOVE(cleanup, entry);
	jaco_free(cleanup);
}

static void db_cleanup_on_retry(struct jaco_timer *timer, void *ctx)
{
	const struct db_cleanup *cleanup = ctx;
	struct slot *slot = slot_find_container(cleanup->rt, cleanup->container);

	if (slot)
		slot_poke(slot);
}

static void db_cleanup_on_end(void *ctx, const struct jaco_err *err)
{
	struct db_cleanup *cleanup = ctx;

	cleanup->is_done = !err;
	/* the first failure is often a container that has just stopped */
	(void)jaco_str_copy(cleanup->problem, sizeof(cleanup->problem),
			    err && cleanup->backoff.count > 0 ? err->text : "");
	if (err)
		backoff_fail(&cleanup->backoff, runtimed_now(cleanup->rt), PAUSE_MAX_MS);
	jaco_timer_arm(&cleanup->retry, err ? cleanup->backoff.wait_ms + 1 : 0);
}

static struct db_cleanup *db_cleanup_find(const struct slot *slot)
{
	struct db_cleanup *cleanup;

	LIST_FOREACH(cleanup, slot->rt->parts.db_cleanup, entry)
		if (jaco_str_eq(cleanup->container, slot->c.id) &&
		    cleanup->up_since_ms == slot->up_since_ms)
			return cleanup;
	return NULL;
}

static struct db_cleanup *db_cleanup_new(const struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	struct db_cleanup *cleanup = jaco_alloc(sizeof(*cleanup));

	for (struct db_cleanup *old = LIST_FIRST(rt->parts.db_cleanup), *next; old; old = next) {
		const struct slot *owner = slot_find_container(rt, old->container);

		next = LIST_NEXT(old, entry);
		if (!owner || owner == slot)
			db_cleanup_free(old);
	}
	cleanup->rt = rt;
	cleanup->up_since_ms = slot->up_since_ms;
	(void)jaco_str_copy(cleanup->container, sizeof(cleanup->container), slot->c.id);
	jaco_timer_init(rt->loop, &cleanup->retry, db_cleanup_on_retry, cleanup);
	LIST_INSERT_HEAD(rt->parts.db_cleanup, cleanup, entry);
	return cleanup;
}

/* The name of the standby that the data of @slot has now; "": none. */
static void db_cleanup_find_kept(const struct slot *slot, char out[static DB_NAME_BYTES])
{
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	out[0] = '\0';
	(void)jaco_str_format(prefix, sizeof(prefix), "/standby/%s/", slot->deployment);
	JACO_VIEW_FOREACH(slot->rt->view, prefix, entry) {
		const struct wire_standby *record = entry->msg;

		if (JACO_STANDBY_WAITS(record) && !record->retired &&
		    jaco_str_eq(record->from_node, slot->rt->daemon->host) &&
		    db_script_find_mount(slot->service, record))
			db_script_name(record, out);
	}
}

/* A promotion deletes the record in the transaction that moves the data, so one view shows both or
 * neither.  A view from before the record is ruled out by stale_set(). */
static bool db_cleanup_has_current_data(const struct slot *slot)
{
	const struct runtimed *rt = slot->rt;

	return rt->view->is_current && !rt->is_evicted && slot->intent == PLAN_RUN &&
	       !stale_blocks(slot) && !data_is_in_use(slot) && !operation_blocks(slot);
}

/* Only type: under backup: identifies an unknown image, and it may go with point_in_time. */
static bool db_cleanup_applies(const struct slot *slot)
{
	const struct jaco_backup *backup;
	const struct jaco_recipe *recipe;

	if (!slot->service || !slot->service->is_stateful || slot->service->job || slot->is_once ||
	    !slot->has_container || slot->c.state != ENGINE_RUNNING || !slot->c.is_inspected)
		return false;
	if (slot->service->has_binary_log)
		return true;
	recipe = jaco_recipe_find(slot->service);
	backup = once_find_backup(slot->rt, slot->deployment, slot->service_name);
	return (recipe && jaco_str_eq(recipe->type, "postgres")) ||
	       (backup && jaco_str_eq(backup->recipe, "postgres")) || db_cleanup_find(slot);
}

static void db_cleanup_begin(struct db_cleanup *cleanup, const struct slot *slot)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf mounts = JACO_BUF_INIT;

	for (size_t i = 0; i < slot->service->n_mounts; i++)
		if (jaco_mounts_role(slot->service, &slot->service->mounts[i]) == JACO_MOUNTS_DATA)
			jaco_buf_printf(&mounts, "%s%s", mounts.n ? "\n" : "",
					slot->service->mounts[i].target);
	cleanup->is_done = mounts.n == 0;
	cleanup->begun_ms = runtimed_now(slot->rt);
	if (!cleanup->is_done)
		db_script_begin(&cleanup->script, slot->rt->engine,
				&(struct db_script_spec){
					.text = db_script_for_primary(slot->service, &arena),
					.container = slot->c.id,
					.action = "clean",
					.mounts = mounts.data,
					.name = cleanup->kept,
					.argument = cleanup->keeps_log ? "log" : NULL,
					.on_end = db_cleanup_on_end,
					.ctx = cleanup});
}

void db_cleanup_check(struct slot *slot)
{
	const struct jaco_backup *backup;
	struct db_cleanup *cleanup;
	char kept[DB_NAME_BYTES];

	if (!db_cleanup_applies(slot))
		return;
	cleanup = db_cleanup_find(slot);
	if (!cleanup)
		cleanup = db_cleanup_new(slot);
	if (cleanup->script.attach) /* it cannot be killed, and must not meet the next standby */
		return;
	db_cleanup_find_kept(slot, kept);
	backup = once_find_backup(slot->rt, slot->deployment, slot->service_name);
	if (!jaco_str_eq(kept, cleanup->kept) || cleanup->keeps_log != (backup && backup->log_ms)) {
		cleanup->keeps_log = backup && backup->log_ms;
		(void)jaco_str_copy(cleanup->kept, sizeof(cleanup->kept), kept);
		cleanup->is_done = false;
		cleanup->backoff = BACKOFF_INIT;
	}
	if (cleanup->is_done && slot->service->has_binary_log && !cleanup->keeps_log && !kept[0]) {
		int64_t left_ms = cleanup->begun_ms + REPEAT_MS - runtimed_now(slot->rt);

		cleanup->is_done = left_ms > 0;
		jaco_timer_arm(&cleanup->retry, JACO_MAX(left_ms, 0) + 1);
	}
	if (cleanup->is_done || !backoff_is_due(&cleanup->backoff, runtimed_now(slot->rt)))
		return;
	if (slot->rt->is_engine_up && db_cleanup_has_current_data(slot))
		db_cleanup_begin(cleanup, slot);
	else
		jaco_timer_arm(&cleanup->retry, BACKOFF_FIRST_MS);
}

bool db_cleanup_is_done(const struct slot *slot, const char **out_problem)
{
	const struct db_cleanup *cleanup = db_cleanup_find(slot);
	char kept[DB_NAME_BYTES];

	*out_problem = cleanup ? cleanup->problem : "";
	db_cleanup_find_kept(slot, kept);
	return cleanup && cleanup->is_done && jaco_str_eq(kept, cleanup->kept);
}

static void db_cleanup_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	for (struct db_cleanup *one = LIST_FIRST(rt->parts.db_cleanup), *next; one; one = next) {
		next = LIST_NEXT(one, entry);
		db_cleanup_free(one);
	}
}

const struct part db_cleanup_part = {
	.size = sizeof(struct db_cleanups), .check = db_cleanup_check, .stop = db_cleanup_stop_all};
