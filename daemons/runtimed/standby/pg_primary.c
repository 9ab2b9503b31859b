/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/pg_primary.h"

#include <string.h>

#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/standby/db_helper.h"
#include "daemons/runtimed/standby/db_primary.h"
#include "daemons/runtimed/standby/db_script.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

struct pg_primary {
	struct standby *standby;
	char name[DB_NAME_BYTES];

	/* a promotion that needs the last changes */
	uint64_t promotion;
	struct db_helper helper;
	struct db_script measuring;

	/* a retired record, while no server runs on the data */
	struct engine_call *call;
	struct copier *copier;
	struct backoff backoff;
	bool is_released;
};

static struct pg_primary *pg_primary_get(struct standby *standby)
{
	struct pg_primary *primary = standby->state;

	if (primary)
		return primary;
	primary = jaco_alloc(sizeof(*primary));
	primary->standby = primary->helper.standby = standby;
	primary->helper.has_original = true;
	db_script_name(standby->record, primary->name);
	standby->state = primary;
	return primary;
}

/* --- a promotion --- */

static void pg_primary_on_measure_line(void *ctx, bool is_stderr, const char *line)
{
	struct pg_primary *primary = ctx;
	struct db_stop *stop = db_primary_get_stop(primary->standby);

	if (!is_stderr && strspn(line, "0123456789ABCDEF/ ") == strlen(line))
		(void)jaco_str_copy(stop->last, sizeof(stop->last), line);
}

static void pg_primary_on_measured(void *ctx, const struct jaco_err *err)
{
	struct pg_primary *primary = ctx;
	struct db_stop *stop = db_primary_get_stop(primary->standby);

	if (err || !stop->last[0])
		(void)jaco_str_copy(stop->refusal, sizeof(stop->refusal),
				    err ? err->text : "its control file is not valid");
	stop->promotion = primary->promotion;
	db_helper_stop(&primary->helper);
}

static void pg_primary_forget_promotion(struct pg_primary *primary)
{
	db_script_stop(&primary->measuring);
	db_helper_stop(&primary->helper);
	primary->helper.backoff = BACKOFF_INIT;
	primary->promotion = 0;
	*db_primary_get_stop(primary->standby) = (struct db_stop){.promotion = 0};
}

/* A server that shuts down sends all its WAL to a connected standby.  Unless its commits have
 * waited, the standby must prove that it was connected: find the last commit for it. */
static void pg_primary_hand_over(struct pg_primary *primary)
{
	const struct standby *standby = primary->standby;
	const struct wire_operation *promotion = standby->promotion;
	struct db_stop *stop = db_primary_get_stop(primary->standby);
	const char *container;

	if (!promotion || promotion->abandons || promotion->id != primary->promotion)
		pg_primary_forget_promotion(primary);
	if (!promotion || promotion->abandons)
		return;
	primary->promotion = promotion->id;
	if (stop->promotion || primary->measuring.attach ||
	    operation_has_writers(standby->rt, promotion))
		return;
	if (standby->record->synchronous && standby->report.stalled != standby->record->round) {
		stop->promotion = primary->promotion;
		return;
	}
	container = db_helper_keep(&primary->helper, false);
	if (container)
		db_script_begin(
			&primary->measuring, standby->rt->engine,
			&(struct db_script_spec){.text = db_script_pg_follower_sh,
						 .container = container,
						 .action = "measure",
						 .mounts = db_helper_mount(&primary->helper),
						 .name = primary->name,
						 .on_line = pg_primary_on_measure_line,
						 .on_end = pg_primary_on_measured,
						 .ctx = primary});
	else if (primary->helper.backoff.count >= DB_FAILURES_MAX)
		pg_primary_on_measured(primary, &(struct jaco_err){.text = "no container starts"});
}

void pg_primary_serve(struct standby *standby)
{
	db_primary_serve(standby);
	pg_primary_hand_over(pg_primary_get(standby));
}

/* --- a retired record --- */

static void pg_primary_on_released(void *ctx, const struct jaco_err *err)
{
	struct pg_primary *primary = ctx;
	struct standby *standby = primary->standby;

	copier_end(primary->copier);
	primary->copier = NULL;
	primary->is_released = !err || err->code == JACO_PATH_NOT_FOUND;
	(void)jaco_str_copy(standby->problem, sizeof(standby->problem),
			    primary->is_released ? "" : err->text);
	backoff_fail(&primary->backoff, runtimed_now(standby->rt), BACKOFF_RESTART_MAX_MS);
	standby_changed(standby);
}

static void pg_primary_on_copier_output(void *ctx, const void *data, size_t n)
{
	pg_primary_on_released(ctx, NULL);
}

/* The parent of a directory is mounted, since the engine would create a missing one. */
static void pg_primary_release(void *ctx, const struct jaco_err *err)
{
	static const struct copier_ops ops = {.on_output = pg_primary_on_copier_output,
					      .on_failure = pg_primary_on_released};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct pg_primary *primary = ctx;
	const struct wire_standby *record = primary->standby->record;
	const char *place = record->volumes.v[0].from;
	const char *slash = strrchr(place, '/');
	struct copier_spec spec = {.task = "release", .volumes = &place, .n_volumes = 1};

	primary->call = NULL;
	if (err) {
		pg_primary_on_released(primary, err);
		return;
	}
	jaco_strings_add(&arena, &spec.args, slash ? slash + 1 : ".");
	jaco_strings_add(&arena, &spec.args, primary->name);
	if (slash)
		place = jaco_arena_strndup(&arena, place, (size_t)(slash + 1 - place));
	spec.has_host_users = copier_needs_host_users(primary->standby->rt, record->deployment,
						      record->volumes.v, record->volumes.n);
	primary->copier = copier_begin(primary->standby->rt, &spec, &ops, primary);
}

/* Stopped data may be started outside JACO next, so its files are changed. */
bool pg_primary_retire(struct standby *standby)
{
	struct pg_primary *primary = pg_primary_get(standby);
	const struct slot *slot = db_primary_find_slot(standby);
	struct runtimed *rt = standby->rt;

	pg_primary_forget_promotion(primary);
	db_primary_end(standby);
	if (primary->is_released || standby->record->volumes.n == 0)
		return true;
	if (primary->call || primary->copier || db_helper_has_leftovers(standby))
		return false;
	if (slot)
		return db_primary_retire(standby);
	if (!backoff_is_due(&primary->backoff, runtimed_now(rt)))
		return false;
	if (standby->record->volumes.v[0].from[0] == '/')
		pg_primary_release(primary, NULL);
	else
		primary->call = engine_volume_find(rt->engine, standby->record->volumes.v[0].from,
						   pg_primary_release, primary);
	return false;
}

void pg_primary_end(struct standby *standby)
{
	struct pg_primary *primary = standby->state;

	if (!primary)
		return;
	pg_primary_forget_promotion(primary);
	db_primary_end(standby);
	engine_cancel(primary->call);
	copier_end(primary->copier);
	jaco_free(primary);
}
