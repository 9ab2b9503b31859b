/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/rollback_keep.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/variables.h"

/* Copy the entry @name of @section.  Without @replaces, only if the target lacks it. */
static void rollback_keep_entry(struct apply *apply, const char *section, const char *name,
				bool replaces)
{
	struct jaco_yaml_node *root = apply->files.compose_tree;
	struct jaco_yaml_node *map = jaco_yaml_get(root, section);
	const struct jaco_yaml_node *now =
		name ? jaco_yaml_get(jaco_yaml_get(apply->old_files.compose_tree, section), name)
		     : NULL;

	if (!now || (!replaces && jaco_yaml_get(map, name)))
		return;
	if (!map || map->kind != JACO_YAML_MAP) {
		map = jaco_yaml_new(apply->arena, JACO_YAML_MAP, root->pos);
		jaco_yaml_set(apply->arena, root, section, root->pos, map);
	}
	jaco_yaml_set(apply->arena, map, name, map->pos, jaco_yaml_copy(apply->arena, now));
	wire_strs_add(&apply->rollback.paths,
		      jaco_arena_printf(apply->arena, "\n%s\n%s", section, name), apply->arena);
	apply->files.is_edited = true;
}

const char *rollback_keep_scalar(struct apply *apply, const char *path)
{
	struct jaco_arena *arena = apply->arena;
	const char *section = jaco_variables_get_part(path, 0, arena);
	const char *name = jaco_variables_get_part(path, 1, arena);
	const char *key = jaco_variables_get_part(path, 2, arena);
	struct jaco_scalars now, then;
	struct jaco_yaml_node *node;

	if (!jaco_str_eq(section, "services")) {
		rollback_keep_entry(apply, section, name, true);
		return name;
	}
	now = jaco_variables_list_scalars(apply->old_files.compose_tree, arena);
	then = jaco_variables_list_scalars(apply->files.compose_tree, arena);
	node = jaco_variables_find_scalar(&then, path);
	if (node)
		*node = *jaco_variables_find_scalar(&now, path);
	wire_strs_add(&apply->rollback.paths, path, arena);
	apply->files.is_edited = true;
	return jaco_str_eq(key, "environment")
		       ? jaco_variables_get_part(path, 3, arena)
		       : jaco_arena_printf(arena, "the %s of %s", key, name);
}

/* The rollback removes the services that only the revision in force has. */
static void rollback_keep_drop_dependencies(struct apply *apply, const char *name)
{
	const struct jaco_yaml_node *services =
		jaco_yaml_get(apply->files.compose_tree, "services");
	struct jaco_yaml_node *all = jaco_yaml_get(jaco_yaml_get(services, name), "depends_on");
	size_t n = 0;

	for (size_t i = 0; all && i < all->n; i++) {
		const struct jaco_yaml_entry *one = &all->entries[i];

		if (jaco_yaml_get(services, one->key ? one->key : one->value->text))
			all->entries[n++] = *one;
	}
	if (all)
		all->n = n;
}

/* Its configuration may be for the new version.  Secrets follow the rule for passwords. */
void rollback_keep_service(struct apply *apply, const struct jaco_service *service)
{
	rollback_keep_entry(apply, "services", service->name, true);
	rollback_keep_drop_dependencies(apply, service->name);
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].type == JACO_MOUNT_VOLUME)
			rollback_keep_entry(apply, "volumes", service->mounts[i].source, false);
	for (size_t i = 0; i < service->n_attachments; i++)
		rollback_keep_entry(apply, "networks", service->attachments[i].network, false);
	for (size_t i = 0; i < service->n_files; i++)
		rollback_keep_entry(apply, service->files[i].is_secret ? "secrets" : "configs",
				    service->files[i].name, !service->files[i].is_secret);
}
