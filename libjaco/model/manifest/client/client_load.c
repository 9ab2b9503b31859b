/* SPDX-License-Identifier: Apache-2.0
 *
 * client_load.c - parses and interpolates one compose file, and resolves include and extends. */
#include <string.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/model/manifest/client/merge.h"
#include "libjaco/model/manifest/load/appended.h"

#define INCLUDE_DEPTH_MAX 16
#define INCLUDES_MAX      500
#define EXTENDS_DEPTH_MAX 32
#define NODES_MAX         (2u * JACO_YAML_NODES_MAX) /* total for all files */

static void load_error(struct jaco_client *client, struct jaco_pos pos, const char *path,
		       const char *remedy, const char *message)
{
	jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, pos, path, remedy, "%s",
			    message);
}

/* A file from `jaco get deployment` has the cluster's additions.  deployd recognises them by their
 * comment, which is lost when the file is resolved.  Keys that the user added after them stay. */
static void load_drop_appended(const struct jaco_document *document, struct jaco_yaml_node *root)
{
	static const char mark[] = VOLUME_APPENDED_MARK;

	if (root->kind != JACO_YAML_MAP || !memmem(document->data, document->n, mark, strlen(mark)))
		return;
	(void)jaco_yaml_remove(root, "x-jaco-volumes");
	(void)jaco_yaml_remove(root, JACO_FOLLOWED_KEY);
	(void)jaco_yaml_remove(root, JACO_ANONYMOUS_KEY);
}

/* -- extends ------------------------------------------------------------------------------ */

static struct jaco_yaml_node *load_parse(struct jaco_client *client,
					 const struct jaco_document *document, const char *dir,
					 const struct jaco_vars *vars)
{
	struct jaco_yaml_node *root;

	if (client->n_nodes > NODES_MAX)
		return NULL; /* already reported */
	root = jaco_yaml_parse(document->name, document->data, document->n, client->arena,
			       client->findings);
	if (!root)
		return NULL;
	load_drop_appended(document, root);
	client->n_nodes += jaco_yaml_count(root);
	if (client->n_nodes > NODES_MAX) {
		load_error(client, root->pos, "", "include fewer or smaller files",
			   "the files together have too many nodes");
		return NULL;
	}
	jaco_interpolate_tree(root, vars, &client->warned, client->findings);
	jaco_client_anchor(client, root, dir);
	return root;
}

static struct jaco_yaml_node *extends_load_file(struct jaco_client *client, const char *path,
						struct jaco_pos pos, const struct jaco_vars *vars)
{
	struct jaco_client_file *file;
	struct jaco_document document;

	for (file = client->files; file; file = file->next)
		if (strcmp(file->path, path) == 0)
			return file->tree;
	file = jaco_arena_alloc(client->arena, sizeof(*file));
	*file = (struct jaco_client_file){.path = path, .next = client->files};
	client->files = file;
	if (jaco_client_read(client, path, pos, "", &document))
		file->tree =
			load_parse(client, &document, jaco_client_dir(client->arena, path), vars);
	return file->tree;
}

static bool extends_parse(const struct jaco_yaml_node *extends, const char **out_service,
			  const char **out_file)
{
	const struct jaco_yaml_node *service = extends;
	const struct jaco_yaml_node *file = NULL;

	if (extends->kind == JACO_YAML_MAP) {
		service = jaco_yaml_get(extends, "service");
		file = jaco_yaml_get(extends, "file");
	}
	if (!service || service->kind != JACO_YAML_SCALAR || !*service->text ||
	    (file && file->kind != JACO_YAML_SCALAR))
		return false;
	*out_service = service->text;
	*out_file = file && *file->text ? file->text : NULL;
	return true;
}

/* Merge the service @entry over the service that it extends.  @depth bounds the recursion. */
static void extends_merge(struct jaco_client *client, struct jaco_yaml_node *root,
			  struct jaco_yaml_entry *entry, const struct jaco_vars *vars,
			  unsigned depth)
{
	struct jaco_yaml_entry *extends = jaco_yaml_entry(entry->value, "extends");
	const char *path = jaco_arena_printf(client->arena, "services.%.63s.extends", entry->key);
	struct jaco_yaml_node *from = root;
	struct jaco_yaml_entry *base;
	struct jaco_yaml_node *copy;
	struct jaco_pos pos;
	const char *service;
	const char *file;

	if (!extends || jaco_yaml_is_null(extends->value))
		return;
	pos = extends->pos;
	if (depth > EXTENDS_DEPTH_MAX) {
		load_error(client, pos, path, "break the cycle",
			   "extends refers to itself through other services");
		(void)jaco_yaml_remove(entry->value, "extends");
		return;
	}
	if (!extends_parse(extends->value, &service, &file)) {
		load_error(client, pos, path, "write {service: base, file: common.yaml}",
			   "extends needs a service");
		(void)jaco_yaml_remove(entry->value, "extends");
		return;
	}
	if (file)
		from = extends_load_file(client,
					 jaco_client_join(client->arena,
							  jaco_client_dir(client->arena, pos.file),
							  file),
					 pos, vars);
	if (!from) {
		(void)jaco_yaml_remove(entry->value, "extends");
		return;
	}
	base = jaco_yaml_entry(jaco_yaml_get(from, "services"), service);
	if (base && jaco_yaml_is_null(base->value))
		base->value = jaco_yaml_new(client->arena, JACO_YAML_MAP, base->value->pos);
	if (!base || base->value->kind != JACO_YAML_MAP) {
		jaco_findings_error(client->findings, JACO_UNKNOWN_SERVICE, pos, path,
				    "name a service of that file",
				    "extended service \"%.63s\" does not exist", service);
		(void)jaco_yaml_remove(entry->value, "extends");
		return;
	}
	if (base == entry) {
		load_error(client, pos, path, "name another service", "the service extends itself");
		(void)jaco_yaml_remove(entry->value, "extends");
		return;
	}
	/* keep the key while resolving the base, so that a cycle hits the depth limit */
	extends_merge(client, from, base, vars, depth + 1);
	(void)jaco_yaml_remove(entry->value, "extends");
	client->n_copied += jaco_yaml_count(base->value);
	if (client->n_copied > NODES_MAX) {
		load_error(client, pos, path, "extend smaller services", "extends copies too much");
		return;
	}
	copy = jaco_yaml_copy(client->arena, base->value);
	entry->value = jaco_merge_services(client->arena, copy, entry->value);
}

static void extends_resolve(struct jaco_client *client, struct jaco_yaml_node *root,
			    const struct jaco_vars *vars)
{
	struct jaco_yaml_node *services = jaco_yaml_get(root, "services");

	/* Base lookup is linear, so skip files with too many services; they are rejected later. */
	if (!services || services->kind != JACO_YAML_MAP || services->n > JACO_SERVICES_MAX)
		return;
	for (size_t i = 0; i < services->n; i++)
		if (services->entries[i].value->kind == JACO_YAML_MAP)
			extends_merge(client, root, &services->entries[i], vars, 0);
}

/* -- include ------------------------------------------------------------------------------ */

/* As in docker compose, existing definitions override those of an included file. */
static void include_merge(struct jaco_client *client, struct jaco_yaml_node *root,
			  const struct jaco_yaml_node *included)
{
	static const char *const sections[] = {"services", "networks", "volumes", "configs",
					       "secrets"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(sections); i++) {
		const struct jaco_yaml_node *from = jaco_yaml_get(included, sections[i]);
		struct jaco_yaml_node *to = jaco_yaml_get(root, sections[i]);

		if (!from || from->kind != JACO_YAML_MAP)
			continue;
		if (!to || to->kind != JACO_YAML_MAP) {
			to = jaco_yaml_new(client->arena, JACO_YAML_MAP, from->pos);
			jaco_yaml_set(client->arena, root, sections[i], from->pos, to);
		}
		for (size_t j = 0; j < from->n && to->n < 5000; j++) {
			const struct jaco_yaml_entry *entry = &from->entries[j];
			struct jaco_yaml_entry *mine = jaco_yaml_entry(to, entry->key);

			if (!mine)
				jaco_yaml_append(client->arena, to, entry->key, entry->pos,
						 entry->value);
			else if (!jaco_merge_is_same(mine->value, entry->value))
				mine->value = jaco_merge_services(client->arena, entry->value,
								  mine->value);
		}
	}
}

static void include_path(struct jaco_client *client, struct jaco_yaml_node **io_included,
			 const struct jaco_yaml_node *path, const char *dir,
			 const char *project_dir, const struct jaco_vars *vars, unsigned depth)
{
	struct jaco_document document;
	struct jaco_yaml_node *tree;
	const char *file;

	if (path->kind != JACO_YAML_SCALAR || !*path->text) {
		load_error(client, path->pos, "include", "write the path of a compose file",
			   "an include needs a path");
		return;
	}
	if (strstr(path->text, "://")) {
		load_error(client, path->pos, "include", "copy the file here",
			   "only local files can be included");
		return;
	}
	file = jaco_client_join(client->arena, dir, path->text);
	if (!jaco_client_read(client, file, path->pos, "include", &document))
		return;
	tree = jaco_client_load(client, &document,
				project_dir ? project_dir : jaco_client_dir(client->arena, file),
				vars, depth + 1);
	if (tree)
		*io_included = *io_included
				       ? jaco_merge_documents(client->arena, *io_included, tree)
				       : tree;
}

static void include_env_files(struct jaco_client *client, struct jaco_vars *vars,
			      const struct jaco_yaml_node *node, const char *dir)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (!node)
		return;
	for (size_t i = 0; i < node->n; i++)
		include_env_files(client, vars, node->entries[i].value, dir);
	if (node->kind != JACO_YAML_SCALAR || !*node->text)
		return;
	if (jaco_client_read_env(client, jaco_client_join(client->arena, dir, node->text), false,
				 vars, &err) < 0)
		load_error(client, node->pos, "include", NULL,
			   jaco_arena_strdup(client->arena, err.text));
}

/* Without env_file, an included project uses the .env in its own directory, if there is one. */
static void include_default_env(struct jaco_client *client, struct jaco_vars *vars,
				const struct jaco_yaml_node *path, const char *dir,
				const char *project_dir)
{
	struct jaco_err err = JACO_ERR_INIT;
	const char *beside;

	if (path->kind == JACO_YAML_SEQ && path->n > 0)
		path = path->entries[0].value;
	if (path->kind != JACO_YAML_SCALAR || strstr(path->text, "://"))
		return;
	beside = jaco_client_join(client->arena, dir, path->text);
	beside = jaco_client_join(
		client->arena, project_dir ? project_dir : jaco_client_dir(client->arena, beside),
		".env");
	if (jaco_str_eq(beside, client->beside_path))
		return; /* the main project already loaded it, and takes precedence */
	if (jaco_client_read_env(client, beside, false, vars, &err) < 0 &&
	    err.code != JACO_UNAVAILABLE)
		load_error(client, path->pos, "include", NULL,
			   jaco_arena_strdup(client->arena, err.text));
}

void jaco_client_bind(struct jaco_client *client, struct jaco_yaml_node *parent, const char *key,
		      const struct jaco_vars *vars)
{
	struct jaco_yaml_node *written = jaco_yaml_get(parent, key);
	struct jaco_yaml_node *map = written ? jaco_merge_pairs_map(client->arena, written) : NULL;

	if (!map || map->kind != JACO_YAML_MAP)
		return;
	for (size_t i = 0; i < map->n; i++) {
		struct jaco_yaml_entry *entry = &map->entries[i];
		const char *value =
			jaco_yaml_is_null(entry->value) ? jaco_vars_get(vars, entry->key) : NULL;

		if (value)
			entry->value = jaco_client_fill_bare(client, entry, value);
	}
	jaco_yaml_set(client->arena, parent, key, written->pos, map);
}

/* Resolve "environment: [V]" now, because the variables of an include are freed afterwards. */
static void include_bind_environment(struct jaco_client *client, struct jaco_yaml_node *included,
				     const struct jaco_vars *vars)
{
	struct jaco_yaml_node *services = jaco_yaml_get(included, "services");

	for (size_t i = 0; services && services->kind == JACO_YAML_MAP && i < services->n; i++) {
		struct jaco_yaml_node *service = services->entries[i].value;

		jaco_client_bind(client, service, "environment", vars);
		if (client->options->is_building)
			jaco_client_bind(client, jaco_yaml_get(service, "build"), "args", vars);
	}
}

static void include_one(struct jaco_client *client, struct jaco_yaml_node *root,
			const struct jaco_yaml_node *item, const char *dir,
			const struct jaco_vars *outer, unsigned depth)
{
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(client->arena);
	const struct jaco_yaml_node *path = item;
	struct jaco_yaml_node *included = NULL;
	const char *directory = jaco_yaml_text(item, "project_directory"), *project_dir = NULL;

	vars.outer = outer;
	vars.last = &client->shell; /* only while its env files are read */
	if (item->kind == JACO_YAML_MAP) {
		path = jaco_yaml_get(item, "path");
		include_env_files(client, &vars, jaco_yaml_get(item, "env_file"), dir);
	}
	if (directory && *directory)
		project_dir = jaco_client_join(client->arena, dir, directory);
	if (!path) {
		load_error(client, item->pos, "include", "add path:", "an include needs a path");
		return;
	}
	if (!jaco_yaml_get(item, "env_file"))
		include_default_env(client, &vars, path, dir, project_dir);
	vars.last = NULL;
	if (path->kind != JACO_YAML_SEQ)
		include_path(client, &included, path, dir, project_dir, &vars, depth);
	for (size_t i = 0; path->kind == JACO_YAML_SEQ && i < path->n; i++)
		include_path(client, &included, path->entries[i].value, dir, project_dir, &vars,
			     depth);
	if (included) {
		include_bind_environment(client, included, &vars);
		include_merge(client, root, included);
	}
}

static void include_resolve(struct jaco_client *client, struct jaco_yaml_node *root,
			    const char *dir, const struct jaco_vars *vars, unsigned depth)
{
	struct jaco_yaml_node *include = jaco_yaml_get(root, "include");

	if (!include || jaco_yaml_is_null(include))
		return;
	client->n_includes += include->n;
	if (depth >= INCLUDE_DEPTH_MAX) {
		load_error(client, include->pos, "include", "break the cycle",
			   "the includes form a cycle, or are nested more than 16 deep");
	} else if (client->n_includes > INCLUDES_MAX) {
		load_error(client, include->pos, "include", "join some files, or break a cycle",
			   "more than 500 files are included");
	} else if (include->kind == JACO_YAML_SEQ) {
		/* an include's variables are freed with it; the tree has copies of their values */
		for (size_t i = 0; i < include->n; i++)
			include_one(client, root, include->entries[i].value, dir, vars, depth);
	} else {
		load_error(client, include->pos, "include", "write a list of paths",
			   "include must be a list");
	}
	(void)jaco_yaml_remove(root, "include");
}

struct jaco_yaml_node *jaco_client_load(struct jaco_client *client,
					const struct jaco_document *document, const char *dir,
					const struct jaco_vars *vars, unsigned depth)
{
	struct jaco_yaml_node *root = load_parse(client, document, dir, vars);

	if (!root || root->kind != JACO_YAML_MAP)
		return root;
	extends_resolve(client, root, vars);
	include_resolve(client, root, dir, vars, depth);
	return root;
}
