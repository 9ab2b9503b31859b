/* SPDX-License-Identifier: Apache-2.0
 *
 * records.c - field by field from the manifest to the store's records. */
#include "libjaco/wire/records.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/cron.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/recipe/schema.h"
#include "libjaco/wire/pins.h"

#define NANO_PER_MILLI 1000000
#define FILES_MAX      256
#define VOLUMES_MAX    64 /* of one service's record */

static struct wire_strs to_strs(const struct jaco_strings *strings, struct jaco_arena *arena)
{
	struct wire_strs strs = {.n = strings->n};

	strs.v = jaco_arena_alloc_n(arena, strings->n + 1, sizeof(*strs.v));
	for (size_t i = 0; i < strings->n; i++)
		strs.v[i] = strings->items[i];
	return strs;
}

static struct wire_dict to_dict(const struct jaco_pairs *pairs, struct jaco_arena *arena)
{
	struct wire_dict dict = {.n = pairs->n};

	dict.v = jaco_arena_alloc_n(arena, pairs->n + 1, sizeof(*dict.v));
	for (size_t i = 0; i < pairs->n; i++)
		dict.v[i] = (struct wire_pair){pairs->items[i].key, pairs->items[i].value};
	return dict;
}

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

/* Only a written timeout is also the patience, whose default is shorter than any other. */
int64_t jaco_records_timeout_ms(const struct wire_service *service, bool *out_is_written)
{
	const struct wire_rollout_policy *policy = service ? service->rollout : NULL;

	*out_is_written =
		!policy || !policy->patience_ms || policy->patience_ms == policy->timeout_ms;
	return policy ? policy->timeout_ms : 60000;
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

bool jaco_records_has_copies(const struct wire_service *service)
{
	return service->placement == JACO_PLACE_GLOBAL ||
	       service->per_host * service->hosts.n > 1 ||
	       (service->replicas > 1 && !service->together);
}

bool jaco_records_fits_one_node(const struct wire_service *service)
{
	return !jaco_records_has_copies(service) ||
	       (!service->stateful && !service->max_per_node && service->host_ports.n == 0 &&
		service->placement != JACO_PLACE_GLOBAL && service->placement != JACO_PLACE_HOSTS);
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
	return to_strs(&needs, arena);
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
		.images = to_dict(&service->images, arena),
		.spec_hash = jaco_arena_strdup(arena, service->spec_hash),
		.replicas = service->replicas,
		.per_host = service->per_host,
		.placement = service->placement,
		.hosts = to_strs(&service->hosts, arena),
		.platform = service->platform,
		.dns = to_strs(&service->dns, arena),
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

const struct wire_cert_use *jaco_records_cert_use(const struct wire_deployment *deployment,
						  const char *domain)
{
	for (size_t i = 0; deployment && !deployment->deleting && i < deployment->certificates.n;
	     i++)
		if (jaco_str_eq(deployment->certificates.v[i].domain, domain))
			return &deployment->certificates.v[i];
	return NULL;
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

static uint32_t to_ms(const struct jaco_opt_i64 *value)
{
	return value->is_set ? (uint32_t)value->value : 0;
}

static void set_pages(struct wire_route *out, const struct jaco_pairs *pages,
		      struct jaco_arena *arena)
{
	out->error_pages.v = jaco_arena_alloc_n(arena, pages->n + 1, sizeof(*out->error_pages.v));
	for (size_t i = 0; i < pages->n; i++)
		out->error_pages.v[out->error_pages.n++] =
			(struct wire_error_page){.name = pages->items[i].key,
						 .text = pages->items[i].value};
}

/* Image number @at; "" if that service has none, NULL after the last one. */
static const char *records_image(const struct wire_deployment *deployment, size_t at)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		size_t n = JACO_MAX(service->images.n, (size_t)1);

		if (at < n && service->images.n > 0)
			return service->images.v[at].value;
		if (at < n)
			return service->image ? service->image : "";
		at -= n;
		if (at < service->files.n)
			return service->files.v[at];
		at -= service->files.n;
	}
	return NULL;
}

const struct wire_service *jaco_records_service(const struct wire_deployment *deployment,
						const char *name)
{
	return deployment ? JACO_FIND(deployment->services.v, deployment->services.n, .name, name)
			  : NULL;
}

const struct wire_service *jaco_records_get_user(const struct wire_deployment *deployment,
						 const struct wire_piece *piece, size_t i)
{
	if (i >= piece->writers.n + piece->readers.n)
		return NULL;
	return jaco_records_service(deployment, i < piece->writers.n
							? piece->writers.v[i]
							: piece->readers.v[i - piece->writers.n]);
}

const struct wire_network *jaco_records_network(const struct wire_deployment *deployment,
						const char *name)
{
	return deployment ? JACO_FIND(deployment->networks.v, deployment->networks.n, .name, name)
			  : NULL;
}

const struct wire_network *jaco_records_membership(const struct wire_deployment *deployment,
						   const char *name)
{
	const struct wire_network *network = jaco_records_network(deployment, name);

	for (size_t i = 0; !network && deployment && i < deployment->former_networks.n; i++)
		if (jaco_str_eq(deployment->former_networks.v[i].name, name))
			network = &deployment->former_networks.v[i];
	return network && network->shared ? network : NULL;
}

const char *jaco_records_next_image(const struct wire_deployment *deployment, size_t *at)
{
	const char *image;

	while ((image = records_image(deployment, *at))) {
		bool is_done = !*image || jaco_str_eq(image, JACO_BACKUP_IMAGE);

		for (size_t i = 0; i < *at; i++)
			is_done |= jaco_str_eq(records_image(deployment, i), image);
		++*at;
		if (!is_done)
			return image;
	}
	return NULL;
}

/* With a user, the route counts as closed wherever basic_auth does.  No password has this hash. */
static void set_forward_auth(struct wire_route *out, const struct jaco_forward_auth *auth,
			     struct jaco_arena *arena)
{
	struct wire_route_auth record = {.deployment = auth->deployment,
					 .service = auth->service,
					 .port = auth->port,
					 .path = auth->path,
					 .https = auth->https,
					 .headers = to_strs(&auth->headers, arena),
					 .exempt = to_strs(&auth->exempt, arena),
					 .sign_in = auth->sign_in};

	out->forward_auth = jaco_arena_memdup(arena, &record, sizeof(record));
	out->basic_auth.v[0] = (struct wire_basic_user){.user = "nobody", .password_hash = "$1$x$"};
	out->basic_auth.n = 1;
}

struct wire_route *jaco_records_route(const struct jaco_manifest *manifest, size_t index,
				      uint64_t revision, struct jaco_arena *arena)
{
	const struct jaco_route *route = &manifest->routes[index];
	struct wire_route *out = jaco_arena_alloc(arena, sizeof(*out));

	*out = (struct wire_route){.deployment = manifest->deployment,
				   .domain = route->domain,
				   .path = route->path,
				   .service = route->service,
				   .port = route->port,
				   .tls = route->tls,
				   .cert = route->tls_cert,
				   .key = route->tls_key,
				   .strip_path = route->strip_path,
				   .redirect_to = route->redirect_to,
				   .redirect_code = route->redirect_to ? route->redirect_code : 0,
				   .request_set = to_dict(&route->request_headers.set, arena),
				   .request_remove = to_strs(&route->request_headers.remove, arena),
				   .response_set = to_dict(&route->response_headers.set, arena),
				   .response_remove =
					   to_strs(&route->response_headers.remove, arena),
				   .allow = to_strs(&route->allow, arena),
				   .cors = to_strs(&route->cors, arena),
				   .connect_ms = to_ms(&route->connect_ms),
				   .response_ms = to_ms(&route->response_ms),
				   .idle_ms = to_ms(&route->idle_ms),
				   .sticky_cookie = route->sticky_cookie,
				   .sticky_ttl_s = (uint32_t)(route->sticky_ttl_ms / 1000),
				   .sticky_same_site = route->sticky_same_site,
				   .sticky_secure = route->sticky_secure,
				   .identity_headers = to_strs(&route->identity_headers, arena),
				   .h2c = route->h2c,
				   .https = route->https,
				   .passive = route->wake == JACO_TRI_FALSE,
				   .compress = route->compress,
				   .rate = route->rate,
				   .ask_service = route->ask_service,
				   .ask_port = route->ask_port,
				   .ask_path = route->ask_path,
				   .canary_service = route->canary_service,
				   .canary_port = route->canary_port,
				   .canary_weight = route->canary_weight,
				   .maintenance = route->maintenance,
				   .maintenance_text = route->maintenance_text,
				   .revision = revision};
	out->balance = route->balance == JACO_BALANCE_HASH_HEADER
			       ? jaco_arena_printf(arena, "hash(%s)", route->balance_header)
			       : jaco_balance_name(route->balance);
	if (index == 0)
		set_pages(out, &manifest->error_pages, arena);
	if (route->hold_ms.is_set)
		JACO_SET(out, route, hold_ms, (uint32_t)route->hold_ms.value);
	if (route->max_body_bytes.is_set)
		JACO_SET(out, route, max_body, (uint64_t)route->max_body_bytes.value);
	out->basic_auth.v =
		jaco_arena_alloc_n(arena, route->n_basic_auth + 1, sizeof(*out->basic_auth.v));
	for (size_t i = 0; i < route->n_basic_auth; i++)
		out->basic_auth.v[out->basic_auth.n++] = (struct wire_basic_user){
			.user = route->basic_auth[i].user,
			.password_hash = route->basic_auth[i].password_hash};
	if (route->forward_auth.host)
		set_forward_auth(out, &route->forward_auth, arena);
	if (route->has_health) {
		out->health_path = route->health.path;
		out->health_interval_ms = (uint32_t)route->health.interval_ms;
		out->health_timeout_ms = (uint32_t)route->health.timeout_ms;
		out->health_expect = jaco_arena_printf(arena, "%u-%u", route->health.expect_min,
						       route->health.expect_max);
	}
	return out;
}

struct wire_tcproute *jaco_records_tcproute(const struct jaco_published *published,
					    const char *deployment, struct jaco_arena *arena)
{
	struct wire_tcproute *out = jaco_arena_alloc(arena, sizeof(*out));

	*out = (struct wire_tcproute){.port = published->port.more ? 0 : published->port.published,
				      .protocol = (int)published->port.proto,
				      .deployment = deployment,
				      .service = published->service,
				      .target_port = published->port.target,
				      .host_mode = published->port.mode == JACO_PORT_HOST,
				      .proxy_protocol = published->proxy_protocol,
				      .ipv4_only = published->port.is_ipv4_only,
				      .host_ip = published->port.host_ip};
	if (published->port.more) {
		out->first = published->port.published;
		out->last = out->first + published->port.more;
	}
	return out;
}

bool jaco_records_ports(const struct wire_tcproute *route, struct jaco_port *out)
{
	uint32_t first = route->port ? route->port : route->first;
	uint32_t last = route->port ? route->port : route->last;

	if (first == 0 || last < first || last > UINT16_MAX || route->target_port == 0 ||
	    route->target_port > UINT16_MAX - (last - first))
		return false;
	*out = (struct jaco_port){
		.mode = route->host_mode ? JACO_PORT_HOST : JACO_PORT_CLUSTER,
		.proto = route->protocol == JACO_PROTOCOL_UDP ? JACO_PROTO_UDP : JACO_PROTO_TCP,
		.published = (uint16_t)first,
		.more = (uint16_t)(last - first),
		.target = (uint16_t)route->target_port,
		.is_ipv4_only = route->ipv4_only,
		.host_ip = route->host_ip};
	return true;
}

const char *jaco_records_route_key(const char *domain, const char *path, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/route/%s%s", domain, path);
}

const char *jaco_records_tcproute_prefix(const struct jaco_port *port, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/tcproute/%s/%s",
				 jaco_port_text(port->published, port->more, arena),
				 jaco_proto_name(port->proto));
}

const char *jaco_records_tcproute_key(const struct jaco_port *port, struct jaco_arena *arena)
{
	const char *prefix = jaco_records_tcproute_prefix(port, arena);

	return port->host_ip ? jaco_arena_printf(arena, "%s/%s", prefix, port->host_ip) : prefix;
}

int jaco_records_manifest(const struct wire_revision *revision, struct jaco_findings *findings,
			  const struct jaco_manifest **out_manifest, struct jaco_err *err)
{
	struct jaco_document jaco = {"jaco.yaml", revision->jaco.data, revision->jaco.n};
	struct jaco_document compose = {"compose.yaml", revision->compose.data,
					revision->compose.n};
	struct jaco_pairs volumes = {.n = revision->volumes.n};
	int rc;

	volumes.items = jaco_arena_alloc_n(findings->arena, volumes.n + 1, sizeof(*volumes.items));
	for (size_t i = 0; i < volumes.n; i++)
		volumes.items[i] = (struct jaco_pair){revision->volumes.v[i].key,
						      revision->volumes.v[i].value};
	rc = jaco_manifest_load_volumes(&jaco, &compose, volumes, findings, out_manifest, err);
	if (rc >= 0)
		jaco_pins_hash(revision, *out_manifest, findings->arena);
	return rc;
}

bool jaco_records_is_crashing(const struct wire_obs_gen *seen)
{
	return seen->crashes || (seen->state == JACO_REPLICA_FAILED && seen->failures) ||
	       (seen->state == JACO_REPLICA_DEGRADED && seen->failures >= 3);
}

bool jaco_records_is_migration(const struct wire_deployment *deployment, const char *name)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *other = &deployment->services.v[i];

		for (size_t k = 0; k < other->depends_on.n; k++)
			if (other->depends_on.v[k].condition == JACO_DEPEND_COMPLETED &&
			    strcmp(other->depends_on.v[k].service, name) == 0)
				return true;
	}
	return false;
}

uint64_t jaco_records_last_backup(const struct wire_cron *cron)
{
	return cron ? JACO_MAX(cron->succeeded, cron->hourly ? cron->hourly->succeeded : 0) : 0;
}

const char *jaco_records_find_shrink(const struct wire_cron *cron)
{
	if (cron && cron->hourly &&
	    (cron->hourly->shrank || cron->hourly->succeeded > cron->succeeded))
		return cron->hourly->shrank;
	for (size_t i = cron ? cron->runs.n : 0; i-- > 0;) {
		const struct wire_job_run *run = &cron->runs.v[i];

		if (run->state == JACO_RUN_SUCCEEDED)
			return run->exit_code != JACO_BACKUP_SHRANK ? NULL
			       : run->message                       ? run->message
								    : "";
	}
	return NULL;
}

const struct wire_job_run *jaco_records_hourly_run(const struct wire_cron *cron)
{
	return cron && cron->hourly ? cron->hourly->run : NULL;
}

const struct wire_service *jaco_records_find_owner(const struct wire_deployment *deployment,
						   const struct wire_service *guest)
{
	static const char shared[] = "service:";
	const char *name = guest->network_mode && jaco_str_starts(guest->network_mode, shared)
				   ? guest->network_mode + strlen(shared)
				   : guest->beside;

	return name && !guest->job ? jaco_records_service(deployment, name) : NULL;
}

int jaco_records_check_storage(const struct wire_dict *env, struct jaco_err *err)
{
	for (size_t i = 0; i < env->n; i++) {
		const char *name = env->v[i].key;

		if (!*name || jaco_ascii_is_digit(*name) ||
		    name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789")])
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "\"%.60s\" is not a valid variable name", name);
	}
	if (!wire_dict_get(env, "RESTIC_REPOSITORY") || !wire_dict_get(env, "RESTIC_PASSWORD"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "RESTIC_REPOSITORY and RESTIC_PASSWORD are required");
	return 0;
}
