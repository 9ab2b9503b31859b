/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/operation_data.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/api/node_path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"

/* A node exchanges directories, and deployd switches volumes.  No step does both at once. */
static int operation_data_add(const struct operation_draft *draft, struct wire_operation_volume one,
			      struct jaco_err *err)
{
	struct wire_operation *out = draft->out;

	if (JACO_FIND(out->volumes.v, out->volumes.n, .name, one.name) &&
	    JACO_FIND(out->volumes.v, out->volumes.n, .from, one.from))
		return 0;
	if (out->volumes.n == OPERATION_VOLUMES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "at most %d volumes can be replaced",
				    OPERATION_VOLUMES_MAX);
	if (out->volumes.n > 0 && jaco_operation_type(out)->replaces &&
	    (*one.from == '/') != jaco_operation_is_directory(out))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%.100s and %.100s cannot be replaced together, because only "
				    "one of these volumes has a device",
				    out->volumes.v[0].name, one.name);
	out->volumes.v[out->volumes.n++] = one;
	return 0;
}

/* The new directory is next to the old one, so that a rename can exchange them. */
static int operation_data_add_path(const struct operation_draft *draft,
				   struct wire_operation_volume one, struct jaco_err *err)
{
	const char *path = one.from, *base = strrchr(path, '/');
	const struct wire_operation *out = draft->out;

	if (!base || !base[1] || strchr(path, ':'))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "cannot restore directory %s",
				    path);
	if (draft->call->scope && !draft->call->allow_privileged &&
	    !(jaco_operation_type(out)->replaces && jaco_manifest_directory(draft->manifest, path)))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s does not cover directory %s",
				    draft->call->identity, path);
	if (one.bound && !node_path_is_allowed(draft->call, path))
		return node_path_refuse(draft->call, path, err);
	if (!one.to)
		one.to = jaco_arena_printf(draft->call->arena, "%.*s/.%s.%s-%" PRIu64 "-%" PRIu64,
					   (int)(base - path), path, base + 1,
					   jaco_enum_word(&jaco_operation_kind_enum, out->kind),
					   out->id, out->started / 1000);
	return operation_data_add(draft, one, err);
}

static int operation_data_add_directory(const struct operation_draft *draft, const char *name,
					const char *path, struct jaco_err *err)
{
	return operation_data_add_path(
		draft, (struct wire_operation_volume){.name = name, .from = path}, err);
}

/* A volume keeps the options that it was created with, so the compose file counts only if no node
 * has it.  NULL: it has no device. */
static const char *operation_data_find_device(const struct operation_draft *draft,
					      const struct jaco_volume *volume)
{
	const struct api_facts *facts = draft->facts;
	const char *nodes = jaco_keys_node(facts->arena, "");
	bool exists = false;

	JACO_VIEW_FOREACH_RECORD(facts->view, nodes, wire_node, node) {
		const struct wire_obs_volumes *seen =
			api_facts_find_report(facts, node->host, "volumes");
		const char *device = seen ? wire_dict_get(&seen->bound, volume->engine_name) : NULL;

		if (!seen || jaco_liveness_is_lost(facts->view, node->host) ||
		    (draft->req->node && !jaco_str_eq(draft->req->node, node->host)))
			continue;
		if (device)
			return device;
		exists |= jaco_copies_is_listed(seen, volume->engine_name);
	}
	return exists ? NULL : jaco_mounts_find_bound(volume);
}

static int operation_data_add_device(const struct operation_draft *draft,
				     const struct jaco_volume *volume, const char *device,
				     struct jaco_err *err)
{
	struct wire_operation_volume one = {.name = volume->name, .bound = volume->engine_name};

	if (*device == '/')
		one.from = jaco_compose_clean_path(draft->call->arena, device);
	if (!one.from || jaco_pieces_is_system(one.from))
		return jaco_err_set(err, JACO_CONFLICT,
				    "cannot replace volume %s: its device %.200s is no directory "
				    "that JACO may rename. " JACO_OPERATION_COPY_ADVICE,
				    volume->name, device);
	return operation_data_add_path(draft, one, err);
}

int operation_data_add_volume(const struct operation_draft *draft, const char *name,
			      struct jaco_err *err)
{
	const struct jaco_volume *volume = jaco_manifest_volume(draft->manifest, name);
	const struct wire_operation *out = draft->out;
	struct wire_operation_volume one = {.name = name};
	const char *device;

	if (!volume)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no volume %s",
				    out->deployment, name);
	device = operation_data_find_device(draft, volume);
	if (device && jaco_operation_type(out)->replaces)
		return operation_data_add_device(draft, volume, device, err);
	one.from = volume->engine_name;
	one.to = jaco_operation_name_volume(out, name, draft->call->arena);
	return operation_data_add(draft, one, err);
}

int operation_data_add_moved(const struct operation_draft *draft, struct wire_operation_volume one,
			     struct jaco_err *err)
{
	struct wire_operation owner = *draft->out;

	if (*one.from == '/')
		return operation_data_add_path(draft, one, err);
	owner.deployment = one.deployment ? one.deployment : owner.deployment;
	one.to = jaco_operation_name_volume(&owner, one.name, draft->call->arena);
	return operation_data_add(draft, one, err);
}

int operation_data_add_mount(const struct operation_draft *draft, const struct jaco_mount *mount,
			     struct jaco_err *err)
{
	return mount->type == JACO_MOUNT_BIND
		       ? operation_data_add_directory(draft, mount->source, mount->source, err)
		       : operation_data_add_volume(draft, mount->source, err);
}

/* Of a database, only its tables are meant, and not a directory for its dumps. */
static int operation_data_add_service(const struct operation_draft *draft,
				      const struct jaco_service *service, struct jaco_err *err)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (jaco_mounts_role(service, mount) != JACO_MOUNTS_DATA ||
		    jaco_mounts_is_outside_dump(service, mount))
			continue;
		if (mount->subpath)
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s mounts only a part of volume %s, which can be "
					    "replaced only as a whole",
					    service->name, mount->source);
		if (operation_data_add_mount(draft, mount, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

int operation_data_add_part(const struct operation_draft *draft, struct jaco_err *err)
{
	const char *name = draft->req->part;
	const struct jaco_service *service = jaco_manifest_service(draft->manifest, name);
	const struct jaco_directory *directory = jaco_manifest_directory(draft->manifest, name);

	if (service && !service->job && operation_data_add_service(draft, service, err) < 0)
		return jaco_err_pass(err);
	if (draft->out->volumes.n > 0)
		return 0;
	if (directory)
		return operation_data_add_directory(draft, directory->path, directory->path, err);
	if (jaco_manifest_volume(draft->manifest, name))
		return operation_data_add_volume(draft, name, err);
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "%s/%s is no named volume or directory, and no service that writes to "
			    "one. To list them, run: jaco volume list %s",
			    draft->out->deployment, name, draft->out->deployment);
}

/* The data that the same service has where that of @origin mounts @path; or NULL. */
static const struct jaco_mount *operation_data_find_twin(const struct operation_draft *draft,
							 const struct jaco_manifest *origin,
							 const char *path)
{
	for (size_t i = 0; i < origin->n_services; i++) {
		const struct jaco_service *theirs = &origin->services[i];
		const struct jaco_service *own =
			jaco_manifest_service(draft->manifest, theirs->name);
		const struct jaco_mount *mount =
			JACO_FIND(theirs->mounts, theirs->n_mounts, .source, path);

		if (!own || !mount || own->backup)
			continue;
		mount = JACO_FIND(own->mounts, own->n_mounts, .target, mount->target);
		if (mount && jaco_pieces_place(mount) && !mount->read_only && !mount->subpath &&
		    !jaco_pieces_is_system(mount->source))
			return mount;
	}
	return NULL;
}

/* In another deployment, a directory has its own path, or has become a volume. */
int operation_data_add_files(const struct operation_draft *draft,
			     const struct jaco_manifest *origin, const struct jaco_backup *backup,
			     struct jaco_err *err)
{
	const char *path = backup->path;

	if (path && draft->req->backup_of) {
		const struct jaco_mount *twin = operation_data_find_twin(draft, origin, path);
		const struct jaco_directory *own =
			jaco_manifest_directory(draft->manifest, backup->part);

		if (twin)
			return operation_data_add_mount(draft, twin, err);
		path = own ? own->path : NULL;
	}
	return path ? operation_data_add_directory(draft, path, path, err)
		    : operation_data_add_volume(draft, backup->part, err);
}

static int operation_data_add_kept_volume(const struct operation_draft *draft,
					  struct wire_operation_volume one, struct jaco_err *err)
{
	const struct jaco_volume *volume = jaco_manifest_volume(draft->manifest, one.name);

	if (!volume)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no volume %s",
				    draft->out->deployment, one.name);
	if (jaco_str_eq(volume->engine_name, one.to) ||
	    jaco_holder_find(draft->facts->view, one.to).kind == JACO_HOLDER_STANDBY)
		return jaco_err_set(err, JACO_CONFLICT,
				    "there is nothing to undo: volume %.200s is in use again",
				    one.to);
	one.from = volume->engine_name;
	return operation_data_add(draft, one, err);
}

int operation_data_add_kept(const struct operation_draft *draft, const struct wire_operation *done,
			    struct jaco_err *err)
{
	struct wire_operation back = jaco_operation_reverse(done, draft->call->arena);

	for (size_t i = 0; i < back.volumes.n; i++) {
		struct wire_operation_volume one = back.volumes.v[i];

		if ((*one.from == '/' ? operation_data_add_path(draft, one, err)
				      : operation_data_add_kept_volume(draft, one, err)) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}
