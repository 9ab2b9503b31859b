/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.c - does this node's share of standbys, and publishes their state.
 *
 * It follows the records that name this node.  It creates and removes the volumes of a copy, gets
 * the images that a promotion will need, and puts promoted directories in place.  A driver
 * (driver.h) does the rest. */
#include <dirent.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/fence/resume.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/image/prefetch.h"
#include "daemons/runtimed/operation/directories.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/standby/copy.h"
#include "daemons/runtimed/standby/postgres.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

#define TOPIC       "standbys"
#define STEP_MS     1000
#define RETRY_MS    2000
#define CHECK_MS    60000 /* between two looks at the volumes, or at the images */
#define REPORTS_MAX 256   /* of the published list */
/* The file that exists once the volumes do.  They are never created twice: a driver could take an
 * empty volume for the copy that it has made. */
#define CREATED "created"

static const struct standby_driver *const drivers[JACO_STANDBY_END] = {
	[JACO_STANDBY_COPY] = &copy_driver,
	[JACO_STANDBY_POSTGRES] = &postgres_driver,
};

/* A standby, with what only the executor needs. */
struct tracked {
	struct standby standby;
	struct jaco_arena arena; /* of standby.record */
	uint64_t revision;       /* of that record */
	const struct standby_driver *driver;
	bool is_wanted;

	/* one task at a time: create, check or remove the volumes; place or discard directories */
	struct engine_call *call;
	struct copier *copier;
	size_t at;      /* the volume that the task has reached */
	int64_t due_ms; /* monotonic: no task starts before */
	char problem[JACO_TEXT_MAX + 1];

	bool is_labelled; /* the volume that is being checked is the cluster's */
	bool has_volumes, is_lost;
	uint64_t checked_for; /* the promotion at whose start they were checked */
	uint64_t exchanging, exchanged;
	bool is_exchanger_waiting; /* @copier has started, and waits for its line */
	bool is_released; /* by the driver, after the record was retired */
	bool is_cleaned;

	int64_t images_due_ms, others_due_ms;
	char images_problem[JACO_TEXT_MAX + 1];
};

static struct tracked *standby_tracked(struct standby *standby)
{
	return JACO_CONTAINER_OF(standby, struct tracked, standby);
}

/* --- tasks --- */

static void standby_stop_task(struct tracked *one)
{
	engine_cancel(one->call);
	one->call = NULL;
	copier_end(one->copier);
	one->copier = NULL;
	one->is_exchanger_waiting = false;
	one->at = 0;
}

static void standby_end_task(void *ctx, const struct jaco_err *err)
{
	struct tracked *one = ctx;

	standby_stop_task(one);
	(void)jaco_str_copy(one->problem, sizeof(one->problem), err ? err->text : "");
	one->due_ms = runtimed_now(one->standby.rt) + (err ? RETRY_MS : CHECK_MS);
	standby_changed(&one->standby);
}

static bool standby_may_start_task(const struct tracked *one)
{
	return !one->call && !one->copier && one->standby.rt->is_engine_up &&
	       runtimed_now(one->standby.rt) >= one->due_ms;
}

/* The volume that the task has reached; NULL after the last one.  Volumes come first. */
static const struct wire_operation_volume *standby_next_volume(const struct tracked *one)
{
	const struct wire_standby *record = one->standby.record;

	return one->at < record->volumes.n && record->volumes.v[one->at].to[0] != '/'
		       ? &record->volumes.v[one->at]
		       : NULL;
}

static void standby_stop_driver(struct tracked *one)
{
	one->driver->end(&one->standby);
	one->standby.state = NULL;
}

/* --- the volumes of a copy --- */

static int standby_note_created(const struct tracked *one, struct jaco_err *err)
{
	char path[PATH_MAX];

	(void)jaco_str_format(path, sizeof(path), "%s/" STANDBY_DIR,
			      one->standby.rt->daemon->state_dir);
	if (jaco_fs_mkdirs(path, 0700, err) < 0 ||
	    jaco_fs_sync_dir(one->standby.rt->daemon->state_dir, err) < 0)
		return jaco_err_pass(err);
	standby_path(&one->standby, CREATED, path);
	return jaco_fs_replace(path, "", 0, 0600, err);
}

static void standby_on_volumes_found(struct tracked *one)
{
	struct jaco_err err = JACO_ERR_INIT;

	one->has_volumes = one->has_volumes || standby_note_created(one, &err) >= 0;
	standby_end_task(one, one->has_volumes ? NULL : &err);
}

static void standby_create_next(void *ctx, const struct jaco_err *err)
{
	struct tracked *one = ctx;
	struct runtimed *rt = one->standby.rt;
	const struct wire_operation_volume *volume = standby_next_volume(one);

	one->call = NULL;
	if (err) {
		standby_end_task(one, err);
	} else if (volume) {
		one->at++;
		one->call = engine_volume_create(
			rt->engine,
			&(struct engine_volume_spec){.name = volume->to,
						     .cluster_id = rt->cluster_id,
						     .deployment = one->standby.record->deployment,
						     .volume = volume->name,
						     .created_ms = jaco_time_wall_ms()},
			standby_create_next, one);
	} else {
		volumes_refresh(rt);
		standby_on_volumes_found(one);
	}
}

/* The previous original, as the promotion that made the record has it. */
static struct wire_operation standby_find_previous(const struct wire_standby *record,
						   struct jaco_arena *arena)
{
	struct wire_operation previous = {
		.deployment = record->deployment, .id = record->reuses, .started = record->started};

	previous.volumes.v =
		jaco_arena_alloc_n(arena, record->volumes.n + 1, sizeof(*previous.volumes.v));
	for (size_t i = 0; i < record->volumes.n; i++) {
		struct wire_operation_volume volume = record->volumes.v[i];

		if (volume.from[0] != '/')
			volume.from = volume.to;
		previous.volumes.v[previous.volumes.n++] = volume;
	}
	return previous;
}

static void standby_on_demoted(void *ctx, const void *data, size_t n)
{
	struct tracked *one = ctx;

	standby_stop_task(one);
	standby_create_next(one, NULL);
}

/* After a takeover, the old primary may still be running.  Creating its volumes changes nothing. */
static void standby_take_previous(struct tracked *one)
{
	static const struct copier_ops ops = {.on_output = standby_on_demoted,
					      .on_failure = standby_end_task};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_operation previous = standby_find_previous(one->standby.record, &arena);
	struct runtimed *rt = one->standby.rt;
	struct jaco_err err = JACO_ERR_INIT;

	if (operation_has_writers(rt, &previous)) {
		(void)jaco_str_copy(one->problem, sizeof(one->problem),
				    "a container still uses the data of the old primary");
	} else if (stale_set(rt, one->revision, &err) < 0) {
		standby_end_task(one, &err);
	} else {
		one->copier = directories_begin(rt, &previous, "demote", &ops, one);
		if (!one->copier)
			standby_create_next(one, NULL);
	}
}

static void standby_lose(struct tracked *one, const char *volume)
{
	struct jaco_err why = JACO_ERR_INIT;

	jaco_err_set(&why, JACO_PATH_NOT_FOUND, "volume %.200s was removed from %s", volume,
		     one->standby.rt->daemon->host);
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "a standby has lost its copy", &why,
			 KV_STR(deployment, one->standby.record->deployment));
	standby_stop_driver(one);
	one->is_lost = true;
	one->standby.report = (struct wire_obs_standby){.checked = true, .broken = true};
	standby_end_task(one, &why);
}

static void standby_on_labels(void *ctx, const char *name, const char *deployment,
			      int64_t created_ms, bool is_preview)
{
	((struct tracked *)ctx)->is_labelled = true;
}

/* A container that mounts a missing volume creates it again, but without labels. */
static void standby_check_next(void *ctx, const struct jaco_err *err)
{
	struct tracked *one = ctx;
	struct runtimed *rt = one->standby.rt;
	const struct wire_operation_volume *volume = standby_next_volume(one);

	one->call = NULL;
	if (err && err->code != JACO_PATH_NOT_FOUND) {
		standby_end_task(one, err);
	} else if (one->at > 0 && !one->is_labelled) {
		standby_lose(one, one->standby.record->volumes.v[one->at - 1].to);
	} else if (volume) {
		one->at++;
		one->is_labelled = false;
		one->call = engine_volume_inspect(rt->engine, rt->cluster_id, volume->to,
						  standby_on_labels, standby_check_next, one);
	} else {
		standby_on_volumes_found(one);
	}
}

/* True if the volumes exist.  They are checked again from time to time, and for each promotion. */
static bool standby_keep_volumes(struct tracked *one)
{
	const struct wire_operation *promotion = one->standby.promotion;
	char path[PATH_MAX];

	if (promotion && one->checked_for != promotion->id) {
		standby_stop_task(one);
		one->checked_for = promotion->id;
		one->has_volumes = false;
		one->due_ms = 0;
	}
	if (promotion && one->exchanging == promotion->id)
		return one->has_volumes; /* the task is the exchange from now on */
	if (!one->is_lost && standby_may_start_task(one)) {
		standby_path(&one->standby, CREATED, path);
		if (one->standby.record->complete || jaco_fs_exists(path))
			standby_check_next(one, NULL);
		else if (one->standby.record->reuses)
			standby_take_previous(one);
		else
			standby_create_next(one, NULL);
	}
	return one->has_volumes && !one->is_lost;
}

/* --- a retired record --- */

static void standby_on_discarded(void *ctx, const void *data, size_t n)
{
	struct tracked *one = ctx;

	one->is_cleaned = true;
	standby_end_task(one, NULL);
}

static void standby_remove_next(void *ctx, const struct jaco_err *err)
{
	static const struct copier_ops ops = {.on_output = standby_on_discarded,
					      .on_failure = standby_end_task};
	struct tracked *one = ctx;
	struct runtimed *rt = one->standby.rt;
	const struct wire_operation_volume *volume = standby_next_volume(one);
	struct wire_operation copy = {.volumes = {.v = one->standby.record->volumes.v,
						  .n = one->standby.record->volumes.n}};

	one->call = NULL;
	if (err) {
		standby_end_task(one, err);
	} else if (volume && copier_has_volume(rt, volume->to)) {
		standby_stop_task(one);
		one->due_ms = runtimed_now(rt) + RETRY_MS;
	} else if (volume) {
		one->at++;
		one->call = engine_volume_remove(rt->engine, volume->to, standby_remove_next, one);
	} else {
		volumes_refresh(rt);
		one->copier = directories_begin(rt, &copy, "discard", &ops, one);
		if (!one->copier)
			standby_on_discarded(one, NULL, 0);
	}
}

static void standby_retire(struct tracked *one)
{
	struct runtimed *rt = one->standby.rt;

	if (!one->is_released) {
		standby_stop_task(one);
		if (!one->driver->retire(&one->standby))
			return;
		standby_stop_driver(one);
		one->standby.report = (struct wire_obs_standby){.checked = false};
		one->standby.problem[0] = one->problem[0] = one->images_problem[0] = '\0';
		one->is_released = rt->parts.standby->is_dirty = true;
		one->is_cleaned = !jaco_str_eq(one->standby.record->node, rt->daemon->host);
		one->due_ms = 0;
	}
	if (!one->is_cleaned && !one->standby.record->outgrown && standby_may_start_task(one))
		standby_remove_next(one, NULL);
}

/* --- a promotion --- */

static void standby_on_exchanged(void *ctx, const void *data, size_t n)
{
	struct jaco_err refusal = JACO_ERR_INIT;
	struct tracked *one = ctx;

	if (n > 0 && memcmp(data, "placed", JACO_MIN(n, strlen("placed"))) != 0) {
		(void)jaco_err_set(&refusal, JACO_CONFLICT, "%.*s", (int)n - 1, (const char *)data);
		one->standby.report.failed = one->exchanging;
	} else {
		one->exchanged = one->exchanging;
	}
	standby_end_task(one, refusal.code ? &refusal : NULL);
}

static void standby_on_exchanger_start(void *ctx)
{
	struct tracked *one = ctx;

	one->is_exchanger_waiting = true;
	standby_changed(&one->standby);
}

/* The helper starts while the writers stop, and changes nothing until phase switch. */
static void standby_exchange(struct tracked *one)
{
	static const struct copier_ops ops = {.on_start = standby_on_exchanger_start,
					      .on_output = standby_on_exchanged,
					      .on_failure = standby_end_task};
	struct wire_operation promotion = *one->standby.promotion;

	if (one->exchanging != promotion.id) {
		standby_stop_task(one);
		one->exchanging = promotion.id;
		one->due_ms = 0;
	}
	if (one->is_exchanger_waiting && promotion.phase == JACO_PHASE_SWITCH) {
		one->is_exchanger_waiting = false;
		copier_write(one->copier, "\n", 1);
	}
	if (one->exchanged == promotion.id || one->standby.report.failed == promotion.id ||
	    !standby_may_start_task(one))
		return;
	promotion.volumes.v = one->standby.record->volumes.v;
	promotion.volumes.n = one->standby.record->volumes.n;
	one->copier = directories_begin(one->standby.rt, &promotion, "promote", &ops, one);
	if (!one->copier && promotion.phase == JACO_PHASE_SWITCH)
		standby_on_exchanged(one, NULL, 0);
}

/* The old node first stores that its writers must not start from an older view. */
static const struct wire_operation *standby_find_promotion(struct tracked *one)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_standby *record = one->standby.record;
	struct runtimed *rt = one->standby.rt;
	const struct jaco_view_entry *entry =
		record->operation
			? jaco_view_entry(rt->view, jaco_operation_key(record->deployment,
								       record->operation, &arena))
			: NULL;
	const struct wire_operation *promotion = entry ? entry->msg : NULL;
	struct jaco_err err = JACO_ERR_INIT;

	one->standby.preparing =
		promotion && promotion->phase == JACO_PHASE_FILL ? promotion->id : 0;
	if (!promotion || !jaco_operation_holds(promotion, record->from_node))
		return NULL;
	if (jaco_str_eq(record->from_node, rt->daemon->host) &&
	    stale_set(rt, entry->revision, &err) < 0) {
		(void)jaco_str_copy(one->problem, sizeof(one->problem), err.text);
		return NULL;
	}
	return promotion;
}

/* After a failover there is no time for a pull, and the old node may have had the only image. */
static void standby_prefetch(struct tracked *one)
{
	const struct wire_standby *record = one->standby.record;
	struct runtimed *rt = one->standby.rt;
	struct wire_operation move = {.deployment = record->deployment,
				      .from_node = record->from_node,
				      .node = record->node};
	const struct wire_service *service;
	struct jaco_err err = JACO_ERR_INIT;
	const char *image;
	int rc;

	if (!rt->is_engine_up || runtimed_now(rt) < one->images_due_ms)
		return;
	service = jaco_records_service(jaco_keys_find_deployment(rt->view, record->deployment),
				       record->service);
	if (!service || !service->standby)
		return;
	move.services = service->standby->services;
	rc = prefetch_for_move(rt, &move, &image, &err);
	if (rc == 0)
		return;
	(void)jaco_str_copy(one->images_problem, sizeof(one->images_problem), err.text);
	one->images_due_ms = runtimed_now(rt) + CHECK_MS;
}

/* A database that has taken over is of no use without its application.  Both nodes get those
 * images, since either may be the one that fails. */
static void standby_prefetch_others(struct tracked *one)
{
	struct runtimed *rt = one->standby.rt;
	const struct wire_standby *record = one->standby.record;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(rt->view, record->deployment);

	if (rt->is_engine_up && runtimed_now(rt) >= one->others_due_ms && record->complete &&
	    !record->retired && deployment && !deployment->deleting &&
	    prefetch_for_failure(rt, deployment))
		one->others_due_ms = runtimed_now(rt) + CHECK_MS;
}

/* --- following the records --- */

static void standby_step_copy(struct tracked *one)
{
	struct standby *standby = &one->standby;

	if (!standby->promotion) {
		if (one->is_exchanger_waiting)
			standby_stop_task(one);
		if (standby_keep_volumes(one))
			one->driver->follow(standby);
		if (standby->preparing && standby->report.broken)
			standby->report.failed = standby->preparing;
		standby_prefetch(one);
	} else if (standby->promotion->phase == JACO_PHASE_SWITCH) {
		standby_exchange(one);
	} else if (standby_keep_volumes(one)) {
		one->driver->seal(standby);
		if (!standby->promotion->abandons)
			standby_exchange(one);
	} else if (one->is_lost) {
		standby->report.failed = standby->promotion->id;
	}
}

static void standby_step(struct tracked *one)
{
	struct standby *standby = &one->standby;
	bool has_copy = jaco_str_eq(standby->record->node, standby->rt->daemon->host);

	if (!has_copy)
		one->problem[0] = '\0';
	standby->promotion = standby_find_promotion(one);
	if (standby->record->retired)
		standby_retire(one);
	else if (has_copy)
		standby_step_copy(one);
	else if (one->driver->serve)
		one->driver->serve(standby);
	standby->promotion = NULL;
	standby_prefetch_others(one);
}

static void standby_end(struct tracked *one)
{
	struct standbys *all = one->standby.rt->parts.standby;

	standby_stop_task(one);
	standby_stop_driver(one);
	TAILQ_REMOVE(&all->list, &one->standby, entry);
	jaco_arena_fini(&one->arena);
	jaco_free(one);
	all->is_dirty = true;
	all->is_swept = false;
}

static void standby_copy_record(struct tracked *one, const struct jaco_view_entry *entry)
{
	jaco_arena_reset(&one->arena);
	one->standby.record = jaco_view_copy(entry, &one->arena);
	one->revision = entry->revision;
}

/* An earlier process may have filled an older one. */
static bool standby_is_new(const struct runtimed *rt, const struct wire_standby *record)
{
	int64_t opened_ms = jaco_time_wall_ms() - (runtimed_now(rt) - rt->opened_ms);

	return !record->reuses && record->round == 1 && record->started > (uint64_t)opened_ms;
}

static void standby_track(struct runtimed *rt, const struct jaco_view_entry *entry)
{
	const struct wire_standby *record = entry->msg;
	struct standby *known = standby_find(rt, record->deployment, record->id);
	struct tracked *one = known ? standby_tracked(known) : NULL;

	/* a later one with that key, or a retired one that is needed again */
	if (one && (known->record->started != record->started ||
		    (known->record->retired && !record->retired))) {
		standby_end(one);
		one = NULL;
	}
	if (!one) {
		one = jaco_alloc(sizeof(*one));
		one->standby.rt = rt;
		one->standby.asked_ms = runtimed_now(rt);
		one->standby.is_unfilled = standby_is_new(rt, record);
		one->driver = drivers[record->kind];
		TAILQ_INSERT_TAIL(&rt->parts.standby->list, &one->standby, entry);
		rt->parts.standby->is_dirty = true;
	}
	if (!one->standby.record || one->revision != entry->revision)
		standby_copy_record(one, entry);
	one->is_wanted = true;
}

static bool standby_is_for_node(const struct runtimed *rt, const struct wire_standby *record)
{
	return !rt->is_evicted && (jaco_str_eq(record->node, rt->daemon->host) ||
				   jaco_str_eq(record->from_node, rt->daemon->host));
}

static bool standby_owns_file(const struct runtimed *rt, const char *name)
{
	const struct standby *standby;
	char path[PATH_MAX];

	TAILQ_FOREACH(standby, &rt->parts.standby->list, entry) {
		standby_path(standby, "", path);
		if (jaco_str_starts(name, strrchr(path, '/') + 1))
			return true;
	}
	return false;
}

static void standby_sweep_files(struct runtimed *rt)
{
	const struct dirent *file;
	char path[PATH_MAX];
	DIR *dir;

	rt->parts.standby->is_swept = true;
	(void)jaco_str_format(path, sizeof(path), "%s/" STANDBY_DIR, rt->daemon->state_dir);
	dir = opendir(path);
	if (!dir)
		return;
	while ((file = readdir(dir)))
		if (file->d_type != DT_DIR && !standby_owns_file(rt, file->d_name))
			(void)unlinkat(dirfd(dir), file->d_name, 0);
	(void)closedir(dir);
}

/* --- the report --- */

static struct wire_obs_standby standby_describe(struct tracked *one)
{
	struct wire_obs_standby report = one->standby.report;
	char *problem = one->problem[0]               ? one->problem
			: one->standby.problem[0]     ? one->standby.problem
			: one->standby.log_problem[0] ? one->standby.log_problem
						      : one->images_problem;

	jaco_str_make_utf8(problem); /* it may name any file, or end inside a character */
	report.deployment = one->standby.record->deployment;
	report.id = one->standby.record->id;
	report.problem = *problem ? problem : NULL;
	jaco_str_make_utf8(one->images_problem);
	report.no_image = one->images_problem[0] ? one->images_problem : NULL;
	report.cleaned = one->is_cleaned;
	report.exchanged = one->exchanged;
	return report;
}

/* The daemon does not send an equal report twice. */
static void standby_publish(struct runtimed *rt)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *key = jaco_arena_printf(&arena, "/obs/node/%s/" TOPIC, rt->daemon->host);
	struct wire_obs_standbys report = {.has = 0};
	struct jaco_err err = JACO_ERR_INIT;
	struct standbys *all = rt->parts.standby;
	struct standby *standby;

	all->is_dirty = false;
	TAILQ_FOREACH(standby, &all->list, entry) {
		if (report.standbys.n == REPORTS_MAX)
			break;
		report.standbys.v = jaco_arena_append(&arena, report.standbys.v, report.standbys.n,
						      sizeof(*report.standbys.v));
		report.standbys.v[report.standbys.n++] = standby_describe(standby_tracked(standby));
	}
	if (report.standbys.n == 0) {
		if (all->is_published || jaco_view_get(rt->view, key)) /* by an earlier process */
			jaco_daemon_withdraw(rt->daemon, key);
	} else if (jaco_daemon_publish(rt->daemon, key, &wire_obs_standbys_desc, &report, &err) <
		   0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot publish the state of standbys", &err);
	}
	all->is_published = report.standbys.n > 0;
}

/* A saved view may show a standby that was promoted long ago. */
static void standby_advance_all(struct runtimed *rt)
{
	struct standbys *all = rt->parts.standby;
	const struct jaco_view_entry *entry;

	if (!rt->view->is_current)
		return;
	JACO_VIEW_FOREACH(rt->view, "/standby/", entry)
		if (standby_is_for_node(rt, entry->msg))
			standby_track(rt, entry);
	for (struct standby *standby = TAILQ_FIRST(&all->list), *next; standby; standby = next) {
		struct tracked *one = standby_tracked(standby);

		next = TAILQ_NEXT(standby, entry);
		if (!one->is_wanted) {
			standby_end(one);
			continue;
		}
		one->is_wanted = false;
		if (!resume_keeps(rt, standby->record))
			standby_step(one);
	}
	if (!all->is_swept)
		standby_sweep_files(rt);
	if (all->is_dirty)
		standby_publish(rt);
	if (!TAILQ_EMPTY(&all->list))
		jaco_timer_arm_if_idle(&all->step, STEP_MS);
}

/* Progress is published only from here, so at most once a second. */
static void standby_on_step(struct jaco_timer *timer, void *ctx)
{
	struct runtimed *rt = ctx;

	rt->parts.standby->is_dirty = true;
	standby_advance_all(rt);
}

static void standby_open(struct runtimed *rt)
{
	TAILQ_INIT(&rt->parts.standby->list);
	jaco_timer_init(rt->loop, &rt->parts.standby->step, standby_on_step, rt);
	rt->parts.standby->is_dirty = true;
}

/* Stop all work; the copies stay. */
static void standby_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	for (struct standby *standby = TAILQ_FIRST(&rt->parts.standby->list), *next; standby;
	     standby = next) {
		next = TAILQ_NEXT(standby, entry);
		standby_end(standby_tracked(standby));
	}
}

static void standby_close(struct runtimed *rt)
{
	jaco_timer_fini(&rt->parts.standby->step);
}

static void standby_sweep(struct runtimed *rt, struct pass *pass)
{
	standby_advance_all(rt);
}

const struct part standby_part = {.size = sizeof(struct standbys),
				  .open = standby_open,
				  .sweep = standby_sweep,
				  .stop = standby_stop_all,
				  .close = standby_close};
