/* SPDX-License-Identifier: Apache-2.0
 *
 * adopt.c - finds volumes that docker compose left on a node when a deployment would start with an
 * empty volume of that name. */
#include "cli/deploy/adopt.h"

#include <unistd.h>

#include "cli/deploy/mounted.h"
#include "cli/terminal/out.h"
#include "cli/volume/leftover.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/data.h"

struct offer {
	const struct jaco_volume *volume;
	const char *node, *engine_name;
	const char *others; /* other nodes with such a volume, or "" */
	const char *owner;  /* "docker compose" */
};

/* --- existing volumes --- */

static bool adopt_is_mounted(const struct jaco_manifest *manifest, const struct jaco_volume *volume)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t m = 0; m < manifest->services[i].n_mounts; m++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[m];

			if (mount->type == JACO_MOUNT_VOLUME &&
			    jaco_str_eq(mount->source, volume->name))
				return true;
		}
	return false;
}

/* True if the apply would create @volume empty. */
static bool adopt_is_new_volume(struct cli *cli, const struct inventory *seen,
				const struct jaco_manifest *manifest,
				const struct jaco_volume *volume)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	char name[JACO_ENGINE_NAME_BYTES];
	struct jaco_data data;

	(void)jaco_engine_name_render(name, manifest->deployment, volume->name);
	if (volume->is_external || !jaco_str_eq(volume->engine_name, name) ||
	    !adopt_is_mounted(manifest, volume) || inventory_has_managed(seen, name) ||
	    cli_view(cli, &view, (const char *const[]){JACO_DATA_PREFIXES, NULL}, NULL) < 0)
		return false;
	data = jaco_data_read_named(&view, manifest->deployment, &cli->arena);
	return !jaco_data_has_name(&data, manifest->deployment, volume->name);
}

static bool adopt_find_offer(struct cli *cli, const struct inventory *seen, const char *project,
			     struct offer *offer)
{
	offer->node = NULL;
	offer->others = "";
	for (size_t n = 0; n < seen->n; n++) {
		const struct wire_obs_volumes *volumes = seen->v[n].volumes;

		for (size_t i = 0; i < volumes->others.n; i++) {
			if (!jaco_str_eq(
				    inventory_deployment_name(cli, volumes->others.v[i].project),
				    project) ||
			    !jaco_str_eq(volumes->others.v[i].volume, offer->volume->name))
				continue;
			if (offer->node)
				offer->others = jaco_arena_printf(&cli->arena, "%s, %s",
								  offer->others, seen->v[n].node);
			else
				offer->node = seen->v[n].node;
			offer->engine_name = volumes->others.v[i].name;
			offer->owner =
				volumes->others.v[i].stack ? "Docker Swarm" : "docker compose";
		}
	}
	return offer->node;
}

/* Query the nodes only if the apply creates a volume, since an engine may be slow. */
static struct inventory adopt_list_volumes(struct cli *cli, const struct jaco_view *view,
					   const struct jaco_manifest *manifest)
{
	struct inventory known = inventory_cached(cli, view);

	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (adopt_is_new_volume(cli, &known, manifest, &manifest->volumes[i]))
			return inventory_query(cli, view);
	return known;
}

/* Returns the number of offers.  A failed lookup is an error, not a reason to start empty. */
static int adopt_find_offers(struct cli *cli, const struct jaco_manifest *manifest,
			     struct offer *offers, struct adoption *out, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	int n = 0;

	if (manifest->n_volumes == 0)
		return 0;
	if (cli_view(cli, &view, inventory_prefixes, err) < 0)
		return jaco_err_pass(err);
	out->seen = adopt_list_volumes(cli, &view, manifest);
	out->empty = jaco_arena_alloc_n(&cli->arena, manifest->n_volumes, sizeof(*out->empty));
	for (size_t i = 0; i < manifest->n_volumes; i++) {
		offers[n].volume = &manifest->volumes[i];
		if (!adopt_is_new_volume(cli, &out->seen, manifest, &manifest->volumes[i]))
			continue;
		if (adopt_find_offer(cli, &out->seen, manifest->deployment, &offers[n]))
			n++;
		else
			out->empty[out->n_empty++] = manifest->volumes[i];
	}
	return n;
}

/* A confined token may not mount the data of others. */
void adopt_print_leftovers(struct cli *cli, const struct jaco_manifest *manifest,
			   const struct adoption *adoption, const struct wire_apply *req)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_caller caller;

	if (adoption->n_empty == 0 || cli_view_report(cli, &view, NULL) < 0 ||
	    cli_call(cli, &wire_raftd_token_self, NULL, &caller, NULL) < 0)
		return;
	for (size_t i = 0; i < adoption->n_empty; i++)
		if (!wire_dict_get(&req->volumes, adoption->empty[i].name))
			leftover_print(cli, &view, &adoption->seen, manifest, &adoption->empty[i],
				       &caller.deployments);
}

/* --- confirmation --- */

/* Returns 1 for yes, 0 for no. */
static int adopt_confirm(struct cli *cli, const struct offer *offer, const char *question,
			 struct jaco_err *err)
{
	if (!isatty(STDIN_FILENO) || !cli->is_tty)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s has data from %s (%s) for volume %s: add --adopt or "
				    "--no-adopt",
				    offer->node, offer->owner, offer->engine_name,
				    offer->volume->name);
	return cli_confirm(cli, question, "adopt", err);
}

/* The containers that use the volume, if they may be stopped; "" if none, NULL on error. */
static const char *adopt_find_stoppable(struct cli *cli, const struct offer *offer, bool may_stop,
					struct jaco_err *err)
{
	struct inventory_users users;
	const char *question;
	int rc = may_stop;

	if (inventory_users(cli, offer->node, offer->engine_name, false, &users, err) < 0)
		return NULL;
	if (!*users.names)
		return users.names;
	question = jaco_arena_printf(&cli->arena, "%s on %s: stop?", users.names, offer->node);
	if (!may_stop && isatty(STDIN_FILENO) && cli->is_tty)
		rc = cli_confirm(cli, question, "stop-compose", err);
	if (rc == 0)
		(void)jaco_err_set(err, JACO_CONFLICT,
				   "%s on %s is using %s: stop it, or add --stop-compose",
				   users.names, offer->node, offer->engine_name);
	return rc > 0 ? users.names : NULL;
}

/* Run all checks before stopping the first container, so that a failed check causes no outage. */
int adopt_stop_users(struct cli *cli, const struct adoption *adoption, const struct wire_apply *req,
		     struct jaco_err *err)
{
	const char **names = jaco_arena_alloc_n(&cli->arena, adoption->n + 1, sizeof(*names));
	struct wire_apply trial = *req;
	struct wire_applied ignored;
	bool is_any = false;

	for (size_t i = 0; i < adoption->n; i++) {
		names[i] = adopt_find_stoppable(cli, &adoption->offers[i],
						adoption->choice.may_stop, err);
		if (!names[i])
			return jaco_err_pass(err);
		is_any |= *names[i] != '\0';
	}
	trial.dry_run = true;
	if (is_any && cli_call(cli, &wire_raftd_deploy_apply, &trial, &ignored, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < adoption->n; i++) {
		struct inventory_users stopped;

		if (!*names[i])
			continue;
		out_say(cli, "stopping %s", names[i]);
		if (inventory_users(cli, adoption->offers[i].node, adoption->offers[i].engine_name,
				    true, &stopped, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

/* Returns 1 if the volume is adopted. */
static int adopt_decide(struct cli *cli, const struct offer *offer, bool dry_run, bool is_accepted,
			struct jaco_err *err)
{
	const char *what = jaco_arena_printf(
		&cli->arena, "volume %s: existing data from %s (%s on %s)", offer->volume->name,
		offer->owner, offer->engine_name, offer->node);
	int rc;

	if (dry_run && !is_accepted) {
		out_say(cli, "%s; to use it, run jaco apply --adopt", what);
		return 0;
	}
	rc = is_accepted ? 1
			 : adopt_confirm(cli, offer,
					 jaco_arena_printf(&cli->arena, "%s: use it?", what), err);
	if (rc > 0 && *offer->others)
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s, but there is also data on%s: choose the volume with name:",
				    what, offer->others + 1);
	return rc;
}

int adopt_offer(struct cli *cli, const struct jaco_manifest *manifest, struct wire_apply *req,
		struct adopt_choice choice, struct adoption *out, struct jaco_err *err)
{
	struct offer *offers =
		jaco_arena_alloc_n(&cli->arena, manifest->n_volumes + 1, sizeof(*offers));
	int n;

	*out = (struct adoption){.choice = choice, .offers = offers};
	n = choice.is_declined ? 0 : adopt_find_offers(cli, manifest, offers, out, err);
	if (n < 0)
		return n;
	req->volumes.v = jaco_arena_alloc_n(&cli->arena, (size_t)n + 1, sizeof(*req->volumes.v));
	for (int i = 0; i < n; i++) {
		int rc = adopt_decide(cli, &offers[i], req->dry_run, choice.is_accepted, err);

		if (rc < 0)
			return rc;
		if (rc == 0)
			continue;
		req->volumes.v[req->volumes.n++] =
			(struct wire_pair){offers[i].volume->name, offers[i].engine_name};
		offers[out->n++] = offers[i];
	}
	return 0;
}

void adopt_add_anonymous(struct cli *cli, const struct adopt_anonymous *anonymous,
			 struct wire_apply *req)
{
	for (size_t i = 0; i < anonymous->n; i++) {
		const struct adopt_volume *one = &anonymous->v[i];

		req->volumes_at = anonymous->node;
		wire_dict_add(&req->volumes, one->name, one->engine_name, &cli->arena);
		wire_dict_add(&req->anonymous, one->name, one->mount, &cli->arena);
	}
}

void adopt_add_directories(struct cli *cli, const struct jaco_manifest *manifest,
			   const struct adoption *adoption, struct wire_apply *req)
{
	const char *node = req->volumes_at ? NULL : mounted_find_data_node(cli, manifest);

	for (size_t i = 0; i < adoption->n; i++)
		if (!jaco_str_eq(adoption->offers[i].node, node))
			return;
	if (node)
		req->volumes_at = node;
}
