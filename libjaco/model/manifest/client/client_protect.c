/* SPDX-License-Identifier: Apache-2.0
 *
 * client_protect.c - declares the data that protect: true covers.  It writes the keys that protect
 * stands for only if no cluster will, see load/derive.h. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/load/declare.h"
#include "libjaco/model/manifest/load/derive.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/model/manifest/yaml/read.h"

#define LARGE_BYTES    (UINT64_C(10) << 30)
#define LARGE_NOTE     "it is only read, and has over 10 GiB; backup.volumes would cover it"
#define MEASURED_FILES 20000
#define MEASURED_DEPTH 16

static bool protect_ask_shared(void *ctx, const char *path)
{
	const struct jaco_manifest_options *options = ((struct jaco_client *)ctx)->options;

	return options->is_shared && options->is_shared(options->read_ctx, path);
}

/* What is next to the compose file, and no directory yet, is a file or belongs to a checkout. */
static void protect_on_data(void *ctx, const struct jaco_service *service,
			    const struct jaco_mount *mount)
{
	struct jaco_client *client = ctx;

	if (mount->engine_name) {
		jaco_declare_volume(client->arena, client->root, mount);
		return;
	}
	if (client->options->is_node_file &&
	    client->options->is_node_file(client->options->read_ctx, mount->source))
		return;
	for (size_t i = 0; i < client->n_sources; i++)
		if (jaco_str_eq(client->sources[i].s.service, service->name) &&
		    jaco_str_eq(client->sources[i].s.target, mount->target))
			return;
	jaco_declare_path(client->arena, client->root, mount->source,
			  jaco_yaml_get(client->jaco, "protect")->pos);
}

/* --- read-only directories next to the compose file ---
 *
 * JACO_READ_KEY lists them by source.  One that stays on its node has its path, and a note if
 * protect must leave it out.  One without a path is sent, so the cluster has its files. */

/* Add the sizes below @path to *@bytes, as far as that can be done quickly. */
static void protect_measure(const struct jaco_client *client, const char *path, unsigned depth,
			    size_t *n_seen, uint64_t *bytes)
{
	const struct jaco_manifest_options *options = client->options;
	struct jaco_strings names = {.n = 0};
	struct jaco_file_info info;
	int found = options->look(options->read_ctx, path, &info);

	*bytes += found > 0 ? info.bytes : 0;
	if (found != 0 || depth == MEASURED_DEPTH ||
	    options->list(options->read_ctx, path, client->arena, &names) < 0)
		return;
	for (size_t i = 0; i < names.n && *bytes <= LARGE_BYTES && ++*n_seen < MEASURED_FILES; i++)
		protect_measure(client, jaco_client_join(client->arena, path, names.items[i]),
				depth + 1, n_seen, bytes);
}

/* A library of films must not fill the storage unasked.  But a backup never ends by growth. */
static bool protect_is_large(const struct jaco_client *client, const char *path)
{
	const struct jaco_manifest_options *options = client->options;
	const struct jaco_manifest *deployed = jaco_client_deployed(client);
	uint64_t bytes = 0;
	size_t n_seen = 0;

	for (size_t i = 0; deployed && i < deployed->n_services; i++)
		if (deployed->services[i].backup &&
		    jaco_str_eq(deployed->services[i].backup->path, path))
			return false;
	if (options->is_remote || !options->look || !options->list)
		return deployed &&
		       jaco_str_eq(jaco_pairs_get(&deployed->protect_notes, path), LARGE_NOTE);
	protect_measure(client, path, 0, &n_seen, &bytes);
	return bytes > LARGE_BYTES;
}

static bool protect_is_file(const struct jaco_client *client, const char *path)
{
	const struct jaco_manifest_options *options = client->options;
	struct jaco_file_info info;
	int found = options->look && !options->is_remote
			    ? options->look(options->read_ctx, path, &info)
			    : -1;

	return found < 0 ? options->is_node_file && options->is_node_file(options->read_ctx, path)
			 : found;
}

static void protect_list_source(struct jaco_client *client, const struct jaco_client_source *source)
{
	const struct jaco_yaml_node *protect = jaco_yaml_get(client->jaco, "protect");
	const struct jaco_yaml_node *backup = jaco_yaml_get(client->jaco, "backup");
	const char *name = source->s.source, *path = jaco_client_find_node_path(client, source);
	bool is_saved = jaco_load_find_item(jaco_yaml_get(backup, "volumes"), name);
	bool is_named = is_saved || jaco_load_find_item(jaco_yaml_get(protect, "exclude"), name);
	struct jaco_yaml_node *all = jaco_yaml_get(client->root, JACO_READ_KEY), *entry;
	struct jaco_pos pos = source->item->pos;

	if (!(is_named || (path && jaco_derive_is_asked(client->jaco))) ||
	    jaco_client_is_data(client, source->path, true) ||
	    (path && protect_is_file(client, path)))
		return;
	if (!all || all->kind != JACO_YAML_MAP) {
		all = jaco_yaml_new(client->arena, JACO_YAML_MAP, pos);
		jaco_yaml_set(client->arena, client->root, JACO_READ_KEY, pos, all);
	}
	if (!path && jaco_yaml_text(jaco_yaml_get(all, name), "path"))
		return; /* another service has it from the node */
	entry = jaco_yaml_new(client->arena, JACO_YAML_MAP, pos);
	jaco_yaml_set(client->arena, all, name, pos, entry);
	if (path)
		jaco_yaml_set_text(client->arena, entry, "path", pos, path);
	else if (is_saved)
		jaco_advice_add(client->findings, pos, "backup.volumes", NULL,
				jaco_arena_printf(client->arena,
						  "%.200s needs no backup of its own, because "
						  "apply sends its files to the cluster",
						  name));
	if (path && !is_named && protect_ask_shared(client, path))
		jaco_yaml_set_text(client->arena, entry, "note", pos, JACO_PROTECT_SHARED);
	else if (path && !is_named && protect_is_large(client, path))
		jaco_yaml_set_text(client->arena, entry, "note", pos, LARGE_NOTE);
}

static const struct jaco_yaml_node *protect_declare_all(struct jaco_client *client)
{
	const struct jaco_yaml_node *written = jaco_yaml_get(client->jaco, "protect");
	const struct jaco_manifest_options *options = client->options;
	struct jaco_derive in = {.arena = client->arena,
				 .jaco = client->jaco,
				 .compose = client->root,
				 .is_shared = protect_ask_shared,
				 .ctx = client,
				 .findings = client->findings,
				 .on_data = protect_on_data};
	struct jaco_yaml_node *keys = NULL;

	(void)jaco_yaml_remove(client->root, JACO_PROTECT_KEY); /* of a stored revision */
	(void)jaco_yaml_remove(client->root, JACO_DERIVED_KEY);
	jaco_client_drop_paths(client);
	for (size_t i = 0; i < client->n_sources; i++)
		if (!client->sources[i].is_written)
			protect_list_source(client, &client->sources[i]);
	if (!jaco_derive_is_asked(client->jaco))
		return client->jaco;
	if (!options->preview) {
		if (options->is_derived_later) {
			jaco_derive_declare(&in);
			return jaco_derive_strip(client->arena, client->jaco);
		}
		in.deployed = jaco_client_deployed(client);
		in.n_servers =
			options->count_servers ? options->count_servers(options->read_ctx) : 0;
		keys = jaco_derive_keys(&in);
	}
	jaco_yaml_append(client->arena, client->root, JACO_PROTECT_KEY, written->pos,
			 keys ? keys : jaco_yaml_new(client->arena, JACO_YAML_MAP, written->pos));
	return client->jaco;
}

/* jaco.yaml is sent as it was written: the cluster applies its default itself. */
const struct jaco_yaml_node *jaco_client_protect(struct jaco_client *client)
{
	const struct jaco_manifest_options *options = client->options;

	if (!options->preview && jaco_load_takes_default(client->jaco) && options->protects_all &&
	    options->protects_all(options->read_ctx))
		client->jaco = jaco_load_add_protect(client->arena, client->jaco);
	return protect_declare_all(client);
}
