/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_anonymous.c - declares and mounts the anonymous volumes that jaco import took over or the
 * cluster protects, so that everything else treats them as named volumes. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/name.h"

static struct jaco_service *anonymous_find_service(const struct compose_doc *doc, const char *name)
{
	for (size_t i = 0; i < doc->n_services; i++)
		if (jaco_str_eq(doc->services[i]->s.name, name))
			return &doc->services[i]->s;
	return NULL;
}

/* The mount for @target; NULL if the file has put something else there since the import. */
static struct jaco_mount *anonymous_take_mount(struct jaco_arena *arena, struct jaco_service *s,
					       const char *target)
{
	struct jaco_mount *found = NULL;

	if (JACO_FIND(s->tmpfs, s->n_tmpfs, .target, target))
		return NULL;
	for (size_t i = 0; i < s->n_mounts; i++) {
		if (!jaco_str_eq(s->mounts[i].target, target))
			continue;
		if (s->mounts[i].type != JACO_MOUNT_VOLUME || s->mounts[i].source)
			return NULL;
		found = &s->mounts[i];
	}
	if (found)
		return found;
	found = jaco_arena_alloc_n(arena, s->n_mounts + 1, sizeof(*found));
	for (size_t i = 0; i < s->n_mounts; i++)
		found[i] = s->mounts[i];
	s->mounts = found;
	found += s->n_mounts++;
	*found = (struct jaco_mount){.type = JACO_MOUNT_VOLUME, .target = target, .pos = s->pos};
	return found;
}

static struct jaco_volume *anonymous_declare(struct jaco_read *read, struct compose_doc *doc,
					     const struct jaco_yaml_entry *entry)
{
	char name[JACO_ENGINE_NAME_BYTES];

	for (size_t i = 0; i < doc->n_volumes; i++)
		if (jaco_str_eq(doc->volumes[i].name, entry->key))
			return &doc->volumes[i];
	if (!doc->volumes)
		doc->volumes =
			jaco_arena_alloc_n(read->arena, COMPOSE_VOLUMES_MAX, sizeof(*doc->volumes));
	(void)jaco_engine_name_render(name, read->deployment, entry->key);
	doc->volumes[doc->n_volumes] =
		(struct jaco_volume){.name = entry->key,
				     .engine_name = jaco_arena_strdup(read->arena, name),
				     .pos = entry->pos};
	return &doc->volumes[doc->n_volumes++];
}

static void anonymous_read_entry(struct jaco_read *read, struct compose_doc *doc,
				 const struct jaco_yaml_entry *entry)
{
	const char *at = NULL, *colon;
	struct jaco_service *service;
	struct jaco_mount *mount;
	char if_written[JACO_NAME_MAX + 1];
	size_t n_written;

	if (!jaco_read_text(read, entry->value, &at))
		return;
	colon = at ? strchr(at, ':') : NULL;
	if (!colon || colon[1] != '/' || jaco_name_check_volume(entry->key, NULL) < 0 ||
	    doc->n_volumes >= COMPOSE_VOLUMES_MAX) {
		jaco_read_error(read, entry->pos, NULL, "cannot mount the imported volume %.63s",
				entry->key);
		return;
	}
	service = anonymous_find_service(doc,
					 jaco_arena_strndup(read->arena, at, (size_t)(colon - at)));
	n_written = service ? service->n_mounts : 0;
	mount = service ? anonymous_take_mount(read->arena, service,
					       jaco_compose_clean_path(read->arena, colon + 1))
			: NULL;
	if (!mount)
		return;
	mount->source = entry->key;
	mount->is_covered = jaco_covered_name_is(entry->key);
	jaco_covered_name_render(if_written, service->name, mount->target, true);
	mount->is_withdrawn = service->n_mounts > n_written && jaco_str_eq(if_written, entry->key);
	anonymous_declare(read, doc, entry)->anonymous_at = at;
}

void jaco_compose_fill_anonymous(struct jaco_read *read, const struct jaco_yaml_node *node,
				 void *out)
{
	struct compose_doc *doc = out;

	if (!jaco_read_is_map(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_VOLUMES_MAX, "volumes"))
		return;
	for (size_t i = 0; i < node->n; i++)
		anonymous_read_entry(read, doc, &node->entries[i]);
	JACO_SORT(doc->volumes, doc->n_volumes, name);
}
