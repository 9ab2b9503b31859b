/* SPDX-License-Identifier: Apache-2.0
 *
 * migration.c - knows whether a release has changed data that an earlier one may then be unable to
 * use.  The counter of each service keeps the revisions for later releases and leaders.
 *
 * A release could have done so once one of its migrations has completed, or a new image has served
 * from a volume.  The nodes then look (runtimed's change/change.h): at the schema of each database,
 * and at the files of those containers.  What they cannot inspect in time counts as migrated.
 *
 * Two kinds of change are no migration: that of a file after the first request of a client, and a
 * compatible change of a schema, if the images were built. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/data.h"
#include "libjaco/base/skew.h"
#include "libjaco/rules/migration.h"

#define SCHEMAS_MS 400  /* by which they delay a release at most */
#define LOOK_MS    6000 /* for an answer; a walk over files gives up sooner */
#define SLACK_MS   25   /* the times of files come from a coarse clock */
/* For an ingress to report a first request: while a container is new or judged, and later. */
#define REPORT_MS      3000
#define CALM_REPORT_MS 20000
#define NEW_MS         55000

/* In the order of their weight. */
enum sight { SIGHT_NONE, SIGHT_CLEAR, SIGHT_BLIND, SIGHT_PENDING };

/* --- who may migrate --- */

bool migration_is_rollback(const struct world_service *service, const struct world_replica *replica)
{
	return (service->restores || service->is_undo) && replica->old.generation &&
	       strcmp(replica->old.spec_hash, service->spec_hash) != 0;
}

/* Even a cache counts: its old release may not start on the files of the new one.  With
 * start-first, the user has said that both can use them. */
bool migration_has_files(const struct world_service *service, const struct world_observed *seen)
{
	return (service->is_stateful && (service->is_stop_first || service->is_one_shot)) ||
	       (seen && seen->keeps_data);
}

/* Does @replica get a new image on the data of its predecessor? */
static bool migration_is_upgrade(const struct world *world, const struct world_service *service,
				 const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(world, replica);

	return replica->old.generation && !service->is_job &&
	       !migration_is_rollback(service, replica) && migration_has_files(service, seen) &&
	       !data_is_replaced(service, &replica->old) && content_is_new(replica, seen);
}

static bool migration_is_in_state(const struct world_observed *seen, enum jaco_replica_state state)
{
	return seen && seen->state == state;
}

static struct world_migration migration_get_stored(const struct world *world,
						   const struct world_service *service)
{
	const struct world_counter *counter =
		world_counter(world, service->deployment, service->name);

	return counter ? counter->migration : (struct world_migration){.ran = 0};
}

/* --- the writes of clients --- */

enum author { AUTHOR_RELEASE, AUTHOR_CLIENT, AUTHOR_PENDING };

/* Since when clients may make the container of @replica write; 0: they cannot. */
static int64_t migration_get_visited(const struct world *world, const struct world_service *service,
				     const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(world, replica);
	int64_t stored_ms = migration_get_stored(world, service).visited_ms;
	int64_t reported_ms = seen ? seen->visited_ms : 0;

	if (stored_ms < replica->now.placed_ms || jaco_skew_is_future(stored_ms, world->now_ms))
		return reported_ms;
	return reported_ms ? JACO_MIN(reported_ms, stored_ms) : stored_ms;
}

/* Who has made the earliest change to the files of @replica, which has a look?  After the trial,
 * nobody records a first request, and no migration begins. */
static enum author migration_find_author(const struct plan_pass *pass,
					 const struct world_service *service,
					 const struct world_replica *replica)
{
	const struct world *world = pass->world;
	const struct world_rollout *rollout =
		world_rollout(world, service->deployment, service->name);
	int64_t time_ms = world_seen(world, replica)->look.time_ms;
	int64_t visited_ms = migration_get_visited(world, service, replica);
	bool is_over = rollout && rollout->state == JACO_ROLLOUT_COMPLETED;
	bool is_calm = is_over && time_ms - replica->now.placed_ms > NEW_MS;

	if (!time_ms || service->is_one_shot || jaco_skew_is_future(time_ms, world->now_ms))
		return AUTHOR_RELEASE;
	if ((visited_ms && time_ms + SLACK_MS >= visited_ms) ||
	    (is_calm && rollout->trial.began_ms &&
	     time_ms > rollout->trial.began_ms + WORLD_TRIAL_MS))
		return AUTHOR_CLIENT;
	return plan_is_due(pass->plan, world, time_ms + (is_calm ? CALM_REPORT_MS : REPORT_MS))
		       ? AUTHOR_RELEASE
		       : AUTHOR_PENDING;
}

/* Each container has its own first request, so only the last of them holds for all. */
static void migration_add_visits(const struct world *world, const struct world_service *service,
				 struct world_migration *migration)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);
	int64_t last_ms = 0;

	if (migration->ran < service->release || service->is_one_shot || service->has_schema)
		return;
	for (size_t i = 0; i < n; i++) {
		int64_t visited_ms = migration_get_visited(world, service, &replicas[i]);

		if (strcmp(replicas[i].now.spec_hash, service->spec_hash) != 0)
			continue;
		if (!visited_ms)
			return;
		last_ms = JACO_MAX(last_ms, visited_ms);
	}
	if (last_ms)
		migration->visited_ms = last_ms;
}

/* --- the looks of the nodes --- */

/* The latest question about the deployment, with this pass's own or without. */
static int64_t migration_get_asked(const struct plan_pass *pass, bool is_stored)
{
	int64_t asked_ms = is_stored ? 0 : pass->migration.asked_ms;

	ORDER_FOREACH(pass, service)
	{
		int64_t stored_ms = migration_get_stored(pass->world, service).asked_ms;

		if (!jaco_skew_is_future(stored_ms, pass->world->now_ms))
			asked_ms = JACO_MAX(asked_ms, stored_ms);
	}
	return asked_ms;
}

/* The same for all services of one plan. */
static int64_t migration_choose_asked(const struct plan_pass *pass)
{
	return JACO_MAX(pass->world->now_ms, migration_get_asked(pass, true) + 1);
}

static enum sight migration_see_look(const struct world_look *look, int64_t asked_ms)
{
	if (!look->is_final && !(look->is_present && look->asked_ms >= asked_ms))
		return SIGHT_PENDING;
	return look->has_failed ? SIGHT_BLIND : SIGHT_CLEAR;
}

/* The only container of the database @service, if it runs; else NULL. */
static const struct world_observed *migration_find_server(const struct world *world,
							  const struct world_service *service)
{
	size_t n;
	const struct world_replica *replica =
		world_replicas(world, service->deployment, service->name, &n);
	const struct world_observed *seen;

	if (!service->has_schema || n != 1 || !world_node(world, replica->now.host) ||
	    !world_node(world, replica->now.host)->is_reachable)
		return NULL;
	seen = world_observed(world, replica->id,
			      replica->phase == WORLD_PREPARING ? replica->old.generation
								: replica->now.generation);
	return migration_is_in_state(seen, JACO_REPLICA_RUNNING) ? seen : NULL;
}

/* Can the schema of @service be compared with that from before @revision? */
static enum sight migration_see_schema(const struct world *world,
				       const struct world_service *service, uint64_t revision,
				       int64_t asked_ms)
{
	const struct world_observed *seen = migration_find_server(world, service);
	struct world_migration stored = migration_get_stored(world, service);
	size_t n;
	const struct world_replica *first =
		world_replicas(world, service->deployment, service->name, &n);
	enum sight sight = seen ? migration_see_look(&seen->look, asked_ms) : SIGHT_BLIND;

	if (!service->has_schema || service->is_retired || (n > 0 && first->is_done))
		return SIGHT_NONE;
	return stored.schema && stored.schema_since < revision ? sight
							       : JACO_MAX(sight, SIGHT_BLIND);
}

static enum sight migration_see_schemas(const struct plan_pass *pass, uint64_t revision,
					int64_t asked_ms)
{
	enum sight sight = SIGHT_NONE;

	ORDER_FOREACH(pass, service)
	{
		enum sight one = migration_see_schema(pass->world, service, revision, asked_ms);

		sight = JACO_MAX(sight, one);
	}
	return sight;
}

/* A container that a restart or a takeover has started cannot tell what the one before it did. */
static bool migration_is_latecomer(const struct world *world, const struct world_service *service,
				   const struct world_replica *replica)
{
	const struct world_rollout *rollout =
		world_rollout(world, service->deployment, service->name);

	return rollout && rollout->trial.release == service->release && rollout->trial.began_ms &&
	       replica->now.placed_ms > rollout->trial.began_ms && !service->is_one_shot &&
	       migration_get_stored(world, service).ran >= service->release;
}

/* A look that has failed and has only a time has found a change beside another writer. */
static enum sight migration_see_container(const struct plan_pass *pass,
					  const struct world_service *service,
					  const struct world_replica *replica, int64_t asked_ms)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	enum sight sight;

	if (!seen || migration_is_latecomer(pass->world, service, replica))
		return SIGHT_BLIND;
	sight = migration_see_look(&seen->look, asked_ms);
	if (sight == SIGHT_PENDING || !seen->look.time_ms)
		return sight;
	switch (migration_find_author(pass, service, replica)) {
	case AUTHOR_PENDING:
		return SIGHT_PENDING;
	case AUTHOR_CLIENT:
		return seen->look.change ? sight : SIGHT_CLEAR;
	case AUTHOR_RELEASE:
		break;
	}
	return seen->look.change ? SIGHT_CLEAR : SIGHT_BLIND;
}

/* The containers of the current spec that have run. */
static enum sight migration_see_files(const struct plan_pass *pass,
				      const struct world_service *service, int64_t asked_ms)
{
	const struct world *world = pass->world;
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);
	enum sight sight = SIGHT_NONE;

	for (size_t i = 0; i < n && !service->has_schema; i++) {
		const struct world_observed *seen = world_seen(world, &replicas[i]);
		enum sight one;

		if (!migration_has_files(service, seen) ||
		    strcmp(replicas[i].now.spec_hash, service->spec_hash) != 0 ||
		    migration_is_in_state(seen, JACO_REPLICA_PENDING) ||
		    migration_is_in_state(seen, JACO_REPLICA_PULLING) ||
		    (!seen && replicas[i].phase != WORLD_SETTLED))
			continue;
		one = migration_see_container(pass, service, &replicas[i], asked_ms);
		sight = JACO_MAX(sight, one);
	}
	return sight;
}

/* Have the nodes looked at all that @service could have changed in @revision? */
static enum sight migration_see(const struct plan_pass *pass, const struct world_service *service,
				uint64_t revision, int64_t asked_ms)
{
	enum sight files = migration_see_files(pass, service, asked_ms), schemas;

	if (service->is_job && !service->is_inspectable)
		return SIGHT_BLIND;
	if (service->has_schema)
		return migration_see_schema(pass->world, service, revision, asked_ms);
	if (!service->is_job && files == SIGHT_NONE)
		return files;
	if (!service->is_inspectable) /* it may migrate a database when it starts */
		return JACO_MAX(files, SIGHT_BLIND);
	schemas = migration_see_schemas(pass, revision, asked_ms);
	return JACO_MAX(files, schemas);
}

/* --- the counter --- */

static void migration_set_changed(struct world_migration *migration, uint64_t revision,
				  const char *change)
{
	if (revision < migration->changed || (revision == migration->changed && !change))
		return;
	migration->changed = revision;
	migration->change = change;
}

/* A pulled image may refuse any newer schema.  A later revision does not judge it again. */
static void migration_set_extended(const struct world_service *service,
				   struct world_migration *migration, uint64_t revision,
				   const char *extension)
{
	if (!service->is_built && revision > migration->extended) {
		migration_set_changed(migration, revision, extension);
	} else if (revision >= migration->extended) {
		migration->extended = revision;
		migration->extension = extension;
	}
}

static void migration_set_ran(const struct plan_pass *pass, struct world_migration *migration,
			      uint64_t revision)
{
	if (revision <= migration->ran)
		return;
	if (migration->ran > migration->looked)
		migration_set_changed(migration, migration->ran, NULL);
	migration->ran = revision;
	migration->asked_ms = migration_choose_asked(pass);
}

static void migration_add_replica(const struct plan_pass *pass, const struct world_service *service,
				  const struct world_replica *replica,
				  struct world_migration *migration)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool is_upgrade = migration_is_upgrade(pass->world, service, replica);
	uint64_t revision;

	if (is_upgrade && migration_is_in_state(seen, JACO_REPLICA_RUNNING))
		migration_set_ran(pass, migration, service->revision);
	else if (service->is_job && replica->is_done) /* older versions did not record when */
		migration_set_ran(pass, migration, 1);
	else if (service->is_job && migration_is_in_state(seen, JACO_REPLICA_COMPLETED))
		migration_set_ran(pass, migration, replica->now.revision);
	if (!seen || service->has_schema ||
	    !(service->is_job || is_upgrade || migration->ran >= seen->look.revision))
		return;
	revision = JACO_MIN(seen->look.revision, service->revision);
	if (seen->look.change && migration_find_author(pass, service, replica) == AUTHOR_RELEASE)
		migration_set_changed(migration, revision, seen->look.change);
	if (seen->look.extension)
		migration_set_extended(service, migration, revision, seen->look.extension);
}

/* Can no container of the current revision have run yet? */
static bool migration_is_before_release(const struct plan_pass *pass)
{
	const struct world_service *own = pass->service;

	if (pass->world->now_ms >= own->applied_ms + SCHEMAS_MS || own->release != own->revision ||
	    jaco_skew_is_future(own->applied_ms, pass->world->now_ms))
		return false;
	ORDER_FOREACH(pass, service)
	{
		size_t n;
		const struct world_replica *replicas =
			world_replicas(pass->world, service->deployment, service->name, &n);

		for (size_t i = 0; i < n && !service->job; i++)
			if (replicas[i].now.placed_ms >= own->applied_ms)
				return false;
	}
	return true;
}

/* A change that is found late may be older than the release, but nothing proves that. */
static void migration_add_schema(const struct plan_pass *pass, const struct world_service *service,
				 struct world_migration *migration)
{
	const struct world_observed *seen = migration_find_server(pass->world, service);
	uint64_t revision = service->revision;

	if (!seen || !seen->look.schema)
		return;
	if (seen->look.schema == migration->schema) {
		migration->format = seen->look.format; /* an older leader stores none */
		return;
	}
	revision -= migration_is_before_release(pass);
	if (!migration->schema || migration->format != seen->look.format)
		migration->schema_since = revision;
	else if (seen->look.extension)
		migration_set_extended(service, migration, revision, seen->look.extension);
	else
		migration_set_changed(migration, revision,
				      seen->look.change ? seen->look.change : "the schema");
	migration->format = seen->look.format;
	migration->schema = seen->look.schema;
}

/* The counter of @service, with all that the nodes have reported since it was stored. */
static struct world_migration migration_update(const struct plan_pass *pass,
					       const struct world_service *service)
{
	struct world_migration migration = migration_get_stored(pass->world, service);
	size_t n;
	const struct world_replica *replicas =
		world_replicas(pass->world, service->deployment, service->name, &n);

	if (jaco_skew_is_future(migration.asked_ms, pass->world->now_ms))
		migration.asked_ms = pass->world->now_ms;
	for (size_t i = 0; i < n && !service->job; i++)
		migration_add_replica(pass, service, &replicas[i], &migration);
	migration_add_schema(pass, service, &migration);
	migration_add_visits(pass->world, service, &migration);
	if (migration.ran > migration.looked && migration.ran >= service->release &&
	    migration.asked_ms &&
	    migration_see(pass, service, migration.ran, migration.asked_ms) == SIGHT_CLEAR)
		migration.looked = migration.ran;
	return migration;
}

static struct world_migration migration_get(const struct plan_pass *pass,
					    const struct world_service *service)
{
	return service == pass->service ? pass->migration : migration_update(pass, service);
}

static uint64_t migration_get_last(const struct plan_pass *pass,
				   const struct world_service *service)
{
	struct world_migration migration = migration_get(pass, service);

	return jaco_migration_last(migration.ran, migration.looked, migration.changed);
}

void migration_note(struct plan_pass *pass)
{
	pass->migration = migration_update(pass, pass->service);
}

void migration_note_slow(struct plan_pass *pass, const struct world_replica *replica)
{
	if (migration_is_upgrade(pass->world, pass->service, replica))
		migration_set_ran(pass, &pass->migration, pass->service->revision);
}

/* --- questions --- */

bool migration_awaits_schemas(const struct plan_pass *pass)
{
	const struct world_service *own = pass->service;

	if (own->restores || !migration_is_before_release(pass))
		return false;
	ORDER_FOREACH(pass, service)
	{
		const struct world_observed *seen = migration_find_server(pass->world, service);

		if (seen && seen->look.revision != own->revision && !seen->look.has_failed)
			return !plan_is_due(pass->plan, pass->world, own->applied_ms + SCHEMAS_MS);
	}
	return false;
}

/* Has @service containers of the current release that may change files, or have done so? */
static bool migration_is_suspect(const struct plan_pass *pass, const struct world_service *service)
{
	const struct world_rollout *rollout =
		world_rollout(pass->world, service->deployment, service->name);
	size_t n;
	const struct world_replica *replicas =
		world_replicas(pass->world, service->deployment, service->name, &n);

	if (service->job)
		return false;
	if (service->is_one_shot && n > 0 && (service->is_job || replicas->is_done))
		return (rollout && rollout->revision >= service->release) ||
		       replicas->now.placed_ms >= pass->rollout.started_ms;
	for (size_t i = 0; i < n; i++)
		if (migration_is_upgrade(pass->world, service, &replicas[i]))
			return true;
	return migration_get(pass, service).ran >= service->release;
}

static bool migration_is_pending(const struct plan_pass *pass, int64_t asked_ms)
{
	ORDER_FOREACH(pass, service)
	if (migration_see_schema(pass->world, service, 0, asked_ms) == SIGHT_PENDING ||
	    (migration_see_files(pass, service, asked_ms) == SIGHT_PENDING &&
	     migration_is_suspect(pass, service)))
		return true;
	return false;
}

void migration_ask(struct plan_pass *pass)
{
	if (migration_is_pending(pass, migration_choose_asked(pass)))
		pass->migration.asked_ms = migration_choose_asked(pass);
}

bool migration_awaits_look(struct plan_pass *pass, int64_t since_ms)
{
	int64_t asked_ms = migration_get_asked(pass, false);

	if (asked_ms < since_ms)
		migration_ask(pass);
	asked_ms = migration_get_asked(pass, false);
	return asked_ms >= since_ms &&
	       migration_is_pending(pass, asked_ms) &&
	       !plan_is_due(pass->plan, pass->world, asked_ms + LOOK_MS);
}

/* --- answers --- */

bool migration_is_unseen(const struct plan_pass *pass, const struct world_service *service)
{
	enum sight sight =
		migration_see(pass, service, service->release, migration_get_asked(pass, false));

	return sight != SIGHT_NONE && sight != SIGHT_CLEAR;
}

/* Could @service be changing the data right now?  A rollback would stop it in the middle. */
static bool migration_is_at_work(const struct plan_pass *pass, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(pass->world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++) {
		const struct world_observed *seen = world_seen(pass->world, &replicas[i]);
		bool is_up = migration_is_in_state(seen, JACO_REPLICA_STARTING) ||
			     migration_is_in_state(seen, JACO_REPLICA_RUNNING);

		if (service->is_job && is_up && !replicas[i].is_done)
			return true;
		if ((is_up || migration_is_in_state(seen, JACO_REPLICA_COMPLETED)) &&
		    migration_is_upgrade(pass->world, service, &replicas[i]))
			return migration_is_unseen(pass, service);
	}
	return false;
}

/* A rollback to @revision keeps a version that converts its files, so their change is harmless. */
static bool migration_is_kept(const struct world_service *service, uint64_t revision)
{
	return service->upgraded > revision && !service->has_schema;
}

/* A rollback takes back all services of the deployment, so any of them can forbid it. */
struct migration_finding migration_find(const struct plan_pass *pass, uint64_t revision)
{
	struct migration_finding finding = {.is_found = false};

	if (!revision)
		return finding;
	ORDER_FOREACH(pass, service)
	{
		struct world_migration migration = migration_get(pass, service);

		if (migration_is_kept(service, revision))
			continue;
		if (migration.changed > revision && migration.change)
			return (struct migration_finding){
				true, jaco_arena_printf(pass->plan->arena, "%s of %s has changed",
							migration.change, service->name)};
		finding.is_found |=
			migration_get_last(pass, service) > revision ||
			(!service->is_job && migration.ran >= service->release &&
			 migration.ran > revision && migration_is_unseen(pass, service)) ||
			(service != pass->service && migration_is_at_work(pass, service));
	}
	return finding;
}

const char *migration_add_extension(const struct plan_pass *pass, const char *reason)
{
	ORDER_FOREACH(pass, service)
	{
		struct world_migration migration = migration_get(pass, service);

		if (migration.extended > pass->rollout.from_revision && migration.extension &&
		    migration.changed < migration.extended)
			return plan_text(
				pass->plan,
				jaco_arena_printf(
					pass->plan->arena,
					"the migration stays, since it only adds to %s of %s; %s",
					migration.extension, service->name, reason));
	}
	return reason;
}

static bool migration_has_changed_files(const struct world *world,
					const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++) {
		const struct world_observed *seen = world_seen(world, &replicas[i]);

		if (seen && (seen->look.change || (seen->look.extension && !service->is_built)))
			return true;
	}
	return false;
}

/* A task may be a migration although nothing waits for it, and a rollback runs its old one. */
bool migration_suspects_task(const struct plan_pass *pass, uint64_t revision)
{
	int64_t asked_ms = migration_get_asked(pass, false);

	ORDER_FOREACH(pass, task)
	{
		const struct world_rollout *rollout =
			world_rollout(pass->world, task->deployment, task->name);
		size_t n;
		const struct world_replica *first =
			world_replicas(pass->world, task->deployment, task->name, &n);

		if (n == 0 || task->job || task->is_job || !first->is_done ||
		    !((rollout && rollout->revision > revision) ||
		      first->now.placed_ms >= pass->rollout.started_ms))
			continue;
		if (!task->is_inspectable || migration_has_changed_files(pass->world, task) ||
		    migration_see_files(pass, task, asked_ms) > SIGHT_CLEAR ||
		    migration_see_schemas(pass, revision + 1, asked_ms) > SIGHT_CLEAR)
			return true;
	}
	return false;
}

/* Many compose files list a migration only for some of the services that use the database, so any
 * migration and any schema count. */
bool migration_pins_replica(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_service *own = pass->service;
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool was_healthy = (replica->phase != WORLD_STARTING && replica->phase != WORLD_GATING &&
			    replica->phase != WORLD_PREPARING) ||
			   migration_is_in_state(seen, JACO_REPLICA_RUNNING);

	if (!replica->old.generation || own->is_job || migration_is_rollback(own, replica) ||
	    (pass_is_current(pass, &replica->old) && !content_is_new(replica, seen)) ||
	    migration_is_kept(own, replica->old.revision))
		return false;
	if (migration_get_last(pass, own) > replica->old.revision ||
	    ((was_healthy || pass->migration.ran > replica->old.revision) &&
	     migration_is_upgrade(pass->world, own, replica) && migration_is_unseen(pass, own)))
		return true;
	ORDER_FOREACH(pass, service)
	if ((service->is_job ||
	     (service->has_schema && service != own && migration_get(pass, service).change)) &&
	    migration_get_last(pass, service) > JACO_MIN(replica->old.revision, own->revision - 1))
		return true;
	return false;
}

bool migration_is_half_done(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return pass->service->is_job && seen &&
	       (seen->failures || strcmp(seen->code, "container_exited") == 0) &&
	       migration_see(pass, pass->service, pass->service->revision,
			     migration_get_asked(pass, false)) != SIGHT_CLEAR;
}

bool migration_is_crossing(const struct plan_pass *pass)
{
	if (!pass->service->restores)
		return false;
	ORDER_FOREACH(pass, service)
	if (migration_get_last(pass, service) > pass->service->restores ||
	    migration_get(pass, service).extended > pass->service->restores)
		return true;
	return false;
}
