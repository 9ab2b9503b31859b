/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_outside.c - reports the files that containers write outside their volumes, and those
 * that nodes have kept from removed containers. */
#include <inttypes.h>
#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/kept_files.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/wire/records.h"

#define NAMED_MAX 3

static const char *outside_join(const struct wire_strs *names, struct jaco_arena *arena)
{
	const char *text = "";

	for (size_t i = 0; i < names->n && i <= NAMED_MAX; i++)
		text = jaco_arena_printf(arena, "%s%s%s", text, i ? ", " : "",
					 i < NAMED_MAX ? names->v[i] : "...");
	return text;
}

static void outside_add_name(struct wire_strs *names, const char *name, struct jaco_arena *arena)
{
	if (!wire_strs_has(names, name))
		wire_strs_add(names, name, arena);
}

/* A volume that exists would not get the files. */
static const char *outside_name_volume(const struct wire_deployment *record, const char *service,
				       const char *path, struct wire_strs *taken,
				       struct jaco_arena *arena)
{
	const char *base = jaco_arena_printf(arena, "%.24s-%.24s", service, jaco_path_name(path));
	const char *name = base;

	for (unsigned i = 2; wire_strs_has(taken, name) ||
			     JACO_FIND(record->pieces.v, record->pieces.n, .name, name);
	     i++)
		name = jaco_arena_printf(arena, "%s%u", base, i);
	wire_strs_add(taken, name, arena);
	return name;
}

static void outside_add_directory(struct jaco_conditions *list,
				  const struct wire_deployment *record, const char *service,
				  const struct wire_outside_directory *one, struct wire_strs *taken)
{
	struct jaco_arena *arena = list->arena;
	const char *volume = outside_name_volume(record, service, one->path, taken, arena);
	struct jaco_conditions_item *item = jaco_conditions_item_add(
		list, JACO_CONDITIONS_FILES_OUTSIDE, NULL,
		jaco_arena_printf(arena, "%s/%s", record->name, service),
		jaco_arena_printf(arena, "%s has %" PRIu64 " files", one->path, one->files), 0);

	item->deployment = record->name;
	item->key = jaco_arena_printf(arena, "%s in %s", item->key, one->path);
	item->remedy = jaco_conditions_item_remedy(
		list,
		"in the compose file, add \"- {volume}:{path}\" to the volumes of {service}, and "
		"\"{volume}:\" to the top-level volumes; `jaco apply` then {effect}",
		JACO_VALUES("volume", volume, "path", one->path, "service", service, "effect",
			    jaco_records_service(record, service)->replicas == 1
				    ? "takes the files along"
				    : "takes along the files of one replica on each node"));
}

static void outside_check_service(struct jaco_conditions *list,
				  const struct wire_deployment *record, const char *service,
				  struct wire_strs *taken)
{
	const char *prefix = jaco_keys_replica(
		list->arena, jaco_arena_printf(list->arena, "%s/%s/", record->name, service));
	struct wire_strs named = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_replica, replica) {
		const struct wire_replica_gen *gen =
			replica->generations.n ? &replica->generations.v[replica->generations.n - 1]
					       : NULL;
		const struct wire_obs_replica *seen =
			gen ? jaco_keys_find_obs_replica(list->view,
							 jaco_arena_printf(list->arena, "%s@%s",
									   replica->id, gen->host))
			    : NULL;
		const struct wire_obs_gen *last =
			seen && seen->generations.n ? &seen->generations.v[seen->generations.n - 1]
						    : NULL;

		for (size_t i = 0; last && i < last->outside.n && named.n < NAMED_MAX; i++) {
			if (wire_strs_has(&named, last->outside.v[i].path))
				continue;
			wire_strs_add(&named, last->outside.v[i].path, list->arena);
			outside_add_directory(list, record, service, &last->outside.v[i], taken);
		}
	}
}

const char *jaco_conditions_outside_describe(const struct jaco_kept_files *all, const char *service,
					     struct jaco_arena *arena)
{
	struct wire_strs nodes = {.n = 0}, paths = {.n = 0};
	uint64_t files = 0, dropped = 0, first = 0;
	const char *problem = NULL, *container = NULL, *text;
	char until[JACO_RFC3339_BYTES];

	for (size_t i = 0; i < all->n; i++) {
		const struct wire_kept_files *one = all->v[i].record;

		if (!jaco_str_eq(one->service, service))
			continue;
		first = first ? first : one->id;
		files += one->files;
		container = one->container ? one->container : container;
		dropped += one->dropped;
		problem = one->problem ? one->problem : problem;
		outside_add_name(&nodes, all->v[i].node, arena);
		for (size_t k = 0; k < one->directories.n; k++)
			outside_add_name(&paths, one->directories.v[k].path, arena);
	}
	jaco_rfc3339_render(until, (int64_t)(first + JACO_KEPT_FILES_MS));
	text = container ? "them"
			 : jaco_arena_printf(arena, "%" PRIu64 " file%s%s%s", files,
					     files == 1 ? "" : "s", paths.n ? " from " : "",
					     outside_join(&paths, arena));
	text = jaco_arena_printf(arena, "%s keep%s %s until %.10s", outside_join(&nodes, arena),
				 nodes.n == 1 ? "s" : "", text, until);
	if (container)
		text = jaco_arena_printf(arena, "%s, in the stopped container %s", text, container);
	if (dropped)
		text = jaco_arena_printf(arena, "%s, and had no room for %" PRIu64 " more", text,
					 dropped);
	return problem ? jaco_arena_printf(arena, "%s; others may be lost (%s)", text, problem)
		       : text;
}

/* One note for each service.  The id of its latest archive stands for the earlier ones too. */
static void outside_check_kept(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct jaco_arena *arena = list->arena;
	struct jaco_kept_files all = jaco_kept_files_list(list->view, record, NULL, arena);
	struct wire_strs services = {.n = 0};

	for (size_t i = all.n; i-- > 0;) {
		const struct wire_kept_files *last = all.v[i].record;
		const char *name = jaco_arena_printf(arena, "%s/%s", record->name, last->service);
		struct jaco_conditions_item *item;

		if (wire_strs_has(&services, last->service))
			continue;
		wire_strs_add(&services, last->service, arena);
		item = jaco_conditions_item_add(
			list, JACO_CONDITIONS_FILES_KEPT, NULL, name,
			jaco_conditions_outside_describe(&all, last->service, arena), last->id);
		item->deployment = record->name;
		item->remedy = jaco_conditions_item_remedy(
			list, "save them with `jaco loss export {name} --id {id} --output {file}`",
			JACO_VALUES("name", name, "id",
				    jaco_arena_printf(arena, "%" PRIu64, last->id), "file",
				    jaco_arena_printf(arena, "%s-%s-files.tar", record->name,
						      last->service)));
	}
}

void jaco_conditions_outside_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct wire_strs taken = {.n = 0};

	if (record->deleting)
		return;
	list->deployment = record->name;
	for (size_t i = 0; record->protect && i < record->services.n; i++)
		outside_check_service(list, record, record->services.v[i].name, &taken);
	outside_check_kept(list, record);
}
