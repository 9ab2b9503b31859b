/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/set_aside.h"

#include <inttypes.h>

#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/kept_files.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/wire/records.h"

#define REMOVAL_MS 30000

static struct jaco_kept_files set_aside_list(struct cli *cli, const struct jaco_view *view,
					     const struct wire_deployment_ref *what)
{
	return jaco_kept_files_list(view, jaco_keys_find_deployment(view, what->deployment),
				    what->service, &cli->arena);
}

static const char *set_aside_name(struct cli *cli, const struct jaco_kept_archive *one)
{
	return jaco_arena_printf(&cli->arena, "%" PRIu64 "@%s", one->record->id, one->node);
}

void set_aside_watch(struct set_aside *aside, struct cli *cli, const struct jaco_view *view,
		     const struct wire_deployment_ref *what)
{
	struct jaco_kept_files all;

	if (aside->has_begun)
		return;
	aside->has_begun = true;
	all = set_aside_list(cli, view, what);
	for (size_t i = 0; i < all.n; i++)
		wire_strs_add(&aside->earlier, set_aside_name(cli, &all.v[i]), &cli->arena);
}

static bool set_aside_has_old(const struct jaco_view *view, const struct wire_replica *replica,
			      struct jaco_arena *arena)
{
	const char *prefix =
		jaco_keys_obs_replica(arena, jaco_arena_printf(arena, "%s@", replica->id));

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_obs_replica, seen)
		if (replica->generations.n > 0 && seen->generations.n > 0 &&
		    seen->generations.v[0].generation < replica->generations.v[0].generation &&
		    !jaco_liveness_is_lost(view, seen->host))
			return true;
	return false;
}

/* A node archives the files of a container before it removes that. */
static int set_aside_are_removed(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_deployment_ref *what = ctx;
	const char *prefix = jaco_keys_replica(
		&arena, jaco_arena_printf(&arena, "%s/%s%s", what->deployment, what->service ?: "",
					  what->service ? "/" : ""));

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
		if (set_aside_has_old(view, replica, &arena))
			return 0;
	return 1;
}

static void set_aside_say(struct cli *cli, const struct jaco_kept_archive *one)
{
	const struct wire_kept_files *record = one->record;
	const char *name =
		jaco_arena_printf(&cli->arena, "%s/%s", record->deployment, record->service);
	struct jaco_kept_files only = {.v = (struct jaco_kept_archive *)one, .n = 1};

	out_say(cli,
		"%s: the new container lacks the files that the old one wrote outside its "
		"volumes; %s. To return them, run:\n"
		"  jaco loss export %s --id %" PRIu64 " --flat --output - | jaco cp - %s:/",
		name, jaco_conditions_outside_describe(&only, record->service, &cli->arena), name,
		record->id, name);
}

void set_aside_tell(const struct set_aside *aside, struct await *await,
		    const struct wire_deployment_ref *what)
{
	struct cli *cli = await->cli;
	struct jaco_err ignored = JACO_ERR_INIT; /* the restart has succeeded */
	struct jaco_kept_files all;

	if (cli->is_quiet || cli->format == CLI_JSON || cli->format == CLI_YAML)
		return;
	await->what = NULL;
	if (await_until(await, REMOVAL_MS, set_aside_are_removed, (void *)what, &ignored) <= 0) {
		set_aside_announce(cli, what->deployment);
		return;
	}
	all = set_aside_list(cli, &await->view, what);
	for (size_t i = 0; i < all.n; i++)
		if (!wire_strs_has(&aside->earlier, set_aside_name(cli, &all.v[i])))
			set_aside_say(cli, &all.v[i]);
}

void set_aside_announce(const struct cli *cli, const char *deployment)
{
	out_say(cli,
		"Files that the old containers wrote outside their volumes are set aside for a "
		"week. jaco status %s then names them",
		deployment);
}
