/* SPDX-License-Identifier: Apache-2.0
 *
 * together.c - see together.h. */
#include "daemons/deployd/admission/data/together.h"

#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/wire/records.h"

/* --- what the files say --- */

static bool together_has_other_user(const struct jaco_manifest *manifest,
				    const struct jaco_service *service, const char *volume)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *other = &manifest->services[i];

		if (other != service && !other->job &&
		    jaco_pieces_access(other, volume, JACO_REACH_EXACT))
			return true;
	}
	return false;
}

/* A reader follows the other users of its volume, on however many nodes they are.  Host paths such
 * as /run/docker.sock or /var/log belong to the node. */
static bool together_is_data(const struct jaco_manifest *manifest,
			     const struct jaco_service *service, const struct jaco_mount *mount)
{
	const struct jaco_volume *volume;

	if (mount->type == JACO_MOUNT_BIND)
		return !mount->read_only &&
		       (mount->directory || jaco_mounts_role(service, mount) == JACO_MOUNTS_DATA);
	if (mount->type != JACO_MOUNT_VOLUME || !mount->source)
		return false;
	volume = jaco_manifest_volume(manifest, mount->source);
	return volume && !jaco_mounts_find_server(volume) &&
	       !(mount->read_only &&
		 together_has_other_user(manifest, service, mount->engine_name));
}

const char *together_find_data(const struct jaco_manifest *manifest,
			       const struct jaco_service *service)
{
	if (service->placement_is_set || service->job || service->beside ||
	    service->network_mode == JACO_NETMODE_SERVICE)
		return NULL;
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (together_is_data(manifest, service, mount))
			return jaco_pieces_name(mount) ? jaco_pieces_name(mount) : mount->source;
	}
	return NULL;
}

/* Why two replicas cannot run side by side; NULL if they can. */
static const char *together_find_obstacle(const struct jaco_service *service,
					  const struct wire_service *record)
{
	if (jaco_protect_is_exclusive(service))
		return "two database servers would damage it";
	if (record->host_ports.n > 0 || service->network_mode == JACO_NETMODE_HOST)
		return "each needs the ports of its node";
	return NULL;
}

/* --- what the cluster has --- */

/* The number of nodes with replicas of @service: 0, 1, or 2 for several. */
static size_t together_count_placed(const struct jaco_copies *copies, const char *service)
{
	const char *prefix = jaco_copies_replicas(copies, service);
	const char *first = NULL;

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		const char *host = replica->generations.n > 0
					   ? replica->generations.v[replica->generations.n - 1].host
					   : first;

		if (first && !jaco_str_eq(host, first))
			return 2;
		first = host;
	}
	return first != NULL;
}

/* The number of nodes that have data of @service. */
static size_t together_count_holders(const struct jaco_copies *copies,
				     const struct wire_service *service)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < service->volumes.n; i++)
		nodes |= jaco_copies_find(copies, service->name, service->volumes.v[i]);
	for (size_t i = 0; i < service->directories.n; i++)
		nodes |= jaco_copies_find(copies, service->name, service->directories.v[i]);
	return (size_t)__builtin_popcountll(nodes);
}

/* Does @service have several copies of its data?  While it has replicas, only theirs count, so
 * scaling it down to one node leaves one copy.  If the table knows of none, the @replicas that it
 * had may have left directories on nodes that cannot report them. */
static bool together_is_spread(const struct jaco_copies *copies, const struct wire_service *service,
			       uint32_t replicas)
{
	size_t n = together_count_placed(copies, service->name);

	if (n == 0)
		n = together_count_holders(copies, service);
	return (n == 0 ? replicas : n) > 1;
}

/* --- decisions --- */

/* Without shares, the second container of a single service would start on another node. */
static void together_set_order(struct wire_service *record)
{
	if (record->single && !record->shares)
		record->rollout->order = JACO_ORDER_STOP_FIRST;
}

/* @old: the record so far, or NULL.  If it is together, replicas are on several nodes only while
 * they move. */
static void together_set(const struct jaco_copies *copies, const struct jaco_manifest *manifest,
			 struct wire_service *record, const struct wire_service *old)
{
	const struct jaco_service *service = jaco_manifest_service(manifest, record->name);
	bool can_share = service && together_find_data(manifest, service) &&
			 !together_find_obstacle(service, record);

	if (!can_share || (old && old->together))
		record->together = can_share;
	else
		record->together = !together_is_spread(copies, record,
						       old && old->stateful ? old->replicas : 0);
}

void together_decide(const struct api_facts *facts, const struct jaco_manifest *manifest,
		     const struct wire_deployment *before, struct wire_deployment *after)
{
	struct jaco_copies copies =
		jaco_copies_read_current(facts->view, before ? before : after, facts->arena);

	for (size_t i = 0; i < after->services.n; i++) {
		struct wire_service *record = &after->services.v[i];

		together_set(&copies, manifest, record,
			     before ? deploy_service(before, record->name) : NULL);
		together_set_order(record);
	}
}

void together_copy(struct wire_service *record, const struct wire_service *decided)
{
	record->together = decided->together;
	together_set_order(record);
}

int together_check_standbys(const struct wire_deployment *deployment, struct jaco_err *err)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *record = &deployment->services.v[i];

		if (record->standby_of && jaco_records_has_copies(record))
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"%s cannot have a standby: its replicas share no node, and each "
				"may have its own data. Give it one replica",
				record->name);
	}
	return 0;
}

int together_scale(const struct api_facts *facts, const struct jaco_manifest *manifest,
		   struct wire_service *record, uint32_t replicas, struct jaco_err *err)
{
	const struct jaco_service *service = jaco_manifest_service(manifest, record->name);
	const char *data = service ? together_find_data(manifest, service) : NULL;
	const char *obstacle = data ? together_find_obstacle(service, record) : NULL;
	struct jaco_copies copies = jaco_copies_read_current(
		facts->view, jaco_keys_find_deployment(facts->view, manifest->deployment),
		facts->arena);

	if (!obstacle || replicas <= 1 || record->replicas > 1 || service->replicas > 1) {
		together_set(&copies, manifest, record, record);
		return 0;
	}
	if (together_is_spread(&copies, record, record->replicas))
		return 0;
	return jaco_err_set(
		err, JACO_CONFLICT,
		"replicas of %s cannot share %.120s: %s. To start with a separate, empty "
		"copy on each other node, give %s placement: spread in jaco.yaml",
		service->name, data, obstacle, service->name);
}
