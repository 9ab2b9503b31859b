/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_standby.c - applies standby: finds the data that a standby covers, its kind, and the
 * services that move with it. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/recipe/binary_log.h"
#include "libjaco/model/recipe/recipe.h"

struct group {
	struct resolve *resolve;
	struct jaco_service *owner;
	struct jaco_pos pos;
	bool is_copied; /* nothing else, even if it is a database */
	struct jaco_standby standby;
};

static void standby_add(const struct group *group, struct jaco_strings *list, const char *name)
{
	if (name && !jaco_str_is_in(name, list->items, list->n))
		jaco_strings_add(group->resolve->read->arena, list, name);
}

static enum jaco_access standby_access(const struct group *group, const struct jaco_service *s)
{
	return jaco_pieces_access_to_any(group->resolve->manifest, s, &group->standby.data);
}

/* Has protect chosen this standby for more data, that of the services in one namespace?  A revision
 * in which those have their own standby, or can have none, keeps its meaning. */
static bool standby_joins_namespaces(const struct group *group)
{
	const struct jaco_manifest *manifest = group->resolve->manifest;
	const struct overlay *overlay = group->resolve->overlay;
	struct jaco_arena *arena = group->resolve->read->arena;
	struct jaco_strings own = {.n = 0}, all = {.n = 0};

	if (!overlay->is_protected)
		return false;
	jaco_pieces_add_names(&own, group->owner, arena);
	jaco_pieces_add_names(&all, group->owner, arena);
	jaco_pieces_join(&own, manifest, JACO_STANDBY_DATA_MAX, false, arena);
	jaco_pieces_join(&all, manifest, JACO_STANDBY_DATA_MAX, true, arena);
	if (all.n == own.n || all.n > JACO_STANDBY_DATA_MAX)
		return false;
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];
		const struct overlay_service *entry =
			JACO_FIND(overlay->services, overlay->n_services, .name, s->name);

		if (s != group->owner && jaco_pieces_access_to_any(manifest, s, &all) &&
		    (!jaco_pieces_can_follow(s) || (entry && entry->has_standby)))
			return false;
	}
	return true;
}

/* Why replication cannot cover the data of this database; NULL if it can, with @out_name. */
static const char *standby_find_obstacle(const struct group *group, const char **out_name)
{
	const struct jaco_manifest *manifest = group->resolve->manifest;
	const struct jaco_service *owner = group->owner;

	*out_name = NULL;
	for (size_t i = 0; i < owner->n_mounts; i++) {
		if (jaco_mounts_role(owner, &owner->mounts[i]) != JACO_MOUNTS_DATA)
			continue;
		if (*out_name)
			return "it has several volumes";
		*out_name = jaco_pieces_name(&owner->mounts[i]);
	}
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *other = &manifest->services[i];

		if (other != owner && !other->job && standby_access(group, other))
			return jaco_arena_printf(group->resolve->read->arena,
						 "it shares a volume with %s", other->name);
	}
	if (standby_joins_namespaces(group))
		return "a service with data shares its namespace";
	if (owner->network_mode != JACO_NETMODE_NETWORKS)
		return "it has a network_mode";
	return *out_name ? NULL : "its data is not in a volume";
}

static void standby_warn_unreplicated(const struct group *group)
{
	const struct jaco_service *owner = group->owner;
	const char *extension = jaco_recipe_find_unlogged_extension(owner);

	for (size_t i = 0; i < owner->n_mounts; i++)
		if (jaco_mounts_is_configuration(&owner->mounts[i]))
			jaco_resolve_warn(group->resolve, group->pos, owner->name, "standby",
					  "PostgreSQL's replication does not copy volume %s at %s. "
					  "So its standby does not take over. Mount the files as "
					  "secrets or configs, or write standby: copy",
					  owner->mounts[i].source, owner->mounts[i].target);
	if (extension)
		jaco_resolve_warn(group->resolve, group->pos, owner->name, "standby",
				  "PostgreSQL's replication does not update the indexes of %s. "
				  "After each promotion, rebuild them with REINDEX",
				  extension);
}

static bool standby_choose_postgres(struct group *group)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(group->owner);
	const char *obstacle, *name = NULL;

	if (!recipe || !jaco_str_eq(recipe->unfit ? recipe->unfit : recipe->type, "postgres") ||
	    jaco_recipe_is_embedded(group->owner, recipe))
		return false;
	obstacle = recipe->unfit ? "JACO does not support the layout of this image"
				 : standby_find_obstacle(group, &name);
	if (obstacle) {
		jaco_resolve_warn(group->resolve, group->pos, group->owner->name, "standby",
				  "PostgreSQL's replication is not used, because %s. The files are "
				  "copied instead, so a failover can lose rows",
				  obstacle);
		return false;
	}
	standby_warn_unreplicated(group);
	group->standby.kind = JACO_STANDBY_POSTGRES;
	group->standby.data = (struct jaco_strings){.n = 0};
	standby_add(group, &group->standby.data, name);
	return true;
}

/* Has @s a volume or directory beside @name that it needs after a takeover? */
static bool standby_needs_more(const struct jaco_service *s, const char *name)
{
	for (size_t i = 0; i < s->n_mounts; i++) {
		const char *other = jaco_pieces_name(&s->mounts[i]);

		if (other && !jaco_str_eq(other, name) &&
		    !jaco_mounts_is_scratch(s->mounts[i].target))
			return true;
	}
	return false;
}

/* Commits wait only if the log has all that matters.  As for PostgreSQL, volumes of logs and
 * sockets then start empty. */
static bool standby_choose_tail(struct group *group)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(group->owner);
	struct jaco_standby *standby = &group->standby;
	const char *name = NULL;

	if (!recipe || recipe->script != recipe_mysql_sh ||
	    jaco_recipe_is_embedded(group->owner, recipe))
		return false;
	standby->obstacle =
		standby_find_obstacle(group, &name) ?: jaco_binary_log_find_obstacle(group->owner);
	if (!standby->obstacle && standby_needs_more(group->owner, name))
		standby->obstacle = "it has several volumes";
	if (!standby->obstacle && !group->resolve->overlay->has_binary_log)
		standby->obstacle = JACO_BINARY_LOG_LATER;
	if (standby->obstacle)
		return false;
	standby->tail = group->owner->has_binary_log = true;
	standby->data = (struct jaco_strings){.n = 0};
	standby_add(group, &standby->data, name);
	return true;
}

static void standby_put_volumes_first(struct group *group)
{
	const struct jaco_manifest *manifest = group->resolve->manifest;
	struct jaco_strings *data = &group->standby.data, sorted = {.n = 0};

	jaco_strings_sort(data, true);
	for (size_t i = 0; i < data->n; i++)
		if (!jaco_manifest_directory(manifest, data->items[i]))
			standby_add(group, &sorted, data->items[i]);
	for (size_t i = 0; i < data->n; i++)
		standby_add(group, &sorted, data->items[i]);
	*data = sorted;
}

static void standby_check_mounts(const struct group *group, const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_mounts; i++) {
		const struct jaco_mount *mount = &s->mounts[i];
		enum jaco_mounts_role role = jaco_mounts_role(s, mount);

		if (jaco_pieces_name(mount) || role == JACO_MOUNTS_INPUT ||
		    role == JACO_MOUNTS_SCRATCH || role == JACO_MOUNTS_ANONYMOUS ||
		    (mount->source &&
		     jaco_protect_was_shared(group->resolve->manifest, mount->source)))
			continue;
		jaco_resolve_warn(group->resolve, group->pos, group->owner->name, "standby",
				  "the standby does not have what %s writes to %s, and does not "
				  "take over while there are files. It covers only volumes, and "
				  "directories next to the compose file",
				  s->name, mount->target);
	}
}

static void standby_take_limit(struct group *group, const struct jaco_service *s)
{
	const struct overlay *overlay = group->resolve->overlay;
	const struct overlay_service *entry =
		JACO_FIND(overlay->services, overlay->n_services, .name, s->name);
	int64_t *limit_ms = &group->standby.max_loss_ms;

	if (entry && entry->max_loss_ms && (!*limit_ms || entry->max_loss_ms < *limit_ms))
		*limit_ms = entry->max_loss_ms;
}

static void standby_stop_first(const struct group *group, struct jaco_service *s)
{
	struct jaco_read *read = group->resolve->read;

	if (!s->job && s->rollout.order_is_set && s->rollout.order == JACO_ORDER_START_FIRST)
		jaco_advice_add(read->findings, group->pos,
				jaco_arena_printf(read->arena, "services.%s.standby", s->name),
				NULL,
				"start-first has no effect: with a standby, the old container of a "
				"database or of an anonymous volume stops first");
	s->rollout.order = JACO_ORDER_STOP_FIRST;
}

/* The containers of a member never run on two nodes at once, and none starts without the data. */
static void standby_add_member(struct group *group, struct jaco_service *s)
{
	if (jaco_protect_has_copies(s))
		jaco_resolve_error(group->resolve, JACO_VALIDATION_FAILED, group->pos,
				   group->owner->name, "standby", "give it one replica",
				   "%s has several replicas, and each may have its own data",
				   s->name);
	else if (s->placement == JACO_PLACE_HOSTS && s->hosts.n == 1)
		jaco_resolve_error(group->resolve, JACO_VALIDATION_FAILED, group->pos,
				   group->owner->name, "standby", "add a node to its hosts",
				   "%s may run only on %s, so no node can have the standby",
				   s->name, s->hosts.items[0]);
	standby_add(group, &group->standby.services, s->name);
	if (standby_access(group, s) != JACO_ACCESS_WRITE)
		return;
	if (!s->job)
		standby_check_mounts(group, s);
	group->standby.fails_over |= !s->job && !s->failover_stay;
	standby_take_limit(group, s);
	s->failover_stay = true;
	s->shares = jaco_protect_may_share(s);
	if (!s->shares)
		standby_stop_first(group, s);
	s->standby_of = group->owner->name;
}

static void standby_resolve(struct group *group)
{
	const struct jaco_manifest *manifest = group->resolve->manifest;
	struct jaco_standby *standby = &group->standby;

	jaco_pieces_add_names(&standby->data, group->owner, group->resolve->read->arena);
	/* Without other data, standby: true can only ask for a copy of a file server's volume. */
	if (standby_access(group, group->owner) != JACO_ACCESS_WRITE)
		for (size_t i = 0; i < group->owner->n_mounts; i++)
			standby_add(group, &standby->data,
				    jaco_pieces_name(&group->owner->mounts[i]));
	if (standby_access(group, group->owner) != JACO_ACCESS_WRITE || group->owner->job) {
		jaco_resolve_error(group->resolve, JACO_VALIDATION_FAILED, group->pos,
				   group->owner->name, "standby",
				   "mount a named volume, or a directory next to the compose file",
				   JACO_STANDBY_NO_DATA);
		return;
	}
	if (group->is_copied || !(standby_choose_postgres(group) || standby_choose_tail(group)))
		jaco_pieces_join(&standby->data, manifest, JACO_STANDBY_DATA_MAX,
				 standby_joins_namespaces(group), group->resolve->read->arena);
	if (standby->data.n > JACO_STANDBY_DATA_MAX) {
		jaco_resolve_error(group->resolve, JACO_LIMIT_EXCEEDED, group->pos,
				   group->owner->name, "standby", NULL,
				   "a standby covers at most %d volumes and directories",
				   JACO_STANDBY_DATA_MAX);
		return;
	}
	standby_put_volumes_first(group);
	for (size_t i = 0; i < manifest->n_services; i++)
		if (standby_access(group, &manifest->services[i]))
			standby_add_member(group, &manifest->services[i]);
	group->owner->standby =
		jaco_arena_memdup(group->resolve->read->arena, standby, sizeof(*standby));
}

/* With protect, the standby may come later. */
static void standby_check_limits(struct resolve *resolve)
{
	for (size_t i = 0; !resolve->overlay->is_protected && i < resolve->overlay->n_services;
	     i++) {
		const struct overlay_service *entry = &resolve->overlay->services[i];
		const struct jaco_service *s =
			entry->max_loss_ms
				? JACO_FIND(resolve->manifest->services,
					    resolve->manifest->n_services, .name, entry->name)
				: NULL;

		if (s && !s->standby_of && !entry->has_standby)
			jaco_resolve_warn(
				resolve, entry->pos, s->name, "max_loss",
				"it has no effect without standby: true or protect: true");
	}
}

void jaco_resolve_standbys(struct resolve *resolve)
{
	const struct jaco_manifest *manifest = resolve->manifest;

	for (size_t i = 0; i < resolve->overlay->n_services; i++) {
		const struct overlay_service *entry = &resolve->overlay->services[i];

		for (size_t k = 0; entry->has_standby && k < manifest->n_services; k++) {
			struct jaco_service *s = &manifest->services[k];

			if (jaco_str_eq(s->name, entry->name) && !s->standby_of)
				standby_resolve(&(struct group){.resolve = resolve,
								.owner = s,
								.pos = entry->pos,
								.is_copied = entry->is_copied});
		}
	}
	standby_check_limits(resolve);
}
