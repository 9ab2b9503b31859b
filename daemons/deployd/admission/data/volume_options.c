/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/volume_options.h"

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"

#define NAMED_MAX 4

/* Add the keys of @a that @b lacks, or has with another value. */
static void volume_options_compare(struct jaco_arena *arena, const char *section,
				   const struct jaco_pairs *a, const struct jaco_pairs *b,
				   struct jaco_strings *keys)
{
	for (size_t i = 0; i < a->n && keys->n <= NAMED_MAX; i++) {
		const char *key = a->items[i].key;

		if (jaco_str_eq(a->items[i].value, jaco_pairs_get(b, key)))
			continue;
		key = jaco_arena_printf(arena, "%s.%.40s", section, key);
		if (!jaco_strings_has(keys, key))
			jaco_strings_add(arena, keys, key);
	}
}

/* "driver_opts.o, labels.tier", or "".  The values may be passwords. */
static const char *volume_options_list(struct jaco_arena *arena, const struct jaco_volume *before,
				       const struct jaco_volume *now)
{
	struct jaco_strings keys = {.n = 0};
	const char *text = "";

	volume_options_compare(arena, "driver_opts", &now->driver_opts, &before->driver_opts,
			       &keys);
	volume_options_compare(arena, "driver_opts", &before->driver_opts, &now->driver_opts,
			       &keys);
	volume_options_compare(arena, "labels", &now->labels, &before->labels, &keys);
	volume_options_compare(arena, "labels", &before->labels, &now->labels, &keys);
	for (size_t i = 0; i < keys.n; i++)
		text = jaco_arena_printf(arena, "%s%s%s", text, i ? ", " : "",
					 i < NAMED_MAX ? keys.items[i] : "...");
	return text;
}

/* A share or a bound directory has its files outside of the volume. */
static const char *volume_options_advise(const struct jaco_volume *before,
					 const struct jaco_volume *now)
{
	if (jaco_mounts_find_server(before) && jaco_mounts_find_server(now))
		return "to use the new options, rename the volume; its server keeps the files";
	if (jaco_mounts_find_bound(now) &&
	    jaco_str_eq(jaco_mounts_find_bound(before), jaco_mounts_find_bound(now)))
		return "to use the new options, rename the volume; its directory keeps the files";
	return "to move its data, add a new volume and copy the files to it";
}

void volume_options_warn(struct apply *apply)
{
	const struct jaco_manifest *old = apply->old_manifest;

	for (size_t i = 0; old && i < apply->manifest->n_volumes; i++) {
		const struct jaco_volume *now = &apply->manifest->volumes[i];
		const struct jaco_volume *before =
			JACO_FIND(old->volumes, old->n_volumes, .engine_name, now->engine_name);
		const char *keys;

		if (!before || now->is_external || before->is_external ||
		    !jaco_pieces_access_by_any(old, now->engine_name))
			continue;
		keys = volume_options_list(apply->arena, before, now);
		if (*keys)
			jaco_advice_add(&apply->findings, now->pos, "volumes",
					volume_options_advise(before, now),
					jaco_arena_printf(apply->arena,
							  "where volume %s already exists, it "
							  "ignores the change of %s",
							  now->name, keys));
	}
}
