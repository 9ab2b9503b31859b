/* SPDX-License-Identifier: Apache-2.0
 *
 * records_needs.c - lists what a node must have for a service, apart from the table of its data.
 * rules/needs.h compares this list with the reports of the nodes. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/engine_api.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/wire/records.h"

#define NEEDS_MAX    64 /* service.needs in state.def */
#define NANO_PER_CPU INT64_C(1000000000)

struct needs {
	const struct jaco_manifest *manifest;
	const struct jaco_service *service;
	struct wire_service *out;
	struct jaco_arena *arena;
};

static void needs_add(const struct needs *needs, struct wire_need need)
{
	struct wire_service *out = needs->out;

	if (out->needs.n < NEEDS_MAX && (!need.what || strlen(need.what) <= JACO_PLACE_MAX))
		*JACO_ARENA_APPEND(needs->arena, out->needs.v, out->needs.n) = need;
}

/* A volume that was moved or restored is a plain one, whatever the compose file says.  Nodes do not
 * list the volumes that the engine has named. */
static void needs_add_volume(const struct needs *needs, const struct jaco_mount *mount)
{
	const struct jaco_volume *volume = jaco_manifest_volume(needs->manifest, mount->source);
	struct wire_need need = {.kind = JACO_NEED_VOLUME, .volume = mount->source};

	if (!volume || volume->is_kept)
		return;
	if (volume->is_external) {
		need.what = volume->engine_name;
		if (!jaco_volume_is_anonymous(need.what))
			needs_add(needs, need);
	} else if (jaco_mounts_find_bound(volume)) {
		need.what = jaco_mounts_find_bound(volume);
		need.kind = JACO_NEED_DIRECTORY;
		needs_add(needs, need);
	}
}

/* The files of logs and sockets come from the service itself. */
static void needs_add_path(const struct needs *needs, const struct jaco_mount *mount)
{
	bool is_scratch =
		jaco_mounts_is_scratch(mount->target) || jaco_mounts_is_scratch(mount->source);
	bool is_output =
		is_scratch && !mount->read_only && !jaco_str_starts(mount->source, "/dev/");
	struct wire_need need = {.kind = JACO_NEED_FILES, .what = mount->source};

	need.settings = jaco_mounts_role(needs->service, mount) == JACO_MOUNTS_INPUT;
	if (!is_output && !jaco_mounts_is_time_zone(mount->source))
		needs_add(needs, need);
}

static void needs_add_mount(const struct needs *needs, const struct jaco_mount *mount)
{
	if (mount->type == JACO_MOUNT_BIND && !mount->directory)
		needs_add_path(needs, mount);
	if (mount->type == JACO_MOUNT_VOLUME && mount->source)
		needs_add_volume(needs, mount);
	if (mount->type == JACO_MOUNT_VOLUME && mount->subpath)
		needs_add(needs, (struct wire_need){.kind = JACO_NEED_ENGINE,
						    .what = "subpath",
						    .amount = JACO_API_SUBPATH});
	if (mount->type == JACO_MOUNT_IMAGE && !mount->is_sent)
		needs_add(needs, (struct wire_need){.kind = JACO_NEED_ENGINE,
						    .what = "mounts of images",
						    .amount = JACO_API_IMAGE_MOUNT});
}

/* The container starts without the address, but gets no traffic.  Several replicas need several
 * nodes, so theirs is an address that floats. */
static void needs_add_address(const struct needs *needs, const struct jaco_port *port)
{
	const char *place;

	if (!port->host_ip || jaco_port_is_loopback(port) || needs->service->replicas > 1)
		return;
	place = jaco_arena_printf(needs->arena, JACO_PIECES_ADDRESS "%s", port->host_ip);
	if (!JACO_FIND(needs->out->needs.v, needs->out->needs.n, .what, place))
		needs_add(needs, (struct wire_need){.kind = JACO_NEED_FILES, .what = place});
}

/* A global service has no choice of nodes, and a backup runs beside its data.  The engine starts a
 * privileged container without the devices that are missing. */
void jaco_records_set_needs(struct wire_service *out, const struct jaco_manifest *manifest,
			    const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_opt_i64 *cpus = &service->resources.nano_cpus;
	const struct needs needs = {manifest, service, out, arena};

	if (service->backup || service->placement == JACO_PLACE_GLOBAL)
		return;
	for (size_t i = 0; i < service->n_devices; i++)
		if (*service->devices[i].source == '/')
			needs_add(&needs,
				  (struct wire_need){.kind = service->privileged ? JACO_NEED_FILES
										 : JACO_NEED_DEVICE,
						     .what = service->devices[i].source});
	if (cpus->is_set && cpus->value > NANO_PER_CPU)
		needs_add(&needs,
			  (struct wire_need){
				  .kind = JACO_NEED_CPUS,
				  .amount = (uint64_t)((cpus->value - 1) / NANO_PER_CPU) + 1});
	for (size_t i = 0; i < service->n_mounts; i++)
		needs_add_mount(&needs, &service->mounts[i]);
	for (size_t i = 0; i < service->n_ports; i++)
		needs_add_address(&needs, &service->ports[i]);
}
