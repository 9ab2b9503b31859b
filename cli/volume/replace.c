/* SPDX-License-Identifier: Apache-2.0
 *
 * replace.c - checks that a new volume may replace an old one, and switches the deployment to
 * it. */
#include "cli/volume/data.h"

#include <stdio.h>

#include "cli/commands.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/manifest.h"

#define SETTLE_MS 30000 /* time to confirm that the new volume is in use */
#define PAUSE_MS  100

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

int data_check_import(struct cli *cli, const struct data_volume *asked, struct jaco_err *err)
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

int data_check_replace(struct cli *cli, const struct data_volume *volume, struct jaco_err *err)
{
	if (data_check_import(cli, volume, err) < 0)
		return -(int)err->code;
	if (volume->n_nodes > 1 && volume->has_copies && cli_opt(cli, "node"))
		fprintf(stderr,
			"warning: replicas on other nodes than %s continue with an empty volume. "
			"Their previous ones are kept\n",
			cli_opt(cli, "node"));
	if (volume->n_nodes <= 1 || cli_opt(cli, "node"))
		return 0;
	return jaco_err_set(err, JACO_CONFLICT,
			    "%zu nodes have a volume %s/%s, and all but one would continue with an "
			    "empty volume. Choose one with --node HOST",
			    volume->n_nodes, volume->deployment, volume->name);
}

static int volume_apply(struct cli *cli, const struct wire_revision *revision,
			const struct data_change *change, const char *plan,
			struct wire_applied *out, struct jaco_err *err)
{
	struct wire_apply req = {.jaco = revision->jaco,
				 .compose = revision->compose,
				 .message = change->why,
				 .volumes = {.v = change->pairs, .n = change->n},
				 .volumes_at = change->node,
				 .dry_run = !plan,
				 .plan = plan};

	return cli_call(cli, &wire_raftd_deploy_apply, &req, out, err);
}

int data_check_change(struct cli *cli, const struct data_volume *volume,
		      const struct data_change *change, struct jaco_err *err)
{
	return volume_apply(cli, &volume->revision, change, NULL, NULL, err);
}

static bool volume_change_is_applied(const struct data_volume *now,
				     const struct data_change *change)
{
	for (size_t i = 0; i < change->n; i++) {
		const struct jaco_volume *volume =
			jaco_manifest_volume(now->manifest, change->pairs[i].key);

		if (!volume || !jaco_str_eq(volume->engine_name, change->pairs[i].value))
			return false;
	}
	return true;
}

/* Returns 1 if the change is in effect, 0 if the deployment was modified concurrently. */
static int volume_try_change(struct cli *cli, const char *ref, const struct data_change *change,
			     struct jaco_err *err)
{
	struct wire_applied applied;
	struct data_volume now;

	if (data_find(cli, ref, &now, err) < 0)
		return -(int)err->code;
	if (volume_change_is_applied(&now, change))
		return 1;
	if (volume_apply(cli, &now.revision, change, NULL, &applied, err) < 0)
		return -(int)err->code;
	if (applied.revision != now.revision.number)
		return 0;
	if (volume_apply(cli, &now.revision, change, jaco_arena_strdup(&cli->arena, applied.plan),
			 &applied, err) >= 0)
		return 1;
	return err->code == JACO_CONFLICT ? 0 : -(int)err->code;
}

/* Copying takes time, so another apply may have happened or be in progress.  The plan hash ties the
 * change to the revision that was read.  A lost reply proves nothing, so each attempt first checks
 * whether the change is already in effect. */
int data_apply_change(struct cli *cli, const struct data_volume *volume,
		      const struct data_change *change, struct jaco_err *err)
{
	struct jaco_time give_up = jaco_time_add_ms(jaco_time_now(), SETTLE_MS);
	const char *ref = jaco_arena_printf(&cli->arena, "%s/%s", volume->deployment, volume->name);
	int rc;

	do {
		jaco_err_clear(err);
		rc = volume_try_change(cli, ref, change, err);
		if (rc > 0)
			return 0;
		if (rc < 0 && err->code != JACO_NO_LEADER && err->code != JACO_TIMEOUT &&
		    err->code != JACO_UNAVAILABLE && err->code != JACO_QUORUM_LOST)
			return rc;
		jaco_loop_once(&cli->loop, PAUSE_MS);
	} while (jaco_time_before(jaco_time_now(), give_up));
	return rc < 0 ? rc
		      : jaco_err_set(err, JACO_CONFLICT, "%s keeps changing", volume->deployment);
}
