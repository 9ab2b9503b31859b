/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/change.h"

#include "daemons/runtimed/change/listing.h"
#include "daemons/runtimed/change/walk.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/recipe/schema.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/wire/records.h"

#define POLL_MS   10
#define SCRIPT_MS 15000
#define FILES_MS  3600000 /* after its start; later changes are no migration */
/* A look at a new revision may come too late, and the last of these then stands in for it. */
#define FIRST_MS   60000
#define ROUTINE_MS 600000

struct change {
	TAILQ_ENTRY(change) entry;
	struct runtimed *rt;
	char id[JACO_REPLICA_ID_BYTES];
	uint32_t generation;
	struct wire_data_look look; /* the last that has ended */
	char text[JACO_CHANGE_TEXT_MAX + 1];
	bool has_look, is_looking;
	struct wire_data_look begun; /* asked, revision and final of the latest one */
	int64_t due_ms; /* monotonic: the end of @walk or of @call, or the next routine look */

	/* files */
	struct walk *walk; /* NULL for a database, and once the result is final */

	/* a database */
	bool is_database;
	struct engine_call *call;
	struct listing next, last, before; /* @before: what @text compares with */
};

static struct change *change_find(const struct slot *slot)
{
	struct change *change;

	TAILQ_FOREACH(change, &slot->rt->changes, entry)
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
	TAILQ_INSERT_TAIL(&slot->rt->changes, change, entry);
	return change;
}

static void change_end_look(struct change *change, bool has_failed)
{
	change->look = change->begun;
	change->look.failed = has_failed;
	change->look.change = change->text[0] ? change->text : NULL;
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

/* Does a healthy container of another service write to the files that @slot may have changed? */
static bool change_has_other_writer(const struct slot *slot, const struct wire_deployment *record)
{
	const struct slot *other;

	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct wire_piece *piece =
			change_find_piece(record, &slot->service->mounts[i]);

		if (!piece || piece->writers.n < 2 || change_is_shared(slot, record, piece))
			continue;
		TAILQ_FOREACH(other, &slot->rt->slots, entry)
			if (other->service && other->r.state == JACO_REPLICA_RUNNING &&
			    jaco_str_eq(other->deployment, slot->deployment) &&
			    !jaco_str_eq(other->service->name, slot->service->name) &&
			    wire_strs_has(&piece->writers, other->service->name))
				return true;
	}
	return false;
}

static struct jaco_pairs change_list_places(const struct slot *slot,
					    const struct engine_anonymous *anonymous,
					    const struct wire_deployment *record,
					    struct jaco_arena *arena)
{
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
	}
	for (size_t i = 0; i < anonymous->n; i++)
		if (!anonymous->v[i].is_scratch)
			*JACO_ARENA_APPEND(arena, places.items, places.n) = (struct jaco_pair){
				anonymous->v[i].target,
				jaco_arena_printf(
					arena, "%s" JACO_REPLICA_VOLUME_PREFIX "%s.%s/_data",
					anonymous->directory, slot->id, anonymous->v[i].suffix)};
	return places;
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
	struct jaco_pairs places;
	struct change *change;

	if (!change_is_first_start(slot) || !(slot->service->is_stateful || container->keeps_data))
		return;
	places = change_list_places(slot, &container->anonymous, record, &arena);
	change = change_new(slot, slot->revision);
	change->begun.asked = jaco_migrated_asked(slot->rt->view, record);
	change->due_ms = runtimed_now(slot->rt) + FILES_MS;
	change->walk = walk_new(slot->rt, &places);
}

/* Files do not tell who wrote them.  The doubt counts once the container was healthy. */
static void change_collect_walk(struct change *change, const struct slot *slot,
				const struct wire_deployment *record)
{
	struct walk_result result = walk_get_result(change->walk);

	if (result.change[0] && !slot->service->is_one_shot &&
	    change_has_other_writer(slot, record))
		result = (struct walk_result){.is_known = false};
	(void)jaco_str_copy(change->text, sizeof(change->text), result.change);
	change->begun.final |= result.change[0] != '\0';
	change_end_look(change, !result.is_known && !result.change[0]);
}

/* Others may write to the same files once it has completed, so it is looked at right then. */
static int64_t change_check_files(struct change *change, const struct slot *slot,
				  const struct wire_deployment *record, uint64_t asked,
				  int64_t now_ms)
{
	bool is_completed = slot->r.state == JACO_REPLICA_COMPLETED;

	if (change->is_looking && !walk_is_busy(change->walk))
		change_collect_walk(change, slot, record);
	if (change->look.final || (now_ms >= change->due_ms && !change->is_looking)) {
		walk_free(change->walk);
		change->walk = NULL;
	}
	if (!change->walk || (!change->is_looking && !is_completed && asked == change->begun.asked))
		return INT64_MAX;
	if (!walk_is_busy(change->walk) && !change->is_looking) {
		change->begun.asked = asked;
		change->begun.final = is_completed;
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

	if (change->begun.revision != change->look.revision || !change->before.lines) {
		listing_fini(&change->before);
		change->before = change->last;
	} else {
		listing_fini(&change->last);
	}
	change->last = change->next;
	change->next = (struct listing){.n = 0};
	change->text[0] = '\0';
	if (!is_first && listing_hash(&change->before) != listing_hash(&change->last))
		listing_compare(&change->before, &change->last, change->text);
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

int64_t change_check(struct slot *slot, int64_t now_ms)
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

void change_sweep(struct runtimed *rt, bool is_all)
{
	struct change *change, *next;

	for (change = TAILQ_FIRST(&rt->changes); change; change = next) {
		next = TAILQ_NEXT(change, entry);
		if (!is_all && slot_find(rt, change->id, change->generation))
			continue;
		TAILQ_REMOVE(&rt->changes, change, entry);
		engine_cancel(change->call);
		walk_free(change->walk);
		listing_fini(&change->next);
		listing_fini(&change->last);
		listing_fini(&change->before);
		jaco_free(change);
	}
}
