/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/data/protect.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/standby_kind.h"

/* A script or a configuration file may start a replica set, which no dump restores. */
static bool protect_may_be_replica_set(const struct jaco_service *service)
{
	const struct jaco_argv *command = &service->command;
	bool is_hidden =
		service->entrypoint.n > 0 || (command->n > 0 && *command->items[0] != '-' &&
					      !jaco_str_eq(command->items[0], "mongod"));

	for (size_t i = 0; i < command->n; i++)
		is_hidden |= jaco_str_eq(command->items[i], "-f") ||
			     jaco_str_starts(command->items[i], "--config");
	return is_hidden;
}

bool jaco_protect_is_cache(const struct jaco_service *service, bool by_default)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	const struct jaco_argv *command = &service->command;
	bool is_cache = by_default;

	for (size_t i = 1; i < command->n; i++) {
		const char *option = command->items[i - 1], *value = command->items[i];

		if (strchr(value, '/') || strchr(value, ' ') || jaco_str_ends(value, ".conf") ||
		    (jaco_str_eq(option, "--appendonly") && !jaco_str_eq(value, "no")))
			return false; /* also for settings in a file or in a script */
		if (jaco_str_eq(option, "--save"))
			is_cache = !*value;
	}
	return is_cache && recipe && recipe->is_offline;
}

/* They run as root, and often make more databases, accounts or routines. */
bool jaco_protect_has_init_scripts(const struct jaco_service *service)
{
	static const char directory[] = "/docker-entrypoint-initdb.d";
	bool has = false;

	for (size_t i = 0; i < service->n_mounts; i++)
		has |= jaco_path_is_below(service->mounts[i].target, directory);
	for (size_t i = 0; i < service->n_files; i++)
		has |= jaco_path_is_below(service->files[i].target, directory);
	return has;
}

/* Why the database of @service gets no dump, or NULL. */
static const char *protect_find_no_dump(const struct jaco_manifest *manifest,
					const struct jaco_service *service,
					const struct jaco_recipe *recipe)
{
	const char *remedy;

	if (!recipe->script || jaco_recipe_is_embedded(service, recipe))
		return "JACO has no dump for this database";
	if (recipe->find_obstacle && recipe->find_obstacle(service, &remedy))
		return recipe->find_obstacle(service, &remedy);
	if (jaco_recipe_uses_own_login(recipe, service) && jaco_protect_has_init_scripts(service))
		return "it has init scripts, and its root password is not available";
	if (jaco_recipe_uses_own_login(recipe, service) && !jaco_mounts_find_only_data(service))
		return "its root password is not available";
	if (jaco_str_eq(recipe->type, "mongo") && protect_may_be_replica_set(service))
		return "it may be a replica set, which cannot be restored from a dump";
	if (service->replicas > 1 || service->per_host || service->placement == JACO_PLACE_GLOBAL)
		return "it has several replicas";
	return jaco_mounts_check(manifest, service, NULL) < 0
		       ? "a dump could not be restored into its volume"
		       : NULL;
}

/* The name of an image or a volume proves nothing: postgres may only write dumps to /backups. */
enum jaco_protect_way jaco_protect_choose(const struct jaco_manifest *manifest,
					  const struct jaco_service *service,
					  const struct jaco_mount *mount, const char **out_why)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	const struct jaco_volume *volume = mount->type == JACO_MOUNT_VOLUME && mount->source
						   ? jaco_manifest_volume(manifest, mount->source)
						   : NULL;

	if (mount->read_only || service->backup ||
	    !(jaco_pieces_name(mount) || jaco_protect_is_path(service, mount)))
		return JACO_PROTECT_NONE;
	*out_why = "it is mounted where logs or sockets belong";
	if (jaco_mounts_is_scratch(mount->target))
		return JACO_PROTECT_SCRATCH;
	*out_why = "it is only in memory";
	if ((volume && jaco_str_eq(jaco_pairs_get(&volume->driver_opts, "type"), "tmpfs")) ||
	    jaco_protect_is_cache(service, false))
		return JACO_PROTECT_SCRATCH;
	if (!recipe || recipe->is_sqlite || service->job || service->is_one_shot ||
	    (recipe->script && !jaco_recipe_is_data_directory(service, mount)))
		return JACO_PROTECT_FILES;
	*out_why = mount->directory && !jaco_str_eq(mount->source, mount->directory->path)
			   ? "its data is inside another directory"
			   : protect_find_no_dump(manifest, service, recipe);
	return *out_why ? JACO_PROTECT_STOPPED : JACO_PROTECT_DUMP;
}

bool jaco_protect_is_of_host(const char *path)
{
	static const char *const trees[] = {"/var/lib/containerd", "/var/lib/containers",
					    "/var/lib/docker", "/var/lib/jaco"};
	static const char *const tops[] = {"/home", "/media", "/mnt", "/opt",
					   "/root", "/srv",   "/usr"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(trees); i++)
		if (jaco_path_is_below(path, trees[i]) || jaco_path_is_below(trees[i], path))
			return true;
	return jaco_pieces_is_system(path) || jaco_str_is_in(path, tops, JACO_ARRAY_SIZE(tops)) ||
	       (jaco_str_starts(path, "/home/") && !strchr(path + strlen("/home/"), '/'));
}

bool jaco_protect_is_uncovered(const struct jaco_mount *mount)
{
	const char *path = mount->type == JACO_MOUNT_BIND ? mount->source : NULL;

	if (!path || mount->read_only || mount->directory || jaco_mounts_is_scratch(mount->target))
		return false;
	return !jaco_pieces_is_system(path) ||
	       (jaco_str_starts(path, "/etc/") && !jaco_mounts_is_time_zone(path));
}

static bool protect_is_of_service(const struct jaco_service *service,
				  const struct jaco_mount *mount)
{
	return jaco_protect_is_uncovered(mount) && !service->job &&
	       !jaco_protect_is_of_host(mount->source) && !strchr(mount->source, ':');
}

bool jaco_protect_is_file(const struct jaco_service *service, const struct jaco_mount *mount)
{
	return protect_is_of_service(service, mount) &&
	       jaco_mounts_is_named_like_file(mount->source) &&
	       jaco_mounts_is_named_like_file(mount->target);
}

bool jaco_protect_is_path(const struct jaco_service *service, const struct jaco_mount *mount)
{
	return protect_is_of_service(service, mount) && !jaco_protect_is_file(service, mount);
}

/* The lock files of databases do not always work between containers. */
bool jaco_protect_is_exclusive(const struct jaco_service *s)
{
	const struct jaco_recipe *recipe = s->is_stateful ? jaco_recipe_find(s) : NULL;

	return recipe && !recipe->is_sqlite;
}

bool jaco_protect_may_share(const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_mounts; i++)
		if (s->mounts[i].is_covered && !s->mounts[i].is_withdrawn)
			return false;
	return s->is_stateful && !s->is_single && !s->job && !jaco_protect_is_exclusive(s);
}

bool jaco_protect_has_copies(const struct jaco_service *s)
{
	if (s->placement == JACO_PLACE_GLOBAL || s->per_host > 1 || (s->per_host && s->hosts.n > 1))
		return true;
	return s->replicas > 1 && (s->placement_is_set || !jaco_protect_may_share(s));
}

const char *jaco_protect_find_obstacle(const struct jaco_service *s, struct jaco_arena *arena)
{
	if (jaco_protect_has_copies(s))
		return jaco_arena_printf(arena, "%s has several replicas", s->name);
	if (s->placement == JACO_PLACE_HOSTS && s->hosts.n == 1)
		return jaco_arena_printf(arena, "%s may run only on %s", s->name,
					 s->hosts.items[0]);
	for (size_t i = 0; i < s->n_constraints; i++)
		if (s->constraints[i].subject == JACO_CONSTRAINT_HOSTNAME &&
		    !s->constraints[i].is_negated)
			return jaco_arena_printf(arena, "%s may run only on %s", s->name,
						 s->constraints[i].value);
	return NULL;
}

const char *jaco_protect_find_local(const struct jaco_service *service)
{
	if (service->job)
		return NULL;
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].type == JACO_MOUNT_BIND &&
		    (jaco_str_ends(service->mounts[i].source, "/docker.sock") ||
		     jaco_str_ends(service->mounts[i].source, "/podman.sock")))
			return "the engine's socket of its node";
	if (service->network_mode == JACO_NETMODE_HOST)
		return "the network of its node";
	for (size_t i = 0; i < service->n_attachments; i++)
		if (service->attachments[i].address)
			return "a fixed address";
	return NULL;
}

bool jaco_protect_is_single(const struct jaco_service *s)
{
	return s->placement != JACO_PLACE_GLOBAL && s->replicas <= 1 && !s->per_host;
}

/* protect: itself gives failover: reschedule to a service that seems to write only to a socket.
 * A second volume would turn PostgreSQL's replication into a copy, which the user must choose. */
bool jaco_protect_covers(const struct jaco_manifest *manifest, const struct jaco_service *s)
{
	bool is_replicated = s->standby && !JACO_STANDBY_COPIES_FILES(s->standby);
	bool is_disposable = s->failover_is_set && !s->failover_stay &&
			     (!s->is_stateful || jaco_protect_is_cache(s, true));

	if (!jaco_protect_is_single(s) || is_replicated || s->job || manifest->preview_of)
		return false;
	for (size_t i = 0; s->n_mounts > 0 && !is_disposable && i < manifest->n_services; i++)
		if (manifest->services[i].standby &&
		    jaco_strings_has(&manifest->services[i].standby->services, s->name))
			return true;
	return manifest->is_protected && !is_disposable;
}

const char *jaco_protect_trim(struct jaco_arena *arena, const char *item)
{
	size_t n = strlen(item);

	while (n > 1 && item[n - 1] == '/')
		n--;
	return jaco_arena_strndup(arena, item, n);
}

bool jaco_protect_is_excluded(const struct jaco_manifest *manifest, const struct jaco_mount *mount)
{
	const struct jaco_strings *list = &manifest->protect_exclude;
	const struct jaco_directory *directory = mount->directory;

	return jaco_strings_has(list, mount->source) ||
	       (directory && (jaco_strings_has(list, directory->name) ||
			      jaco_strings_has(list, directory->source) ||
			      jaco_strings_has(list, directory->path)));
}

bool jaco_protect_was_shared(const struct jaco_manifest *manifest, const char *path)
{
	return jaco_str_eq(jaco_pairs_get(&manifest->protect_notes, path), JACO_PROTECT_SHARED);
}
