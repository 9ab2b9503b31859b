/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/volume/leftover.h"

#include <string.h>

#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

/* --- volumes that can move --- */

/* jaco volume move refuses a service whose replicas each have their own data.  One with a standby
 * needs no move. */
static bool leftover_can_move(const struct jaco_view *view, const struct wire_deployment *record,
			      const char *engine_name)
{
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		struct jaco_standby_seen seen = jaco_standby_find(view, record, service->name);

		if ((wire_strs_has(&service->volumes, engine_name) ||
		     wire_strs_has(&service->directories, engine_name)) &&
		    (seen.takeover.serves_drain ||
		     (service->stateful && jaco_records_has_copies(service))))
			return false;
	}
	return true;
}

/* Another node that accepts replicas; "HOST" when there is none. */
static const char *leftover_find_target(struct cli *cli, const struct jaco_view *view,
					const char *node)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, other)
		if (other->intent == JACO_NODE_INTENT_ACTIVE && !jaco_str_eq(other->host, node))
			return jaco_arena_strdup(&cli->arena, other->host);
	return "HOST";
}

/* The name of the volume in the compose file; NULL: unknown. */
static const char *leftover_compose_name(struct cli *cli, const char *deployment, uint64_t revision,
					 const char *engine_name)
{
	const struct jaco_manifest *manifest;

	if (revision_read(cli, deployment, revision, NULL, &manifest, NULL) < 0)
		return NULL;
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (jaco_str_eq(manifest->volumes[i].engine_name, engine_name))
			return manifest->volumes[i].name;
	for (size_t i = 0; i < manifest->n_directories; i++)
		if (jaco_str_eq(manifest->directories[i].path, engine_name))
			return manifest->directories[i].name;
	return NULL;
}

struct leftover_moves leftover_find_moves(struct cli *cli, const struct jaco_view *view,
					  const char *node)
{
	struct leftover_moves moves = {.target = leftover_find_target(cli, view, node)};
	size_t n, kept = 0;
	struct wire_volume_row *rows = jaco_report_volumes(view, NULL, &cli->arena, &n);
	uint64_t *revisions = jaco_arena_alloc_n(&cli->arena, n + 1, sizeof(*revisions));

	/* A stopped service has no replica that tells which of several copies it uses. */
	for (size_t i = 0; i < n; i++) {
		if (rows[i].used_by || !jaco_str_eq(rows[i].node, node))
			continue;
		for (size_t k = 0; k < n && rows[i].data_of; k++)
			if (k != i && jaco_str_eq(rows[k].volume, rows[i].volume))
				rows[i].data_of = NULL;
	}
	/* reading a revision invalidates the view's records, so copy them first */
	for (size_t i = 0; i < n; i++) {
		const struct wire_deployment *record =
			jaco_keys_find_deployment(view, rows[i].deployment);

		if (!(rows[i].used_by || rows[i].data_of) || !jaco_str_eq(rows[i].node, node) ||
		    !record || !leftover_can_move(view, record, rows[i].volume))
			continue;
		revisions[kept] = record->revision;
		rows[kept].volume = jaco_arena_strdup(&cli->arena, rows[i].volume);
		rows[kept++].deployment = jaco_arena_strdup(&cli->arena, rows[i].deployment);
	}
	moves.data = jaco_arena_alloc_n(&cli->arena, kept + 1, sizeof(*moves.data));
	for (size_t i = 0; i < kept; i++) {
		const char *name = leftover_compose_name(cli, rows[i].deployment, revisions[i],
							 rows[i].volume);

		if (name)
			moves.data[moves.n++] =
				jaco_arena_printf(&cli->arena, "%s/%s", rows[i].deployment, name);
	}
	return moves;
}

/* --- unused data --- */

/* True if @seen is its deployment's volume @name: "jaco_shop_data", "jaco_shop_data.1766370000". */
static bool leftover_has_name(const struct wire_obs_volume *seen, const char *name)
{
	size_t n = strlen("jaco_") + strlen(seen->deployment) + strlen("_");
	const char *own = strlen(seen->name) > n ? seen->name + n : "";
	size_t length = strlen(name);

	return strncmp(own, name, length) == 0 &&
	       (!own[length] ||
		(own[length] == '.' && !own[length + strspn(own + length, ".0123456789")]));
}

static bool leftover_is_in_use(const struct jaco_view *view, const char *engine_name)
{
	return jaco_holder_find(view, engine_name).kind != JACO_HOLDER_NONE;
}

/* Did a restore or an import leave @seen behind, while its deployment uses another one? */
static bool leftover_is_superseded(const struct jaco_view *view, const struct wire_obs_volume *seen,
				   const char *name)
{
	const struct wire_deployment *owner = jaco_keys_find_deployment(view, seen->deployment);

	return owner && !owner->deleting &&
	       JACO_FIND(owner->pieces.v, owner->pieces.n, .name, name);
}

static void leftover_print_hint(struct cli *cli, const char *volume, const char *node,
				const char *owner, const char *engine_name)
{
	out_say(cli,
		"volume %s is new and empty, but %s has unused data with that name from %s. To use "
		"it, add this to the compose file: volumes: {%s: {name: %s}}",
		volume, node, owner, volume, engine_name);
}

struct leftover_images {
	const char *node;
	struct jaco_strings wanted; /* repositories */
	bool is_found;
};

static void leftover_on_image(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct leftover_images *images = ctx;
	char repository[JACO_REGKEY_BYTES];

	if (!jaco_str_eq(row->node, images->node) || row->brought)
		return;
	images->is_found |= row->problem != NULL;
	for (size_t i = 0; i < row->names.n; i++)
		images->is_found |=
			jaco_imageref_repository(row->names.v[i], repository) &&
			jaco_str_is_in(repository, images->wanted.items, images->wanted.n);
}

static void leftover_want_image(struct cli *cli, struct leftover_images *images, const char *image)
{
	char repository[JACO_REGKEY_BYTES];

	if (jaco_imageref_repository(image, repository))
		jaco_strings_add(&cli->arena, &images->wanted,
				 jaco_arena_strdup(&cli->arena, repository));
}

/* May @manifest be the project of @other under a new name?  Then @node has an image, not fetched by
 * JACO, for a service that mounts the volume.  Unlike containers, images outlast docker compose
 * down.  True if the node does not answer. */
static bool leftover_may_be_renamed(struct cli *cli, const struct jaco_manifest *manifest,
				    const char *node, const struct wire_compose_volume *other)
{
	struct leftover_images images = {.node = node};

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		if (!JACO_FIND(service->mounts, service->n_mounts, .source, other->volume))
			continue;
		leftover_want_image(cli, &images, service->image);
		for (const char *gap = "-_"; *gap; gap++) /* as compose names what it builds */
			leftover_want_image(cli, &images,
					    jaco_arena_printf(&cli->arena, "%s%c%s", other->project,
							      *gap, service->name));
	}
	return cli_stream(cli, &wire_imaged_image_list, &(struct wire_image_query){.image = NULL},
			  leftover_on_image, &images, NULL) < 0 ||
	       images.is_found;
}

/* Only suggest volumes of a stopped project; a volume in use belongs to another application. */
static void leftover_print_project(struct cli *cli, const struct jaco_manifest *manifest,
				   const char *node, const struct wire_compose_volume *other)
{
	struct inventory_users users;

	if (inventory_users(cli, node, other->name, false, &users, NULL) >= 0 && !*users.names &&
	    leftover_may_be_renamed(cli, manifest, node, other))
		leftover_print_hint(
			cli, other->volume, node,
			jaco_arena_printf(&cli->arena, "%s project %s",
					  other->stack ? "Docker Swarm" : "docker compose",
					  other->project),
			other->name);
}

void leftover_print(struct cli *cli, const struct jaco_view *view, const struct inventory *seen,
		    const struct jaco_manifest *manifest, const struct jaco_volume *volume,
		    const struct wire_strs *scope)
{
	for (size_t n = 0; n < seen->n; n++) {
		const struct wire_obs_volumes *on_node = seen->v[n].volumes;

		for (size_t i = 0; i < on_node->volumes.n; i++)
			if (leftover_has_name(&on_node->volumes.v[i], volume->name) &&
			    (scope->n == 0 ||
			     jaco_name_is_in_scope(scope->v, scope->n,
						   on_node->volumes.v[i].deployment)) &&
			    !leftover_is_superseded(view, &on_node->volumes.v[i], volume->name) &&
			    !leftover_is_in_use(view, on_node->volumes.v[i].name))
				leftover_print_hint(
					cli, volume->name, seen->v[n].node,
					jaco_arena_printf(&cli->arena, "deployment %s",
							  on_node->volumes.v[i].deployment),
					on_node->volumes.v[i].name);
		for (size_t i = 0; scope->n == 0 && i < on_node->others.n; i++)
			if (jaco_str_eq(on_node->others.v[i].volume, volume->name) &&
			    !leftover_is_in_use(view, on_node->others.v[i].name))
				leftover_print_project(cli, manifest, seen->v[n].node,
						       &on_node->others.v[i]);
	}
}
