/* SPDX-License-Identifier: Apache-2.0
 *
 * client_hooks.c - implements pre_start: steps that run to completion in order before a service
 * starts, each in its own container.
 *
 * Each step becomes a one-shot service, "<service>-pre-start-1": a copy of the service with another
 * command, chained with service_completed_successfully.  Dependencies, failures and status then
 * work as for any other service. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/client/merge.h"

#define STEPS_MAX 16

/* Copy @service without the keys that do not apply to a step, which serves no requests. */
static struct jaco_yaml_node *step_copy_service(struct jaco_client *client,
						const struct jaco_yaml_node *service)
{
	static const char *const own[] = {
		"pre_start",   "post_start",     "pre_stop",    "ports",   "expose",
		"healthcheck", "deploy",         "scale",       "restart", "hostname",
		"domainname",  "container_name", "mac_address", "command", "entrypoint"};
	struct jaco_yaml_node *copy = jaco_yaml_copy(client->arena, service);
	struct jaco_yaml_node *networks = jaco_yaml_get(copy, "networks");

	for (size_t i = 0; i < JACO_ARRAY_SIZE(own); i++)
		(void)jaco_yaml_remove(copy, own[i]);
	for (size_t i = 0; networks && networks->kind == JACO_YAML_MAP && i < networks->n; i++)
		(void)jaco_yaml_remove(networks->entries[i].value, "aliases");
	return copy;
}

/* Add {@on: {condition: service_completed_successfully}} to depends_on: of @service. */
static void step_add_dependency(struct jaco_client *client, struct jaco_yaml_node *service,
				const char *on, struct jaco_pos pos)
{
	struct jaco_yaml_node *written = jaco_yaml_get(service, "depends_on");
	struct jaco_yaml_node *all = jaco_yaml_new(client->arena, JACO_YAML_MAP, pos);
	struct jaco_yaml_node *condition = jaco_yaml_new(client->arena, JACO_YAML_MAP, pos);

	for (size_t i = 0; written && i < written->n; i++) {
		const struct jaco_yaml_entry *entry = &written->entries[i];

		if (entry->key)
			jaco_yaml_set(client->arena, all, entry->key, entry->pos, entry->value);
		else if (entry->value->kind == JACO_YAML_SCALAR)
			jaco_yaml_set(
				client->arena, all, entry->value->text, entry->value->pos,
				jaco_yaml_new(client->arena, JACO_YAML_MAP, entry->value->pos));
	}
	jaco_yaml_set_text(client->arena, condition, "condition", pos,
			   "service_completed_successfully");
	jaco_yaml_set(client->arena, all, on, pos, condition);
	jaco_yaml_set(client->arena, service, "depends_on", pos, all);
}

/* A step uses its service's image.  For a built image, that is the name docker compose gives it. */
static void step_set_image(struct jaco_client *client, struct jaco_yaml_node *step,
			   const char *service)
{
	struct jaco_pos pos = step->pos;

	if (!jaco_yaml_get(step, "image"))
		jaco_yaml_set_text(
			client->arena, step, "image", pos,
			jaco_arena_printf(client->arena, "%s-%s", client->deployment, service));
	(void)jaco_yaml_remove(step, "build");
}

/* Override the service's keys with those of the step.  False: an error was reported. */
static bool step_apply_keys(struct jaco_client *client, struct jaco_yaml_node *step,
			    const struct jaco_yaml_node *written, const char *path)
{
	static const char *const keys[] = {"command", "entrypoint", "environment",
					   "image",   "privileged", "per_replica",
					   "user",    "working_dir"};

	for (size_t i = 0; i < written->n; i++) {
		const struct jaco_yaml_entry *entry = &written->entries[i];
		struct jaco_yaml_node *value = entry->value;
		size_t k = 0;

		while (k < JACO_ARRAY_SIZE(keys) && strcmp(keys[k], entry->key) != 0)
			k++;
		if (k == JACO_ARRAY_SIZE(keys)) {
			jaco_findings_error(
				client->findings, JACO_VALIDATION_FAILED, entry->pos, path,
				"write the step as a service, and add it to depends_on with "
				"condition: service_completed_successfully",
				"a step of pre_start does not support \"%.80s\"", entry->key);
			return false;
		}
		if (strcmp(entry->key, "per_replica") == 0) {
			if (value->kind == JACO_YAML_SCALAR &&
			    jaco_str_eq_nocase(value->text, "true"))
				jaco_findings_warn(client->findings, entry->pos, path, NULL,
						   "the step runs once for the service, not for "
						   "each replica");
			continue;
		}
		if (strcmp(entry->key, "environment") == 0 && jaco_yaml_get(step, entry->key))
			value = jaco_merge_pairs(
				client->arena,
				jaco_merge_pairs_map(client->arena,
						     jaco_yaml_get(step, entry->key)),
				jaco_merge_pairs_map(client->arena, value));
		jaco_yaml_set(client->arena, step, entry->key, entry->pos, value);
	}
	return true;
}

static void step_add_services(struct jaco_client *client, struct jaco_yaml_node *services,
			      size_t at, const struct jaco_yaml_node *steps)
{
	const char *name = services->entries[at].key;
	struct jaco_yaml_node *service = services->entries[at].value;
	struct jaco_yaml_node *base = step_copy_service(client, service);
	const char *before = NULL;

	for (size_t i = 0; i < steps->n; i++) {
		const struct jaco_yaml_node *written = steps->entries[i].value;
		const char *path =
			jaco_arena_printf(client->arena, "services.%.63s.pre_start[%zu]", name, i);
		const char *step_name =
			jaco_arena_printf(client->arena, "%s-pre-start-%zu", name, i + 1);
		struct jaco_yaml_node *step = jaco_yaml_copy(client->arena, base);

		step_set_image(client, step, name);
		if (written->kind != JACO_YAML_MAP || jaco_yaml_get(services, step_name)) {
			jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, written->pos,
					    path, "write \"- command: ...\"",
					    "the step is not a mapping, or its service \"%.80s\" "
					    "already exists",
					    step_name);
			return;
		}
		if (!step_apply_keys(client, step, written, path))
			return;
		jaco_yaml_set_text(client->arena, step, "restart", written->pos, "no");
		if (before)
			step_add_dependency(client, step, before, written->pos);
		jaco_yaml_append(client->arena, services, step_name, written->pos, step);
		before = step_name;
	}
	if (before)
		step_add_dependency(client, service, before, steps->pos);
}

void jaco_client_fold_hooks(struct jaco_client *client, struct jaco_yaml_node *services)
{
	size_t n = services->n;

	for (size_t i = 0; i < n; i++) {
		struct jaco_yaml_node *service = services->entries[i].value;
		const struct jaco_yaml_node *steps = jaco_yaml_get(service, "pre_start");

		if (!steps || steps->kind != JACO_YAML_SEQ || steps->n > STEPS_MAX)
			continue; /* the compose reader reports the error */
		(void)jaco_yaml_remove(service, "pre_start");
		if (client->n_copied > JACO_YAML_NODES_MAX)
			continue;
		client->n_copied += steps->n * jaco_yaml_count(service);
		step_add_services(client, services, i, steps);
	}
}
