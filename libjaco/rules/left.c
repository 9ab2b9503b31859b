/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/left.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"

/* The user's files do not have the engine name of a volume that was moved or restored, nor the name
 * that the cluster gives an anonymous one. */
bool jaco_left_read(const struct jaco_manifest *manifest, const struct wire_left_data *data,
		    struct jaco_left *out)
{
	struct jaco_use now = jaco_sources_get_data(
		manifest, jaco_manifest_service(manifest, data->service), data->target);
	const struct jaco_mount *mount = now.mount;

	if (now.kind == JACO_USE_DATA && mount->type == JACO_MOUNT_VOLUME && mount->source &&
	    jaco_manifest_volume(manifest, mount->source)->anonymous_at)
		now.name = now.place = JACO_SOURCES_ANONYMOUS;
	*out = (struct jaco_left){.data = data,
				  .deployment = manifest->deployment,
				  .now = now,
				  .is_volume = *data->place != '/',
				  .is_anonymous = jaco_str_eq(data->place, JACO_SOURCES_ANONYMOUS),
				  .path = data->target};
	if (!data->from)
		return now.kind == JACO_USE_DATA;
	out->is_orphan = data->former && out->is_anonymous;
	out->is_shifted = mount && (jaco_str_eq(data->place, jaco_pieces_place(mount)) ||
				    (out->is_volume && jaco_str_eq(data->name, mount->source)));
	if (out->is_orphan || out->is_shifted || jaco_path_is_below(data->from, data->target))
		out->path = *data->from ? data->from : "the VOLUME of its image";
	return true;
}

static const char *left_name_mount(const struct jaco_use *now, struct jaco_arena *arena)
{
	if (now->kind == JACO_USE_COPY)
		return "a copy of your directory";
	if (!now->name || jaco_str_eq(now->name, JACO_SOURCES_ANONYMOUS))
		return "a new anonymous volume";
	return jaco_arena_printf(arena, "%s%.100s",
				 now->mount->type == JACO_MOUNT_VOLUME ? "volume " : "", now->name);
}

static const char *left_describe_path(const struct jaco_left *left, const char *verb,
				      struct jaco_arena *arena)
{
	const struct wire_left_data *data = left->data;
	const char *old = left->is_anonymous
				  ? "an anonymous volume"
				  : jaco_arena_printf(arena, "%s%.100s",
						      left->is_volume ? "volume " : "", data->name);
	const char *why =
		left->is_shifted
			? jaco_arena_printf(arena, "%s moves to %.100s", old, data->target)
			: jaco_arena_printf(arena, "they are in %s on %s, and %s hides them", old,
					    data->node, left_name_mount(&left->now, arena));

	if (left->is_orphan)
		return jaco_arena_printf(arena,
					 "%s/%s %s leave its data in the anonymous volume at "
					 "%.100s on %s, and the new service %s %s not get it",
					 left->deployment, data->former, verb, left->path,
					 data->node, data->service, verb);
	return jaco_arena_printf(arena, "%s/%s %s no longer find its files in %.100s: %s",
				 left->deployment, data->service, verb, left->path, why);
}

/* The cluster has no record of an absolute path, so it may have files. */
static const char *left_describe_empty(const struct jaco_left *left, const char *verb,
				       struct jaco_arena *arena)
{
	const struct wire_left_data *data = left->data;
	const struct jaco_use *now = &left->now;
	const char *kind = *now->name == '/' ? "" : "an empty ", *name = now->name;
	const char *old =
		jaco_arena_printf(arena, "%s%.150s", left->is_volume ? "volume " : "", data->place);

	if (left->is_anonymous)
		old = jaco_arena_printf(arena, "the anonymous volume at %.150s", data->target);
	if (jaco_str_eq(now->place, JACO_SOURCES_ANONYMOUS)) {
		kind = "an empty anonymous volume at ";
		name = data->target;
	} else if (now->mount->type == JACO_MOUNT_VOLUME) {
		kind = "an empty volume ";
		name = jaco_str_eq(now->name, data->name) ? now->place : now->name;
	} else if (!jaco_str_eq(now->place, now->mount->source)) {
		name = now->mount->source;
	}
	return jaco_arena_printf(arena,
				 "%s/%s %s start with %s%.100s%s, and leave its data in %s on %s",
				 left->deployment, data->service, verb, kind, name,
				 *kind ? "" : ", which may be empty", old, data->node);
}

const char *jaco_left_describe(const struct jaco_left *left, const char *verb,
			       struct jaco_arena *arena)
{
	return left->data->from ? left_describe_path(left, verb, arena)
				: left_describe_empty(left, verb, arena);
}
