/* SPDX-License-Identifier: Apache-2.0
 *
 * container.c - creates a container, resolves name conflicts, then adds its networks and files. */
#include "daemons/runtimed/reconcile/container.h"

#include <sys/stat.h>

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/prepare/edits.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/reconcile/expected.h"
#include "daemons/runtimed/reconcile/outcome.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/volume/unpack.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/create/create.h"
#include "libjaco/engine/create/tar.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/binary_log.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/model/recipe/recipe.h"

static bool container_is_host_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static const char *container_id_of_service(void *ctx, const char *service)
{
	const struct slot *owner = namespace_owner(ctx, service);

	return owner && owner->has_container && engine_container_is_up(&owner->c) ? owner->c.id
										  : NULL;
}

static void container_fill_input(struct slot *slot, struct create_network *networks,
				 struct create_input *in)
{
	const char *suffix = "";

	(void)jaco_replica_id_suffix(slot->id, slot->deployment, slot->service_name, &suffix);
	for (size_t i = 0; i < slot->n_leases; i++)
		networks[i] = (struct create_network){
			.engine_name = net_engine_name(slot->rt, slot->deployment,
						       slot->leases[i].network),
			.address = slot->leases[i].address,
			.address6 = net_has_ipv6(slot->rt, slot->deployment, &slot->leases[i])
					    ? slot->leases[i].address6
					    : NULL,
			.gateway = slot->leases[i].gateway};
	*in = (struct create_input){.cluster_id = slot->rt->cluster_id,
				    .deployment = slot->deployment,
				    .replica_id = slot->id,
				    .replica_index = suffix,
				    .now_ms = jaco_time_wall_ms(),
				    .volumes_of =
					    slot->once ? once_volume_owner(slot->once) : slot->id,
				    .is_once = slot->is_once,
				    .needs_no_copy = slot->is_once && !once_has_copy(slot->once),
				    .revision = slot->revision,
				    .epoch = slot->epoch,
				    .generation = slot->generation,
				    .spec_hash = slot->spec_hash,
				    .service = slot->service,
				    .manifest = slot->spec->manifest,
				    .networks = networks,
				    .n_networks = slot_needs_addresses(slot) ? slot->n_leases : 0,
				    .engine = engine_info(slot->rt->engine),
				    .image = &content_choose(slot)->info,
				    .image_name = image_reference(content_choose(slot)),
				    .is_file = container_is_host_file,
				    .container_of = container_id_of_service,
				    .ctx = slot};
}

static void container_on_setup_step(void *ctx, const struct jaco_err *err);

static void container_on_files_flushed(void *ctx, const struct jaco_err *err)
{
	if (err) /* the failing disk may be one that this container does not use */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot flush the configs of a container", err);
	container_on_setup_step(ctx, NULL);
}

/* A container that has started once keeps its configs after a power cut. */
static void container_on_files_copied(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	if (err)
		container_on_setup_step(slot, err);
	else
		slot->call = engine_flush(slot->rt->engine, container_on_files_flushed, slot);
}

/* Connect the remaining networks, then copy the files.  @slot->at tracks the progress. */
static void container_continue_setup(struct slot *slot)
{
	struct create_network networks[JACO_NETWORKS_PER_SERVICE];
	struct create_input in;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;

	if (!slot->service) { /* the manifest vanished meanwhile: recreate or remove it */
		slot->is_made_here = false;
		outcome_none(slot);
		return;
	}
	container_fill_input(slot, networks, &in);
	if (slot->at < in.n_networks) {
		create_connect_json(&in, slot->at, slot->c.id, &body);
		slot->call =
			engine_network_connect(slot->rt->engine, networks[slot->at].engine_name,
					       &body, container_on_setup_step, slot);
		slot->at++;
		return;
	}
	if (slot->at == in.n_networks &&
	    tar_files(slot->service, slot->spec->time_ms / 1000, &body)) {
		slot->call = engine_container_put(slot->rt->engine, slot->c.id, &body,
						  container_on_files_copied, slot);
		slot->at++;
		return;
	}
	/* a container created in parallel with its only network must wait for it */
	slot->at = in.n_networks == 1 && !net_is_ready(slot->rt, slot->deployment, &slot->leases[0])
			   ? 0
			   : slot->n_leases;
	slot->r.engine = BACKOFF_INIT;
	outcome_good(slot);
}

/* The engine has created container @id for this slot. */
static void container_adopt(struct slot *slot, const char *id)
{
	slot->is_name_taken = slot->is_create_late = false;
	slot->c = (struct engine_container){.state = ENGINE_CREATED};
	jaco_str_copy(slot->c.id, sizeof(slot->c.id), id);
	jaco_str_copy(slot->c.labels.spec_hash, sizeof(slot->c.labels.spec_hash), slot->spec_hash);
	slot->has_container = slot->is_made_here = slot->is_seen = true;
	slot->created_wall_ms = jaco_time_wall_ms();
	if (slot->service &&
	    (slot->service->n_mounts > 0 || content_choose(slot)->info.n_volumes > 0))
		volumes_refresh(slot->rt);
	slot->is_listed = false;
	slot->at = slot_needs_addresses(slot) ? 1 : 0;
	if (slot->request.n > 0)
		slot->call = engine_container_compare(slot->rt->engine, slot->c.id, &slot->request,
						      container_on_setup_step, slot);
	else
		container_continue_setup(slot);
	jaco_buf_fini(&slot->request);
	slot->request = JACO_BUF_INIT;
}

static void container_on_discarded(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	(void)err; /* the next listing finds any leftover */
	slot_lost(slot);
	outcome_none(slot);
}

static void container_on_setup_step(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	if (!err) {
		container_continue_setup(slot);
		return;
	}
	/* Remove the incomplete container, and retry from the network step. */
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot finish creating the container", err,
			 KV_STR(replica, slot->id));
	slot->step_error = *err;
	backoff_fail(&slot->r.engine, runtimed_now(slot->rt), OUTCOME_PAUSE_MAX_MS);
	net_forget_ready(slot->rt);
	slot->at = 0;
	slot->call =
		engine_container_remove(slot->rt->engine, slot->c.id, container_on_discarded, slot);
}

static void container_send_create(struct slot *slot, bool with_generation);

static bool container_matches_slot(const struct slot *slot, const struct engine_container *c)
{
	return c->state == ENGINE_CREATED && c->labels.generation == slot->generation &&
	       jaco_str_eq(c->labels.cluster_id, slot->rt->cluster_id) &&
	       jaco_str_eq(c->labels.replica_id, slot->id) &&
	       jaco_str_eq(c->labels.spec_hash, slot->spec_hash);
}

/* The name is in use.  If an earlier create request timed out, the container may be this slot's. If
 * it belongs to another generation or another owner, retry with a longer name. */
static void container_on_name_conflict(void *ctx, const struct engine_container *c,
				       const struct jaco_err *err)
{
	struct slot *slot = ctx;
	struct jaco_err why = JACO_ERR_INIT;
	bool was_taken = slot->is_name_taken;

	slot->call = NULL;
	slot->is_name_taken = false; /* the next attempt starts with the plain name */
	if (err) {
		outcome_bad(slot, err);
	} else if (c && container_matches_slot(slot, c)) {
		container_adopt(slot, c->id);
	} else if (was_taken || (!c && slot->is_create_late)) {
		(void)jaco_faults_set(&why, c ? JACO_FAULTS_NAME_TAKEN : JACO_FAULTS_STILL_CREATING,
				      JACO_VALUES("container", slot->made_name));
		outcome_bad(slot, &why);
	} else {
		slot->is_name_taken = true;
		container_send_create(slot, true);
	}
}

static void container_on_created(void *ctx, const char *id, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	if (!err) {
		container_adopt(slot, id);
		return;
	}
	if (err->code == JACO_CONFLICT) {
		slot->call = engine_container_inspect(slot->rt->engine, slot->made_name,
						      container_on_name_conflict, slot);
		return;
	}
	slot->is_create_late = err->code == JACO_TIMEOUT;
	slot->is_name_taken = false;
	if (err->code == JACO_IMAGE_NOT_FOUND)
		image_is_gone(slot->rt, slot->service ? image_reference(content_choose(slot)) : "");
	slot->at = 0; /* the cause may be a missing network */
	unpack_doubt(slot->rt);
	net_forget_ready(slot->rt);
	outcome_bad(slot, err);
}

static bool container_has_sibling(struct slot *slot)
{
	for (struct slot *other = slot_first(slot->rt, slot->id); other; other = other->sibling)
		if (other != slot && other->has_container)
			return true;
	return false;
}

/* Podman creates a missing source despite create_host_path: false, and so does Docker for a mount
 * with an SELinux label.  The message is Docker's. */
static int container_check_sources(const struct create_input *in, struct jaco_err *err)
{
	for (size_t i = 0; !in->service->backup && i < in->service->n_mounts; i++) {
		const struct jaco_mount *mount = &in->service->mounts[i];

		if (mount->type == JACO_MOUNT_BIND && !mount->create_host_path &&
		    (in->engine->is_podman || mount->selinux) && !create_omits_mount(in, mount) &&
		    expected_is_absent(mount->source))
			return jaco_err_set(err, JACO_DOCKER_ERROR,
					    "bind source path does not exist: %.300s",
					    mount->source);
	}
	return 0;
}

/* A tag such as alpine hides the version.  The old container keeps serving if this one is refused.
 * Another PGDATA in the files is the user's own way to upgrade. */
static int container_check_postgres(struct slot *slot, uint32_t major, struct jaco_err *err)
{
	const char *own = jaco_pairs_get(&slot->service->environment, "PGDATA");

	for (const struct slot *old = slot_first(slot->rt, slot->id); old; old = old->sibling) {
		const struct engine_postgres *had = &old->c.postgres;
		const struct jaco_mount *data =
			major && had->major && had->major != major && old->service &&
					old->r.state == JACO_REPLICA_RUNNING
				? jaco_recipe_find_mount(old->service, had->data)
				: NULL;

		if (data && (!own || jaco_str_eq(own, had->data)) &&
		    jaco_pieces_access(slot->service, jaco_pieces_place(data), JACO_REACH_EXACT))
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"its image has PostgreSQL %u, which cannot read the data of "
				"version %u. Write a version in the image's tag: %u keeps "
				"the data as it is, and a later one converts it",
				major, had->major, had->major);
	}
	return 0;
}

static bool container_is_compared(const struct slot *slot)
{
	const struct jaco_resources *limits = &slot->service->resources;

	return slot->spec->is_strict && !slot->is_once &&
	       (slot->service->n_mounts > 0 || limits->memory_bytes.is_set ||
		limits->nano_cpus.is_set || limits->pids.is_set);
}

static void container_send_create(struct slot *slot, bool with_generation)
{
	struct create_network networks[JACO_NETWORKS_PER_SERVICE];
	char files[FILES_DIR_BYTES], edits[EDITS_DIR_BYTES], resolv[FILES_PATH_BYTES];
	struct create_input in;
	struct jaco_err err = JACO_ERR_INIT;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	if (!slot->service) { /* the manifest vanished during the name lookup */
		slot->is_name_taken = false;
		outcome_none(slot);
		return;
	}
	container_fill_input(slot, networks, &in);
	if (files_write(slot, &err) < 0) {
		outcome_bad(slot, &err);
		return;
	}
	if (slot->service->backup)
		in.service = backup_mounted(slot, &arena);
	in.service = unpack_mounted(slot->rt, in.service, &arena);
	if (!in.service) {
		outcome_none(slot);
		return;
	}
	in.service = jaco_major_fit_image(jaco_manifest_service(in.manifest, slot->service_name),
					  in.service, in.image->postgres.data, &arena);
	if (in.service->has_binary_log && in.image->mysql[0] && !slot->is_once && slot->index == 0)
		in.service = jaco_binary_log_start(in.service, in.image->mysql, &arena);
	files_dir(slot, files);
	in.files_dir = files;
	edits_dir(slot->rt, slot->deployment, edits);
	in.edits_dir = edits;
	in.resolv_conf = files_resolv(slot, resolv) ? resolv : NULL;
	if (container_check_sources(&in, &err) < 0 ||
	    container_check_postgres(slot, in.image->postgres.major, &err) < 0 ||
	    create_container_json(&in, false, &body, &err) < 0) {
		outcome_bad(slot, &err);
		return;
	}
	jaco_buf_reset(&slot->request);
	if (container_is_compared(slot))
		jaco_buf_add(&slot->request, body.data, body.n);
	(void)jaco_container_name_render(slot->made_name, slot->id, slot->generation,
					 with_generation || container_has_sibling(slot));
	slot->call = engine_container_create(slot->rt->engine, slot->made_name, in.service, &body,
					     container_on_created, slot);
}

static void container_on_prepared(struct slot *slot, const struct jaco_err *err)
{
	if (err)
		outcome_bad(slot, err);
	else
		container_send_create(slot, false);
}

static void container_on_edits(struct slot *slot, const struct jaco_err *err)
{
	if (err)
		outcome_bad(slot, err);
	else if (slot->service && slot->service->backup)
		backup_prepare(slot, container_on_prepared);
	else if (files_need_secrets(slot, true))
		files_fetch_secrets(slot, container_on_prepared);
	else
		container_send_create(slot, false);
}

void container_create(struct slot *slot)
{
	edits_prepare(slot, container_on_edits);
}

/* --- reconnecting networks --- */

static void container_on_reconnected(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	slot_inspect(slot); /* shows whether another network is missing */
	if (!err) {
		outcome_good(slot);
		return;
	}
	/* Somebody may have removed the network: check it before the next attempt. */
	slot->at = 0;
	net_forget_ready(slot->rt);
	outcome_bad(slot, err);
}

void container_reconnect(struct slot *slot)
{
	struct create_network networks[JACO_NETWORKS_PER_SERVICE];
	const char *lost = slot_lost_network(slot);
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	struct create_input in;
	size_t i = 0;

	while (lost && i < slot->n_leases && !jaco_str_eq(slot->leases[i].network, lost))
		i++;
	if (!lost || i == slot->n_leases) {
		outcome_none(slot);
		return;
	}
	container_fill_input(slot, networks, &in);
	create_connect_json(&in, i, slot->c.id, &body);
	jaco_log_notice("reconnecting container to its network", KV_STR(replica, slot->id),
			KV_STR(network, networks[i].engine_name));
	slot->call = engine_network_connect(slot->rt->engine, networks[i].engine_name, &body,
					    container_on_reconnected, slot);
}
