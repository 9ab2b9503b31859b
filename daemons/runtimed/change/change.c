/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/change.h"

#include "daemons/runtimed/change/listing.h"
#include "daemons/runtimed/change/walk.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/proc.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/recipe/schema.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/wire/records.h"

#define POLL_MS   10
#define SCRIPT_MS 15000
#define WATCH_MS    1000 /* between walks, until it has been ready for SETTLE_MS */
#define SETTLE_MS   10000
#define WATCH_SHARE 10      /* a slow walk is followed by a pause that is so many times as long */
#define FILES_MS  3600000 /* after its start; later changes are no migration */
/* A look at a new revision may come too late, and the last of these then stands in for it. */
#define FIRST_MS   60000
#define ROUTINE_MS 600000

TAILQ_HEAD(changes, change);

struct change {
	TAILQ_ENTRY(change) entry;
	struct runtimed *rt;
	char id[JACO_REPLICA_ID_BYTES];
	uint32_t generation;
	struct wire_data_look look; /* the last that has ended */
	struct listing_change schema;
	bool has_look, is_looking;
	struct wire_data_look begun; /* asked, revision and final of the latest one */
	int64_t due_ms; /* monotonic: the end of @walk or of @call, or the next routine look */

	/* files */
	struct walk *walk; /* NULL for a database, and once the result is final */
	char file[JACO_CHANGE_TEXT_MAX + 1]; /* the earliest change that any walk has found */
	int64_t file_ms;                     /* wall: its time */
	bool is_doubted;                     /* another container may have made it */
	int64_t began_ms, next_ms, ready_ms; /* monotonic: of walks, and its first health */

	/* a database */
	bool is_database;
	struct engine_call *call;
	struct listing next, last, before; /* @before: what @schema compares with */
	uint64_t listed;                   /* the revision of @last; later looks may have failed */
};

static struct change *change_find(const struct slot *slot)
{
	struct change *change;

	TAILQ_FOREACH(change, slot->rt->parts.change, entry)
		if (change->generation == slot->generation && jaco_str_eq(change->id, slot->id))
			return change;
	return NULL;
}

static struct change *change_new(const struct slot *slot, uint64_t revision)
{
	struct change *change = jaco_alloc(sizeof(*change));

	change->rt = slot->rt;
	(void)jaco_str_copy(change->id, sizeof(change->id), slot->id);
	change->generation = slot->generation;
	change->begun.revision = revision;
	TAILQ_INSERT_TAIL(slot->rt->parts.change, change, entry);
	return change;
}

static void change_end_look(struct change *change, bool has_failed)
{
	change->look = change->begun;
	change->look.failed = has_failed;
	if (change->schema.text[0] && change->schema.is_compatible)
		change->look.extension = change->schema.text;
	else if (change->schema.text[0])
		change->look.change = change->schema.text;
	change->has_look = true;
	change->is_looking = false;
}

/* --- files --- */

/* Where this node has the files of @mount; "": that is not known. */
static const char *change_find_path(const struct slot *slot, const char *directory,
				    const struct jaco_mount *mount, struct jaco_arena *arena)
{
	const struct jaco_volume *volume =
		jaco_manifest_volume(slot->spec->manifest, mount->source);

	if (mount->type == JACO_MOUNT_BIND)
		return mount->source;
	if (jaco_mounts_find_bound(volume))
		return jaco_mounts_find_bound(volume);
	if (!directory[0] || (volume && volume->driver_opts.n > 0))
		return "";
	return jaco_arena_printf(arena, "%s%s/_data", directory, mount->engine_name);
}

/* The data that @mount lets a container change, or NULL. */
static const struct wire_piece *change_find_piece(const struct wire_deployment *record,
						  const struct jaco_mount *mount)
{
	const char *place = mount->read_only ? NULL : jaco_pieces_place(mount);

	return place ? jaco_records_piece(record, mount->directory ? mount->directory->path : place)
		     : NULL;
}

/* Has the user said that two releases may use @piece at once?  The replicas of a worker say nothing
 * about the application whose files it uses. */
static bool change_is_shared(const struct slot *slot, const struct wire_deployment *record,
			     const struct wire_piece *piece)
{
	for (size_t i = 0; piece && i < piece->writers.n; i++) {
		const char *name = piece->writers.v[i];
		const struct wire_service *writer = jaco_records_service(record, name);
		const struct jaco_service *spec = jaco_manifest_service(slot->spec->manifest, name);

		if (!writer || !spec || writer->job || jaco_records_is_migration(record, name))
			continue;
		if ((writer->rollout && writer->rollout->order == JACO_ORDER_START_FIRST) ||
		    (writer->together && writer->replicas > 1 &&
		     (spec == slot->service || spec->is_routed)))
			return true;
	}
	return false;
}

/* Does another container that runs write to @mount of @slot? */
static bool change_is_in_use(const struct slot *slot, const struct jaco_mount *mount)
{
	const struct slot *other;

	TAILQ_FOREACH(other, &slot->rt->slots, entry)
		if (other != slot && other->has_container && other->c.state == ENGINE_RUNNING &&
		    slot_writes(other, slot->deployment, jaco_pieces_place(mount)) ==
			    JACO_WRITER_YES)
			return true;
	return false;
}

/* May others create files in @mount while @slot runs?  A task runs before or after it. */
static bool change_has_guests(const struct slot *slot, const struct wire_deployment *record,
			      const struct jaco_mount *mount)
{
	const struct wire_piece *piece = change_find_piece(record, mount);

	for (size_t i = 0; piece && i < piece->writers.n; i++) {
		const struct wire_service *writer =
			jaco_records_service(record, piece->writers.v[i]);

		if (writer && !jaco_str_eq(writer->name, slot->service_name) &&
		    (writer->job ? !jaco_str_starts(writer->name, JACO_BACKUP_JOB)
				 : !writer->one_shot))
			return true;
	}
	return piece && change_is_in_use(slot, mount);
}

/* Does another container write to the files that @slot may have changed? */
static bool change_has_other_writer(const struct slot *slot, const struct wire_deployment *record)
{
	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];
		const struct wire_piece *piece = change_find_piece(record, mount);

		if (piece && !change_is_shared(slot, record, piece) &&
		    change_is_in_use(slot, mount))
			return true;
	}
	return false;
}

static struct walk_request change_describe_walk(const struct slot *slot,
						const struct engine_anonymous *anonymous,
						const struct wire_deployment *record,
						struct jaco_arena *arena)
{
	struct walk_request request = {.program = jaco_proc_find_sibling("jaco-files", arena)};
	struct jaco_pairs places = {.n = 0};

	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];
		const char *place = jaco_pieces_place(mount);

		if (!place || mount->read_only || jaco_mounts_is_scratch(mount->target) ||
		    (jaco_pieces_is_system(place) && !jaco_str_starts(place, "/etc/")) ||
		    change_is_shared(slot, record, change_find_piece(record, mount)))
			continue;
		*JACO_ARENA_APPEND(arena, places.items, places.n) = (struct jaco_pair){
			mount->target, change_find_path(slot, anonymous->directory, mount, arena)};
		if (change_has_guests(slot, record, mount))
			*JACO_ARENA_APPEND(arena, request.shared.items, request.shared.n) =
				mount->target;
	}
	for (size_t i = 0; i < anonymous->n; i++)
		if (!anonymous->v[i].is_scratch)
			*JACO_ARENA_APPEND(arena, places.items, places.n) = (struct jaco_pair){
				anonymous->v[i].target,
				jaco_arena_printf(
					arena, "%s" JACO_REPLICA_VOLUME_PREFIX "%s.%s/_data",
					anonymous->directory, slot->id, anonymous->v[i].suffix)};
	request.places = places;
	return request;
}

struct jaco_pairs change_list_files(const struct slot *slot, bool *out_is_shared,
				    struct jaco_arena *arena)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	*out_is_shared = change_has_other_writer(slot, record);
	return change_describe_walk(slot, &slot->c.anonymous, record, arena).places;
}

/* A later start cannot tell what the first one did. */
bool change_is_first_start(const struct slot *slot)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	return record && record->revision > 1 && slot->service && !slot->service->job &&
	       !slot->is_once && slot->c.state == ENGINE_CREATED && slot->r.restarts == 0 &&
	       !jaco_schema_is_readable(slot->service) && !change_find(slot);
}

void change_before_start(struct slot *slot, const struct engine_container *container)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	struct walk_request request;
	struct change *change;

	if (!change_is_first_start(slot) || !(slot->service->is_stateful || container->keeps_data))
		return;
	request = change_describe_walk(slot, &container->anonymous, record, &arena);
	change = change_new(slot, slot->revision);
	change->begun.asked = jaco_migrated_asked(slot->rt->view, record);
	change->due_ms = runtimed_now(slot->rt) + FILES_MS;
	change->next_ms = runtimed_now(slot->rt) + WATCH_MS;
	change->walk = walk_new(slot->rt, &request);
}

/* Files do not tell who wrote them.  Beside another writer, only a task's change is certain. */
static void change_collect_walk(struct change *change, const struct slot *slot,
				const struct wire_deployment *record, int64_t now_ms)
{
	struct walk_result result = walk_get_result(change->walk);

	if (result.change[0] && (!change->file[0] || result.time_ms < change->file_ms)) {
		(void)jaco_str_copy(change->file, sizeof(change->file), result.change);
		change->file_ms = result.time_ms;
		change->is_doubted =
			!slot->service->is_one_shot && change_has_other_writer(slot, record);
	}
	change->schema = result.schema;
	change->next_ms = now_ms + JACO_MAX(WATCH_MS, WATCH_SHARE * (now_ms - change->began_ms));
	change_end_look(change, !result.is_known);
	if (change->look.change) {
		change->look.final = true;
		change->look.failed = false;
	} else if (change->file[0] && !change->is_doubted) {
		change->look.change = change->file;
		change->look.time = (uint64_t)change->file_ms;
	} else if (change->file[0] && result.is_known) {
		change->look.failed = true;
		change->look.time = (uint64_t)change->file_ms;
	}
}

/* A later write to the same file hides the time of a migration.  So a container is walked while it
 * starts, and at once when it is ready, before the first requests.  Returns the next such time. */
static int64_t change_plan_walk(struct change *change, const struct slot *slot, int64_t now_ms)
{
	if (!change->ready_ms && slot->r.state == JACO_REPLICA_RUNNING && !change->is_looking)
		change->ready_ms = change->next_ms = now_ms;
	if (slot->service->is_one_shot || change->file[0] || slot->c.state != ENGINE_RUNNING ||
	    (change->ready_ms && change->next_ms > change->ready_ms + SETTLE_MS))
		return INT64_MAX;
	return change->next_ms;
}

/* Others may write to the same files once it has completed, so it is looked at right then. */
static int64_t change_check_files(struct change *change, const struct slot *slot,
				  const struct wire_deployment *record, uint64_t asked,
				  int64_t now_ms)
{
	bool is_completed = slot->r.state == JACO_REPLICA_COMPLETED;
	int64_t next_ms;

	if (change->is_looking && !walk_is_busy(change->walk))
		change_collect_walk(change, slot, record, now_ms);
	if (change->look.final || (now_ms >= change->due_ms && !change->is_looking)) {
		walk_free(change->walk);
		change->walk = NULL;
	}
	if (!change->walk)
		return INT64_MAX;
	next_ms = change_plan_walk(change, slot, now_ms);
	if (!change->is_looking && !is_completed && asked == change->begun.asked &&
	    now_ms < next_ms)
		return next_ms;
	if (!walk_is_busy(change->walk) && !change->is_looking) {
		change->begun.asked = asked;
		change->begun.final = is_completed;
		change->began_ms = now_ms;
		change->is_looking = true;
		walk_compare(change->walk);
	}
	return now_ms + POLL_MS;
}

/* --- a database --- */

static void change_on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct change *change = ctx;

	if (!is_stderr)
		listing_add(&change->next, text, n);
}

/* The description starts again with each revision. */
static void change_take_listing(struct change *change)
{
	bool is_first = !change->last.lines;

	if (change->begun.revision != change->listed || !change->before.lines) {
		listing_fini(&change->before);
		change->before = change->last;
	} else {
		listing_fini(&change->last);
	}
	change->last = change->next;
	change->listed = change->begun.revision;
	change->next = (struct listing){.n = 0};
	change->schema.text[0] = '\0';
	if (!is_first && listing_hash(&change->before) != listing_hash(&change->last))
		listing_compare(&change->before, &change->last, &change->schema);
}

static void change_on_listed(void *ctx, const struct jaco_err *err)
{
	struct change *change = ctx;
	struct slot *slot = slot_find(change->rt, change->id, change->generation);

	change->call = NULL;
	change->due_ms = runtimed_now(change->rt) + ROUTINE_MS;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_INFO, "cannot read the schema", err,
				 KV_STR(replica, change->id));
	else
		change_take_listing(change);
	listing_fini(&change->next);
	change_end_look(change, err != NULL);
	change->look.schema = err ? 0 : listing_hash(&change->last);
	change->look.format = LISTING_FORMAT;
	if (slot)
		slot_poke(slot);
}

static void change_begin_listing(struct change *change, const struct slot *slot)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *words[] = {"/bin/sh", "-c", jaco_recipe_schema(slot->service, &arena)};
	const struct jaco_hook hook = {.command = {words, JACO_ARRAY_SIZE(words)}};

	change->is_looking = true;
	change->call = engine_exec(slot->rt->engine, slot->c.id, &hook, change_on_line,
				   change_on_listed, change);
}

static int64_t change_check_schema(struct change *change, const struct slot *slot,
				   struct wire_data_look wanted, int64_t now_ms)
{
	if (change->is_looking && now_ms >= change->due_ms) {
		struct jaco_err late = JACO_ERR_INIT;

		engine_cancel(change->call);
		jaco_err_set(&late, JACO_TIMEOUT, "the server did not answer in time");
		change_on_listed(change, &late);
	}
	if (change->is_looking)
		return change->due_ms;
	if (slot->r.state != JACO_REPLICA_RUNNING || slot->intent != PLAN_RUN ||
	    !slot->rt->is_engine_up)
		return INT64_MAX;
	if (now_ms >= change->due_ms || wanted.asked != change->begun.asked ||
	    wanted.revision != change->begun.revision) {
		change->begun = wanted;
		change->due_ms = now_ms + SCRIPT_MS;
		change_begin_listing(change, slot);
	}
	return change->due_ms;
}

/* --- both --- */

static int64_t change_check(struct slot *slot, int64_t now_ms)
{
	const struct wire_deployment *record;
	struct change *change;
	uint64_t asked;

	if (!slot->service || !slot->has_container || slot->is_once || slot->service->job)
		return INT64_MAX;
	change = change_find(slot);
	if (!change && !jaco_schema_is_readable(slot->service))
		return INT64_MAX;
	record = jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	if (!record)
		return INT64_MAX;
	if (!change) {
		change = change_new(slot, record->revision);
		change->is_database = true;
		change->due_ms = now_ms + FIRST_MS;
	}
	asked = jaco_migrated_asked(slot->rt->view, record);
	if (!change->is_database)
		return change_check_files(change, slot, record, asked, now_ms);
	if (!jaco_schema_is_readable(slot->service))
		return INT64_MAX;
	return change_check_schema(
		change, slot, (struct wire_data_look){.asked = asked, .revision = record->revision},
		now_ms);
}

struct wire_data_look *change_find_look(const struct slot *slot)
{
	struct change *change = change_find(slot);

	return change && change->has_look ? &change->look : NULL;
}

/* Release what belongs to slots that have ended, or with @is_all everything. */
static void change_end_unused(struct runtimed *rt, bool is_all)
{
	struct change *change, *next;

	for (change = TAILQ_FIRST(rt->parts.change); change; change = next) {
		next = TAILQ_NEXT(change, entry);
		if (!is_all && slot_find(rt, change->id, change->generation))
			continue;
		TAILQ_REMOVE(rt->parts.change, change, entry);
		engine_cancel(change->call);
		walk_free(change->walk);
		listing_fini(&change->next);
		listing_fini(&change->last);
		listing_fini(&change->before);
		jaco_free(change);
	}
}

static void change_sweep(struct runtimed *rt, struct pass *pass)
{
	change_end_unused(rt, false);
}

static void change_stop(struct runtimed *rt, const struct jaco_err *why)
{
	change_end_unused(rt, true);
}

static void change_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.change);
}

const struct part change_part = {.size = sizeof(struct changes),
				 .open = change_open,
				 .visit = change_check,
				 .sweep = change_sweep,
				 .stop = change_stop};
