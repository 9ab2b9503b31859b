/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_service.c - one row per key of a service: what happens to everything a person may write
 * there. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/recipe/major.h"

static void fill_image(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;

	jaco_fill_text(read, node, &service->s.image);
	if (service->s.image && strlen(service->s.image) > JACO_IMAGE_MAX)
		jaco_read_error(read, node->pos, NULL, "an image name has at most %d characters",
				JACO_IMAGE_MAX);
}

static void fill_images(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_pairs *images = &((struct compose_service *)out)->s.images;

	jaco_fill_pairs(read, node, images);
	for (size_t i = 0; i < images->n; i++)
		if (!strchr(images->items[i].key, '/') || !images->items[i].value ||
		    !jaco_imageref_is_valid(images->items[i].value))
			jaco_read_error(read, node->pos, "write linux/arm64: IMAGE",
					"\"%.60s\" has no valid image", images->items[i].key);
}

/* A name without a value was looked up by the client; what is left without one is unset. */
static void fill_environment(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_service *service = &((struct compose_service *)out)->s;
	struct jaco_strings *unset = &service->environment_unset;
	struct jaco_yaml_node kept = *node;

	if (jaco_yaml_is_null(node))
		return;
	kept.n = 0;
	kept.entries = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*kept.entries));
	unset->items = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*unset->items));
	for (size_t i = 0; i < node->n; i++) {
		const struct jaco_yaml_node *value = node->entries[i].value;
		const char *key = node->entries[i].key;
		bool is_bare = value->kind == JACO_YAML_SCALAR &&
			       (key ? jaco_yaml_is_null(value) : !strchr(value->text, '='));

		if ((key && !*key) ||
		    (!key && value->kind == JACO_YAML_SCALAR && *value->text == '='))
			jaco_read_error(read, value->pos, "write NAME=value",
					"an environment variable needs a name");
		else if (is_bare)
			unset->items[unset->n++] = key ? key : value->text;
		else
			kept.entries[kept.n++] = node->entries[i];
	}
	jaco_strings_sort(unset, false);
	(void)jaco_read_pairs(read, &kept, &service->environment);
}

static void fill_env_file(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (!jaco_read_is_unset(node) && !(node->kind == JACO_YAML_SEQ && node->n == 0))
		jaco_read_error_code(read, JACO_ENV_FILE_UNRESOLVED, node->pos,
				     "apply with the jaco command, which inlines the files",
				     "env_file must be merged into environment by the client");
}

static void fill_extends(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (!jaco_read_is_unset(node))
		jaco_read_error(read, node->pos, "apply with the jaco command, which resolves it",
				"extends must be resolved by the client");
}

static void fill_pre_start(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (!jaco_read_is_unset(node) && jaco_read_is_seq(read, node))
		jaco_read_error(read, node->pos,
				"write at most 16 steps, and apply with the jaco command",
				"pre_start must be converted to services by the client");
}

static void fill_pull_policy(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char *text = NULL;
	enum jaco_pull_policy *policy = out;

	if (!jaco_read_text(read, node, &text) || !text || !*text)
		return;
	if (strcmp(text, "always") == 0)
		*policy = JACO_PULL_ALWAYS;
	else if (strcmp(text, "never") == 0)
		*policy = JACO_PULL_NEVER;
	else if (strcmp(text, "missing") == 0 || strcmp(text, "if_not_present") == 0 ||
		 strcmp(text, "build") == 0)
		*policy = JACO_PULL_MISSING;
	else if (strcmp(text, "daily") == 0 || strcmp(text, "weekly") == 0 ||
		 strcmp(text, "refresh") == 0 || jaco_str_starts(text, "every_"))
		jaco_read_warn_remedy(read, node->pos,
				      "to deploy new images automatically, set follow_tag "
				      "in jaco.yaml",
				      "pull_policy %.20s is treated as missing", text);
	else
		jaco_read_error(read, node->pos, "use always, missing, if_not_present or never",
				"\"%.40s\" is not a pull policy", text);
}

static const struct jaco_key_row build_rows[] = {
	{"additional_contexts", JACO_SILENT, NULL},
	{"args", JACO_HONOURED, jaco_fill_pairs, offsetof(struct jaco_build, args)},
	{"cache_from", JACO_SILENT, NULL},
	{"cache_to", JACO_SILENT, NULL},
	{"context", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_build, context)},
	{"dockerfile", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_build, dockerfile)},
	{"dockerfile_inline", JACO_SILENT, NULL},
	{"entitlements", JACO_SILENT, NULL},
	{"extra_hosts", JACO_SILENT, NULL},
	{"isolation", JACO_SILENT, NULL},
	{"labels", JACO_SILENT, NULL},
	{"network", JACO_SILENT, NULL},
	{"no_cache", JACO_SILENT, NULL},
	{"no_cache_filter", JACO_SILENT, NULL},
	{"platforms", JACO_SILENT, NULL},
	{"privileged", JACO_SILENT, NULL},
	{"provenance", JACO_SILENT, NULL},
	{"pull", JACO_SILENT, NULL},
	{"sbom", JACO_SILENT, NULL},
	{"secrets", JACO_SILENT, NULL},
	{"shm_size", JACO_SILENT, NULL},
	{"ssh", JACO_SILENT, NULL},
	{"tags", JACO_SILENT, NULL},
	{"target", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_build, target)},
	{"ulimits", JACO_SILENT, NULL},
	{NULL},
};

static void fill_build(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_build *build = out;

	if (jaco_read_is_unset(node))
		return;
	build->is_set = true;
	if (node->kind == JACO_YAML_SCALAR)
		build->context = node->text;
	else if (jaco_read_is_map(read, node))
		jaco_read_rows(read, node, build_rows, build, "build");
}

static void fill_cpu_time(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *us = out;
	int64_t ms;

	if (jaco_read_is_unset(node) || !jaco_read_is_scalar(read, node))
		return;
	/* "50ms", or a bare number of microseconds */
	if (jaco_read_parse_duration(node->text, false, &ms) && ms > 0)
		*us = (struct jaco_opt_i64){.is_set = true, .value = ms * 1000};
	else
		jaco_fill_i64(read, node, us);
}

static void fill_memswap(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *bytes = out;

	if (node->kind == JACO_YAML_SCALAR && strcmp(node->text, "-1") == 0)
		*bytes = (struct jaco_opt_i64){.is_set = true, .value = -1};
	else
		jaco_fill_size(read, node, bytes);
}

static const struct jaco_key_row logging_rows[] = {
	{"driver", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_logging, driver)},
	{"options", JACO_HONOURED, jaco_fill_pairs, offsetof(struct jaco_logging, options)},
	{NULL},
};

static void fill_scale(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;

	if (jaco_read_is_unset(node))
		return;
	service->replicas_pos = node->pos;
	if (jaco_read_i64(read, node, 0, 1000000, &service->scale.value))
		service->scale.is_set = true;
}

#define S(member)   (offsetof(struct compose_service, s) + offsetof(struct jaco_service, member))
#define R(member)   (offsetof(struct compose_service, s.resources.member))
#define OWN(member) offsetof(struct compose_service, member)

const struct jaco_key_row jaco_compose_service_rows[] = {
	{"annotations", JACO_HONOURED, jaco_fill_pairs, S(annotations)},
	{"attach", JACO_IGNORED, NULL}, /* whose output a terminal shows */
	{"blkio_config", JACO_HONOURED, .rows = jaco_compose_blkio_rows, .text = "blkio_config",
	 .offset = S(blkio)},
	{"build", JACO_DIFFERENCE, fill_build, S(build)}, /* resolve_service.c tells it */
	{"cap_add", JACO_HONOURED, jaco_fill_set, S(cap_add)},
	{"cap_drop", JACO_HONOURED, jaco_fill_set, S(cap_drop)},
	{"cgroup", JACO_HONOURED, jaco_fill_text, S(cgroup)},
	{"cgroup_parent", JACO_HONOURED, jaco_fill_text, S(cgroup_parent)},
	{"command", JACO_HONOURED, jaco_fill_argv, S(command)},
	{"configs", JACO_HONOURED, jaco_compose_fill_configs},
	{"container_name", JACO_DIFFERENCE, jaco_fill_text, OWN(container_name)},
	{"cpu_count", JACO_IGNORED, NULL}, /* of Windows */
	{"cpu_percent", JACO_IGNORED, NULL},
	{"cpu_period", JACO_HONOURED, fill_cpu_time, R(cpu_period_us)},
	{"cpu_quota", JACO_HONOURED, fill_cpu_time, R(cpu_quota_us)},
	{"cpu_rt_period", JACO_HONOURED, fill_cpu_time, R(cpu_rt_period_us)},
	{"cpu_rt_runtime", JACO_HONOURED, fill_cpu_time, R(cpu_rt_runtime_us)},
	{"cpu_shares", JACO_HONOURED, jaco_compose_fill_natural, R(cpu_shares)},
	{"cpus", JACO_HONOURED, jaco_compose_fill_cpus, R(nano_cpus)},
	{"cpuset", JACO_HONOURED, jaco_compose_fill_cpuset, R(cpuset)},
	{"credential_spec", JACO_REFUSED, NULL, 0, "it exists on Windows only"},
	{"depends_on", JACO_HONOURED, jaco_compose_fill_depends_on},
	{"deploy", JACO_HONOURED, .rows = jaco_compose_deploy_rows, .text = "deploy"},
	{"develop", JACO_IGNORED, NULL}, /* of docker compose watch */
	{"device_cgroup_rules", JACO_HONOURED, jaco_fill_rules, S(device_cgroup_rules)},
	{"devices", JACO_HONOURED, jaco_compose_fill_devices},
	{"dns", JACO_HONOURED, jaco_compose_fill_dns},
	{"dns_opt", JACO_HONOURED, jaco_fill_rules, S(dns_opt)},
	{"dns_search", JACO_HONOURED, jaco_compose_fill_dns_search, S(dns_search)},
	{"dockerfile", JACO_LEGACY, NULL, 0, "build.dockerfile"},
	{"domainname", JACO_HONOURED, jaco_fill_text, S(domainname)},
	{"entrypoint", JACO_HONOURED, jaco_fill_argv, S(entrypoint)},
	{"env_file", JACO_HONOURED, fill_env_file},
	{"environment", JACO_HONOURED, fill_environment},
	{"exclude_from_hc", JACO_IGNORED, NULL},
	{"expose", JACO_HONOURED, jaco_compose_fill_expose},
	{"extends", JACO_HONOURED, fill_extends},
	{"external_links", JACO_REFUSED, NULL, 0,
	 "put both services into one deployment, or publish a port"},
	{"extra_hosts", JACO_HONOURED, jaco_compose_fill_extra_hosts},
	{"gpus", JACO_HONOURED, jaco_compose_fill_gpus},
	{"group_add", JACO_HONOURED, jaco_fill_set, S(group_add)},
	{"healthcheck", JACO_HONOURED, jaco_compose_fill_healthcheck, S(healthcheck)},
	{"hostname", JACO_HONOURED, jaco_fill_text, S(hostname)},
	{"image", JACO_HONOURED, fill_image},
	{"init", JACO_HONOURED, jaco_fill_tri, S(init)},
	{"ipc", JACO_HONOURED, jaco_fill_text, S(ipc)},
	{"isolation", JACO_REFUSED, NULL, 0, "it exists on Windows only"},
	{"label_file", JACO_REFUSED, NULL, 0, "write the labels under labels:"},
	{"labels", JACO_HONOURED, jaco_fill_pairs, S(labels)},
	{"links", JACO_DIFFERENCE, jaco_compose_fill_links},
	{"log_driver", JACO_LEGACY, NULL, 0, "logging.driver"},
	{"log_opt", JACO_LEGACY, NULL, 0, "logging.options"},
	{"logging", JACO_HONOURED, .rows = logging_rows, .text = "logging", .offset = S(logging)},
	{"mac_address", JACO_HONOURED, jaco_compose_fill_mac, S(mac_address)},
	{"mem_limit", JACO_HONOURED, jaco_compose_fill_memory, R(memory_bytes)},
	{"mem_reservation", JACO_HONOURED, jaco_fill_size, R(memory_reservation)},
	{"mem_swappiness", JACO_HONOURED, jaco_compose_fill_percent, R(mem_swappiness)},
	{"memswap_limit", JACO_HONOURED, fill_memswap, R(memswap_bytes)},
	{"models", JACO_REFUSED, NULL, 0, "run the model as a service"},
	{"net", JACO_LEGACY, NULL, 0, "network_mode"},
	{"network_mode", JACO_HONOURED, jaco_compose_fill_network_mode},
	{"networks", JACO_HONOURED, jaco_compose_fill_networks},
	{"oom_kill_disable", JACO_HONOURED, jaco_fill_bool, S(oom_kill_disable)},
	{"oom_score_adj", JACO_HONOURED, jaco_compose_fill_oom_score, S(oom_score_adj)},
	{"pid", JACO_HONOURED, jaco_fill_text, S(pid)},
	{"pids_limit", JACO_HONOURED, jaco_compose_fill_limit, R(pids)},
	{"platform", JACO_HONOURED, jaco_compose_fill_platform, S(platform)},
	{"ports", JACO_HONOURED, jaco_compose_fill_ports},
	{"post_start", JACO_HONOURED, jaco_compose_fill_hooks, S(post_start)},
	{"pre_start", JACO_HONOURED, fill_pre_start},
	{"pre_stop", JACO_HONOURED, jaco_compose_fill_hooks, S(pre_stop)},
	{"privileged", JACO_HONOURED, jaco_fill_bool, S(privileged)},
	{"profiles", JACO_HONOURED, jaco_fill_set, OWN(profiles)},
	{"provider", JACO_REFUSED, NULL, 0, "run the provider as a service"},
	{"pull_policy", JACO_HONOURED, fill_pull_policy, S(pull_policy)},
	{"pull_refresh_after", JACO_IGNORED, NULL}, /* of pull_policy: refresh, which warns */
	{"read_only", JACO_HONOURED, jaco_fill_bool, S(read_only)},
	{"restart", JACO_DIFFERENCE, jaco_compose_fill_restart, S(restart)},
	{"runtime", JACO_HONOURED, jaco_fill_text, S(runtime)},
	{"scale", JACO_HONOURED, fill_scale},
	{"secrets", JACO_HONOURED, jaco_compose_fill_secrets},
	{"security_opt", JACO_HONOURED, jaco_fill_set, S(security_opt)},
	{"shm_size", JACO_HONOURED, jaco_fill_size, S(shm_bytes)},
	{"stdin_open", JACO_HONOURED, jaco_fill_bool, S(stdin_open)},
	{"stop_grace_period", JACO_HONOURED, jaco_fill_duration, S(stop_grace_ms)},
	{"stop_signal", JACO_HONOURED, jaco_compose_fill_signal, S(stop_signal)},
	{"storage_opt", JACO_HONOURED, jaco_fill_pairs, S(storage_opt)},
	{"sysctls", JACO_HONOURED, jaco_fill_pairs, S(sysctls)},
	{"tmpfs", JACO_HONOURED, jaco_compose_fill_tmpfs},
	{"tty", JACO_HONOURED, jaco_fill_bool, S(tty)},
	{"ulimits", JACO_HONOURED, jaco_compose_fill_ulimits},
	{"use_api_socket", JACO_REFUSED, NULL, 0, "mount /var/run/docker.sock"},
	{"user", JACO_HONOURED, jaco_fill_text, S(user)},
	{"userns_mode", JACO_HONOURED, jaco_fill_text, S(userns_mode)},
	{"uts", JACO_HONOURED, jaco_fill_text, S(uts)},
	{"volume_driver", JACO_LEGACY, NULL, 0, "volumes.<name>.driver"},
	{"volumes", JACO_HONOURED, jaco_compose_fill_volumes},
	{"volumes_from", JACO_DIFFERENCE, jaco_compose_fill_volumes_from},
	{"working_dir", JACO_HONOURED, jaco_compose_fill_directory, S(working_dir)},
	{JACO_IMAGES_KEY, JACO_HONOURED, fill_images, 0, NULL},
	{NULL},
};

void jaco_compose_read_service(struct jaco_read *read, const struct jaco_yaml_node *map,
			       struct compose_service *out)
{
	const struct jaco_mount *moved;

	out->map = map;
	out->s.rollout = (struct jaco_rollout){.parallel = 1,
					       .timeout_ms = 600000,
					       .patience_ms = 60000,
					       .drain_ms = 10000,
					       .monitor_ms = 5000};
	jaco_read_rows(read, map, jaco_compose_service_rows, out, "a service");
	jaco_compose_check_hostname(read, out);
	jaco_compose_check_templates(read, out);
	moved = jaco_major_move_mount(&out->s);
	if (moved)
		jaco_read_warn_remedy(
			read, map->pos, "write that path in the compose file",
			"volume %.63s is mounted at %s, where PostgreSQL 18 and later "
			"keep their data",
			moved->source, moved->target);
}
