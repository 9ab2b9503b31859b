/* SPDX-License-Identifier: Apache-2.0
 *
 * volume.c - jaco volume export, import and remove, and the lookups that other commands share.
 *
 * Data is never modified in place.  An import fills a new volume; once that is complete, a new
 * revision of the deployment switches to it, and the old volume is kept. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/follow/wait.h"
#include "cli/stream/stream.h"
#include "cli/stream/tar.h"
#include "cli/terminal/out.h"
#include "cli/volume/data.h"
#include "cli/volume/inventory.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/rules/copies.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

#define SETTLE_MS 30000 /* time to confirm that the new volume is in use */
#define PAUSE_MS  100

/* --- volume lookup --- */

/* Returns "; there is shop/data, shop/more", with the names that users type, not the engine's. */
static const char *volume_list_names(struct cli *cli, const struct data_volume *asked)
{
	const struct jaco_manifest *manifest = asked->manifest;
	const char *text = "";

	for (size_t i = 0; i < manifest->n_volumes; i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s/%s", text,
					 *text ? ", " : "; available: ", asked->deployment,
					 manifest->volumes[i].name);
	for (size_t i = 0; i < manifest->n_directories; i++)
		text = jaco_arena_printf(&cli->arena, "%s%s%s/%s", text,
					 *text ? ", " : "; available: ", asked->deployment,
					 manifest->directories[i].name);
	return text;
}

/* A hint if the name is that of a host directory, as "data" is for /srv/data; else "". */
static const char *volume_hint_directory(struct cli *cli, const struct data_volume *asked)
{
	const char *ending = jaco_arena_printf(&cli->arena, "/%s", asked->name);

	for (size_t i = 0; i < asked->manifest->n_services; i++) {
		const struct jaco_service *service = &asked->manifest->services[i];

		for (size_t k = 0; k < service->n_mounts; k++)
			if (service->mounts[k].type == JACO_MOUNT_BIND &&
			    jaco_str_ends(service->mounts[k].source, ending))
				return jaco_arena_printf(
					&cli->arena,
					". %.200s is a host directory. To move it, stop %s, copy "
					"it "
					"to the same path on the other node, set hosts: for %s in "
					"jaco.yaml, apply, and start",
					service->mounts[k].source, asked->deployment,
					service->name);
	}
	return "";
}

/* Look up the engine's name for the volume in the current manifest. */
static int volume_find_engine_name(struct cli *cli, const struct jaco_view *view,
				   struct data_volume *out, struct jaco_err *err)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, out->deployment);
	const struct jaco_volume *volume;

	if (!record || record->deleting)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    out->deployment);
	if (revision_read(cli, out->deployment, record->revision, &out->revision, &out->manifest,
			  err) < 0)
		return -(int)err->code;
	volume = jaco_manifest_volume(out->manifest, out->name);
	out->directory = jaco_manifest_directory(out->manifest, out->name);
	if (out->directory) {
		out->name = out->directory->name;
		return 0;
	}
	if (!volume)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "%s has no volume %s%s%s",
				    out->deployment, out->name, volume_list_names(cli, out),
				    volume_hint_directory(cli, out));
	out->engine_name = volume->engine_name;
	return 0;
}

/* The node of a replica that mounts the volume, or NULL.  Sets has_copies of @volume. */
static const char *volume_find_user_node(struct cli *cli, const struct jaco_view *view,
					 struct data_volume *volume)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, volume->deployment);
	const char *first = NULL, *serving = NULL;
	struct wire_replica_row *rows;
	size_t n;

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];

		if (!wire_strs_has(&service->volumes, volume->engine_name))
			continue;
		rows = jaco_report_replicas(view, record->name, service->name, &cli->arena, &n);
		while (n > 0 && jaco_str_eq(rows[n - 1].node, "-")) /* not scheduled yet */
			n--;
		if (n > 0 && !first)
			first = jaco_arena_strdup(&cli->arena, rows[n - 1].node);
		if (service->job)
			continue;
		if (n > 0 && !serving)
			serving = rows[n - 1].node;
		volume->has_copies |= jaco_records_has_copies(service) ||
				      (n > 0 && !jaco_str_eq(serving, rows[n - 1].node));
	}
	return first;
}

/* A volume that a user created may be in no listing; only a replica that mounts it reveals it. */
static bool volume_has_custom_name(const struct data_volume *volume)
{
	return !jaco_str_starts(volume->engine_name, "jaco_");
}

/* If several nodes have the volume, choose --node or the node whose replica uses it. */
static int volume_find_node(struct cli *cli, const struct jaco_view *view, struct data_volume *out,
			    struct jaco_err *err)
{
	const char *wanted = cli_opt(cli, "node"), *writer = volume_find_user_node(cli, view, out);
	const struct jaco_view_entry *entry;
	size_t n = 0;

	JACO_VIEW_FOREACH(view, "/obs/node/", entry) {
		const char *at = entry->key + strlen("/obs/node/");
		const char *node = jaco_arena_strndup(&cli->arena, at, strcspn(at, "/"));

		if (entry->desc != &wire_obs_volumes_desc ||
		    !jaco_copies_is_listed(entry->msg, out->engine_name))
			continue;
		out->n_nodes++;
		if (wanted && !jaco_str_eq(node, wanted))
			continue;
		n++;
		if (!out->node || jaco_str_eq(node, writer))
			out->node = node;
	}
	if (writer && volume_has_custom_name(out) && (!wanted || jaco_str_eq(wanted, writer)) &&
	    !jaco_str_eq(out->node, writer)) {
		out->node = writer;
		out->n_nodes++;
		n = 1;
	}
	if (n > 1 && !jaco_str_eq(out->node, writer))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%zu nodes have a volume %s/%s. Choose one with --node HOST", n,
				    out->deployment, out->name);
	out->exists = n > 0;
	if (!out->node)
		out->node = wanted ? wanted : writer;
	return out->node ? 0
			 : jaco_err_set(err, JACO_UNAVAILABLE,
					"no node has a volume %s/%s, and no replica uses it",
					out->deployment, out->name);
}

static int volume_find_directory(struct cli *cli, const struct jaco_view *view,
				 struct data_volume *out, struct jaco_err *err)
{
	size_t n;
	const struct wire_volume_row *rows =
		jaco_report_directories(view, out->deployment, &cli->arena, &n);

	for (size_t i = 0; i < n; i++) {
		if (!jaco_str_eq(rows[i].volume, out->directory->path))
			continue;
		if (!out->node || rows[i].used_by)
			out->node = jaco_arena_strdup(&cli->arena, rows[i].node);
		out->n_nodes++;
	}
	out->exists = out->node != NULL;
	return out->exists ? 0
			   : jaco_err_set(err, JACO_PATH_NOT_FOUND, "no node has data of %s/%s yet",
					  out->deployment, out->name);
}

int data_find_movable(struct cli *cli, const char *ref, struct data_volume *out,
		      struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	*out = (struct data_volume){.node = NULL};
	if (cli_split_ref(cli, ref, &out->deployment, &out->name, err) < 0)
		return -(int)err->code;
	if (!out->name)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not DEPLOYMENT/VOLUME",
				    ref);
	if (deployment_view_load(cli, &view, jaco_report_data_prefixes, out->deployment, err) < 0 ||
	    volume_find_engine_name(cli, &view, out, err) < 0)
		return -(int)err->code;
	return (out->directory ? volume_find_directory : volume_find_node)(cli, &view, out, err);
}

int data_find(struct cli *cli, const char *ref, struct data_volume *out, struct jaco_err *err)
{
	if (data_find_movable(cli, ref, out, err) < 0)
		return -(int)err->code;
	if (!out->directory)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s is the directory %s on %s. Copy its files with jaco cp", ref,
			    out->directory->path, out->node);
}

/* --- volumes on a file server --- */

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

/* --- export and import --- */

static int volume_open_channel(struct channel *channel, struct cli *cli,
			       const struct data_volume *volume, const struct wire_volume_open *how,
			       struct jaco_err *err)
{
	struct wire_volume_open open = *how;

	open.deployment = volume->deployment;
	open.name = volume->name;
	open.node = open.node ? open.node : volume->node;
	open.volume = open.volume ? open.volume : volume->engine_name;
	return channel_open_volume(channel, cli, &open, err);
}

int volume_export(struct cli *cli, struct jaco_err *err)
{
	struct data_volume volume;
	struct channel channel;
	int rc;

	if (isatty(STDOUT_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive cannot be written to a terminal. Add > FILE.tar");
	if (data_find(cli, cli_arg(cli, 0), &volume, err) < 0)
		return -(int)err->code;
	rc = volume_open_channel(&channel, cli, &volume,
				 &(struct wire_volume_open){.live = cli_opt(cli, "live")}, err);
	if (rc >= 0)
		rc = stream_copy_out(&channel, err);
	channel_close(&channel);
	return rc < 0 ? jaco_err_wrap(err, "%s", cli_arg(cli, 0)) : 0;
}

/* A new, timestamped engine name for a volume that replaces @volume. */
static const char *data_next_name(struct cli *cli, const struct data_volume *volume)
{
	return jaco_arena_printf(&cli->arena, "jaco_%s_%s.%lld", volume->deployment, volume->name,
				 (long long)(jaco_time_wall_ms() / 1000));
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

/* Buffers the data that is read before the channel is open. */
struct intake {
	struct channel *channel; /* NULL: not open yet */
	struct jaco_buf early;
};

static int intake_write(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	struct intake *intake = ctx;

	if (intake->channel)
		return channel_write(intake->channel, data, n, err);
	jaco_buf_add(&intake->early, data, n);
	return 0;
}

/* True if the archive starts with the directory "data", as volume export writes it. */
static bool volume_is_export_format(const struct tar_entry *first)
{
	return first->kind == TAR_DIR &&
	       (jaco_str_eq(first->path, "data") || jaco_str_eq(first->path, "data/"));
}

/* Create volume @name on @volume->node and fill it from standard input.  The volume is kept only if
 * channel_finish() succeeds.  Always close @channel. */
static int data_fill(struct cli *cli, const struct data_volume *volume, const char *name,
		     struct channel *channel, struct jaco_err *err)
{
	struct intake intake = {.early = JACO_BUF_INIT};
	struct tar_pass pass = {.read = stream_read_stdin, .write = intake_write, .to = &intake};
	struct tar_reader *reader = jaco_arena_alloc(&cli->arena, sizeof(*reader));
	struct wire_volume_open open = {.volume = name, .into = true};
	int rc;

	*reader = (struct tar_reader){.read = tar_pass, .ctx = &pass};
	rc = tar_next(reader, err);
	open.inside = rc > 0 && !volume_is_export_format(&reader->entry);
	if (rc >= 0)
		rc = volume_open_channel(channel, cli, volume, &open, err);
	intake.channel = channel;
	if (rc >= 0)
		rc = channel_write(channel, intake.early.data, intake.early.n, err);
	jaco_buf_fini(&intake.early);
	while (rc >= 0 && (rc = tar_next(reader, err)) > 0)
		if (!open.inside && !jaco_str_starts(reader->entry.path, "data/"))
			rc = jaco_err_set(err, JACO_VALIDATION_FAILED,
					  "the archive contains %.200s outside data/",
					  reader->entry.path);
	return rc;
}

/* Did a service that mounts @engine_name fail its health gate? */
static bool volume_has_failed_user(struct cli *cli, const char *deployment, const char *engine_name)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_deployment *record =
		deployment_view_open(cli, &view, deployment, NULL) < 0
			? NULL
			: jaco_keys_find_deployment(&view, deployment);

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		const struct wire_rollout *rollout =
			jaco_view_getf(&view, "/rollout/%s/%s", deployment, service->name);

		if (wire_strs_has(&service->volumes, engine_name) && rollout &&
		    rollout->state == JACO_ROLLOUT_PAUSED && rollout->done == 0 &&
		    rollout->to_revision == record->revision)
			return true;
	}
	return false;
}

/* Wait for the services, and return to the previous volume if they cannot use @engine_name. */
static int volume_watch(struct cli *cli, const struct data_volume *volume, const char *engine_name,
			int64_t ms, struct jaco_err *err)
{
	struct wire_pair pair = {volume->name, volume->engine_name};
	struct data_change back = {.pairs = &pair, .n = 1, .why = "back to the previous volume"};
	struct jaco_err failure = JACO_ERR_INIT;
	int rc = wait_converged(cli, volume->deployment, NULL, ms, err);

	if (rc >= 0 || !volume->exists ||
	    !volume_has_failed_user(cli, volume->deployment, engine_name))
		return rc;
	if (data_apply_change(cli, volume, &back, &failure) < 0)
		out_say(cli, "cannot return to volume %s: %s", pair.value, failure.text);
	else
		out_say(cli, "%s/%s returns to volume %s", volume->deployment, volume->name,
			pair.value);
	return rc;
}

int data_check_replace(struct cli *cli, const struct data_volume *volume, struct jaco_err *err)
{
	if (data_check_import(cli, volume, err) < 0)
		return -(int)err->code;
	if (volume->n_nodes <= 1 || cli_opt(cli, "node"))
		return 0;
	return jaco_err_set(err, JACO_CONFLICT,
			    "%zu nodes have a volume %s/%s, and all but one would continue with an "
			    "empty volume. Choose one with --node HOST",
			    volume->n_nodes, volume->deployment, volume->name);
}

/* Replace @volume with a new one that is filled from standard input, then wait up to @ms. */
static int volume_replace(struct cli *cli, const struct data_volume *volume, int64_t ms,
			  struct jaco_err *err)
{
	const char *ref = cli_arg(cli, 0);
	struct wire_pair pair = {volume->name, data_next_name(cli, volume)};
	struct data_change change = {.pairs = &pair, .n = 1, .why = "volume import"};
	struct channel channel = {.cli = NULL};
	const char *amount = "";
	int rc = volume_apply(cli, &volume->revision, &change, NULL, NULL, err); /* a dry run */

	if (rc >= 0)
		rc = data_check_replace(cli, volume, err);
	if (rc >= 0)
		rc = data_fill(cli, volume, pair.value, &channel, err);
	if (rc >= 0)
		rc = channel_finish(&channel, err);
	if (rc >= 0)
		amount = channel_amount(&channel);
	channel_close(&channel);
	if (rc < 0)
		return jaco_err_wrap(err, "%s is unchanged", ref);
	if (data_apply_change(cli, volume, &change, err) < 0)
		return jaco_err_wrap(err, "the data is in volume %s of %s, unused", pair.value,
				     volume->node);
	out_say(cli, "%s: %simported on %s", ref, amount, volume->node);
	if (volume->exists)
		out_say(cli,
			"the previous data is kept in volume %s. To delete it, run: jaco volume "
			"remove %s --node %s",
			volume->engine_name, volume->engine_name, volume->node);
	return volume_watch(cli, volume, pair.value, ms, err);
}

int volume_import(struct cli *cli, struct jaco_err *err)
{
	struct data_volume volume;
	int64_t ms;

	if (isatty(STDIN_FILENO))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive is read from standard input. Add < FILE.tar");
	if (wait_asked(cli, &ms, err) < 0 || data_find(cli, cli_arg(cli, 0), &volume, err) < 0)
		return -(int)err->code;
	return volume_replace(cli, &volume, ms, err);
}

/* --- remove: the node refuses to delete a volume that is in use --- */

static int remove_find_volume(struct cli *cli, struct wire_volume_remove *out, struct jaco_err *err)
{
	const char *name = cli_arg(cli, 0), *node = cli_opt(cli, "node");
	struct wire_volume_row *rows;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n, n_found = 0;

	if (cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	rows = jaco_report_volumes(&view, NULL, &cli->arena, &n);
	for (size_t i = 0; i < n; i++) {
		if (!jaco_str_eq(rows[i].volume, name) ||
		    (node && !jaco_str_eq(rows[i].node, node)))
			continue;
		n_found++;
		*out = (struct wire_volume_remove){
			.node = jaco_arena_strdup(&cli->arena, rows[i].node),
			.deployment = jaco_arena_strdup(&cli->arena, rows[i].deployment),
			.volume = name};
	}
	if (n_found == 0)
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"there is no volume %s%s%s. To list the volumes, run: jaco volume list",
			name, node ? " on " : "", node ? node : "");
	if (n_found > 1)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%zu nodes have a volume %s; choose one with --node HOST",
				    n_found, name);
	return 0;
}

int volume_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_volume_remove req = {.volume = NULL};

	if (remove_find_volume(cli, &req, err) < 0 ||
	    cli_call(cli, &wire_runtimed_volume_remove, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "volume %s of %s removed", req.volume, req.node);
	return 0;
}
