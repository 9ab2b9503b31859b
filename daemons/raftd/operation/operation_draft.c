/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/operation/operation_draft.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/raftd/access/exec.h"
#include "daemons/raftd/data/move.h"
#include "daemons/raftd/data/storage.h"
#include "daemons/raftd/admission/feature_gate.h"
#include "daemons/raftd/operation/promotion.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/operation.h"

#define VOLUMES_MAX 64 /* of the record */

struct operation_draft {
	struct raftd *raftd;
	const struct api_facts *facts;
	struct jaco_call *call;
	const struct wire_operation_submit *req;
	const struct jaco_manifest *manifest;
	const struct wire_deployment *deployment;
	struct wire_operation *out;
	struct wire_strs *questions, *warnings;
};

static int draft_add(const struct operation_draft *draft, const char *name, const char *from,
		     const char *to, struct jaco_err *err)
{
	struct wire_operation *out = draft->out;

	if (JACO_FIND(out->volumes.v, out->volumes.n, .name, name))
		return 0;
	if (out->volumes.n == VOLUMES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "at most %d volumes can be replaced",
				    VOLUMES_MAX);
	out->volumes.v[out->volumes.n++] =
		(struct wire_operation_volume){.name = name, .from = from, .to = to};
	return 0;
}

/* The id makes the new name unique in the cluster, and the time does so among clusters. */
static int draft_add_volume(const struct operation_draft *draft, const char *name,
			    struct jaco_err *err)
{
	const struct jaco_volume *volume = jaco_manifest_volume(draft->manifest, name);
	const struct wire_operation *out = draft->out;

	if (!volume)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no volume %s",
				    out->deployment, name);
	return draft_add(draft, name, volume->engine_name,
			 jaco_operation_name_volume(out, name, draft->call->arena), err);
}

/* The new directory is next to the old one, so that a rename can exchange them. */
static int draft_add_directory(const struct operation_draft *draft, const char *name,
			       const char *path, struct jaco_err *err)
{
	const char *base = strrchr(path, '/');
	const struct wire_operation *out = draft->out;

	if (!base || !base[1] || strchr(path, ':'))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "cannot restore directory %s",
				    path);
	if (draft->call->scope && !draft->call->allow_privileged &&
	    !(out->kind == JACO_OPERATION_RESTORE &&
	      jaco_manifest_directory(draft->manifest, path)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s does not cover directory %s",
				    draft->call->identity, path);
	return draft_add(draft, name, path,
			 jaco_arena_printf(draft->call->arena, "%.*s/.%s.%s-%" PRIu64 "-%" PRIu64,
					   (int)(base - path), path, base + 1,
					   jaco_enum_word(&jaco_operation_kind_enum, out->kind),
					   out->id, out->started / 1000),
			 err);
}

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
	rc = jaco_mounts_check(draft->manifest, service, err);
	for (size_t i = 0; rc >= 0 && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (jaco_mounts_role(service, mount) == JACO_MOUNTS_DATA)
			rc = mount->type == JACO_MOUNT_BIND
				     ? draft_add_directory(draft, mount->source, mount->source, err)
				     : draft_add_volume(draft, mount->source, err);
	}
	draft_ask_about_shared(draft, service);
	return rc;
}

/* The settings of the part's backup; NULL on error. */
static const struct jaco_backup *draft_find_backup(const struct operation_draft *draft,
						   struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	const char *of = req->backup_of ? req->backup_of : req->deployment;
	const char *name = jaco_arena_printf(draft->call->arena, JACO_BACKUP_JOB "%s", req->part);
	const struct jaco_manifest *manifest;
	const struct jaco_service *job;
	const struct api_facts *facts = api_facts_read(draft->raftd, of, draft->call->arena, err);
	struct wire_deployment record;

	if (!facts || deploy_read(facts, of, &record, NULL, err) < 0)
		return NULL;
	manifest = deploy_read_manifest(facts, &record, err);
	if (!manifest)
		return NULL;
	job = jaco_manifest_service(manifest, name);
	if (!job || !job->backup || job->backup->kind == JACO_BACKUP_STATE) {
		jaco_err_set(err, JACO_PATH_NOT_FOUND,
			     "jaco.yaml of %s lists no database or volume %s under backup:", of,
			     req->part);
		return NULL;
	}
	return storage_require(draft->raftd, draft->call->arena, &record,
			       deploy_service(&record, name), err) < 0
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

/* A restore fills a new volume, and two volumes cannot have the same device. */
static void draft_ask_about_device(const struct operation_draft *draft, const char *name)
{
	const struct jaco_volume *volume = jaco_manifest_volume(draft->manifest, name);
	const char *device =
		volume && !volume->is_kept ? jaco_pairs_get(&volume->driver_opts, "device") : NULL;

	if (device)
		draft_warn(draft,
			   jaco_arena_printf(
				   draft->call->arena,
				   "%s will be a plain volume on the container engine's disk, and "
				   "no longer use %.200s. To get only the files, use --output.",
				   name, device));
}

/* Only this deployment switches to the new volumes. */
static void draft_ask_about_others(const struct operation_draft *draft)
{
	const char *all = jaco_keys_deployment(draft->call->arena, "");

	for (size_t i = 0; i < draft->out->volumes.n; i++) {
		const char *from = draft->out->volumes.v[i].from;

		JACO_VIEW_FOREACH_RECORD(draft->facts->view, all, wire_deployment, other) {
			if (*from == '/' || jaco_str_eq(other->name, draft->req->deployment) ||
			    !jaco_holder_of(&wire_deployment_desc, other, from).part)
				continue;
			draft_warn(draft,
				   jaco_arena_printf(
					   draft->call->arena,
					   "%s also mounts %.200s, and keeps the old data "
					   "until its compose file names the new volume; "
					   "jaco volume list shows that.",
					   draft->call->scope ? "Another deployment" : other->name,
					   from));
			return;
		}
	}
}

static int draft_restore(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct wire_operation_submit *req = draft->req;
	const struct jaco_backup *backup = draft_find_backup(draft, err);

	if (!backup)
		return -(int)err->code;
	if (req->snapshot &&
	    (!*req->snapshot || req->snapshot[strspn(req->snapshot, "0123456789abcdef")]))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the id of a backup has only the digits 0-9 and a-f");
	if (backup->path && req->backup_of)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "a directory cannot be restored to another deployment");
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
	if (backup->kind == JACO_BACKUP_DUMP)
		return draft_add_database(draft, backup, err);
	if (!backup->path)
		draft_ask_about_device(draft, backup->part);
	draft->out->exchanges =
		backup->path && feature_gate_is_open(draft->facts, JACO_FEATURE_EXCHANGE);
	return backup->path ? draft_add_directory(draft, backup->path, backup->path, err)
			    : draft_add_volume(draft, backup->part, err);
}

static int draft_check_node(const struct operation_draft *draft, const char *host,
			    struct jaco_err *err)
{
	return jaco_keys_find_node(draft->facts->view, host)
		       ? 0
		       : jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", host);
}

static int draft_move_directories(const struct operation_draft *draft,
				  const struct wire_strs *names, struct jaco_err *err)
{
	for (size_t i = 0; i < names->n; i++) {
		const struct jaco_directory *one =
			jaco_manifest_directory(draft->manifest, names->v[i]);

		if (one && (feature_gate_require(draft->facts, JACO_FEATURE_DIRECTORIES, err) < 0 ||
			    draft_add_directory(draft, one->name, one->path, err) < 0))
			return -(int)err->code;
	}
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
	if (move_plan(draft->facts, out, draft->deployment, draft->manifest, &plan, err) < 0)
		return -(int)err->code;
	*draft->questions = plan.questions;
	for (size_t i = 0; i < plan.volumes.n; i++)
		if (!jaco_manifest_directory(draft->manifest, plan.volumes.v[i]) &&
		    draft_add_volume(draft, plan.volumes.v[i], err) < 0)
			return -(int)err->code;
	if (draft_check_scope(draft, err) < 0 ||
	    draft_move_directories(draft, &plan.volumes, err) < 0)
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

static bool draft_is_mounted_by(const struct wire_operation *operation,
				const struct jaco_service *service)
{
	for (size_t i = 0; i < operation->volumes.n; i++)
		if (jaco_pieces_access(service, operation->volumes.v[i].from, JACO_REACH_INSIDE))
			return true;
	return false;
}

/* A dump is read from its service, and a drill mounts nothing. */
static bool draft_is_used_by(const struct operation_draft *draft,
			     const struct jaco_service *service)
{
	const struct jaco_backup *backup = service->backup;

	if (!backup)
		return draft_is_mounted_by(draft->out, service);
	if (backup->kind == JACO_BACKUP_VOLUME)
		return JACO_FIND(draft->out->volumes.v, draft->out->volumes.n, .name,
				 backup->path ? backup->path : backup->part) ||
		       draft_is_mounted_by(draft->out, service);
	return backup->kind == JACO_BACKUP_DUMP &&
	       draft_is_mounted_by(draft->out,
				   jaco_manifest_service(draft->manifest, backup->service));
}

/* Whoever chooses the data of a service controls it, as with jaco exec. */
static int draft_add_services(const struct operation_draft *draft, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = draft->manifest;
	struct wire_strs *names = &draft->out->services;
	struct jaco_call *call = draft->call;
	bool is_own_backup = draft->out->kind == JACO_OPERATION_RESTORE && !draft->out->backup_of;

	names->v = jaco_arena_alloc_n(call->arena, manifest->n_services + 1, sizeof(*names->v));
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		if (!draft_is_used_by(draft, service))
			continue;
		names->v[names->n++] = service->name;
		if (draft->out->kind == JACO_OPERATION_PROMOTE) /* the data stays the same */
			continue;
		if (!call->allow_privileged && !service->backup &&
		    exec_is_privileged(call, manifest, service->name, is_own_backup))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "%s/%s has access outside of its deployment, and the "
					    "token of %s was issued without --allow-privileged",
					    manifest->deployment, service->name, call->identity);
		if (exec_check_networks(draft->raftd, call, manifest, service->name, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

int operation_draft(struct raftd *raftd, const struct api_facts *facts, struct jaco_call *call,
		    const struct wire_operation_submit *req,
		    const struct wire_deployment *deployment, uint64_t id,
		    struct wire_operation *out, struct wire_strs *out_questions,
		    struct wire_strs *out_warnings, struct jaco_err *err)
{
	struct operation_draft draft = {.raftd = raftd,
					.facts = facts,
					.call = call,
					.req = req,
					.deployment = deployment,
					.out = out,
					.questions = out_questions,
					.warnings = out_warnings};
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
	out->volumes.v = jaco_arena_alloc_n(call->arena, VOLUMES_MAX, sizeof(*out->volumes.v));
	draft.manifest = deploy_read_manifest(facts, deployment, err);
	if (!draft.manifest || (req->node && draft_check_node(&draft, req->node, err) < 0) ||
	    (req->kind == JACO_OPERATION_MOVE      ? draft_move
	     : req->kind == JACO_OPERATION_PROMOTE ? draft_promotion
						   : draft_restore)(&draft, err) < 0)
		return -(int)err->code;
	if (draft_add_services(&draft, err) < 0)
		return -(int)err->code;
	if (req->kind == JACO_OPERATION_RESTORE) {
		draft_ask(&draft, promotion_describe_instead(facts, deployment, out));
		draft_ask_about_others(&draft);
	}
	return 0;
}
