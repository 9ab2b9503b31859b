/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/archive.h"

#include <inttypes.h>
#include <string.h>

#include <jansson.h>

#include "daemons/runtimed/backup/base_copy.h"
#include "daemons/runtimed/backup/pipeline.h"
#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/volume/writers.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

#define TOPIC        "archives"
#define OBSTACLE     "obstacle " /* begins the output of the action "keep" */
#define ROUND_MS     60000
#define CHECK_MS     10000
#define STOP_MS      10000 /* that a stop waits for the storage */
#define LAST_STOP_MS 60000 /* the same, if no start follows */
#define LATE_MS      150000
#define BASE_MAX_MS  3600000 /* between failing base backups */
#define DEADLINE_MS  10000
#define ARCHIVES_MAX 256 /* of the published list */

struct archive {
	struct jaco_life life;
	TAILQ_ENTRY(archive) entry;
	struct runtimed *rt;
	char deployment[JACO_DEPLOYMENT_MAX + 1], service[JACO_NAME_MAX + 1];
	char database[ENGINE_ID_BYTES]; /* its container */
	int64_t up_since_ms;
	char *script; /* with @keep_ms: its settings, which outlive a removed service */
	int64_t keep_ms;
	bool is_copied, is_optional; /* its base backups are frozen copies; is_log_optional */

	struct once *restic;
	char line[PIPELINE_OUTPUT_BYTES], words[LAST_OUTPUT_BYTES]; /* what it has printed */
	char position[PIPELINE_OUTPUT_BYTES]; /* of the saved log; "": restic has not read it yet */
	struct jaco_pending *rpc;
	char storage[JACO_SHA256_TEXT_BYTES]; /* digest of the settings that restic has; or "" */

	struct pipeline *round, *base;
	struct base_copy *copy;       /* follows @base */
	int64_t round_ms, success_ms; /* monotonic: when the last round began, and one ended well */
	bool is_due, is_forced;       /* the next round: at once; even without new log */
	uint64_t operation;           /* the newest one that has caused a round */
	uint64_t standby;             /* likewise */
	struct backoff backoff, base_backoff;
	struct jaco_timer wake;

	struct {
		struct slot *slot; /* holds a reference; NULL: no stop waits */
		void (*then)(struct slot *slot);
		unsigned n_rounds; /* that have yet to begin */
		bool is_last;      /* the last round shuts the server down */
		int64_t deadline_ms;
	} stop;

	uint64_t saved;
	bool has_gap, is_late;
	char problem[JACO_TEXT_MAX + 1], base_problem[JACO_TEXT_MAX + 1];
	char obstacle[LAST_OUTPUT_BYTES]; /* why this server cannot have a saved log; or "" */
};

struct archives {
	TAILQ_HEAD(, archive) list;
	bool is_dirty;
};

static void archive_changed(struct archive *archive)
{
	archive->rt->parts.archive->is_dirty = true;
	runtimed_poke(archive->rt);
}

static void archive_stop(struct archive *archive)
{
	pipeline_end(archive->round);
	pipeline_end(archive->base);
	base_copy_end(archive->copy);
	once_end(archive->restic);
	jaco_client_cancel(archive->rpc);
	archive->round = archive->base = NULL;
	archive->copy = NULL;
	archive->restic = NULL;
	archive->rpc = NULL;
	archive->position[0] = archive->storage[0] = '\0';
}

static void archive_release_stop(struct archive *archive, bool is_continued)
{
	struct slot *slot = archive->stop.slot;

	if (!slot)
		return;
	archive->stop.slot = NULL;
	if (is_continued && !jaco_life_is_over(&slot->life))
		archive->stop.then(slot);
	jaco_life_release(&slot->life);
}

/* The first failure is often a database that is stopping. */
static void archive_note_failure(struct archive *archive, struct backoff *backoff, int64_t max_ms,
				 const char *problem, char out[static JACO_TEXT_MAX + 1])
{
	jaco_log_warning("cannot save the log", KV_STR(deployment, archive->deployment),
			 KV_STR(service, archive->service), KV_STR(reason, problem));
	if (backoff->count > 0)
		(void)jaco_str_copy(out, JACO_TEXT_MAX + 1, problem);
	jaco_str_make_utf8(out);
	backoff_fail(backoff, runtimed_now(archive->rt), max_ms);
	archive_changed(archive);
}

/* A piece may have been saved or not, so start again from what the storage has.  That also ends a
 * base backup, which may never finish if this keeps happening. */
static void archive_fail(struct archive *archive, const char *problem)
{
	archive_note_failure(archive, &archive->backoff, ROUND_MS / 2, problem, archive->problem);
	if (archive->base || archive->copy)
		archive_note_failure(archive, &archive->base_backoff, BASE_MAX_MS, problem,
				     archive->base_problem);
	archive_stop(archive);
	archive_release_stop(archive, true);
}

/* --- the scripts --- */

/* False if the database has no point_in_time now. */
static bool archive_read_settings(struct archive *archive)
{
	const struct jaco_backup *backup =
		once_find_backup(archive->rt, archive->deployment, archive->service);

	if (!backup || !backup->log_ms)
		return false;
	if (!jaco_str_eq(archive->script, backup->log_script)) {
		jaco_free(archive->script);
		archive->script = jaco_strdup(backup->log_script);
	}
	archive->keep_ms = backup->log_ms;
	archive->is_copied = backup->is_binary_log;
	if (archive->is_optional != backup->is_log_optional)
		archive_changed(archive);
	archive->is_optional = backup->is_log_optional;
	return true;
}

static const char *archive_choose_force(const struct archive *archive)
{
	if (archive->stop.slot && archive->stop.is_last && archive->stop.n_rounds == 1)
		return "2";
	return archive->is_forced ? "1" : "0";
}

static const char *archive_name_part(const struct archive *archive, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s/%s", archive->deployment, archive->service);
}

static void archive_add_action(const struct archive *archive, const char *action,
			       struct jaco_arena *arena, struct jaco_strings *argv)
{
	jaco_strings_add(arena, argv, jaco_arena_printf(arena, "log-%s", action));
	jaco_strings_add(arena, argv, archive_name_part(archive, arena));
}

static const struct slot *archive_find_job(const struct archive *archive, struct jaco_arena *arena)
{
	return once_find_service(archive->rt, archive->deployment,
				 jaco_arena_printf(arena, JACO_BACKUP_JOB "%s", archive->service),
				 arena);
}

/* The action @save of restic.  It has no container while that is not running. */
static struct pipeline_command archive_make_reader(const struct archive *archive, const char *save,
						   struct jaco_arena *arena)
{
	struct pipeline_command reader = {.container = once_container(archive->restic)};

	jaco_strings_add(arena, &reader.argv, "/bin/sh");
	jaco_strings_add(arena, &reader.argv, JACO_BACKUP_RUN);
	archive_add_action(archive, save, arena, &reader.argv);
	jaco_strings_add(arena, &reader.argv,
			 jaco_arena_printf(arena, "%" PRId64, archive->keep_ms / 1000));
	return reader;
}

/* Pipe the action @print of the database to the action @save of restic, which may be NULL. */
static struct pipeline *archive_run(struct archive *archive, const char *print, const char *save,
				    pipeline_done_fn *done)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct pipeline_command writer = {.container = archive->database}, reader = {.argv.n = 0};

	if (save)
		reader = archive_make_reader(archive, save, &arena);
	if (save && !reader.container)
		return NULL;
	jaco_strings_add(&arena, &writer.argv, "/bin/sh");
	jaco_strings_add(&arena, &writer.argv, "-c");
	jaco_strings_add(&arena, &writer.argv,
			 jaco_arena_printf(&arena, "action=%s %s", print, archive->script));
	jaco_strings_add(&arena, &writer.argv, "sh");
	jaco_strings_add(&arena, &writer.argv, archive_choose_force(archive));
	jaco_strings_add(&arena, &writer.argv, archive->position);
	return pipeline_begin(archive->rt, archive->deployment, &writer, save ? &reader : NULL,
			      done, archive);
}

/* A base backup counts only after a further piece. */
static void archive_on_base(void *ctx, const char *problem, const char *output)
{
	struct archive *archive = ctx;

	archive->base = NULL;
	archive->copy = NULL;
	if (problem) {
		archive_note_failure(archive, &archive->base_backoff, BASE_MAX_MS, problem,
				     archive->base_problem);
		archive->is_due |= archive->base_backoff.count == 1;
		return;
	}
	archive->base_backoff = BACKOFF_INIT;
	archive->base_problem[0] = '\0';
	archive->is_due = archive->is_forced = true;
	archive_changed(archive);
}

static void archive_on_base_facts(void *ctx, const char *problem, const char *output)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct archive *archive = ctx;
	struct pipeline_command reader = archive_make_reader(archive, "base", &arena);
	struct base_copy_spec spec = {.job = archive_find_job(archive, &arena),
				      .part = archive_name_part(archive, &arena),
				      .facts = output,
				      .position = archive->position,
				      .reader = &reader};
	struct jaco_err err = JACO_ERR_INIT;

	archive->base = NULL;
	if (problem || !spec.job || !reader.container)
		jaco_err_set(&err, JACO_CONFLICT, "%s",
			     problem ? problem : "it is no longer backed up");
	else
		archive->copy = base_copy_begin(&spec, archive_on_base, archive, &err);
	if (!archive->copy)
		archive_on_base(archive, err.text, "");
}

static void archive_begin_base(struct archive *archive)
{
	archive->base = archive->is_copied
				? archive_run(archive, "base", NULL, archive_on_base_facts)
				: archive_run(archive, "base", "base", archive_on_base);
}

/* A round that overlapped with the end of a base backup may still ask for one. */
static void archive_on_round(void *ctx, const char *problem, const char *output)
{
	struct archive *archive = ctx;
	json_t *state = json_loads(output, 0, NULL);
	const char *position = json_string_value(json_object_get(state, "position"));
	bool has_gap = json_integer_value(json_object_get(state, "gap")) != 0;
	int64_t now = runtimed_now(archive->rt);

	archive->round = NULL;
	if (problem || !position) {
		archive_fail(archive,
			     problem ? problem : "restic did not report the log's position");
		json_decref(state);
		return;
	}
	if (has_gap && !archive->has_gap)
		jaco_log_warning("the saved log has a gap", KV_STR(deployment, archive->deployment),
				 KV_STR(service, archive->service));
	(void)jaco_str_copy(archive->position, sizeof(archive->position), position);
	archive->saved = (uint64_t)JACO_MAX(json_integer_value(json_object_get(state, "saved")), 0);
	archive->has_gap = has_gap;
	archive->success_ms = now;
	archive->backoff = BACKOFF_INIT;
	archive->problem[0] = '\0';
	if (json_integer_value(json_object_get(state, "base")) && !archive->base &&
	    !archive->copy && !archive->stop.slot && !archive->is_due &&
	    backoff_is_due(&archive->base_backoff, now))
		archive_begin_base(archive);
	if (json_integer_value(json_object_get(state, "more"))) {
		archive->is_due = true;
		archive->stop.n_rounds++;
	}
	json_decref(state);
	if (archive->stop.n_rounds == 0)
		archive_release_stop(archive, true);
	archive_changed(archive);
}

/* --- restic's container --- */

static void archive_on_storage(void *ctx, const void *reply, const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0);
	struct archive *archive = ctx;
	char digest[JACO_SHA256_TEXT_BYTES];

	archive->rpc = NULL;
	if (err || jaco_pack(&packed, &wire_backup_storage_desc, reply, NULL) < 0)
		return;
	jaco_sha256_text(packed.data, packed.n, digest);
	if (archive->storage[0] && !jaco_str_eq(archive->storage, digest)) {
		archive_stop(archive);
		archive_changed(archive);
	} else {
		(void)jaco_str_copy(archive->storage, sizeof(archive->storage), digest);
	}
}

/* restic's container keeps the settings that it started with. */
static void archive_check_storage(struct archive *archive)
{
	static const struct wire_nothing nothing;

	if (!archive->rpc)
		archive->rpc =
			jaco_client_call(&archive->rt->daemon->raftd, &wire_raftd_backup_storage,
					 &nothing, DEADLINE_MS, archive_on_storage, archive);
}

static void archive_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct archive *archive = ctx;
	size_t length = strlen(archive->line);

	if (is_stderr) {
		quote_add(archive->rt, archive->deployment, archive->words, data, n);
		return;
	}
	memcpy(archive->line + length, data, JACO_MIN(n, sizeof(archive->line) - 1 - length));
	length = strcspn(archive->line, "\n");
	if (!archive->line[length] || archive->position[0])
		return;
	(void)jaco_str_format(archive->position, sizeof(archive->position), "%.*s", (int)length,
			      archive->line);
	archive->is_due = true;
	runtimed_poke(archive->rt);
}

static void archive_on_exit(void *ctx, int status, const struct jaco_err *err)
{
	struct archive *archive = ctx;

	archive->restic = NULL;
	archive_fail(archive, err               ? err->text
			      : *archive->words ? archive->words
						: "restic's container has exited");
}

/* The database is asked again, which also keeps its log short. */
static void archive_note_obstacle(struct archive *archive, const char *output)
{
	archive->obstacle[0] = '\0';
	if (jaco_str_starts(output, OBSTACLE))
		quote_add(archive->rt, archive->deployment, archive->obstacle,
			  output + strlen(OBSTACLE), strlen(output) - strlen(OBSTACLE));
	archive_changed(archive);
	if (!archive->obstacle[0])
		return;
	archive->saved = 0;
	archive->has_gap = false;
	archive->problem[0] = archive->base_problem[0] = '\0';
	archive->success_ms = runtimed_now(archive->rt);
	archive->backoff = BACKOFF_INIT;
	archive->backoff.next_ms = archive->success_ms + ROUND_MS;
	archive_release_stop(archive, true);
}

/* The database keeps its log from now on, whatever the storage does. */
static void archive_on_kept(void *ctx, const char *problem, const char *output)
{
	static const struct engine_attach_ops ops = {.on_output = archive_on_output,
						     .on_end = archive_on_exit};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct archive *archive = ctx;
	const struct slot *job = archive_find_job(archive, &arena);
	struct jaco_strings argv = {.n = 0}, env = {.n = 0};

	archive->round = NULL;
	if (problem || !job) {
		archive_fail(archive, problem ? problem : "it is no longer backed up");
		return;
	}
	archive_note_obstacle(archive, output);
	if (archive->obstacle[0])
		return;
	memset(archive->line, 0, sizeof(archive->line));
	archive->words[0] = '\0';
	archive_add_action(archive, "open", &arena, &argv);
	archive->restic = once_begin(
		job, &(struct engine_attach_spec){.command = &argv, .env = &env}, &ops, archive);
	archive_check_storage(archive);
}

/* --- one database --- */

/* A restore should find the log up to its start. */
static void archive_follow_operations(struct archive *archive)
{
	JACO_VIEW_FOREACH_RECORD(archive->rt->view, "/operation/", wire_operation, record) {
		if (!jaco_operation_is_pending(record) ||
		    !jaco_str_eq(record->backup_of ? record->backup_of : record->deployment,
				 archive->deployment))
			continue;
		if (record->id > archive->operation)
			archive->is_due = archive->is_forced = true;
		archive->operation = JACO_MAX(archive->operation, record->id);
	}
}

/* A new standby lacks the log from before its copy, and could not save that after a switch. */
static void archive_follow_standby(struct archive *archive)
{
	JACO_VIEW_FOREACH_RECORD(archive->rt->view, "/standby/", wire_standby, record) {
		if (!record->complete || record->retired || record->id == archive->standby ||
		    !jaco_str_eq(record->deployment, archive->deployment) ||
		    !jaco_str_eq(record->service, archive->service))
			continue;
		archive->is_due = archive->is_forced = true;
		archive->standby = record->id;
	}
}

static void archive_step(struct archive *archive)
{
	int64_t now = runtimed_now(archive->rt);
	int64_t next = archive->round_ms + ROUND_MS;
	bool is_late = now - archive->success_ms >= LATE_MS;
	struct jaco_err err = JACO_ERR_INIT;

	archive->rt->parts.archive->is_dirty |= is_late != archive->is_late;
	archive->is_late = is_late;
	archive_follow_operations(archive);
	archive_follow_standby(archive);
	if (archive->stop.slot && now >= archive->stop.deadline_ms)
		archive_fail(archive, "the storage did not respond before the database's stop");
	archive->is_due |= archive->stop.slot && archive->stop.n_rounds > 0;
	if (archive->restic && once_is_stuck(archive->restic, &err))
		archive_fail(archive, err.text);
	base_copy_check(archive->copy);
	if (!archive->round && !archive->restic) {
		next = archive->backoff.next_ms;
		if (backoff_is_due(&archive->backoff, now))
			archive->round = archive_run(archive, "keep", NULL, archive_on_kept);
	} else if (!archive->round && archive->position[0] && (archive->is_due || now >= next)) {
		archive->round = archive_run(archive, "piece", "save", archive_on_round);
		if (archive->round) {
			archive->round_ms = now;
			archive->is_due = archive->is_forced = false;
			archive->stop.n_rounds -= archive->stop.n_rounds > 0;
			archive_check_storage(archive);
		}
	}
	if (archive->stop.slot)
		next = archive->stop.deadline_ms;
	jaco_timer_arm(&archive->wake, next > now ? next - now : CHECK_MS);
}

static void archive_on_wake(struct jaco_timer *timer, void *ctx)
{
	runtimed_poke(((struct archive *)ctx)->rt);
}

static void archive_on_over(struct jaco_life *life)
{
	struct archive *archive = JACO_CONTAINER_OF(life, struct archive, life);

	jaco_free(archive->script);
	jaco_free(archive);
}

static void archive_end(struct archive *archive, bool is_stop_continued)
{
	archive_stop(archive);
	archive_release_stop(archive, is_stop_continued);
	TAILQ_REMOVE(&archive->rt->parts.archive->list, archive, entry);
	archive->rt->parts.archive->is_dirty = true;
	jaco_life_end(&archive->life);
}

static bool archive_is_running(const struct slot *slot)
{
	return slot && slot->has_container && slot->c.state == ENGINE_RUNNING &&
	       slot->c.is_inspected && !slot->rt->is_evicted;
}

static struct archives *archive_get_all(struct runtimed *rt)
{
	if (!rt->parts.archive) {
		rt->parts.archive = jaco_alloc(sizeof(*rt->parts.archive));
		TAILQ_INIT(&rt->parts.archive->list);
		rt->parts.archive->is_dirty = true;
	}
	return rt->parts.archive;
}

static struct archive *archive_find(const struct slot *slot)
{
	struct archive *archive =
		slot->rt->parts.archive ? TAILQ_FIRST(&slot->rt->parts.archive->list) : NULL;

	while (archive && (!jaco_str_eq(archive->database, slot->c.id) ||
			   archive->up_since_ms != slot->up_since_ms))
		archive = TAILQ_NEXT(archive, entry);
	return archive;
}

/* Further replicas would have other data. */
static void archive_check(struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	const struct jaco_backup *backup;
	struct archive *archive;

	if (!slot->service || !slot->service->is_stateful || slot->is_once || !slot->has_index ||
	    slot->index != 0 || !archive_is_running(slot))
		return;
	backup = once_find_backup(rt, slot->deployment, slot->service_name);
	if (!backup || !backup->log_ms || archive_find(slot))
		return;
	archive = jaco_alloc(sizeof(*archive));
	archive->rt = rt;
	archive->up_since_ms = slot->up_since_ms;
	archive->success_ms = runtimed_now(rt);
	(void)jaco_str_copy(archive->deployment, sizeof(archive->deployment), slot->deployment);
	(void)jaco_str_copy(archive->service, sizeof(archive->service), slot->service_name);
	(void)jaco_str_copy(archive->database, sizeof(archive->database), slot->c.id);
	jaco_life_begin(&archive->life, rt->loop, archive_on_over);
	jaco_life_timer(&archive->life, &archive->wake, archive_on_wake, archive);
	TAILQ_INSERT_TAIL(&archive_get_all(rt)->list, archive, entry);
	(void)archive_read_settings(archive);
	rt->parts.archive->is_dirty = true;
}

/* The new primary saves the rest of the log, unless it begins with a new copy.  Writes may be
 * paused already. */
static bool archive_is_handed_over(const struct archive *archive)
{
	JACO_VIEW_FOREACH_RECORD(archive->rt->view, "/operation/", wire_operation, record)
		if (record->kind == JACO_OPERATION_PROMOTE && record->phase < JACO_PHASE_DONE &&
		    jaco_str_eq(record->deployment, archive->deployment) &&
		    wire_strs_has(&record->services, archive->service))
			return true;
	return false;
}

/* Is the database stopped because a restore replaces its data? */
static bool archive_is_replaced(const struct slot *slot)
{
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, "/operation/", wire_operation, record)
		if (record->source == JACO_SOURCE_DUMP &&
		    jaco_str_eq(record->deployment, slot->deployment) &&
		    jaco_str_eq(record->part, slot->service_name) &&
		    (jaco_operation_is_directory(record)
			     ? jaco_operation_holds(record, slot->rt->daemon->host)
			     : record->phase == JACO_PHASE_WATCH &&
				       writers_includes(slot, slot->deployment, record->volumes.v,
							record->volumes.n)))
			return true;
	return false;
}

void archive_before_stop(struct slot *slot, void (*then)(struct slot *slot))
{
	struct archive *archive = archive_find(slot);
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	bool is_last = !record || record->deleting || record->stopped ||
		       !jaco_records_service(record, slot->service_name);
	int64_t now = runtimed_now(slot->rt);

	if (!archive || !archive_is_running(slot) || fence_is_expired(slot, now) ||
	    archive->obstacle[0] ||
	    (!is_last && (!archive->saved || archive->backoff.count > 0 || archive->is_late ||
			  (!archive->is_copied && archive_is_handed_over(archive))))) {
		then(slot);
		return;
	}
	is_last |=
		archive_is_replaced(slot) || jaco_operation_stops(slot->rt->view, slot->deployment);
	jaco_life_hold(&slot->life);
	archive->stop.slot = slot;
	archive->stop.then = then;
	archive->stop.is_last = is_last;
	archive->stop.n_rounds = is_last ? 2 : 1;
	archive->stop.deadline_ms = now + (is_last ? LAST_STOP_MS : STOP_MS);
	archive->backoff.next_ms = now;
	runtimed_poke(slot->rt);
}

/* --- all databases --- */

/* A database that has no room for its first copy cannot have a log either. */
static struct wire_obs_archive archive_describe(const struct archive *archive)
{
	struct wire_obs_archive out = {.deployment = archive->deployment,
				       .service = archive->service,
				       .saved = archive->saved,
				       .gap = archive->has_gap};

	if (archive->obstacle[0])
		out.obstacle = archive->obstacle;
	else if (archive->is_copied && !archive->saved && archive->base_problem[0])
		out.obstacle = archive->base_problem;
	out.problem = archive->problem[0]        ? archive->problem
		      : out.obstacle             ? archive->is_optional ? NULL : out.obstacle
		      : archive->base_problem[0] ? archive->base_problem
		      : archive->is_late         ? "the storage is slow, locked or not responding"
						 : NULL;
	return out;
}

static void archive_publish(struct runtimed *rt, const char *key)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_archives report = {.has = 0};
	struct jaco_err err = JACO_ERR_INIT;
	const struct archive *one;

	rt->parts.archive->is_dirty = false;
	report.archives.v = jaco_arena_alloc_n(&arena, ARCHIVES_MAX, sizeof(*report.archives.v));
	TAILQ_FOREACH(one, &rt->parts.archive->list, entry)
		if (report.archives.n < ARCHIVES_MAX)
			report.archives.v[report.archives.n++] = archive_describe(one);
	if (report.archives.n == 0)
		jaco_daemon_withdraw(rt->daemon, key);
	else if (jaco_daemon_publish_topic(rt->daemon, TOPIC, &wire_obs_archives_desc, &report,
					   &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot publish the state of saved logs", &err);
}

static void archive_sweep(struct runtimed *rt, struct pass *pass)
{
	char key[JACO_KEY_MAX];

	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/" TOPIC, rt->daemon->host);
	if (!rt->parts.archive &&
	    !jaco_view_get(rt->view, key)) /* else an earlier process left it */
		return;
	for (struct archive *one = TAILQ_FIRST(&archive_get_all(rt)->list), *next; one;
	     one = next) {
		const struct slot *slot = slot_find_container(rt, one->database);

		next = TAILQ_NEXT(one, entry);
		if ((one->stop.slot && one->round) ||
		    (archive_is_running(slot) && slot->up_since_ms == one->up_since_ms &&
		     (archive_read_settings(one) || slot->intent != PLAN_RUN)))
			archive_step(one);
		else
			archive_end(one, true);
	}
	if (rt->parts.archive->is_dirty)
		archive_publish(rt, key);
}

static void archive_fini(struct runtimed *rt, const struct jaco_err *why)
{
	while (rt->parts.archive && !TAILQ_EMPTY(&rt->parts.archive->list))
		archive_end(TAILQ_FIRST(&rt->parts.archive->list), false);
	jaco_free(rt->parts.archive);
	rt->parts.archive = NULL;
}

const struct part archive_part = {
	.check = archive_check, .sweep = archive_sweep, .stop = archive_fini};
