/* SPDX-License-Identifier: Apache-2.0
 *
 * client_places.c - points bind mounts away from a temporary checkout, to the directories that the
 * caller keeps for containers (jaco_manifest_options.place). */
#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/compose/compose.h"

struct bind {
	const char *source, *target;
	const char *rest; /* short form: ":ro" or ""; long form: NULL */
};

/* What follows @dir in @path: "" or "/name".  NULL if @path is outside. */
static const char *places_suffix(const char *path, const char *dir)
{
	return jaco_path_is_below(path, dir) ? path + strlen(dir) : NULL;
}

bool jaco_client_is_placed(const struct jaco_client *client, const char *path)
{
	return client->options->checkout && places_suffix(path, client->options->checkout);
}

static const char *places_clean(struct jaco_arena *arena, const char *path)
{
	return path && *path == '/' ? jaco_compose_clean_path(arena, path) : "";
}

/* The source is "" unless @item mounts a path of the node. */
static struct bind places_read_bind(struct jaco_arena *arena, const struct jaco_yaml_node *item)
{
	const char *source = jaco_yaml_text(item, "source");
	const char *target = jaco_yaml_text(item, "target"), *rest = NULL;

	if (item->kind == JACO_YAML_SCALAR) {
		const char *colon = strchr(item->text, ':');

		target = colon ? colon + 1 : item->text;
		source = colon ? jaco_arena_strndup(arena, item->text, (size_t)(colon - item->text))
			       : NULL;
		rest = target + strcspn(target, ":");
		target = jaco_arena_strndup(arena, target, (size_t)(rest - target));
	}
	return (struct bind){jaco_yaml_get(item, "content") ? "" : places_clean(arena, source),
			     places_clean(arena, target), rest};
}

static struct jaco_yaml_node *places_new_bind(struct jaco_arena *arena,
					      const struct jaco_yaml_node *like, struct bind bind)
{
	struct jaco_yaml_node *item = jaco_yaml_copy(arena, like);

	if (bind.rest) {
		item->text =
			jaco_arena_printf(arena, "%s:%s%s", bind.source, bind.target, bind.rest);
		return item;
	}
	jaco_yaml_set_text(arena, item, "source", item->pos, bind.source);
	jaco_yaml_get(item, "source")->path = jaco_yaml_get(like, "source")->path;
	jaco_yaml_set_text(arena, item, "target", item->pos, bind.target);
	return item;
}

static struct jaco_yaml_node *places_get_list(const struct jaco_yaml_node *map, const char *key)
{
	struct jaco_yaml_node *list = jaco_yaml_get(map, key);

	return list && list->kind == JACO_YAML_SEQ ? list : NULL;
}

/* Does another of the @n written mounts cover @target, which is below the mount at @top? */
static bool places_is_covered(struct jaco_arena *arena, const struct jaco_yaml_node *volumes,
			      size_t n, const char *top, const char *target)
{
	for (size_t i = 0; i < n; i++) {
		const char *other = places_read_bind(arena, volumes->entries[i].value).target;

		if (strlen(other) > strlen(top) && places_suffix(target, other))
			return true;
	}
	return false;
}

/* Returns the value of @key in @map, which is added if it is missing; NULL if it is malformed. */
static struct jaco_yaml_node *places_ensure(struct jaco_arena *arena, struct jaco_yaml_node *map,
					    const char *key, enum jaco_yaml_kind kind)
{
	struct jaco_yaml_node *value = jaco_yaml_get(map, key);

	if (map && (!value || jaco_yaml_is_null(value))) {
		value = jaco_yaml_new(arena, kind, map->pos);
		jaco_yaml_set(arena, map, key, map->pos, value);
	}
	return value && value->kind == kind ? value : NULL;
}

void jaco_client_pin(struct jaco_arena *arena, struct jaco_yaml_node *service, const char *host)
{
	struct jaco_yaml_node *node = places_ensure(arena, service, "deploy", JACO_YAML_MAP);
	const char *constraint = jaco_arena_printf(arena, "node.hostname == %s", host);

	node = places_ensure(arena, node, "placement", JACO_YAML_MAP);
	node = places_ensure(arena, node, "constraints", JACO_YAML_SEQ);
	if (node && JACO_FIND(node->entries, node->n, .value->text, constraint))
		return;
	if (node)
		jaco_yaml_append_text(arena, node, NULL, node->pos, constraint);
}

static void places_rewrite_service(struct jaco_arena *arena, struct jaco_yaml_node *service,
				   const struct jaco_places *places)
{
	struct jaco_yaml_node *volumes = places_get_list(service, "volumes");
	size_t n = volumes ? volumes->n : 0;
	const char *host = NULL;

	for (size_t i = 0; i < n; i++) {
		const struct jaco_yaml_node *item = volumes->entries[i].value;
		struct bind bind = places_read_bind(arena, item);

		for (size_t k = 0; k < places->n && *bind.source && *bind.target; k++) {
			const struct jaco_place *place = &places->items[k];
			const char *suffix = places_suffix(place->path, bind.source);
			struct bind moved = {place->source, NULL, bind.rest};

			if (!suffix || place->is_device)
				continue;
			moved.target = jaco_arena_printf(arena, "%s%s", bind.target, suffix);
			if (!*suffix)
				volumes->entries[i].value = places_new_bind(arena, item, moved);
			else if (!places_is_covered(arena, volumes, n, bind.target, moved.target))
				jaco_yaml_append(arena, volumes, NULL, item->pos,
						 places_new_bind(arena, item, moved));
			host = host ? host : place->host;
		}
	}
	if (host)
		jaco_client_pin(arena, service, host);
}

static struct jaco_yaml_node *places_get_device(const struct jaco_yaml_node *volume)
{
	struct jaco_yaml_node *device =
		jaco_yaml_get(jaco_yaml_get(volume, "driver_opts"), "device");

	return device && device->kind == JACO_YAML_SCALAR ? device : NULL;
}

static void places_collect(struct jaco_client *client, const struct jaco_yaml_node *root,
			   struct jaco_strings *out_binds, struct jaco_strings *out_devices)
{
	const struct jaco_yaml_node *services = jaco_yaml_get(root, "services");
	const struct jaco_yaml_node *volumes = jaco_yaml_get(root, "volumes");

	for (size_t i = 0; services && i < services->n; i++) {
		const struct jaco_yaml_node *list =
			places_get_list(services->entries[i].value, "volumes");

		for (size_t k = 0; list && k < list->n; k++) {
			struct bind bind = places_read_bind(client->arena, list->entries[k].value);

			if (jaco_client_is_placed(client, bind.source))
				jaco_strings_add(client->arena, out_binds, bind.source);
		}
	}
	for (size_t i = 0; volumes && i < volumes->n; i++) {
		struct jaco_yaml_node *device = places_get_device(volumes->entries[i].value);

		if (device && jaco_client_is_placed(client, device->text))
			jaco_strings_add(client->arena, out_devices, device->text);
	}
}

/* A directory with committed files has a new place after each change, so it is not data. */
static void places_move_directories(struct jaco_client *client, const struct jaco_places *places)
{
	for (size_t i = 0; i < client->n_directories; i++) {
		struct jaco_directory *one = &client->directories[i].d;

		for (size_t k = 0; k < places->n; k++)
			if (places->items[k].is_data && !places->items[k].is_device &&
			    jaco_str_eq(places->items[k].path, one->path))
				one->path = places->items[k].source;
	}
}

void jaco_client_place_mounts(struct jaco_client *client, struct jaco_yaml_node *root)
{
	const struct jaco_manifest_options *options = client->options;
	const struct jaco_yaml_node *services = jaco_yaml_get(root, "services");
	const struct jaco_yaml_node *volumes = jaco_yaml_get(root, "volumes");
	struct jaco_strings binds = {0}, devices = {0};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_places places = {0};

	places_collect(client, root, &binds, &devices);
	if (options->place(options->read_ctx, client->deployment, &binds, &devices, &places, &err) <
	    0) {
		jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, root->pos, "", NULL,
				    "%.400s", err.text);
		return;
	}
	places_move_directories(client, &places);
	for (size_t i = 0; services && i < services->n; i++)
		places_rewrite_service(client->arena, services->entries[i].value, &places);
	for (size_t i = 0; volumes && i < volumes->n; i++) {
		struct jaco_yaml_node *device = places_get_device(volumes->entries[i].value);

		for (size_t k = 0; device && k < places.n; k++)
			if (places.items[k].is_device &&
			    jaco_str_eq(places.items[k].path, device->text))
				device->text = places.items[k].source;
	}
}

static void places_explain(struct jaco_arena *arena, const struct jaco_client_directory *one,
			   struct jaco_finding *finding)
{
	const char *name = jaco_arena_printf(arena, "\"%.63s\"", one->d.source);
	const char *standby = jaco_arena_printf(arena, "services.%.63s.standby", one->service);

	if (!(jaco_str_eq(finding->path, "backup.volumes") && strstr(finding->message, name)) &&
	    !(jaco_str_eq(finding->path, standby) &&
	      jaco_str_eq(finding->message, JACO_STANDBY_NO_DATA)))
		return;
	finding->message = jaco_arena_printf(
		arena, "%.200s has committed files, so it belongs to the revision and is not data",
		one->d.source);
	finding->remedy = "keep the data in a named volume, or in a directory without committed "
			  "files that has its own mount";
}

void jaco_client_explain_places(struct jaco_client *client)
{
	for (size_t i = 0; client->options->place && i < client->n_directories; i++) {
		if (!jaco_client_is_placed(client, client->directories[i].d.path))
			continue;
		for (size_t k = 0; k < client->findings->n; k++)
			places_explain(client->arena, &client->directories[i],
				       &client->findings->items[k]);
	}
}
