/* SPDX-License-Identifier: Apache-2.0
 *
 * import_compare.c - compares the containers of docker compose with the manifest that replaces
 * them.  A variable that had a different value when compose read the files can select a different
 * volume, and the database would start empty. */
#include "cli/import/import_compare.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/command/program.h"
#include "cli/import/import.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/imageref.h"

struct comparison {
	const struct import_project *project;
	const struct jaco_manifest *manifest;
	struct jaco_findings *findings;
	const struct jaco_service *service;
	const json_t *container;
};

const char *import_label(const json_t *container, const char *key)
{
	char path[128];

	(void)jaco_str_format(path, sizeof(path), "Config/Labels/com.docker.compose.%s", key);
	return import_text(container, path);
}

const char *import_container_name(const json_t *container)
{
	const char *name = import_text(container, "Name");

	return name + (*name == '/');
}

bool import_is_up(const json_t *container)
{
	const char *status = import_text(container, "State/Status");

	return jaco_str_eq(status, "running") || jaco_str_eq(status, "restarting");
}

static void compare_report(const struct comparison *all, const char *key, const char *remedy,
			   const char *what)
{
	const struct jaco_service *service = all->service;

	jaco_findings_error(all->findings, JACO_CONFLICT, service->pos,
			    jaco_arena_printf(all->findings->arena, "services.%s%s%s",
					      service->name, *key ? "." : "", key),
			    remedy, "%s", what);
}

/* --- image --- */

/* "docker.io/library/nginx:latest" and "nginx" are the same image. */
static bool compare_is_same_image(const char *a, const char *b)
{
	char of_a[JACO_REGKEY_BYTES], of_b[JACO_REGKEY_BYTES];
	const char *tags[2] = {a, b};

	for (size_t i = 0; i < 2; i++) {
		const char *slash = strrchr(tags[i], '/');

		tags[i] = strpbrk(slash ? slash : tags[i], ":@");
		tags[i] = tags[i] ? tags[i] : ":latest";
	}
	return jaco_imageref_repository(a, of_a) && jaco_imageref_repository(b, of_b) &&
	       strcmp(of_a, of_b) == 0 && strcmp(tags[0], tags[1]) == 0;
}

static const char *compare_bare_id(const char *id)
{
	return jaco_str_starts(id, "sha256:") ? id + strlen("sha256:") : id;
}

static void compare_image(const struct comparison *all)
{
	const char *engine = all->project->engine, *wanted = all->service->image;
	const char *runs = import_text(all->container, "Config/Image");
	const char *id = compare_bare_id(import_text(all->container, "Image"));
	const char *const argv[] = {engine, "image", "inspect", "-f", "{{.Id}}", wanted, NULL};
	struct jaco_arena *arena = all->findings->arena;
	char now[128];
	bool exists = program_first_line(argv, now, sizeof(now));

	/* the name of an image that compose built depends on the version of compose */
	if (exists && strcmp(compare_bare_id(now), id) == 0)
		return;
	if (!exists && compare_is_same_image(runs, wanted))
		return;
	compare_report(
		all, "image", jaco_arena_printf(arena, "run: %s tag %.12s %s", engine, id, wanted),
		exists ? jaco_arena_printf(arena,
					   "the container runs an older image than the current %s",
					   wanted)
		       : jaco_arena_printf(arena, "the container runs %s, but the files specify %s",
					   runs, wanted));
}

/* --- environment --- */

/* The value of @name in a list of "NAME=value", or NULL. */
static const char *compare_env_value(const json_t *list, const char *name)
{
	size_t n = strlen(name), i;
	const json_t *item;

	json_array_foreach(list, i, item)
	{
		const char *text = json_string_value(item);

		if (text && strncmp(text, name, n) == 0 && text[n] == '=')
			return text + n + 1;
	}
	return NULL;
}

/* The engine sets these in every container. */
static bool compare_is_engine_variable(const char *name)
{
	static const char *const names[] = {"PATH", "HOME", "HOSTNAME", "TERM", "container"};

	return jaco_str_is_in(name, names, JACO_ARRAY_SIZE(names));
}

static json_t *compare_read_image_env(const struct comparison *all)
{
	const char *const argv[] = {all->project->engine,
				    "image",
				    "inspect",
				    "-f",
				    "{{json .Config.Env}}",
				    import_text(all->container, "Image"),
				    NULL};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT; /* image removed: report every difference */

	(void)import_read(argv, &text, &ignored);
	return json_loadb(text.data ? text.data : "", text.n, JSON_DECODE_ANY, NULL);
}

static void compare_environment(const struct comparison *all)
{
	const json_t *env = import_get(all->container, "Config/Env");
	const struct jaco_pairs *written = &all->service->environment;
	struct jaco_arena *arena = all->findings->arena;
	json_auto_t *of_image = compare_read_image_env(all);
	const char *names = "";
	const json_t *item;
	size_t i;

	for (i = 0; i < written->n; i++)
		if (!jaco_str_eq(compare_env_value(env, written->items[i].key),
				 written->items[i].value))
			names = jaco_arena_printf(arena, "%s%s%s", names, *names ? ", " : "",
						  written->items[i].key);
	json_array_foreach(env, i, item)
	{
		const char *text = json_string_value(item) ? json_string_value(item) : "";
		const char *name = jaco_arena_strndup(arena, text, strcspn(text, "="));

		if (!JACO_FIND(all->service->environment.items, all->service->environment.n, .key,
			       name) &&
		    !compare_is_engine_variable(name) &&
		    !jaco_str_eq(compare_env_value(of_image, name), compare_env_value(env, name)))
			names = jaco_arena_printf(arena, "%s%s%s", names, *names ? ", " : "", name);
	}
	if (*names)
		compare_report(all, "environment", "set the values of the container in the files",
			       jaco_arena_printf(
				       arena,
				       "these variables have different values in the container: %s",
				       names));
}

/* --- volumes --- */

/* The name that docker compose gives the volume of @mount. */
static const char *compare_volume_name(const struct comparison *all, const struct jaco_mount *mount)
{
	const struct jaco_volume *volume = jaco_manifest_volume(all->manifest, mount->source);
	char own[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_name_render(own, all->manifest->deployment, mount->source);
	return !volume || jaco_str_eq(volume->engine_name, own)
		       ? jaco_arena_printf(all->findings->arena, "%s_%s", all->project->name,
					   mount->source)
		       : volume->engine_name;
}

static bool compare_is_same_path(const char *a, const char *b)
{
	char real_a[PATH_MAX], real_b[PATH_MAX];

	return strcmp(realpath(a, real_a) ? real_a : a, realpath(b, real_b) ? real_b : b) == 0;
}

static const char *compare_expected_source(const struct comparison *all,
					   const struct jaco_mount *mount)
{
	return mount->type == JACO_MOUNT_VOLUME ? compare_volume_name(all, mount) : mount->source;
}

static const json_t *compare_find_mount(const struct comparison *all, const char *target)
{
	const json_t *mounts = json_object_get(all->container, "Mounts"), *item;
	size_t i;

	json_array_foreach(mounts, i, item)
	{
		if (jaco_str_eq(import_text(item, "Destination"), target))
			return item;
	}
	return NULL;
}

static void compare_mount(const struct comparison *all, const struct jaco_mount *mount)
{
	const json_t *mounted = compare_find_mount(all, mount->target);
	bool is_volume = jaco_str_eq(import_text(mounted, "Type"), "volume");
	const char *has = import_text(mounted, is_volume ? "Name" : "Source");
	const char *wanted;

	if ((mount->type != JACO_MOUNT_VOLUME && mount->type != JACO_MOUNT_BIND) || !mount->source)
		return;
	wanted = compare_expected_source(all, mount);
	if (mounted && is_volume == (mount->type == JACO_MOUNT_VOLUME) &&
	    (is_volume ? jaco_str_eq(has, wanted) : compare_is_same_path(has, wanted)))
		return;
	compare_report(all, "volumes", "correct the files or the variables in them",
		       jaco_arena_printf(all->findings->arena,
					 "at %s the container has %s, but the files specify %s",
					 mount->target, *has ? has : "nothing", wanted));
}

/* Files that apply sends with the deployment are not mounts in its manifest. */
static bool compare_is_mount_target(const struct jaco_service *service, const char *path)
{
	if (JACO_FIND(service->mounts, service->n_mounts, .target, path))
		return true;
	for (size_t i = 0; i < service->n_files; i++)
		if (jaco_str_starts(service->files[i].target, path))
			return true;
	return false;
}

static void compare_all_mounts(const struct comparison *all)
{
	const json_t *mounts = json_object_get(all->container, "Mounts"), *item;
	size_t i;

	for (i = 0; i < all->service->n_mounts; i++)
		compare_mount(all, &all->service->mounts[i]);
	json_array_foreach(mounts, i, item)
	{
		const char *target = import_text(item, "Destination");
		const char *name = import_text(item, "Name");

		if (!compare_is_mount_target(all->service, target) &&
		    !jaco_volume_is_anonymous(name) &&
		    !jaco_str_eq(import_text(item, "Type"), "tmpfs"))
			compare_report(all, "volumes", "add it to the files",
				       jaco_arena_printf(
					       all->findings->arena,
					       "the container has %s at %s, the files do not",
					       *name ? name : import_text(item, "Source"), target));
	}
}

/* --- services --- */

bool import_is_one_off(const json_t *container)
{
	return strcasecmp(import_label(container, "oneoff"), "true") == 0;
}

size_t import_count_replicas(const struct import_project *project, const char *service)
{
	const json_t *container;
	size_t i, n = 0;

	json_array_foreach(project->containers, i, container)
	{
		n += !import_is_one_off(container) &&
		     jaco_str_eq(import_label(container, "service"), service);
	}
	return n;
}

static void compare_container(struct comparison *all)
{
	const char *name = import_container_name(all->container), *engine = all->project->engine;
	const char *service = import_label(all->container, "service");

	all->service = jaco_manifest_service(all->manifest, service);
	if (import_is_one_off(all->container)) {
		if (import_is_up(all->container))
			jaco_findings_error(
				all->findings, JACO_CONFLICT, (struct jaco_pos){0}, "",
				jaco_arena_printf(all->findings->arena,
						  "wait until it exits, or run: %s stop %s", engine,
						  name),
				"%s, started by docker compose run, is still running", name);
	} else if (!all->service) {
		jaco_findings_error(all->findings, JACO_CONFLICT, (struct jaco_pos){0}, "services",
				    jaco_arena_printf(all->findings->arena,
						      "add it to the files; if the container is "
						      "not needed, run: %s stop %s && %s rm %s",
						      engine, name, engine, name),
				    "service %s of container %s is missing from the files", service,
				    name);
	} else {
		compare_image(all);
		compare_environment(all);
		compare_all_mounts(all);
	}
}

void import_compare(const struct import_project *project, const struct jaco_manifest *manifest,
		    struct jaco_findings *findings)
{
	struct comparison all = {.project = project, .manifest = manifest, .findings = findings};
	size_t i;

	json_array_foreach(project->containers, i, all.container)
	{
		compare_container(&all);
	}
	for (i = 0; i < manifest->n_services; i++) {
		all.service = &manifest->services[i];
		/* compose has no service for a pre_start step */
		if (!all.service->job && all.service->replicas > 0 &&
		    !strstr(all.service->name, "-pre-start-") &&
		    import_count_replicas(project, all.service->name) == 0)
			compare_report(&all, "",
				       "start it with docker compose, or remove it from the files",
				       "docker compose has no container for it");
	}
}
