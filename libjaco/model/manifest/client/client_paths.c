/* SPDX-License-Identifier: Apache-2.0
 *
 * client_paths.c - resolves the relative paths in a compose file against the file's directory. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/compose/compose.h"

static void anchor_path(struct jaco_client *client, struct jaco_yaml_node *node, const char *dir)
{
	const char *home = client->options->home;

	if (!node || node->kind != JACO_YAML_SCALAR || !*node->text || strstr(node->text, "://"))
		return;
	node->text = home && jaco_str_starts(node->text, "~/")
			     ? jaco_arena_printf(client->arena, "%s%s", home, node->text + 1)
			     : jaco_client_join(client->arena, dir, node->text);
}

static void anchor_env_files(struct jaco_client *client, struct jaco_yaml_node *node,
			     const char *dir)
{
	if (!node)
		return;
	anchor_path(client, node, dir);
	for (size_t i = 0; i < node->n; i++) {
		struct jaco_yaml_node *item = node->entries[i].value;

		anchor_path(client, item, dir);
		if (item->kind == JACO_YAML_MAP)
			anchor_path(client, jaco_yaml_get(item, "path"), dir);
	}
}

/* Returns the absolute path of a relative bind source, or NULL if it cannot be determined. */
static const char *anchor_absolute(struct jaco_client *client, const char *source, const char *dir)
{
	const struct jaco_manifest_options *options = client->options;
	const char *base = options->cwd;

	if (*source == '~' && (source[1] == '/' || !source[1]))
		return options->home ? jaco_compose_clean_path(
					       client->arena,
					       jaco_arena_printf(client->arena, "%s%s",
								 options->home, source + 1))
				     : NULL;
	if (*source != '.' || (*dir != '/' && !base))
		return NULL;
	base = *dir == '/' ? dir : jaco_client_join(client->arena, base, dir);
	return jaco_compose_clean_path(client->arena,
				       jaco_arena_printf(client->arena, "%s/%s", base, source));
}

static void anchor_volume(struct jaco_client *client, struct jaco_yaml_node *item, const char *dir)
{
	struct jaco_yaml_node *source = item;
	const char *rest = "";
	const char *text;
	const char *path;

	if (item->kind == JACO_YAML_MAP) {
		const char *type = jaco_yaml_text(item, "type");

		source = jaco_yaml_get(item, "source");
		if (!source || source->kind != JACO_YAML_SCALAR || jaco_yaml_get(item, "content") ||
		    (type && strcmp(type, "bind") != 0))
			return;
		text = source->text;
		if (jaco_yaml_get(item, "type") && *text && !strchr("/.~", *text))
			text = jaco_arena_printf(client->arena, "./%s", text);
	} else if (item->kind == JACO_YAML_SCALAR) {
		size_t n = strcspn(item->text, ":");

		text = jaco_arena_strndup(client->arena, item->text, n);
		rest = item->text + n;
		if (!*rest)
			return;
		if (!strchr("/.~", *text) && strchr(text, '/'))
			text = jaco_arena_printf(client->arena, "./%s", text);
	} else {
		return;
	}
	path = anchor_absolute(client, text, dir);
	if (!path)
		return;
	source->path = *text == '~' ? JACO_YAML_PATH_HOME : JACO_YAML_PATH_BESIDE;
	source->text = jaco_arena_printf(client->arena, "%s%s", path, rest);
}

/* Warn that "${DATA}/db:/data" mounts /db from the node's root if DATA is empty. */
static void anchor_warn_empty_prefix(struct jaco_client *client, const struct jaco_yaml_node *item,
				     const char *service)
{
	const struct jaco_yaml_node *source =
		item->kind == JACO_YAML_MAP ? jaco_yaml_get(item, "source") : item;

	if (source && source->kind == JACO_YAML_SCALAR && source->is_headless &&
	    *source->text == '/')
		jaco_findings_warn(
			client->findings, source->pos,
			jaco_arena_printf(client->arena, "services.%.63s.volumes", service), NULL,
			"variable %.100s is empty: the source is %.200s on the node", source->empty,
			jaco_arena_strndup(client->arena, source->text,
					   strcspn(source->text, ":")));
}

/* Inline "seccomp:./profile.json": the file is on the client, and the engine needs its content. */
static void anchor_inline_seccomp(struct jaco_client *client, struct jaco_yaml_node *item,
				  const char *dir)
{
	struct jaco_document document;
	const char *path;

	if (item->kind != JACO_YAML_SCALAR || strncmp(item->text, "seccomp", 7) != 0 ||
	    (item->text[7] != ':' && item->text[7] != '='))
		return;
	path = item->text + 8;
	if (!*path || *path == '{' || strcmp(path, "unconfined") == 0 ||
	    strcmp(path, "builtin") == 0)
		return;
	if (jaco_client_read(client, jaco_client_join(client->arena, dir, path), item->pos,
			     "security_opt", &document))
		item->text = jaco_arena_printf(client->arena, "seccomp=%.*s", (int)document.n,
					       document.data);
}

static void anchor_service(struct jaco_client *client, struct jaco_yaml_entry *entry,
			   const char *dir)
{
	struct jaco_yaml_node *service = entry->value;
	struct jaco_yaml_node *options = jaco_yaml_get(service, "security_opt");
	struct jaco_yaml_node *volumes = jaco_yaml_get(service, "volumes");
	struct jaco_yaml_node *build = jaco_yaml_get(service, "build");

	anchor_env_files(client, jaco_yaml_get(service, "env_file"), dir);
	for (size_t i = 0; volumes && volumes->kind == JACO_YAML_SEQ && i < volumes->n; i++) {
		anchor_warn_empty_prefix(client, volumes->entries[i].value, entry->key);
		anchor_volume(client, volumes->entries[i].value, dir);
	}
	for (size_t i = 0; options && options->kind == JACO_YAML_SEQ && i < options->n; i++)
		anchor_inline_seccomp(client, options->entries[i].value, dir);
	if (build && build->kind == JACO_YAML_MAP)
		anchor_path(client, jaco_yaml_get(build, "context"), dir);
	else
		anchor_path(client, build, dir);
}

/* driver_opts: {type: none, o: bind, device: ./data} */
static void anchor_device(struct jaco_client *client, const struct jaco_yaml_node *volume,
			  const char *dir)
{
	const struct jaco_yaml_node *options = jaco_yaml_get(volume, "driver_opts");
	const struct jaco_yaml_node *o = jaco_yaml_get(options, "o");
	struct jaco_yaml_node *device = jaco_yaml_get(options, "device");
	const char *path;

	if (!o || o->kind != JACO_YAML_SCALAR || !strstr(o->text, "bind") || !device ||
	    device->kind != JACO_YAML_SCALAR)
		return;
	path = anchor_absolute(client, device->text, dir);
	if (path)
		device->text = path;
}

bool jaco_client_anchor_backups(struct jaco_client *client, struct jaco_yaml_node *jaco)
{
	struct jaco_yaml_node *all = jaco_yaml_get(jaco_yaml_get(jaco, "backup"), "volumes");
	size_t n = !all ? 0 : all->kind == JACO_YAML_SEQ ? all->n : 1;
	bool is_changed = false;

	for (size_t i = 0; i < n; i++) {
		struct jaco_yaml_node *item =
			all->kind == JACO_YAML_SEQ ? all->entries[i].value : all;
		struct jaco_yaml_node *name =
			item->kind == JACO_YAML_MAP ? jaco_yaml_get(item, "name") : item;
		const char *path;

		if (!name || name->kind != JACO_YAML_SCALAR || jaco_yaml_is_null(name) ||
		    *name->text != '~')
			continue;
		path = anchor_absolute(client, name->text, "");
		if (!path)
			continue;
		name->text = path;
		name->is_plain = false;
		is_changed = true;
	}
	return is_changed;
}

void jaco_client_anchor(struct jaco_client *client, struct jaco_yaml_node *root, const char *dir)
{
	static const char *const blobs[] = {"configs", "secrets"};
	struct jaco_yaml_node *services = jaco_yaml_get(root, "services");
	struct jaco_yaml_node *volumes = jaco_yaml_get(root, "volumes");

	for (size_t i = 0; services && i < services->n; i++)
		if (services->entries[i].value->kind == JACO_YAML_MAP)
			anchor_service(client, &services->entries[i], dir);
	for (size_t i = 0; volumes && volumes->kind == JACO_YAML_MAP && i < volumes->n; i++)
		if (volumes->entries[i].value->kind == JACO_YAML_MAP)
			anchor_device(client, volumes->entries[i].value, dir);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(blobs); i++) {
		struct jaco_yaml_node *map = jaco_yaml_get(root, blobs[i]);

		for (size_t j = 0; map && map->kind == JACO_YAML_MAP && j < map->n; j++)
			if (map->entries[j].value->kind == JACO_YAML_MAP)
				anchor_path(client, jaco_yaml_get(map->entries[j].value, "file"),
					    dir);
	}
}
