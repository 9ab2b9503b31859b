/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/upgrade.h"

#include <inttypes.h>

#include "daemons/deployd/admission/variables/variables.h"
#include "libjaco/api/privilege.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

/* A PostgreSQL service before and after the apply. */
struct database {
	const struct jaco_service *before, *after;
	const struct jaco_mount *old, *new; /* of its data */
	uint32_t from, to;
	struct wire_upgraded last; /* version 0: JACO has not upgraded the data in use */
};

static const char *upgrade_key(const struct apply *apply, const char *service)
{
	struct jaco_arena *arena = apply->arena;

	return jaco_keys_upgraded(arena,
				  jaco_arena_printf(arena, "%s/%s", apply->old.name, service));
}

/* In minutes for an hour, in hours for two days, then in days. */
static const char *upgrade_describe_age(const struct apply *apply, uint64_t wall_ms)
{
	int64_t minutes =
		JACO_MAX(((int64_t)apply->facts->now_ms - (int64_t)wall_ms) / 60000, INT64_C(1));
	int64_t unit = minutes >= 48 * 60 ? 24 * 60 : minutes >= 60 ? 60 : 1;
	char age[JACO_DURATION_TEXT_BYTES];

	jaco_duration_render(age, minutes / unit * unit * 60000);
	return jaco_arena_strdup(apply->arena, age);
}

/* Returns a node that has @volume, or NULL.  @out_is_sure: all nodes have reported. */
static const char *upgrade_find_node(const struct apply *apply, const char *volume,
				     bool *out_is_sure)
{
	const struct jaco_copies *copies = &apply->copies;

	*out_is_sure = true;
	for (size_t i = 0; i < copies->n_members; i++) {
		const struct jaco_copies_member *member = &copies->members[i];

		if (member->volumes && jaco_copies_is_listed(member->volumes, volume))
			return member->node->host;
		*out_is_sure &= member->volumes != NULL;
	}
	return NULL;
}

/* The report on a container of @service with its current spec, or on any if @is_any; or NULL. */
static const struct wire_obs_gen *upgrade_find_container(const struct apply *apply,
							 const char *service, bool is_any)
{
	const char *prefix = jaco_copies_replicas(&apply->copies, service);
	const struct wire_service *record = deploy_service(&apply->old, service);
	const struct wire_obs_gen *seen;

	JACO_VIEW_FOREACH_RECORD(apply->copies.view, prefix, wire_replica, replica) {
		const struct wire_replica_gen *gen =
			jaco_copies_find_container(apply->copies.view, replica, &seen);

		if (seen && seen->container_id &&
		    (is_any || (record && jaco_str_eq(gen->spec_hash, record->spec_hash))))
			return seen;
	}
	return NULL;
}

/* Is @after a PostgreSQL with data whose major version changes? */
static bool upgrade_read_database(const struct apply *apply, const struct jaco_service *after,
				  struct database *out)
{
	const struct wire_obs_gen *seen = upgrade_find_container(apply, after->name, false);
	const struct wire_upgraded *last;

	*out = (struct database){.before = jaco_manifest_service(apply->old_manifest, after->name),
				 .after = after,
				 .to = jaco_major_of_postgres(after)};
	out->from = jaco_major_of_postgres(out->before);
	if (!out->from && seen && out->before) /* a tag such as alpine */
		out->from = seen->postgres;
	if (!out->from || !out->to || out->from == out->to)
		return false;
	out->old = jaco_major_find_data(out->before);
	out->new = jaco_major_find_data(after);
	last = jaco_view_get(apply->facts->view, upgrade_key(apply, after->name));
	if (last && last->created == apply->old.created && last->version == out->from)
		out->last = *last;
	return out->old && out->new;
}

static bool upgrade_is_same_data(const struct database *db)
{
	return jaco_str_eq(jaco_pieces_place(db->old), jaco_pieces_place(db->new));
}

/* --- back to the old data --- */

/* A volume that @db needs, and that the node of its old data lacks.  A directory does not draw the
 * service to its node, so the data in use must still be there. */
static const char *upgrade_find_missing(const struct apply *apply, const struct database *db)
{
	if (db->new->type == JACO_MOUNT_BIND &&
	    !volume_is_on_node(apply->facts, db->last.node, jaco_pieces_place(db->old)))
		return jaco_pieces_place(db->old);
	for (size_t i = 0; i < db->after->n_mounts; i++) {
		const struct jaco_mount *mount = &db->after->mounts[i];
		const char *name = mount == db->new ? db->last.data : mount->engine_name;

		if (mount->type == JACO_MOUNT_VOLUME && mount->source &&
		    !volume_is_on_node(apply->facts, db->last.node, name))
			return name;
	}
	return NULL;
}

static int upgrade_ask_discard(const struct apply *apply, const struct database *db,
			       struct jaco_err *err)
{
	char when[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(when, (int64_t)db->last.switched);
	jaco_err_set(
		err, JACO_VALIDATION_FAILED,
		"%s/%s returns to PostgreSQL %u with its data from before the upgrade. It loses "
		"everything that was written since %s (%s ago); that stays only in volume %s.",
		apply->old.name, db->after->name, db->to, when,
		upgrade_describe_age(apply, db->last.switched), jaco_pieces_place(db->old));
	jaco_err_detail(err, JACO_DETAIL_NEEDS, "discard");
	return jaco_err_pass(err);
}

/* Only a rollback that a person confirms gives up writes; outdated files must not. */
static int upgrade_go_back(struct apply *apply, const struct database *db, struct jaco_err *err)
{
	const char *name =
		jaco_arena_printf(apply->arena, "%s/%s", apply->old.name, db->after->name);
	bool is_volume = db->new->type == JACO_MOUNT_VOLUME;
	const char *missing;

	if (db->last.previous != db->to || is_volume == (db->last.data[0] == '/'))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"the data of %s is that of PostgreSQL %u, which version %u cannot "
			"read. %s",
			name, db->from, db->to,
			db->to > db->from ? "To convert it, apply files with that version"
					  : "Keep the version, or give it another volume");
	if (!apply->cause->restored || apply->cause->undoes)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"%s was upgraded to PostgreSQL %u, and version %u cannot read its "
			"data. To return to the data from before the upgrade, run `jaco "
			"rollback %s --to %" PRIu64 "`",
			name, db->from, db->to, apply->old.name, db->last.revision);
	missing = upgrade_find_missing(apply, db);
	if (missing)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s cannot return to PostgreSQL %u: %s is unreachable, or no "
				    "longer has volume %s",
				    name, db->to, db->last.node, missing);
	if (!apply->cause->may_discard)
		return upgrade_ask_discard(apply, db, err);
	apply->upgrade = (struct apply_upgrade){.plan = {.service = db->after->name,
							 .from = db->from,
							 .to = db->to,
							 .data = jaco_pieces_place(db->old)},
						.is_back = true};
	if (!is_volume)
		return 0;
	wire_dict_add(&apply->req->volumes, db->new->source, db->last.data, apply->arena);
	apply->req->volumes_at = db->last.node;
	return 1;
}

/* --- forward --- */

/* Another volume is the user's own way to upgrade.  But data can leave a host directory only by a
 * conversion into a volume that does not exist yet. */
static bool upgrade_needs_conversion(const struct apply *apply, const struct database *db)
{
	bool is_sure;

	if (db->old->type == JACO_MOUNT_BIND && db->new->type == JACO_MOUNT_VOLUME)
		return db->last.version ||
		       !upgrade_find_node(apply, db->new->engine_name, &is_sure);
	if (!upgrade_is_same_data(db))
		return false;
	return db->old->type == JACO_MOUNT_BIND ||
	       upgrade_find_node(apply, db->old->engine_name, &is_sure) || !is_sure ||
	       upgrade_find_container(apply, db->after->name, true); /* listed a moment later */
}

static int upgrade_check_database(const struct apply *apply, const struct database *db,
				  struct jaco_err *err)
{
	const struct wire_service *record = deploy_service(&apply->old, db->after->name);

	if (apply->upgrade.plan.service)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"%s gets a new major version too. Upgrade one database at a time",
			apply->upgrade.plan.service);
	if (db->new->type != JACO_MOUNT_VOLUME)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"its data is converted into a volume, not a host directory. "
			"Replace %.200s with a new named volume in the compose file; the "
			"directory is read and kept",
			db->new->source);
	if (jaco_mounts_role(db->before, db->old) != JACO_MOUNTS_DATA)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "its data is in %.200s, and it has other volumes. Apply it "
				    "without those first",
				    jaco_pieces_place(db->old));
	if (record && (record->replicas > 1 || jaco_records_has_copies(record)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "it has several replicas. Scale it to one first");
	if (!apply->cause->upgrade && apply->req->volumes.n > 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "volume %s changes too. Apply that first",
				    apply->req->volumes.v[0].key);
	if (!apply->cause->upgrade && !apply->call->allow_privileged &&
	    privilege_is_needed(apply->call, apply->old_manifest, db->before->name, false))
		return jaco_err_set(
			err, JACO_PERMISSION_DENIED,
			"it has access outside of its deployment, and the token of %s was "
			"issued without --allow-privileged",
			apply->call->identity);
	if (jaco_mounts_check(apply->old_manifest, db->before, err) < 0 ||
	    jaco_mounts_check(apply->manifest, db->after, err) < 0)
		return jaco_err_pass(err);
	return 0;
}

static int upgrade_plan(struct apply *apply, const struct database *db, struct jaco_err *err)
{
	bool is_sure;

	if (upgrade_check_database(apply, db, err) < 0)
		return jaco_err_wrap(err, "cannot upgrade %s/%s from PostgreSQL %u to %u",
				     apply->old.name, db->after->name, db->from, db->to);
	apply->upgrade = (struct apply_upgrade){
		.plan = {.service = db->after->name,
			 .from = db->from,
			 .to = db->to,
			 .data = jaco_pieces_place(db->old),
			 .node = upgrade_find_node(apply, jaco_pieces_place(db->old), &is_sure)},
		.volume = db->new->source};
	return 0;
}

/* Without a record, an older tag may well be the version of the data, as after a failed apply. */
static int upgrade_decide_for(struct apply *apply, const struct database *db, struct jaco_err *err)
{
	bool is_rollback = apply->cause->restored != NULL;

	if (db->to > db->from && !is_rollback)
		return upgrade_needs_conversion(apply, db) ? upgrade_plan(apply, db, err) : 0;
	if (!db->last.version ||
	    (!is_rollback && !upgrade_is_same_data(db) && db->new->type == JACO_MOUNT_VOLUME))
		return 0;
	if (apply->upgrade.plan.service)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"%s and %s both get another major version. Change one at a time",
			apply->upgrade.plan.service, db->after->name);
	return upgrade_go_back(apply, db, err);
}

static int upgrade_decide_switch(struct apply *apply, struct jaco_err *err)
{
	const struct wire_operation *operation = apply->cause->upgrade;
	const struct wire_operation_volume *volume = &operation->volumes.v[0];
	const struct jaco_service *after = jaco_manifest_service(apply->manifest, operation->part);
	struct database db;
	bool is_pending = after && apply->old_manifest && upgrade_read_database(apply, after, &db);

	if (!is_pending || apply->old.created != operation->created ||
	    !jaco_str_eq(jaco_pieces_place(db.old), volume->from))
		return jaco_err_set(err, JACO_CONFLICT, "its data was replaced in the meantime");
	if (upgrade_plan(apply, &db, err) < 0)
		return jaco_err_pass(err);
	wire_dict_add(&apply->req->volumes, volume->name, volume->to, apply->arena);
	apply->req->volumes_at = operation->node;
	return 1;
}

int upgrade_decide(struct apply *apply, struct jaco_err *err)
{
	int is_changed = 0;

	if (apply->cause->upgrade)
		return upgrade_decide_switch(apply, err);
	for (size_t i = 0; apply->old_manifest && i < apply->manifest->n_services; i++) {
		struct database db;
		int rc = upgrade_read_database(apply, &apply->manifest->services[i], &db)
				 ? upgrade_decide_for(apply, &db, err)
				 : 0;

		if (rc < 0)
			return rc;
		is_changed |= rc;
	}
	return is_changed;
}

/* --- the plan --- */

/* Does @job back up the database @service, or a volume of it? */
static bool upgrade_is_saved_by(const struct jaco_service *service, const struct jaco_service *job)
{
	const struct jaco_backup *backup = job->backup;

	for (size_t i = 0; backup && backup->kind == JACO_BACKUP_VOLUME && i < service->n_mounts;
	     i++)
		if (jaco_str_eq(service->mounts[i].source,
				backup->path ? backup->path : backup->part))
			return true;
	return backup && backup->kind == JACO_BACKUP_DUMP &&
	       jaco_str_eq(backup->service, service->name);
}

static const char *upgrade_describe_backup(const struct apply *apply,
					   const struct jaco_service *service)
{
	struct jaco_arena *arena = apply->arena;
	uint64_t last = 0;

	for (size_t i = 0; i < apply->old_manifest->n_services; i++) {
		const struct jaco_service *job = &apply->old_manifest->services[i];
		const struct wire_cron *cron = jaco_keys_find_cron(
			apply->facts->view,
			jaco_arena_printf(arena, "%s/%s", apply->old.name, job->name));

		if (cron && upgrade_is_saved_by(service, job) && !job->backup->is_drill)
			last = JACO_MAX(last, jaco_records_last_backup(cron));
	}
	if (!last)
		return "it has no backup";
	return jaco_arena_printf(arena, "its last backup is %s old",
				 upgrade_describe_age(apply, last));
}

static const char *upgrade_describe_service(const struct apply *apply,
					    const struct jaco_service *after, const char *effect)
{
	const struct jaco_service *before = jaco_manifest_service(apply->old_manifest, after->name);
	const struct wire_upgrade_plan *plan = &apply->upgrade.plan;
	struct jaco_arena *arena = apply->arena;
	const char *version = jaco_major_find_one_way(before, after, arena);

	if (jaco_str_eq(plan->service, after->name))
		return jaco_arena_printf(
			arena,
			apply->upgrade.is_back
				? "it leaves the data of PostgreSQL %u, and returns to that of %u"
				: "its data is converted from PostgreSQL %u to %u; reads and "
				  "writes "
				  "pause meanwhile",
			plan->from, plan->to);
	if (!version || apply->cause->restored)
		return effect;
	return jaco_arena_printf(arena,
				 "%s; version %.32s upgrades the files in place, which a rollback "
				 "cannot undo, and %s%s",
				 effect, version, upgrade_describe_backup(apply, before),
				 jaco_major_skips_system_tables(after)
					 ? "; set MARIADB_AUTO_UPGRADE=1 to upgrade its system "
					   "tables too"
					 : "");
}

/* Data that is converted is not left behind, and its new volume does not start empty. */
static void upgrade_describe_volume(const struct apply *apply, struct wire_applied *answer)
{
	const char *object = jaco_arena_printf(apply->arena, "volume %s", apply->upgrade.volume);
	size_t n = 0;

	for (size_t i = 0; i < answer->changes.n; i++)
		if (jaco_str_eq(answer->changes.v[i].object, object))
			answer->changes.v[i].effect = "data, filled by the conversion";
	for (size_t i = 0; i < answer->left.n; i++)
		if (!jaco_str_eq(answer->left.v[i].place, apply->upgrade.plan.data))
			answer->left.v[n++] = answer->left.v[i];
	answer->left.n = n;
}

void upgrade_describe(const struct apply *apply, struct wire_applied *answer)
{
	struct jaco_arena *arena = apply->arena;
	const struct wire_upgrade_plan *plan = &apply->upgrade.plan;

	/* the changes are in the order of the differences */
	for (size_t i = 0; apply->old_manifest && !answer->omitted && i < apply->diff.n; i++) {
		const struct jaco_change_item *item = &apply->diff.items[i];
		struct wire_change *change = &answer->changes.v[i];

		if (item->kind == JACO_CHANGE_SERVICE && item->change == JACO_CHANGE_CHANGED)
			change->effect = upgrade_describe_service(
				apply, jaco_manifest_service(apply->manifest, item->name),
				change->effect);
	}
	if (apply->upgrade.volume)
		upgrade_describe_volume(apply, answer);
	if (apply->upgrade.is_back)
		apply->cause->rolled_back->unused = (struct wire_strs){
			.v = jaco_arena_memdup(arena, &plan->data, sizeof(plan->data)), .n = 1};
	else if (plan->service)
		answer->upgrade = jaco_arena_memdup(arena, plan, sizeof(*plan));
}

/* --- the operation --- */

static const char *upgrade_staged_key(const struct apply *apply)
{
	return deploy_revision_key(apply->arena, apply->old.name, JACO_REVISION_STAGED);
}

static struct wire_revision upgrade_staged(const struct apply *apply)
{
	return (struct wire_revision){.deployment = apply->old.name,
				      .number = JACO_REVISION_STAGED,
				      .jaco = apply->files.jaco,
				      .compose = apply->stored,
				      .masked = apply->masked,
				      .variables = variables_seal(apply, false),
				      .provenance = apply->provenance,
				      .volumes = apply->files.volumes,
				      .images = apply->next.images,
				      .networks = sharing_names(apply->manifest, apply->arena),
				      .pooled = is_pooled(apply->manifest),
				      .author = apply->call->identity,
				      .time = apply->facts->now_ms,
				      .message = apply->req->message};
}

/* A running upgrade of the deployment, or any operation on @service; or NULL. */
static const struct wire_operation *upgrade_find_running(const struct apply *apply,
							 const char *service)
{
	struct jaco_arena *arena = apply->arena;
	const char *prefix =
		jaco_keys_operation(arena, jaco_arena_printf(arena, "%s/", apply->old.name));

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_operation, one)
		if (jaco_operation_is_pending(one) && one->created == apply->old.created &&
		    (one->kind == JACO_OPERATION_UPGRADE ||
		     (service && wire_strs_has(&one->services, service))))
			return one;
	return NULL;
}

/* The database comes first: the operation runs on its node. */
static struct wire_strs upgrade_list_services(const struct apply *apply)
{
	const struct jaco_manifest *old = apply->old_manifest;
	const struct jaco_service *db = jaco_manifest_service(old, apply->upgrade.plan.service);
	struct wire_strs names = {
		.v = jaco_arena_alloc_n(apply->arena, old->n_services, sizeof(*names.v))};

	names.v[names.n++] = db->name;
	for (size_t i = 0; i < old->n_services; i++) {
		const struct jaco_service *other = &old->services[i];

		if (other != db &&
		    (upgrade_is_saved_by(db, other) ||
		     jaco_pieces_access(other, apply->upgrade.plan.data, JACO_REACH_EXACT)))
			names.v[names.n++] = other->name;
	}
	return names;
}

/* Rewriting the deployment's record makes a concurrent apply run again and find the operation. */
static void upgrade_submit(struct apply *apply, struct wire_applied *answer, struct draft *txn)
{
	struct jaco_arena *arena = apply->arena;
	struct wire_revision staged = upgrade_staged(apply);
	struct wire_operation_volume volume = {.name = apply->upgrade.volume,
					       .from = apply->upgrade.plan.data};
	struct wire_operation operation = {.deployment = apply->old.name,
					   .kind = JACO_OPERATION_UPGRADE,
					   .source = JACO_SOURCE_SERVER,
					   .phase = JACO_PHASE_FILL,
					   .part = apply->upgrade.plan.service,
					   .volumes = {.v = &volume, .n = 1},
					   .services = upgrade_list_services(apply),
					   .created = apply->old.created,
					   .started = staged.time,
					   .since = staged.time};
	const struct wire_counter *last = jaco_view_get(apply->facts->view, JACO_OPERATION_SERIAL);
	struct wire_counter serial = last ? *last : (struct wire_counter){.next = 1};

	answer->upgrade->operation = operation.id = serial.next++;
	volume.to = jaco_operation_name_volume(&operation, volume.name, arena);
	apply->old.asked = staged.time;
	draft_replace(txn, deploy_key(arena, apply->old.name), apply->old_revision,
		      &wire_deployment_desc, &apply->old);
	draft_replace(txn, JACO_OPERATION_SERIAL,
		      api_facts_get_version(apply->facts, JACO_OPERATION_SERIAL),
		      &wire_counter_desc, &serial);
	draft_put(txn, upgrade_staged_key(apply), &wire_revision_desc, &staged);
	draft_put(txn, jaco_operation_key(operation.deployment, operation.id, arena),
		  &wire_operation_desc, &operation);
	draft_audit_at(txn, staged.time, JACO_AUDIT_OPERATION, apply->call->identity,
		       (const char *const[]){"deployment", operation.deployment, "id",
					     jaco_arena_printf(arena, "%" PRIu64, operation.id),
					     "upgrade", operation.part, "step", "start", NULL});
}

/* The same files follow the running upgrade.  Its switch would undo any other change. */
static int upgrade_join(struct apply *apply, const struct wire_operation *running,
			struct wire_applied *answer, struct jaco_err *err)
{
	struct wire_revision asked = upgrade_staged(apply), staged;
	struct jaco_arena *arena = apply->arena;

	if (running->kind != JACO_OPERATION_UPGRADE)
		return jaco_err_set(err, JACO_CONFLICT,
				    "the %s of %s/%s is in progress. Apply again when it has ended",
				    jaco_enum_word(&jaco_operation_kind_enum, running->kind),
				    running->deployment, running->part);
	if (deploy_read_revision(apply->facts, apply->old.name, JACO_REVISION_STAGED, &staged,
				 err) < 0)
		return jaco_err_pass(err);
	if (!answer->upgrade || !volume_is_same_release(&asked, &staged, arena))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s/%s is being upgraded. Wait for that, or run `jaco apply "
				    "%s/%s --cancel`",
				    running->deployment, running->part, running->deployment,
				    running->part);
	answer->upgrade->operation = running->id;
	return ADMISSION_NOTHING;
}

bool upgrade_is_in_the_way(const struct apply *apply)
{
	const struct apply_upgrade *upgrade = &apply->upgrade;

	if (apply->cause->upgrade || !apply->old_manifest)
		return false;
	return (upgrade->plan.service && !upgrade->is_back) ||
	       upgrade_find_running(apply, upgrade->plan.service);
}

int upgrade_start(struct apply *apply, struct wire_applied *answer, struct draft *txn,
		  struct jaco_err *err)
{
	const struct wire_upgrade_plan *plan = &apply->upgrade.plan;
	const struct wire_operation *running = upgrade_find_running(apply, plan->service);

	if (running)
		return upgrade_join(apply, running, answer, err);
	if (apply->req->upgrade) {
		upgrade_submit(apply, answer, txn);
		return ADMISSION_UPGRADE;
	}
	jaco_err_set(err, JACO_VALIDATION_FAILED,
		     "the data of %s/%s must be converted from PostgreSQL %u to %u. To agree, run "
		     "`jaco apply --yes`",
		     apply->old.name, plan->service, plan->from, plan->to);
	jaco_err_detail(err, JACO_DETAIL_NEEDS, "upgrade");
	return jaco_err_pass(err);
}

void upgrade_put(struct draft *txn, const struct apply *apply, const struct wire_deployment *now)
{
	const struct wire_upgrade_plan *plan = &apply->upgrade.plan;
	struct wire_upgraded record = {.created = now->created, .version = plan->to};

	if (apply->had_old && jaco_view_get(apply->facts->view, upgrade_staged_key(apply)))
		draft_delete(txn, upgrade_staged_key(apply)); /* also that of a failed upgrade */
	if (apply->cause->upgrade) {
		struct wire_operation operation = *apply->cause->upgrade;

		operation.phase = JACO_PHASE_WATCH;
		operation.since = now->updated;
		operation.switched = now->revision;
		operation.epoch = now->epoch;
		draft_replace(txn, jaco_operation_key(now->name, operation.id, txn->arena),
			      apply->cause->upgrade_revision, &wire_operation_desc, &operation);
		record.previous = plan->from;
		record.data = plan->data;
		record.node = operation.node;
		record.switched = now->updated;
		record.revision = apply->old.revision;
	}
	if (plan->service)
		draft_put(txn, upgrade_key(apply, plan->service), &wire_upgraded_desc, &record);
}
