/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/pg_cleanup.h"

#include "daemons/runtimed/fence/data.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/standby/pg_script.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/recipe/recipe.h"

#define PAUSE_MAX_MS 60000

LIST_HEAD(pg_cleanups, pg_cleanup);

/* One run of a container. */
struct pg_cleanup {
	LIST_ENTRY(pg_cleanup) entry;
	struct runtimed *rt;
	char container[ENGINE_ID_BYTES];
	int64_t up_since_ms;
	char kept[PG_NAME_BYTES]; /* the standby that stays; "": none */
	bool keeps_log;           /* it has point_in_time */
	struct pg_script script;
	struct backoff backoff;
	struct jaco_timer retry;
	bool is_done;
	char problem[JACO_ERR_TEXT_MAX];
};

static void pg_cleanup_free(struct pg_cleanup *cleanup)
{
	pg_script_stop(&cleanup->script);
	jaco_timer_fini(&cleanup->retry);
	LIST_REMOVE(cleanup, entry);
	jaco_free(cleanup);
}

static void pg_cleanup_on_retry(struct jaco_timer *timer, void *ctx)
{
	const struct pg_cleanup *cleanup = ctx;
	struct slot *slot = slot_find_container(cleanup->rt, cleanup->container);

	if (slot)
		slot_poke(slot);
}

static void pg_cleanup_on_end(void *ctx, const struct jaco_err *err)
{
	struct pg_cleanup *cleanup = ctx;

	cleanup->is_done = !err;
	/* the first failure is often a container that has just stopped */
	(void)jaco_str_copy(cleanup->problem, sizeof(cleanup->problem),
			    err && cleanup->backoff.count > 0 ? err->text : "");
	if (err)
		backoff_fail(&cleanup->backoff, runtimed_now(cleanup->rt), PAUSE_MAX_MS);
	jaco_timer_arm(&cleanup->retry, err ? cleanup->backoff.wait_ms + 1 : 0);
}

static struct pg_cleanup *pg_cleanup_find(const struct slot *slot)
{
	struct pg_cleanup *cleanup;

	LIST_FOREACH(cleanup, slot->rt->parts.pg_cleanup, entry)
		if (jaco_str_eq(cleanup->container, slot->c.id) &&
		    cleanup->up_since_ms == slot->up_since_ms)
			return cleanup;
	return NULL;
}

static struct pg_cleanup *pg_cleanup_new(const struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	struct pg_cleanup *cleanup = jaco_alloc(sizeof(*cleanup));

	for (struct pg_cleanup *old = LIST_FIRST(rt->parts.pg_cleanup), *next; old; old = next) {
		const struct slot *owner = slot_find_container(rt, old->container);

		next = LIST_NEXT(old, entry);
		if (!owner || owner == slot)
			pg_cleanup_free(old);
	}
	cleanup->rt = rt;
	cleanup->up_since_ms = slot->up_since_ms;
	(void)jaco_str_copy(cleanup->container, sizeof(cleanup->container), slot->c.id);
	jaco_timer_init(rt->loop, &cleanup->retry, pg_cleanup_on_retry, cleanup);
	LIST_INSERT_HEAD(rt->parts.pg_cleanup, cleanup, entry);
	return cleanup;
}

/* The name of the standby that the data of @slot has now; "": none. */
static void pg_cleanup_find_kept(const struct slot *slot, char out[static PG_NAME_BYTES])
{
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	out[0] = '\0';
	(void)jaco_str_format(prefix, sizeof(prefix), "/standby/%s/", slot->deployment);
	JACO_VIEW_FOREACH(slot->rt->view, prefix, entry) {
		const struct wire_standby *record = entry->msg;

		if (record->kind == JACO_STANDBY_POSTGRES && !record->retired &&
		    jaco_str_eq(record->from_node, slot->rt->daemon->host) &&
		    pg_script_find_mount(slot->service, record))
			pg_script_name(record, out);
	}
}

/* A promotion deletes the record in the transaction that moves the data, so one view shows both or
 * neither.  A view from before the record is ruled out by stale_set(). */
static bool pg_cleanup_has_current_data(const struct slot *slot)
{
	const struct runtimed *rt = slot->rt;

	return rt->view->is_current && !rt->is_evicted && slot->intent == PLAN_RUN &&
	       !stale_blocks(slot) && !data_is_in_use(slot) && !operation_blocks(slot);
}

/* Only type: under backup: identifies an unknown image, and it may go with point_in_time. */
static bool pg_cleanup_is_postgres(const struct slot *slot)
{
	const struct jaco_backup *backup;
	const struct jaco_recipe *recipe;

	if (!slot->service || !slot->service->is_stateful || slot->service->job || slot->is_once ||
	    !slot->has_container || slot->c.state != ENGINE_RUNNING || !slot->c.is_inspected)
		return false;
	recipe = jaco_recipe_find(slot->service);
	backup = once_find_backup(slot->rt, slot->deployment, slot->service_name);
	return (recipe && jaco_str_eq(recipe->type, "postgres")) ||
	       (backup && jaco_str_eq(backup->recipe, "postgres")) || pg_cleanup_find(slot);
}

static void pg_cleanup_begin(struct pg_cleanup *cleanup, const struct slot *slot)
{
	jaco_auto(jaco_buf) struct jaco_buf mounts = JACO_BUF_INIT;

	for (size_t i = 0; i < slot->service->n_mounts; i++)
		if (jaco_mounts_role(slot->service, &slot->service->mounts[i]) == JACO_MOUNTS_DATA)
			jaco_buf_printf(&mounts, "%s%s", mounts.n ? "\n" : "",
					slot->service->mounts[i].target);
	cleanup->is_done = mounts.n == 0;
	if (!cleanup->is_done)
		pg_script_begin(
			&cleanup->script, slot->rt->engine,
			&(struct pg_script_spec){.is_primary = true,
						 .container = slot->c.id,
						 .action = "clean",
						 .mounts = mounts.data,
						 .name = cleanup->kept,
						 .argument = cleanup->keeps_log ? "log" : NULL,
						 .on_end = pg_cleanup_on_end,
						 .ctx = cleanup});
}

void pg_cleanup_check(struct slot *slot)
{
	const struct jaco_backup *backup;
	struct pg_cleanup *cleanup;
	char kept[PG_NAME_BYTES];

	if (!pg_cleanup_is_postgres(slot))
		return;
	cleanup = pg_cleanup_find(slot);
	if (!cleanup)
		cleanup = pg_cleanup_new(slot);
	if (cleanup->script.attach) /* it cannot be killed, and must not meet the next standby */
		return;
	pg_cleanup_find_kept(slot, kept);
	backup = once_find_backup(slot->rt, slot->deployment, slot->service_name);
	if (!jaco_str_eq(kept, cleanup->kept) || cleanup->keeps_log != (backup && backup->log_ms)) {
		cleanup->keeps_log = backup && backup->log_ms;
		(void)jaco_str_copy(cleanup->kept, sizeof(cleanup->kept), kept);
		cleanup->is_done = false;
		cleanup->backoff = BACKOFF_INIT;
	}
	if (cleanup->is_done || !backoff_is_due(&cleanup->backoff, runtimed_now(slot->rt)))
		return;
	if (slot->rt->is_engine_up && pg_cleanup_has_current_data(slot))
		pg_cleanup_begin(cleanup, slot);
	else
		jaco_timer_arm(&cleanup->retry, BACKOFF_FIRST_MS);
}

bool pg_cleanup_is_done(const struct slot *slot, const char **out_problem)
{
	const struct pg_cleanup *cleanup = pg_cleanup_find(slot);
	char kept[PG_NAME_BYTES];

	*out_problem = cleanup ? cleanup->problem : "";
	pg_cleanup_find_kept(slot, kept);
	return cleanup && cleanup->is_done && jaco_str_eq(kept, cleanup->kept);
}

static void pg_cleanup_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	for (struct pg_cleanup *one = LIST_FIRST(rt->parts.pg_cleanup), *next; one; one = next) {
		next = LIST_NEXT(one, entry);
		pg_cleanup_free(one);
	}
}

const struct part pg_cleanup_part = {
	.size = sizeof(struct pg_cleanups), .check = pg_cleanup_check, .stop = pg_cleanup_stop_all};
