/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/operation_draft.h"

#include <string.h>

#include "daemons/deployd/data/move.h"
#include "daemons/deployd/data/switch.h"
#include "daemons/deployd/operation/operation_data.h"
#include "daemons/deployd/operation/promotion.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/privilege.h"
#include "libjaco/base/path.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/gate.h"
#include "libjaco/rules/operation.h"

#define MOVE_PATIENCE_MS 900000
#define PATIENCE_MAX_MS  86400000

/* Another service that mounts or backs up the volume at @place.  NULL: none. */
static const struct jaco_service *draft_find_sharer(const struct operation_draft *draft,
						    const struct jaco_service *database,
						    const char *place)
{
	for (size_t i = 0; *place != '/' && i < draft->manifest->n_services; i++) {
		const struct jaco_service *other = &draft->manifest->services[i];

		if (other != database && jaco_pieces_access(other, place, JACO_REACH_EXACT))
			return other;
	}
	return NULL;
}

/* A dump fills only one of several volumes, and JACO cannot tell which. */
static void draft_ask_about_shared(const struct operation_draft *draft,
				   const struct jaco_service *database)
{
	const struct wire_operation *out = draft->out;
	struct wire_strs *questions = draft->questions;
	struct jaco_arena *arena = draft->call->arena;

	questions->v = jaco_arena_alloc_n(arena, out->volumes.n + 1, sizeof(*questions->v));
	for (size_t i = 0; out->volumes.n > 1 && i < out->volumes.n && !questions->n; i++) {
		const char *volume = out->volumes.v[i].name;
		const struct jaco_service *other =
			draft_find_sharer(draft, database, out->volumes.v[i].from);

		if (other)
			questions->v[questions->n++] = jaco_arena_printf(
				arena,
				"The restore of %s replaces all its volumes. That includes %s, "
				"which %s uses too and which will have only what the load writes.",
				database->name, volume, other->name);
	}
}

static int draft_add_database(const struct operation_draft *draft, const struct jaco_backup *backup,
			      struct jaco_err *err)
{
	const struct jaco_service *service =
		jaco_manifest_service(draft->manifest, backup->service);
	int rc;

	if (!backup->load)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "jaco.yaml has no load: for %s. Add it and run jaco apply, or "
				    "write the dump to a file with --output FILE",
				    backup->part);
	if (!service)
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "there is no service %s",
				    backup->service);
	rc = jaco_mounts_check_load(draft->manifest, service, err);
	for (size_t i = 0; rc >= 0 && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (jaco_mounts_role(service, mount) == JACO_MOUNTS_DATA)
			rc = operation_data_add_mount(draft, mount, err);
	}
	draft_ask_about_shared(draft, service);
	return rc;
}

/* The settings of the part's backup; NULL on error. */
static const struct jaco_backup *draft_find_backup(const struct operation_draft *draft,
						   const struct jaco_manifest **out_origin,
						   struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	const char *of = req->backup_of ? req->backup_of : req->deployment;
	const char *name = jaco_arena_printf(draft->call->arena, JACO_BACKUP_JOB "%s", req->part);
	const struct jaco_manifest *manifest;
	const struct jaco_service *job;
	const struct api_facts *facts = draft->facts;
	struct wire_deployment record;

	if (api_facts_check(facts->view, of, err) < 0 ||
	    deploy_read(facts, of, &record, NULL, err) < 0)
		return NULL;
	*out_origin = manifest = deploy_read_manifest(facts, &record, err);
	if (!manifest)
		return NULL;
	job = jaco_manifest_service(manifest, name);
	if (!job || !job->backup || job->backup->kind == JACO_BACKUP_STATE) {
		jaco_err_set(err, JACO_PATH_NOT_FOUND,
			     "jaco.yaml of %s lists no database or volume %s under backup:", of,
			     req->part);
		return NULL;
	}
	return deploy_require_storage(facts, &record, deploy_service(&record, name), err) < 0
		       ? NULL
		       : job->backup;
}

static void draft_ask(const struct operation_draft *draft, const char *question)
{
	struct wire_strs *questions = draft->questions;
	const char **all = jaco_arena_alloc_n(draft->call->arena, questions->n + 1, sizeof(*all));

	if (!question)
		return;
	for (size_t i = 0; i < questions->n; i++)
		all[i] = questions->v[i];
	all[questions->n++] = question;
	questions->v = all;
}

/* A consequence that risks no data must not stop a script. */
static void draft_warn(const struct operation_draft *draft, const char *warning)
{
	if (draft->req->interactive)
		draft_ask(draft, warning);
	else
		wire_strs_add(draft->warnings, warning, draft->call->arena);
}

/* @saved is the directory of the backup, or NULL. */
static bool draft_is_shared(const struct wire_operation_volume *one,
			    const struct jaco_manifest *origin, const char *saved)
{
	for (size_t i = 0; i < origin->n_volumes; i++) {
		const char *device = jaco_mounts_find_bound(&origin->volumes[i]);

		if (jaco_str_eq(origin->volumes[i].engine_name,
				one->bound) ||
		    (device && jaco_path_is_below(device, one->from)))
			return true;
	}
	return saved &&
	       (jaco_path_is_below(saved, one->from) || jaco_path_is_below(one->from, saved));
}

/* A directory is exchanged for all its users, and --as promises to leave @origin alone. */
static int draft_check_apart(const struct operation_draft *draft,
			     const struct jaco_manifest *origin, const char *saved,
			     struct jaco_err *err)
{
	const struct wire_operation *out = draft->out;

	for (size_t i = 0; i < out->volumes.n; i++)
		if (draft_is_shared(&out->volumes.v[i], origin, saved))
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s and %s both use %.200s. Give %s its own data first",
					    origin->deployment, out->deployment,
					    out->volumes.v[i].from, out->deployment);
	return 0;
}

/* Make the operation one on the database @name alone. */
static int draft_add_single(const struct operation_draft *draft, const char *name,
			    struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	const struct jaco_manifest *origin = NULL;
	const struct jaco_backup *backup = draft_find_backup(draft, &origin, err);
	const struct jaco_service *service =
		backup && backup->service ? jaco_manifest_service(origin, backup->service) : NULL;

	if (!backup || jaco_single_check(backup, service, name, err) < 0 ||
	    jaco_gate_require(draft->facts->view, "the restore of a single database", err) < 0)
		return jaco_err_pass(err);
	if (req->at || req->node || req->backup_of)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "a single database is restored from a dump, in its own server");
	if (jaco_recipe_uses_own_login(jaco_recipe_find_type(backup->recipe), service))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s/%s has no root password, so its backups have only one "
				    "database. Run: jaco backup restore %s/%s",
				    req->deployment, req->part, req->deployment, req->part);
	draft->out->database = name;
	draft->out->service = backup->service;
	draft->out->recipe = backup->recipe;
	return 0;
}

static int draft_restore(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	const struct jaco_manifest *origin = NULL;
	const struct jaco_backup *backup = draft_find_backup(draft, &origin, err);

	if (!backup)
		return -(int)err->code;
	if (req->snapshot &&
	    (!*req->snapshot || req->snapshot[strspn(req->snapshot, "0123456789abcdef")]))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the id of a backup has only the digits 0-9 and a-f");
	if (req->at && (req->snapshot || !backup->log_ms))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"a restore to a time needs point_in_time under backup:, and no id");
	if (req->at > (uint64_t)jaco_time_wall_ms() + JACO_SKEW_MS)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the time to restore is in the future. Check the clock and the "
				    "time zone");
	draft->out->at = JACO_MIN(req->at, (uint64_t)jaco_time_wall_ms());
	draft->out->snapshot = req->snapshot;
	draft->out->backup_of = req->backup_of;
	draft->out->source =
		backup->kind == JACO_BACKUP_DUMP ? JACO_SOURCE_DUMP : JACO_SOURCE_FILES;
	if (req->database)
		return draft_add_single(draft, req->database, err);
	if ((backup->kind == JACO_BACKUP_DUMP
		     ? draft_add_database(draft, backup, err)
		     : operation_data_add_files(draft, origin, backup, err)) < 0)
		return jaco_err_pass(err);
	draft->out->exchanges =
		backup->kind != JACO_BACKUP_DUMP && jaco_operation_is_directory(draft->out);
	if (!req->backup_of || jaco_str_eq(req->backup_of, req->deployment))
		return 0;
	return draft_check_apart(draft, origin, backup->path, err);
}

static void draft_ask_about_standby(const struct operation_draft *draft)
{
	if (!draft->out->database)
		draft_ask(draft,
			  promotion_describe_instead(draft->facts, draft->deployment, draft->out));
}

static int draft_import(const struct operation_draft *draft, struct jaco_err *err)
{
	draft->out->source = JACO_SOURCE_ARCHIVE;
	draft->out->author = draft->call->identity;
	draft->out->patience_ms = draft->req->patience_ms;
	return operation_data_add_volume(draft, draft->req->part, err);
}

static int draft_reset(const struct operation_draft *draft, struct jaco_err *err)
{
	draft->out->source = JACO_SOURCE_EMPTY;
	if (operation_data_add_part(draft, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < draft->out->volumes.n; i++) {
		const struct jaco_volume *volume =
			jaco_manifest_volume(draft->manifest, draft->out->volumes.v[i].name);

		if (volume &&
		    (jaco_mounts_find_server(volume) || (volume->is_external && !volume->is_kept)))
			return jaco_err_set(err, JACO_CONFLICT,
					    "cannot empty volume %s: it is %s. Delete its files "
					    "with jaco exec",
					    volume->name,
					    volume->is_external ? "external" : "on a file server");
	}
	return 0;
}

static void draft_ask_about_reset(const struct operation_draft *draft)
{
	const struct wire_operation *out = draft->out;
	struct jaco_arena *arena = draft->call->arena;
	const char *data = "", *users = "";

	for (size_t i = 0; i < out->volumes.n; i++)
		data = jaco_arena_printf(arena, "%s%s%s%.200s", data, i ? ", " : "",
					 *out->volumes.v[i].name == '/' ? "" : "volume ",
					 out->volumes.v[i].name);
	for (size_t i = 0; i < out->services.n; i++)
		if (!jaco_manifest_service(draft->manifest, out->services.v[i])->job)
			users = jaco_arena_printf(arena, "%s%s%s", users,
						  *users ? ", " : ", and restarts ",
						  out->services.v[i]);
	draft_ask(draft, jaco_arena_printf(arena,
					   "This empties %.600s of %s%.200s. The current data is "
					   "kept aside.",
					   data, out->deployment, users));
}

/* Return the database @name to the copy @id, which may be older than the cluster's records. */
static int draft_undo_single(const struct operation_draft *draft, const char *name, const char *id,
			     struct jaco_err *err)
{
	struct wire_operation *out = draft->out;
	struct jaco_arena *arena = draft->call->arena;
	const char *prefix =
		jaco_keys_operation(arena, jaco_arena_printf(arena, "%s/", out->deployment));

	if (!id)
		return jaco_err_set(err, JACO_CONFLICT,
				    "cannot undo the restore of database %s: it did not exist "
				    "before. Drop it instead",
				    name);
	if (!jaco_single_is_copy(id))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not the id of a copy", id);
	JACO_VIEW_FOREACH_RECORD(draft->facts->view, prefix, wire_operation, one)
		if (jaco_str_eq(one->database, name) &&
		    jaco_str_eq(jaco_operation_name_copy(one, arena), id))
			out->undoes = one->id;
	out->source = JACO_SOURCE_KEPT;
	out->snapshot = id;
	draft_ask(draft,
		  jaco_arena_printf(arena,
				    "Database %s of %s/%s returns to the copy %s. Its current "
				    "content is kept.",
				    name, out->deployment, out->part, id));
	return draft_add_single(draft, name, err);
}

/* Its content may be in use already, but an undo would take back the restore before it. */
static int draft_check_no_single(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct wire_operation *out = draft->out;
	const char *prefix = jaco_keys_operation(
		draft->call->arena, jaco_arena_printf(draft->call->arena, "%s/", out->deployment));

	JACO_VIEW_FOREACH_RECORD(draft->facts->view, prefix, wire_operation, one)
		if (one->database && one->kind == JACO_OPERATION_RESTORE &&
		    jaco_operation_is_pending(one) && jaco_str_eq(one->part, out->part))
			return jaco_err_set(err, JACO_CONFLICT,
					    "the restore of database %s is in progress. Try again "
					    "when it has ended",
					    one->database);
	return 0;
}

static int draft_undo(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	struct wire_operation *out = draft->out;
	const struct wire_operation *done =
		jaco_operation_find_undoable(draft->facts->view, draft->deployment, out->part,
					     req->database, draft->call->arena);
	char time[JACO_RFC3339_BYTES];

	if (req->database && req->snapshot)
		return draft_undo_single(draft, req->database, req->snapshot, err);
	if (draft_check_no_single(draft, err) < 0)
		return jaco_err_pass(err);
	if (done && done->database)
		return draft_undo_single(draft, done->database,
					 jaco_operation_name_copy(done, draft->call->arena), err);
	if (!done || !done->from_node)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "cannot undo a restore of %s/%s: %s",
				    out->deployment, out->part,
				    done ? "no reachable node had its data then"
					 : "the cluster has no record of one");
	out->source = JACO_SOURCE_KEPT;
	out->undoes = done->id;
	out->part = done->part;
	out->node = done->from_node;
	jaco_rfc3339_render(time, (int64_t)done->started);
	draft_ask(draft, jaco_arena_printf(draft->call->arena,
					   "%s/%s returns to its data from before the %s of %.10s "
					   "%.8s UTC. The current data is kept aside.",
					   out->deployment, out->part,
					   jaco_enum_word(&jaco_operation_kind_enum, done->kind),
					   time, time + 11));
	if (operation_data_add_kept(draft, done, err) < 0)
		return jaco_err_pass(err);
	return move_check_return(draft->facts, out, draft->deployment, err);
}

static int draft_check_node(const struct operation_draft *draft, const char *host,
			    struct jaco_err *err)
{
	return jaco_keys_find_node(draft->facts->view, host)
		       ? 0
		       : jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", host);
}

static int draft_move_directories(const struct operation_draft *draft, const struct move_plan *plan,
				  struct jaco_err *err)
{
	for (size_t i = 0; i < plan->n; i++)
		if (*plan->v[i].from == '/' && operation_data_add_moved(draft, plan->v[i], err) < 0)
			return jaco_err_pass(err);
	return 0;
}

/* Taking data to another node stops all its writers, also those of other deployments. */
static int draft_check_scope(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct jaco_call *call = draft->call;
	const char *own = jaco_arena_printf(call->arena, "jaco_%s_", draft->req->deployment);

	for (size_t i = 0; call->scope && i < draft->out->volumes.n; i++) {
		const char *from = draft->out->volumes.v[i].from;

		if (from[0] == '/' ? !call->allow_privileged
				   : !jaco_str_starts(from, own) &&
					     !jaco_str_starts(from, JACO_REPLICA_VOLUME_PREFIX))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "the token of %s does not cover %s %s", call->identity,
					    from[0] == '/' ? "directory" : "volume", from);
	}
	return 0;
}

static int draft_move(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	struct wire_operation *out = draft->out;
	struct move_plan plan;

	if (!req->node || !req->from_node || jaco_str_eq(req->node, req->from_node))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "a move needs two different nodes");
	out->source = JACO_SOURCE_NODE;
	out->from_node = req->from_node;
	out->patience_ms = req->patience_ms ? req->patience_ms : MOVE_PATIENCE_MS;
	if (move_plan(draft->facts, out, draft->deployment, draft->manifest, &plan, err) < 0)
		return -(int)err->code;
	*draft->questions = plan.questions;
	for (size_t i = 0; i < plan.n; i++)
		if (*plan.v[i].from != '/' && operation_data_add_moved(draft, plan.v[i], err) < 0)
			return -(int)err->code;
	if (draft_check_scope(draft, err) < 0 || draft_move_directories(draft, &plan, err) < 0)
		return -(int)err->code;
	return draft_check_node(draft, req->from_node, err);
}

static int draft_promotion(const struct operation_draft *draft, struct jaco_err *err)
{
	struct jaco_arena *arena = draft->call->arena;
	struct wire_strs *questions = draft->questions;

	questions->v = jaco_arena_alloc(arena, sizeof(*questions->v));
	draft->out->abandons = draft->req->abandon;
	if (promotion_draft(draft->facts, draft->deployment, draft->out, questions->v, err) < 0 ||
	    draft_check_scope(draft, err) < 0 ||
	    move_check_directories(draft->facts, draft->out, err) < 0)
		return -(int)err->code;
	questions->n = questions->v[0] != NULL;
	return 0;
}

static enum jaco_access draft_get_access(const struct wire_operation *operation,
					 const struct jaco_service *service)
{
	enum jaco_access most = JACO_ACCESS_NONE;

	for (size_t i = 0; i < operation->volumes.n; i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];
		enum jaco_access direct = jaco_pieces_access(service, one->from, JACO_REACH_INSIDE);
		enum jaco_access bound = jaco_pieces_access(service, one->bound, JACO_REACH_EXACT);

		most = JACO_MAX(most, direct);
		most = JACO_MAX(most, bound);
	}
	return most;
}

/* A dump is read from its service, and a drill mounts nothing. */
static bool draft_is_used_by(const struct operation_draft *draft,
			     const struct jaco_service *service)
{
	const struct jaco_backup *backup = service->backup;

	if (draft->out->database)
		return jaco_str_eq(backup ? backup->service : service->name, draft->out->service);
	if (!backup)
		return draft_get_access(draft->out, service);
	if (backup->kind == JACO_BACKUP_VOLUME)
		return JACO_FIND(draft->out->volumes.v, draft->out->volumes.n, .name,
				 backup->path ? backup->path : backup->part) ||
		       draft_get_access(draft->out, service);
	return backup->kind == JACO_BACKUP_DUMP &&
	       draft_get_access(draft->out,
				jaco_manifest_service(draft->manifest, backup->service));
}

/* Whoever chooses the data of a service controls it, as with jaco exec. */
static int draft_add_services(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = draft->manifest;
	struct wire_strs *names = &draft->out->services;
	struct jaco_call *call = draft->call;
	bool is_own_backup = jaco_operation_type(draft->out)->replaces && !draft->out->backup_of &&
			     draft->out->source != JACO_SOURCE_ARCHIVE;

	names->v = jaco_arena_alloc_n(call->arena, manifest->n_services + 1, sizeof(*names->v));
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		if (!draft_is_used_by(draft, service))
			continue;
		names->v[names->n++] = service->name;
		if (draft->out->patience_ms && !service->job &&
		    draft_get_access(draft->out, service) == JACO_ACCESS_WRITE)
			wire_strs_add(&draft->out->writers, service->name, call->arena);
		if (draft->out->kind == JACO_OPERATION_PROMOTE) /* the data stays the same */
			continue;
		if (!call->allow_privileged && !service->backup &&
		    privilege_is_needed(call, manifest, service->name, is_own_backup))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "%s/%s has access outside of its deployment, and the "
					    "token of %s was issued without --allow-privileged",
					    manifest->deployment, service->name, call->identity);
		if (privilege_check_networks(draft->facts->view, call, manifest, service->name,
					     err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

static int draft_upgrade(const struct operation_draft *draft, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "only an apply starts an upgrade");
}

static const struct draft_kind {
	/* Check the request, and set the source and the volumes. */
	int (*begin)(const struct operation_draft *draft, struct jaco_err *err);
	/* Add the questions that depend on the services; may be NULL. */
	void (*ask)(const struct operation_draft *draft);
} kinds[JACO_OPERATION_END] = {
	[JACO_OPERATION_RESTORE] = {draft_restore, draft_ask_about_standby},
	[JACO_OPERATION_MOVE] = {draft_move},
	[JACO_OPERATION_PROMOTE] = {draft_promotion},
	[JACO_OPERATION_UPGRADE] = {draft_upgrade},
	[JACO_OPERATION_IMPORT] = {draft_import},
	[JACO_OPERATION_RESET] = {draft_reset, draft_ask_about_reset},
	[JACO_OPERATION_UNDO] = {draft_undo},
};

int operation_draft_guests(const struct api_facts *facts, const struct jaco_call *call,
			   const struct wire_deployment *deployment,
			   struct wire_operation *operation, struct jaco_err *err)
{
	struct wire_dict places = jaco_operation_list_places(operation, facts->arena);

	if (operation->backup_of) /* it fills a copy, such as staging, and never the original */
		return 0;
	if (switch_list_guests(facts, call, deployment, &places,
			       operation->kind == JACO_OPERATION_PROMOTE, &operation->guests,
			       err) < 0)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(facts->view, "/operation/", wire_operation, other)
		for (size_t i = 0; operation->guests.n > 0 && i < other->volumes.n; i++)
			if (jaco_operation_is_pending(other) && other->id < operation->id &&
			    wire_strs_has(&facts->sharers, other->deployment) &&
			    wire_dict_get(&places, other->volumes.v[i].from))
				return jaco_err_set(
					err, JACO_CONFLICT,
					"the %s of %s/%s has the same data. Try again when it "
					"has ended",
					jaco_enum_word(&jaco_operation_kind_enum, other->kind),
					other->deployment, other->part);
	return 0;
}

/* Backup jobs switch too, but users do not think of them as services. */
static void draft_warn_of_guests(const struct operation_draft *draft)
{
	const struct wire_strs *guests = &draft->out->guests;
	const char *first = NULL;
	size_t n = 0;

	for (size_t i = 0; i < guests->n; i++)
		if (!strstr(guests->v[i], "/" JACO_BACKUP_JOB) &&
		    !strstr(guests->v[i], "/" JACO_DRILL_JOB) && n++ == 0)
			first = guests->v[i];
	if (guests->n > 0)
		draft_warn(draft, jaco_arena_printf(draft->call->arena,
						    "%s%s this data too, and will switch with it.",
						    first ? first : guests->v[0],
						    n > 1 ? " and other services use" : " uses"));
}

int operation_draft(const struct api_facts *facts, struct jaco_call *call,
		    const struct wire_operation_submit *req,
		    const struct wire_deployment *deployment, uint64_t id,
		    struct wire_operation *out, struct wire_strs *out_questions,
		    struct wire_strs *out_warnings, struct jaco_err *err)
{
	struct operation_draft draft = {.facts = facts,
					.call = call,
					.req = req,
					.deployment = deployment,
					.out = out,
					.questions = out_questions,
					.warnings = out_warnings};
	const struct draft_kind *kind = &kinds[req->kind];
	uint64_t now_ms = (uint64_t)jaco_time_wall_ms();

	*out = (struct wire_operation){.deployment = deployment->name,
				       .id = id,
				       .kind = req->kind,
				       .phase = JACO_PHASE_FILL,
				       .part = req->part,
				       .node = req->node,
				       .created = deployment->created,
				       .started = now_ms,
				       .since = now_ms};
	out->volumes.v =
		jaco_arena_alloc_n(call->arena, OPERATION_VOLUMES_MAX, sizeof(*out->volumes.v));
	if (req->database && req->kind != JACO_OPERATION_RESTORE &&
	    req->kind != JACO_OPERATION_UNDO)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "only a restore and an undo can name a database");
	draft.manifest = deploy_read_manifest(facts, deployment, err);
	if (!draft.manifest || (req->node && draft_check_node(&draft, req->node, err) < 0) ||
	    kind->begin(&draft, err) < 0 || draft_add_services(&draft, err) < 0 ||
	    operation_draft_guests(facts, call, deployment, out, err) < 0)
		return jaco_err_pass(err);
	out->patience_ms = JACO_MIN(out->patience_ms, (uint64_t)PATIENCE_MAX_MS);
	if (kind->ask)
		kind->ask(&draft);
	draft_warn_of_guests(&draft);
	return 0;
}
