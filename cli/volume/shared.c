/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/volume/shared.h"

#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/mounts.h"

/* The type of network storage, such as "nfs"; NULL for a local volume.  The compose file is
 * authoritative unless the volume was created elsewhere or has been replaced. */
static const char *shared_find_server(const struct jaco_volume *volume,
				      const struct inventory_users *users)
{
	return users->server ? users->server : jaco_mounts_find_server(volume);
}

/* Query the engine about a volume that others may have created or may use.  Skip the deployment's
 * own volumes: the compose file describes them, and a deployment-scoped token may not query. */
static int shared_query_engine(struct cli *cli, const struct data_volume *asked,
			       const struct jaco_volume *volume, struct inventory_users *out,
			       struct jaco_err *err)
{
	const char *own = jaco_arena_printf(&cli->arena, "jaco_%s_", asked->deployment);

	*out = (struct inventory_users){.names = ""};
	return !volume->is_external && jaco_str_starts(volume->engine_name, own)
		       ? 0
		       : inventory_users(cli, asked->node, volume->engine_name, false, out, err);
}

/* A writable mount of the volume as a jaco cp target, "shop/db:/var/lib/x"; or NULL. */
static const char *shared_find_cp_target(struct cli *cli, const struct data_volume *asked)
{
	const struct jaco_manifest *manifest = asked->manifest;

	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[k];

			if (mount->type == JACO_MOUNT_VOLUME && !mount->read_only &&
			    jaco_str_eq(mount->source, asked->name))
				return jaco_arena_printf(&cli->arena, "%s/%s:%s", asked->deployment,
							 manifest->services[i].name, mount->target);
		}
	return NULL;
}

int shared_check_import(struct cli *cli, const struct data_volume *asked, struct jaco_err *err)
{
	const struct jaco_volume *volume = jaco_manifest_volume(asked->manifest, asked->name);
	const char *server, *cp_target;
	struct inventory_users users;

	if (shared_query_engine(cli, asked, volume, &users, err) < 0) {
		/* a deployment-scoped token may not query; rely on the compose file, unless the
		 * volume is external */
		if (err->code != JACO_PERMISSION_DENIED || volume->is_external)
			return -(int)err->code;
		*err = JACO_ERR_INIT;
	}
	server = shared_find_server(volume, &users);
	if (!server)
		return 0;
	cp_target = shared_find_cp_target(cli, asked);
	return jaco_err_set(err, JACO_CONFLICT,
			    "volume %s is on a server (%s), but import only creates local volumes. "
			    "Unpack the archive to DIR, then run: jaco cp DIR/. %s",
			    volume->name, server,
			    cp_target ? cp_target : "to a service that writes to the volume");
}
