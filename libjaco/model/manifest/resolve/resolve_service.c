/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_service.c - one service: compose, then the overlay over it, then the defaults. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/name.h"

#define PAUSE_MOST_MS 30000
#define RETRIES_MOST  10000
#define CHECKS_MOST_MS 600000
#define START_MOST_MS  (24 * 3600 * 1000LL)

/* Below "services.<name>", where a variable that left it empty is known. */
static void refuse_image(struct resolve *resolve, const struct compose_service *service,
			 const char *remedy, const char *message)
{
	const struct jaco_yaml_node *node = jaco_yaml_get(service->map, "image");

	jaco_read_push(resolve->read, "services");
	jaco_read_push(resolve->read, service->s.name);
	jaco_read_push(resolve->read, "image");
	jaco_read_error_empty(resolve->read, node, remedy, "%s", message);
	jaco_read_pop(resolve->read);
	jaco_read_pop(resolve->read);
	jaco_read_pop(resolve->read);
}

/* Without image: the name is docker compose's own, "<project>-<service>" (compose-spec, build). */
static void tell_build(struct resolve *resolve, const struct compose_service *service)
{
	const struct jaco_service *s = &service->s;
	bool is_pulled = jaco_yaml_text(service->map, "image") && s->pull_policy != JACO_PULL_NEVER;

	jaco_findings_warn(resolve->read->findings, jaco_yaml_entry(service->map, "build")->pos,
			   jaco_arena_printf(resolve->read->arena, "services.%s.build", s->name),
			   "to build it and send it to the nodes, run: jaco apply --build",
			   is_pulled ? "apply pulls the image \"%.120s\" instead of building it"
				     : "apply does not build it, and one node needs the image "
				       "\"%.120s\"",
			   s->image);
}

static void resolve_image(struct resolve *resolve, struct compose_service *service)
{
	struct jaco_service *s = &service->s;
	const struct jaco_yaml_node *written = jaco_yaml_get(service->map, "image");

	if (!s->image && !s->build.is_set) {
		if (written && written->empty)
			refuse_image(resolve, service, "write an image",
				     "the service has no image");
		else
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, s->pos, s->name, NULL,
					   "add image:", "the service has neither image nor build");
		s->image = "";
	} else if (!s->image) {
		s->image = jaco_arena_printf(resolve->read->arena, "%s-%s",
					     resolve->read->deployment, s->name);
		if (jaco_imageref_is_valid(s->image))
			tell_build(resolve, service);
		else
			jaco_resolve_error(
				resolve, JACO_VALIDATION_FAILED, s->pos, s->name, "build",
				"add image: with one of your choice",
				"the image would be \"%.120s\", which is not an image name",
				s->image);
	} else if (strlen(s->image) <= JACO_IMAGE_MAX && !jaco_imageref_is_valid(s->image)) {
		refuse_image(resolve, service, "write one such as registry.example.com/app:1.2",
			     jaco_arena_printf(resolve->read->arena,
					       "\"%.120s\" is not an image reference the engine "
					       "will accept",
					       s->image));
	} else if (s->build.is_set) {
		tell_build(resolve, service);
	}
}

static void resolve_follow(struct resolve *resolve, struct jaco_service *s,
			   const struct overlay_service *overlay)
{
	bool has_digest = !s->is_followed && strchr(s->image, '@');

	if (!overlay || !overlay->follow_ms)
		return;
	if (s->build.is_set || has_digest)
		jaco_resolve_warn(resolve, overlay->follow_pos, s->name, "follow_tag",
				  "follow_tag has no effect: %s",
				  has_digest ? "the image is given by digest"
					     : "the image is built, not pulled");
	else
		s->follow_ms = overlay->follow_ms;
}

static void prefer(struct jaco_opt_i64 *base, const struct jaco_opt_i64 *winner)
{
	if (winner->is_set)
		*base = *winner;
}

static void resolve_resources(struct compose_service *service)
{
	struct jaco_resources *base = &service->s.resources;
	const struct jaco_resources *deploy = &service->deploy_resources;

	prefer(&base->nano_cpus, &deploy->nano_cpus);
	prefer(&base->memory_bytes, &deploy->memory_bytes);
	prefer(&base->memory_reservation, &deploy->memory_reservation);
	prefer(&base->reserved_nano_cpus, &deploy->reserved_nano_cpus);
	prefer(&base->pids, &deploy->pids);
	if (service->deploy_restart.is_set)
		service->s.restart = service->deploy_restart;
}

/* -- place -------------------------------------------------------------------------------- */

/* Any number of processes may hold these; another device (a serial line, a camera) is one's own. */
static bool is_shared_device(const struct jaco_device *device)
{
	static const char *const shared[] = {"/dev/dri",     "/dev/fuse", "/dev/kvm",
					     "/dev/net/tun", "/dev/null", "/dev/random",
					     "/dev/urandom", "/dev/zero"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(shared); i++)
		if (jaco_str_starts(device->source, shared[i]))
			return true;
	return device->is_cdi;
}

/* Host-mode ports are no obstacle: the ingress listens there. */
bool jaco_service_may_overlap(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_devices; i++)
		if (!is_shared_device(&service->devices[i]))
			return false;
	for (size_t i = 0; i < service->n_attachments; i++)
		if (service->attachments[i].mac_address || service->attachments[i].address ||
		    service->attachments[i].address6)
			return false;
	return !service->mac_address && service->network_mode != JACO_NETMODE_HOST &&
	       service->network_mode != JACO_NETMODE_SERVICE;
}

static int64_t written(struct jaco_opt_i64 value, int64_t otherwise)
{
	return value.is_set && value.value > 0 ? value.value : otherwise;
}

/* What the healthcheck gives a start: an engine counts no failure before start_period is over, and
 * then retries of them.  A new container is asked more often than its interval says.  Somebody who
 * wrote a long start_period knows of a database that replays its log for so long, and it must not
 * be stopped in the middle of that; many retries are meant for one that has started. */
static int64_t start_may_take_ms(const struct jaco_healthcheck *check)
{
	int64_t interval_ms = JACO_MIN(written(check->interval_ms, PAUSE_MOST_MS), PAUSE_MOST_MS);
	int64_t retries = JACO_MIN(written(check->retries, 3), RETRIES_MOST);

	if (!check->is_set || check->kind == JACO_HEALTHCHECK_DISABLED)
		return 0;
	return JACO_MIN(written(check->start_period_ms, 0), START_MOST_MS) +
	       JACO_MIN(retries * interval_ms, CHECKS_MOST_MS);
}

static void resolve_rollout(struct compose_service *service, const struct overlay_service *overlay)
{
	struct jaco_rollout *rollout = &service->s.rollout;

	if (!overlay || overlay->probe.kind == JACO_PROBE_NONE)
		rollout->timeout_ms =
			JACO_MAX(rollout->timeout_ms, start_may_take_ms(&service->s.healthcheck));
	if (overlay && overlay->rollout.order_is_set) {
		rollout->order = overlay->rollout.order;
		rollout->order_is_set = true;
	}
	if (overlay && overlay->on_failure_is_set) {
		rollout->on_failure = overlay->rollout.on_failure;
		rollout->on_failure_is_written = true;
	}
	if (overlay && overlay->parallel.is_set)
		rollout->parallel = (uint32_t)overlay->parallel.value;
	rollout->timeout_is_written = overlay && overlay->timeout_ms.is_set;
	if (rollout->timeout_is_written)
		rollout->timeout_ms = rollout->patience_ms = overlay->timeout_ms.value;
	rollout->drain_is_written = overlay && overlay->drain_ms.is_set;
	if (rollout->drain_is_written)
		rollout->drain_ms = overlay->drain_ms.value;
	rollout->monitor_is_written |= overlay && overlay->monitor_ms.is_set;
	if (overlay && overlay->monitor_ms.is_set)
		rollout->monitor_ms = overlay->monitor_ms.value;
	if (overlay && overlay->delay_ms.is_set)
		rollout->delay_ms = overlay->delay_ms.value;
	if (!rollout->order_is_set)
		rollout->order = !service->s.is_stateful && jaco_service_may_overlap(&service->s)
					 ? JACO_ORDER_START_FIRST
					 : JACO_ORDER_STOP_FIRST;
	if (service->s.is_single)
		rollout->order = JACO_ORDER_STOP_FIRST;
}

static void resolve_replicas(struct resolve *resolve, struct compose_service *service,
			     const struct overlay_service *overlay)
{
	struct jaco_service *s = &service->s;
	struct jaco_pos pos = service->replicas_pos;
	struct jaco_opt_i64 replicas = service->deploy_replicas;

	if (!replicas.is_set)
		replicas = service->scale;
	if (overlay && overlay->replicas.is_set) {
		replicas = overlay->replicas;
		pos = overlay->replicas_pos;
	}
	s->replicas = replicas.is_set ? (uint32_t)replicas.value : 1;
	if (s->placement == JACO_PLACE_GLOBAL && overlay && overlay->per_host.is_set)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, overlay->replicas_pos, s->name,
				   "per_host", "remove per_host",
				   "placement global runs one replica on every node");
	if (s->placement == JACO_PLACE_GLOBAL && replicas.is_set)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, pos, s->name, "replicas",
				   "remove replicas, or choose another placement",
				   "placement global runs one replica on every node");
	if (!overlay || !overlay->per_host.is_set)
		return;
	s->per_host = (uint32_t)overlay->per_host.value;
	if (overlay->replicas.is_set)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, overlay->replicas_pos, s->name,
				   "per_host", "keep one of them",
				   "replicas and per_host cannot be used together");
	else if (s->placement == JACO_PLACE_HOSTS)
		s->replicas = (uint32_t)JACO_MIN((uint64_t)s->per_host * s->hosts.n, UINT32_MAX);
	else if (s->placement != JACO_PLACE_GLOBAL)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, overlay->replicas_pos, s->name,
				   "per_host", "add placement: hosts",
				   "per_host needs placement: hosts");
}

static void resolve_placement(struct resolve *resolve, struct compose_service *service,
			      const struct overlay_service *overlay)
{
	struct jaco_service *s = &service->s;

	s->placement = service->is_global ? JACO_PLACE_GLOBAL : JACO_PLACE_SPREAD;
	if (overlay && overlay->placement_is_set)
		s->placement = overlay->placement;
	s->placement_is_set = service->is_global || s->max_replicas_per_node ||
			      (overlay && overlay->placement_is_set);
	if (overlay) {
		s->hosts = overlay->hosts;
		s->hosts_pos = overlay->hosts_pos;
	}
	resolve_replicas(resolve, service, overlay);
	if (s->placement == JACO_PLACE_HOSTS && s->hosts.n == 0)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, overlay->placement_pos, s->name,
				   "hosts", "add hosts: [n1]", "placement hosts needs hosts");
	else if (s->placement != JACO_PLACE_HOSTS && s->hosts.n)
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, overlay->hosts_pos, s->name,
				   "hosts", "add placement: hosts", "hosts need placement: hosts");
	else if (s->placement == JACO_PLACE_HOSTS && !s->per_host && s->replicas > s->hosts.n)
		jaco_resolve_error(resolve, JACO_REPLICAS_EXCEED_PINNED_HOSTS,
				   overlay->replicas.is_set ? overlay->replicas_pos
							    : overlay->hosts_pos,
				   s->name, "replicas", "name more hosts, or use per_host",
				   "%u replicas, but only %zu hosts", s->replicas, s->hosts.n);
}

static void resolve_constraints(struct resolve *resolve, struct jaco_service *s,
				const struct overlay_service *overlay)
{
	size_t n_overlay = overlay ? overlay->n_constraints : 0;
	struct jaco_constraint *all = jaco_arena_alloc_n(
		resolve->read->arena, s->n_constraints + n_overlay + 1, sizeof(*all));
	const char *arch = s->platform ? jaco_compose_platform_arch(s->platform) : NULL;

	if (s->n_constraints)
		memcpy(all, s->constraints, s->n_constraints * sizeof(*all));
	if (n_overlay)
		memcpy(all + s->n_constraints, overlay->constraints, n_overlay * sizeof(*all));
	s->n_constraints += n_overlay;
	if (arch)
		all[s->n_constraints++] =
			(struct jaco_constraint){.subject = JACO_CONSTRAINT_ARCH, .value = arch};
	s->constraints = all;
}

/* -- volumes and files -------------------------------------------------------------------- */

struct jaco_volume *jaco_resolve_declare_volume(struct resolve *resolve,
						const struct jaco_mount *mount)
{
	struct jaco_volume *known = jaco_resolve_volume(resolve, mount->source);
	struct compose_doc *doc = resolve->compose;
	char name[JACO_ENGINE_NAME_BYTES];
	size_t at = 0;

	if (known || doc->n_volumes >= COMPOSE_VOLUMES_MAX)
		return known;
	if (!doc->volumes)
		doc->volumes = jaco_arena_alloc_n(resolve->read->arena, COMPOSE_VOLUMES_MAX,
						  sizeof(*doc->volumes));
	(void)jaco_engine_name_render(name, resolve->read->deployment, mount->source);
	while (at < doc->n_volumes && strcmp(doc->volumes[at].name, mount->source) < 0)
		at++;
	memmove(doc->volumes + at + 1, doc->volumes + at,
		(doc->n_volumes - at) * sizeof(*doc->volumes));
	doc->n_volumes++;
	doc->volumes[at] = (struct jaco_volume){
		.name = mount->source,
		.engine_name = resolve->overlay->preview.of
				       ? jaco_preview_volume(resolve->read, mount->source)
				       : jaco_arena_strdup(resolve->read->arena, name),
		.is_undeclared = true,
		.pos = mount->pos,
	};
	jaco_compose_keep_name(doc, &doc->volumes[at]);
	return &doc->volumes[at];
}

static void resolve_named_volume(struct resolve *resolve, struct jaco_service *s,
				 struct jaco_mount *mount)
{
	struct jaco_volume *volume = jaco_resolve_volume(resolve, mount->source);
	struct jaco_err err;

	if (!volume) {
		if (jaco_name_check_volume(mount->source, &err) < 0) {
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, mount->pos, s->name,
					   "volumes", "a path must begin with / or ./", "%s",
					   err.text);
			return;
		}
		if (resolve->compose->n_volumes >= COMPOSE_VOLUMES_MAX) {
			jaco_resolve_error(resolve, JACO_LIMIT_EXCEEDED, mount->pos, s->name,
					   "volumes", "use fewer", "more than %d volumes",
					   COMPOSE_VOLUMES_MAX);
			return;
		}
		if (!resolve->overlay->preview.of) /* it ignores declarations, and adds volumes */
			jaco_resolve_warn(resolve, mount->pos, s->name, "volumes",
					  "volume \"%.63s\" is not declared: declared implicitly",
					  mount->source);
		volume = jaco_resolve_declare_volume(resolve, mount);
	}
	mount->engine_name = volume->engine_name;
	mount->is_external = volume->is_external;
	mount->is_remote = jaco_mounts_find_server(volume) != NULL;
}

/* A relative source has no meaning on a node; pinned services keep it under a directory of ours. */
static void resolve_bind(struct resolve *resolve, struct jaco_service *s, struct jaco_mount *mount)
{
	if (*mount->source == '/')
		return;
	if (s->placement == JACO_PLACE_HOSTS && *mount->source == '.') {
		mount->source = jaco_compose_clean_path(
			resolve->read->arena,
			jaco_arena_printf(
				resolve->read->arena, "/var/lib/jaco/files/%s%s",
				resolve->read->deployment,
				jaco_compose_clean_path(resolve->read->arena, mount->source)));
		jaco_resolve_warn(resolve, mount->pos, s->name, "volumes",
				  "the relative source is %.200s on each listed host",
				  mount->source);
		return;
	}
	jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, mount->pos, s->name, "volumes",
			   "use an absolute path, a named volume, or placement: hosts",
			   "the relative bind source \"%.120s\" is not the same on every node",
			   mount->source);
	mount->source = "/";
}

static int compare_mounts(const void *a, const void *b)
{
	const struct jaco_mount *left = a, *right = b;
	int by_target = strcmp(left->target, right->target);

	return by_target ? by_target : (left->order > right->order) - (left->order < right->order);
}

static void resolve_mounts(struct resolve *resolve, struct jaco_service *s)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->n_mounts; i++) {
		struct jaco_mount *mount = &s->mounts[i];

		if (mount->type == JACO_MOUNT_VOLUME && mount->source)
			resolve_named_volume(resolve, s, mount);
		else if (mount->type == JACO_MOUNT_BIND)
			resolve_bind(resolve, s, mount);
		if (!mount->read_only && (mount->type == JACO_MOUNT_BIND ||
					  (mount->type == JACO_MOUNT_VOLUME && mount->source)))
			s->is_stateful = true;
	}
	if (s->n_mounts > 1)
		qsort(s->mounts, s->n_mounts, sizeof(*s->mounts), compare_mounts);
	for (size_t i = 0; i < s->n_mounts; i++) {
		if (kept > 0 && strcmp(s->mounts[kept - 1].target, s->mounts[i].target) == 0) {
			if (!jaco_str_eq(s->mounts[kept - 1].source, s->mounts[i].source))
				jaco_resolve_warn(
					resolve, s->mounts[i].pos, s->name, "volumes",
					"two volumes are mounted at %.200s: the last one is used",
					s->mounts[i].target);
			kept--;
		}
		s->mounts[kept++] = s->mounts[i];
	}
	s->n_mounts = kept;
}

static const struct compose_blob *find_blob(const struct compose_doc *doc, const char *name,
					    bool is_secret)
{
	for (size_t i = 0; i < doc->n_blobs; i++)
		if (doc->blobs[i].is_secret == is_secret && strcmp(doc->blobs[i].name, name) == 0)
			return &doc->blobs[i];
	return NULL;
}

static void resolve_files(struct resolve *resolve, struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_files; i++) {
		struct jaco_file *file = &s->files[i];
		const struct compose_blob *blob;
		const char *kind = file->is_secret ? "secrets" : "configs";

		if (file->content) /* from volumes: */
			continue;
		blob = find_blob(resolve->compose, file->name, file->is_secret);
		if (!blob) {
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, file->pos, s->name,
					   kind, "declare it at the top level",
					   "\"%.63s\" is not among the top-level %s", file->name,
					   kind);
			continue;
		}
		if (blob->is_external)
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, file->pos, s->name,
					   kind, "write file:, environment: or content: there",
					   "JACO has no value for the external \"%.63s\"",
					   file->name);
		file->is_external = blob->is_external;
		file->engine_name = blob->engine_name;
		file->content = blob->content;
		file->content_bytes = blob->content_bytes;
		file->sealed = blob->sealed;
		file->host_path = blob->host_path;
	}
	JACO_SORT(s->files, s->n_files, target);
}

uint32_t jaco_service_restart_budget(const struct jaco_service *service)
{
	const struct jaco_restart *restart = &service->restart;

	switch (restart->kind) {
	case JACO_RESTART_NO:
		return 0;
	case JACO_RESTART_ON_FAILURE:
		return restart->max_attempts ? restart->max_attempts : JACO_RESTART_FOREVER;
	case JACO_RESTART_ALWAYS:
		break;
	}
	if (restart->max_attempts)
		return restart->max_attempts;
	if (service->is_one_shot)
		return restart->is_set ? JACO_RESTART_FOREVER : 0;
	return restart->is_set ? JACO_RESTART_FOREVER : JACO_RESTART_BUDGET;
}

bool jaco_service_may_complete(const struct jaco_service *service)
{
	bool serves = service->default_probe_port != 0 || service->n_ports > 0;

	if (service->is_one_shot || serves)
		return service->is_one_shot;
	if (service->restart.is_set)
		return service->restart.kind == JACO_RESTART_ON_FAILURE;
	return service->healthcheck.test.n == 0 && !service->must_be_healthy;
}

static void check_single(struct resolve *resolve, const struct jaco_service *s,
			 const struct overlay_service *overlay)
{
	if (!s->is_single || (s->replicas <= 1 && s->placement != JACO_PLACE_GLOBAL))
		return;
	jaco_read_push(resolve->read, "services");
	jaco_read_push(resolve->read, s->name);
	jaco_read_mistake(resolve->read, overlay->pos, "keep one of them",
			  "single: true allows one replica, and the service has %s",
			  s->placement == JACO_PLACE_GLOBAL ? "one on every node" : "several");
	jaco_read_pop(resolve->read);
	jaco_read_pop(resolve->read);
}

void jaco_resolve_service(struct resolve *resolve, struct compose_service *service,
			  const struct overlay_service *overlay)
{
	struct jaco_service *s = &service->s;

	resolve_image(resolve, service);
	resolve_follow(resolve, s, overlay);
	resolve_resources(service);
	resolve_placement(resolve, service, overlay);
	resolve_constraints(resolve, s, overlay);
	resolve_mounts(resolve, s);
	resolve_files(resolve, s);
	jaco_resolve_certificates(resolve, s, overlay);
	jaco_resolve_addresses(resolve, s);
	jaco_resolve_dns(resolve, service);
	s->is_single = overlay && overlay->is_single;
	check_single(resolve, s, overlay);
	s->proxy_protocol = overlay && overlay->proxy_protocol;
	s->reload_signal = overlay ? overlay->reload_signal : NULL;
	resolve_rollout(service, overlay);
	s->failover_stay = s->is_stateful;
	if (overlay) {
		s->failover_is_set = overlay->failover_is_set;
		if (overlay->failover_is_set)
			s->failover_stay = overlay->failover_stay;
		s->probe = overlay->probe;
	}
	s->is_one_shot = s->restart.is_set && s->restart.kind == JACO_RESTART_NO;
	jaco_resolve_gates(resolve, service);
	jaco_strings_sort(&s->dns_names, true);
}
