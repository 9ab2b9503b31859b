/* SPDX-License-Identifier: Apache-2.0
 *
 * records.c - field by field from the manifest to the record of its deployment. */
#include "libjaco/wire/records.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/cron.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/recipe/schema.h"
#include "libjaco/wire/records_inner.h"

#define NANO_PER_MILLI 1000000
#define FILES_MAX      256
#define VOLUMES_MAX    64 /* of one service's record */

static const char *to_constraint(const struct jaco_constraint *constraint, struct jaco_arena *arena)
{
	const char *sign = constraint->is_negated ? "!=" : "==";

	switch (constraint->subject) {
	case JACO_CONSTRAINT_HOSTNAME:
		return jaco_arena_printf(arena, "node.hostname %s %s", sign, constraint->value);
	case JACO_CONSTRAINT_LABEL:
		return jaco_arena_printf(arena, "node.labels.%s %s %s", constraint->label, sign,
					 constraint->value);
	case JACO_CONSTRAINT_ARCH:
		break;
	}
	return jaco_arena_printf(arena, "node.platform.arch %s %s", sign, constraint->value);
}

/* -1: never gives up. */
static int64_t to_max_restarts(const struct jaco_service *service)
{
	uint32_t budget = jaco_service_restart_budget(service);

	return budget == JACO_RESTART_FOREVER ? -1 : (int64_t)budget;
}

static const char *to_network_mode(const struct jaco_service *service, struct jaco_arena *arena)
{
	switch (service->network_mode) {
	case JACO_NETMODE_NONE:
		return "none";
	case JACO_NETMODE_HOST:
		return "host";
	case JACO_NETMODE_SERVICE:
		return jaco_arena_printf(arena, "service:%s", service->network_service);
	case JACO_NETMODE_NETWORKS:
		break;
	}
	return NULL;
}

static void set_networks(struct wire_service *out, const struct jaco_manifest *manifest,
			 const struct jaco_service *service, struct jaco_arena *arena)
{
	out->networks.v =
		jaco_arena_alloc_n(arena, service->n_attachments + 1, sizeof(*out->networks.v));
	for (size_t i = 0; i < service->n_attachments; i++) {
		const struct jaco_attachment *attachment = &service->attachments[i];
		const struct jaco_network *network =
			jaco_manifest_network(manifest, attachment->network);
		struct wire_service_network *to = &out->networks.v[out->networks.n++];
		size_t n = attachment->aliases.n;

		to->name = attachment->network;
		to->internal = network && network->is_internal;
		if (attachment->address) {
			char text[JACO_IPV4_TEXT_BYTES];

			jaco_ipv4_render(text, attachment->address);
			to->address = jaco_arena_strdup(arena, text);
		}
		to->address6 = attachment->address6;
		to->aliases.v = jaco_arena_alloc_n(arena, n + service->dns_names.n + 1,
						   sizeof(*to->aliases.v));
		for (size_t k = 0; k < n; k++)
			to->aliases.v[to->aliases.n++] = attachment->aliases.items[k];
		for (size_t k = 0; k < service->dns_names.n; k++)
			to->aliases.v[to->aliases.n++] = service->dns_names.items[k];
	}
}

static void set_depends(struct wire_service *out, const struct jaco_service *service,
			struct jaco_arena *arena)
{
	out->depends_on.v =
		jaco_arena_alloc_n(arena, service->n_depends_on + 1, sizeof(*out->depends_on.v));
	for (size_t i = 0; i < service->n_depends_on; i++) {
		const struct jaco_dependency *dependency = &service->depends_on[i];
		struct wire_depend *to = &out->depends_on.v[out->depends_on.n++];

		*to = (struct wire_depend){.service = dependency->service,
					   .condition = (int)dependency->condition,
					   .restart = dependency->restart};
		JACO_SET(to, depend, required, dependency->required);
	}
}

static const char *port_text(uint16_t port, enum jaco_proto proto, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%u/%s", port, jaco_proto_name(proto));
}

static const char *host_port_text(const struct jaco_port *port, struct jaco_arena *arena)
{
	const char *text = jaco_arena_printf(arena, "%s/%s",
					     jaco_port_text(port->published, port->more, arena),
					     jaco_proto_name(port->proto));

	return port->host_ip ? jaco_arena_printf(arena, "%s@%s", text, port->host_ip) : text;
}

static void records_add_once(struct wire_strs *list, const char *text, size_t max)
{
	if (text && list->n < max && !wire_strs_has(list, text))
		list->v[list->n++] = text;
}

/* The port that a probe would use comes first. */
static void set_ports(struct wire_service *out, const struct jaco_service *service,
		      struct jaco_arena *arena)
{
	size_t n = 1 + service->n_expose + service->n_ports;

	out->expose.v = jaco_arena_alloc_n(arena, n, sizeof(*out->expose.v));
	out->host_ports.v = jaco_arena_alloc_n(arena, n, sizeof(*out->host_ports.v));
	if (service->default_probe_port)
		records_add_once(&out->expose,
				 port_text(service->default_probe_port, JACO_PROTO_TCP, arena),
				 JACO_PORTS_PER_SERVICE);
	for (size_t i = 0; i < service->n_expose; i++)
		records_add_once(&out->expose, port_text(service->expose[i], JACO_PROTO_TCP, arena),
				 JACO_PORTS_PER_SERVICE);
	for (size_t i = 0; i < service->n_ports; i++) {
		const struct jaco_port *port = &service->ports[i];

		if (!port->more)
			records_add_once(&out->expose, port_text(port->target, port->proto, arena),
					 JACO_PORTS_PER_SERVICE);
		if (port->mode == JACO_PORT_HOST)
			records_add_once(&out->host_ports, host_port_text(port, arena),
					 JACO_PORTS_PER_SERVICE);
	}
}

static void set_resources(struct wire_service *out, const struct jaco_resources *resources)
{
	if (resources->reserved_nano_cpus.is_set)
		out->reserve_cpu_milli =
			(uint64_t)(resources->reserved_nano_cpus.value / NANO_PER_MILLI);
	if (resources->memory_reservation.is_set)
		out->reserve_memory = (uint64_t)resources->memory_reservation.value;
	if (resources->nano_cpus.is_set)
		out->limit_cpu_milli = (uint64_t)(resources->nano_cpus.value / NANO_PER_MILLI);
	if (resources->memory_bytes.is_set)
		out->limit_memory = (uint64_t)resources->memory_bytes.value;
}

static struct wire_rollout_policy *to_rollout(const struct jaco_service *service,
					      struct jaco_arena *arena)
{
	const struct jaco_rollout *rollout = &service->rollout;
	struct wire_rollout_policy *out = jaco_arena_alloc(arena, sizeof(*out));
	uint32_t all = JACO_MAX(service->replicas, 1u);

	*out = (struct wire_rollout_policy){
		.order = rollout->order,
		.parallel = rollout->parallel ? rollout->parallel : all,
		.timeout_ms = (uint32_t)rollout->timeout_ms,
		.drain_ms = (uint32_t)rollout->drain_ms,
		.drain_written = rollout->drain_is_written,
		.monitor_ms = (uint32_t)rollout->monitor_ms,
		.monitor_default = !rollout->monitor_is_written,
		.delay_ms = (uint32_t)rollout->delay_ms,
		.patience_ms = (uint32_t)rollout->patience_ms,
		.on_failure = rollout->on_failure,
		.on_failure_written = rollout->on_failure_is_written,
		.max_failure_permille = (uint32_t)(rollout->max_failure_ratio * 1000 + 0.5)};
	return out;
}

static void set_volumes(struct wire_service *out, const struct jaco_service *service,
			struct jaco_arena *arena)
{
	out->volumes.v = jaco_arena_alloc_n(arena, service->n_mounts + 1, sizeof(*out->volumes.v));
	for (size_t i = 0; i < service->n_mounts && out->volumes.n < VOLUMES_MAX; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (mount->type == JACO_MOUNT_VOLUME && mount->engine_name)
			out->volumes.v[out->volumes.n++] = mount->engine_name;
	}
}

static void records_set_files(struct wire_service *out, const struct jaco_service *service,
			      struct jaco_arena *arena)
{
	out->directories.v = jaco_arena_alloc_n(arena, service->n_mounts + 1, sizeof(char *));
	out->files.v = jaco_arena_alloc_n(arena, service->n_mounts + 1, sizeof(char *));
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (mount->is_sent)
			records_add_once(&out->files, mount->source, FILES_MAX);
		if (!mount->directory)
			continue;
		records_add_once(&out->directories, mount->directory->path, VOLUMES_MAX);
		records_add_once(&out->files, mount->directory->seed, FILES_MAX);
	}
}

/* What the backup job @job saves: its own mount, or the data of its database. */
static struct wire_strs to_data(const struct wire_deployment *deployment,
				const struct jaco_manifest *manifest,
				const struct jaco_service *job, struct jaco_arena *arena)
{
	const struct jaco_service *owner =
		job->backup->service ? jaco_manifest_service(manifest, job->backup->service) : job;
	struct wire_strs out = {.n = 0};

	out.v = jaco_arena_alloc_n(arena, VOLUMES_MAX, sizeof(*out.v));
	for (size_t i = 0; owner && i < owner->n_mounts && out.n < VOLUMES_MAX; i++) {
		const struct jaco_mount *mount = &owner->mounts[i];
		const char *place = jaco_pieces_place(mount);
		const struct wire_piece *piece =
			place ? jaco_records_piece(deployment, place) : NULL;

		if ((owner == job || jaco_mounts_role(owner, mount) == JACO_MOUNTS_DATA) &&
		    (piece ? !piece->disposable : place && mount->directory) &&
		    !wire_strs_has(&out, place))
			out.v[out.n++] = place;
	}
	return out;
}

/* A dump runs in the container of its database, and a directory's backup next to its user. */
static struct wire_strs to_needs(const struct jaco_manifest *manifest,
				 const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_backup *backup = service->backup;
	struct jaco_strings needs = {
		.items = jaco_arena_alloc_n(arena, service->job->n_needs + 1, sizeof(char *))};
	bool has_idle = false;

	for (size_t i = 0; i < manifest->n_services; i++)
		has_idle |= manifest->services[i].sleep_ms != 0;
	for (size_t i = 0; has_idle && i < service->job->n_needs; i++)
		needs.items[needs.n++] = service->job->needs[i].service;
	if (has_idle && backup && service->beside && !backup->is_drill)
		needs.items[needs.n++] = service->beside;
	return records_to_strs(&needs, arena);
}

/* A drill replaces the data of its database, but needs the other mounts. */
static bool records_drill_roams(const struct jaco_manifest *manifest,
				const struct jaco_service *job)
{
	const struct jaco_service *database =
		job->backup && job->backup->is_drill && job->backup->service
			? jaco_manifest_service(manifest, job->backup->service)
			: NULL;

	for (size_t i = 0; database && i < database->n_mounts; i++) {
		const struct jaco_mount *mount = &database->mounts[i];

		if (!mount->is_sent && (jaco_mounts_role(database, mount) == JACO_MOUNTS_INPUT ||
				     (mount->type == JACO_MOUNT_BIND && !mount->directory)))
			return false;
	}
	return database != NULL;
}

static struct wire_job *to_job(const struct jaco_manifest *manifest,
			       const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_job *job = service->job;
	struct wire_job *out;

	if (!job)
		return NULL;
	out = jaco_arena_alloc(arena, sizeof(*out));
	*out = (struct wire_job){.schedule = job->schedule,
				 .timezone = job->timezone,
				 .overlap = job->overlap,
				 .skip_missed = job->skips_missed,
				 .timeout_ms = (uint64_t)job->timeout_ms,
				 .retries = job->retries,
				 .needs = to_needs(manifest, service, arena),
				 .hourly = job->is_hourly,
				 .roams = records_drill_roams(manifest, service),
				 .backup = service->backup && !service->backup->is_drill};
	if (jaco_str_eq(job->schedule, JACO_CRON_OLDER_DATA))
		out->prepares = service->copy_of;
	return out;
}

static void set_restarts_for(struct wire_service *out, const struct jaco_manifest *manifest,
			     const struct jaco_service *service, struct jaco_arena *arena)
{
	struct wire_strs *domains = &out->restarts_for;

	if (manifest->certificates.n == 0 || service->reload_signal || service->job)
		return;
	domains->v = jaco_arena_alloc_n(arena, manifest->certificates.n, sizeof(*domains->v));
	for (size_t i = 0; i < service->n_files; i++)
		if (service->files[i].domain && !wire_strs_has(domains, service->files[i].domain))
			domains->v[domains->n++] = service->files[i].domain;
}

static struct wire_standby_policy *to_standby(const struct jaco_manifest *manifest,
					      const struct jaco_service *service,
					      struct jaco_arena *arena)
{
	const struct jaco_standby *standby = service->standby;
	struct wire_standby_policy *out;

	if (!standby)
		return NULL;
	out = jaco_arena_alloc(arena, sizeof(*out));
	out->kind = standby->kind;
	out->tail = standby->tail;
	out->failover = standby->fails_over;
	out->max_loss_ms = (uint64_t)standby->max_loss_ms;
	out->services = (struct wire_strs){.v = standby->services.items, .n = standby->services.n};
	out->data.v = jaco_arena_alloc_n(arena, standby->data.n + 1, sizeof(*out->data.v));
	for (size_t i = 0; i < standby->data.n; i++) {
		const char *name = standby->data.items[i];
		const struct jaco_directory *directory = jaco_manifest_directory(manifest, name);
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, name);

		if (directory || volume)
			out->data.v[out->data.n++] = (struct wire_pair){
				name, directory ? directory->path : volume->engine_name};
	}
	for (size_t i = 0; !out->failover && !out->local && i < standby->services.n; i++) {
		const char *name = standby->services.items[i];
		const char *local = jaco_protect_find_local(jaco_manifest_service(manifest, name));

		out->local = local ? jaco_arena_printf(arena, "%s uses %s", name, local) : NULL;
	}
	return out;
}

static void set_service(struct wire_service *out, const struct jaco_schema_survey *survey,
			const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_manifest *manifest = survey->manifest;

	*out = (struct wire_service){
		.name = service->name,
		.image = service->image,
		.images = records_to_dict(&service->images, arena),
		.spec_hash = jaco_arena_strdup(arena, service->spec_hash),
		.replicas = service->replicas,
		.per_host = service->per_host,
		.placement = service->placement,
		.hosts = records_to_strs(&service->hosts, arena),
		.platform = service->platform,
		.dns = records_to_strs(&service->dns, arena),
		.network_mode = to_network_mode(service, arena),
		.beside = service->beside,
		.stateful = service->is_stateful,
		.one_shot = service->is_one_shot ||
			    (jaco_service_may_complete(service) && !service->is_needed),
		.reschedule = !service->failover_stay,
		.disposable = service->failover_is_set && !service->failover_stay,
		.single = service->is_single || service->standby_of,
		.shares = service->shares,
		.has_schema = jaco_schema_is_readable(service),
		.inspectable = jaco_schema_covers(survey, service),
		.standby = to_standby(manifest, service, arena),
		.standby_of = service->standby_of,
		.host_users = jaco_str_eq(service->userns_mode, "host"),
		.max_per_node = service->max_replicas_per_node,
		.rollout = to_rollout(service, arena),
		.built = service->build.is_set,
		.sleep_ms = (uint64_t)service->sleep_ms,
		.sleeps_with_dependents = service->sleeps_with_dependents,
		.job = to_job(manifest, service, arena)};
	JACO_SET(out, service, max_restarts, to_max_restarts(service));
	set_volumes(out, service, arena);
	set_restarts_for(out, manifest, service, arena);
	records_set_files(out, service, arena);
	out->constraints.v =
		jaco_arena_alloc_n(arena, service->n_constraints + 1, sizeof(*out->constraints.v));
	for (size_t i = 0; i < service->n_constraints; i++)
		out->constraints.v[out->constraints.n++] =
			to_constraint(&service->constraints[i], arena);
	set_networks(out, manifest, service, arena);
	set_depends(out, service, arena);
	set_ports(out, service, arena);
	set_resources(out, &service->resources);
	out->covers = jaco_protect_covers(manifest, service);
	/* a second volume would change how a database is replicated and restored */
	out->covers_empty = out->covers && service->standby_of && !service->is_one_shot &&
			    !jaco_recipe_find(service);
	jaco_records_set_needs(out, manifest, service, arena);
}

/* All that @service waits for stand in the list already, or are not in this manifest. */
static bool is_ready(const struct jaco_manifest *manifest, const bool *is_placed,
		     const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_depends_on; i++) {
		const struct jaco_service *on =
			jaco_manifest_service(manifest, service->depends_on[i].service);

		if (on && !is_placed[on - manifest->services])
			return false;
	}
	return true;
}

static struct wire_network to_network(const struct jaco_network *network, struct jaco_arena *arena)
{
	struct wire_network out = {.name = network->name,
				   .internal = network->is_internal,
				   .ipv6 = network->has_ipv6,
				   .subnet6 = network->subnet6};
	char text[JACO_CIDR_TEXT_BYTES];

	if (network->is_shared) {
		out.shared = network->public_name;
		out.external = network->is_external;
	}
	if (network->subnet.bits) {
		jaco_cidr_render(text, network->subnet);
		out.subnet = jaco_arena_strdup(arena, text);
	}
	return out;
}

static void set_certificates(struct wire_deployment *out, const struct jaco_manifest *manifest,
			     struct jaco_arena *arena)
{
	out->certificates.v = jaco_arena_alloc_n(arena, manifest->certificates.n + 1,
						 sizeof(*out->certificates.v));
	for (size_t i = 0; i < manifest->certificates.n; i++) {
		struct wire_cert_use *use = &out->certificates.v[out->certificates.n++];

		*use = (struct wire_cert_use){.domain = manifest->certificates.items[i],
					      .acme = manifest->acme};
		for (size_t k = 0; k < manifest->n_routes; k++)
			use->acme |= manifest->routes[k].tls == JACO_TLS_AUTO &&
				     jaco_str_eq(manifest->routes[k].domain, use->domain);
	}
}

struct wire_deployment *jaco_records_deployment(const struct jaco_manifest *manifest,
						struct jaco_arena *arena)
{
	struct wire_deployment *out = jaco_arena_alloc(arena, sizeof(*out));
	bool *is_placed = jaco_arena_alloc_n(arena, manifest->n_services + 1, sizeof(*is_placed));
	jaco_auto(jaco_schema_survey) struct jaco_schema_survey survey =
		jaco_schema_survey(manifest);
	size_t n_before;

	out->name = manifest->deployment;
	out->acme_email = manifest->acme_email;
	out->preview_of = manifest->preview_of;
	out->protect = manifest->is_protected;
	set_certificates(out, manifest, arena);
	jaco_records_set_pieces(out, manifest, arena);
	out->services.v =
		jaco_arena_alloc_n(arena, manifest->n_services + 1, sizeof(*out->services.v));
	/* cycles were refused at load, so every round places at least one */
	do {
		n_before = out->services.n;
		for (size_t i = 0; i < manifest->n_services; i++) {
			if (is_placed[i] || !is_ready(manifest, is_placed, &manifest->services[i]))
				continue;
			set_service(&out->services.v[out->services.n++], &survey,
				    &manifest->services[i], arena);
			if (manifest->services[i].backup && !manifest->services[i].backup->is_drill)
				out->services.v[out->services.n - 1].job->data =
					to_data(out, manifest, &manifest->services[i], arena);
			is_placed[i] = true;
		}
	} while (out->services.n < manifest->n_services && out->services.n > n_before);
	out->networks.v =
		jaco_arena_alloc_n(arena, manifest->n_networks + 1, sizeof(*out->networks.v));
	for (size_t i = 0; i < manifest->n_networks; i++)
		out->networks.v[out->networks.n++] = to_network(&manifest->networks[i], arena);
	return out;
}
