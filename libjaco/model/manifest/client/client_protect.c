/* SPDX-License-Identifier: Apache-2.0
 *
 * client_protect.c - declares the data that protect: true covers.  It writes the keys that protect
 * stands for only if no cluster will, see load/derive.h. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/load/derive.h"
#include "libjaco/model/manifest/yaml/read.h"

static bool protect_ask_shared(void *ctx, const char *path)
{
	const struct jaco_manifest_options *options = ((struct jaco_client *)ctx)->options;

	return options->is_shared && options->is_shared(options->read_ctx, path);
}

/* A backup needs a declared volume.  That of volumes_from has a name only in the manifest. */
static void protect_declare_volume(struct jaco_client *client, const struct jaco_mount *mount)
{
	struct jaco_yaml_node *volumes = jaco_yaml_get(client->root, "volumes");

	if (jaco_yaml_get(volumes, mount->source) ||
	    jaco_yaml_get(jaco_yaml_get(client->root, JACO_ANONYMOUS_KEY), mount->source))
		return;
	if (!volumes || volumes->kind != JACO_YAML_MAP) {
		volumes = jaco_yaml_new(client->arena, JACO_YAML_MAP, mount->pos);
		jaco_yaml_set(client->arena, client->root, "volumes", mount->pos, volumes);
	}
	jaco_yaml_append(client->arena, volumes, mount->source, mount->pos,
			 jaco_yaml_new(client->arena, JACO_YAML_MAP, mount->pos));
}

/* What is next to the compose file, and no directory yet, is a file or belongs to a checkout. */
static void protect_on_data(void *ctx, const struct jaco_service *service,
			    const struct jaco_mount *mount)
{
	struct jaco_client *client = ctx;

	if (mount->engine_name) {
		protect_declare_volume(client, mount);
		return;
	}
	if (client->options->is_node_file &&
	    client->options->is_node_file(client->options->read_ctx, mount->source))
		return;
	for (size_t i = 0; i < client->n_sources; i++)
		if (jaco_str_eq(client->sources[i].s.service, service->name) &&
		    jaco_str_eq(client->sources[i].s.target, mount->target))
			return;
	jaco_client_list_path(client, mount->source, jaco_yaml_get(client->jaco, "protect")->pos);
}

const struct jaco_yaml_node *jaco_client_protect(struct jaco_client *client)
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
	if (!jaco_derive_is_asked(client->jaco))
		return client->jaco;
	if (!options->preview) {
		if (options->is_derived_later && options->is_derived_later(options->read_ctx)) {
			jaco_derive_declare(&in);
			return jaco_derive_strip(client->arena, client->jaco);
		}
		in.needs_root = options->is_derived_later != NULL; /* so the cluster is old */
		in.is_unshared = in.copies_remote = in.needs_root;
		in.deployed = jaco_client_deployed(client);
		in.n_servers =
			options->count_servers ? options->count_servers(options->read_ctx) : 0;
		keys = jaco_derive_keys(&in);
	}
	jaco_yaml_append(client->arena, client->root, JACO_PROTECT_KEY, written->pos,
			 keys ? keys : jaco_yaml_new(client->arena, JACO_YAML_MAP, written->pos));
	return client->jaco;
}
