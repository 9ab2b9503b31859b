/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/directory.h"

#include <string.h>

#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

#define SOURCE_MAX 255 /* kept_volume.instead in state.def */

static bool directory_is_written_by(const struct wire_service *service, const char *path)
{
	return service && service->stateful && !service->job &&
	       service->placement != JACO_PLACE_GLOBAL &&
	       wire_strs_has(&service->directories, path);
}

/* The first service of @deployment that writes to @path, or NULL. */
static const struct wire_service *directory_find_writer(const struct wire_deployment *deployment,
							const char *path)
{
	for (size_t i = 0; deployment && i < deployment->services.n; i++)
		if (directory_is_written_by(&deployment->services.v[i], path))
			return &deployment->services.v[i];
	return NULL;
}

/* The key derives from the path, since a later revision may give the directory another name. */
static const char *directory_name_record(const char *path, struct jaco_arena *arena)
{
	char digest[JACO_SHA256_TEXT_BYTES];

	jaco_sha256_text(path, strlen(path), digest);
	return jaco_arena_printf(arena, JACO_DIRECTORY_MARK JACO_DIRECTORY_MARK "%.16s", digest);
}

static const char *directory_key(const char *deployment, const char *path, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/volume/%s/%s", deployment,
				 directory_name_record(path, arena));
}

static void directory_put(struct draft *txn, const char *deployment, const char *path,
			  const char *source, const char *node)
{
	struct wire_kept_volume kept = {.deployment = deployment,
					.volume = directory_name_record(path, txn->arena),
					.engine_name = path,
					.node = node,
					.instead = source};

	draft_put(txn, directory_key(deployment, path, txn->arena), &wire_kept_volume_desc, &kept);
}

/* The source of the directory at @path, if it was adopted under another name; else NULL. */
static const char *directory_find_new_name(struct draft *txn, const struct jaco_manifest *manifest,
					   const char *path)
{
	for (size_t i = 0; manifest && i < manifest->n_directories; i++) {
		const char *source = manifest->directories[i].source, *tail = source;

		while (jaco_str_starts(tail, "./") || jaco_str_starts(tail, "../"))
			tail = strchr(tail, '/') + 1;
		if (jaco_str_eq(manifest->directories[i].path, path) && tail[strspn(tail, ".")] &&
		    strlen(source) <= SOURCE_MAX &&
		    !jaco_str_ends(path, jaco_arena_printf(txn->arena, "/%s", tail)))
			return source;
	}
	return NULL;
}

static void directory_keep_all(struct draft *txn, const struct api_facts *facts,
			       const struct wire_deployment *old,
			       const struct jaco_manifest *deleted)
{
	struct jaco_copies copies = jaco_copies_read_current(facts->view, old, facts->arena);

	for (size_t i = 0; !old->deleting && i < old->services.n; i++) {
		const struct wire_service *service = &old->services.v[i];

		for (size_t k = 0; k < service->directories.n; k++) {
			const char *path = service->directories.v[k];
			const char *node = jaco_copies_find_node(&copies, service->name, path);

			if (node && directory_find_writer(old, path) == service)
				directory_put(txn, old->name, path,
					      directory_find_new_name(txn, deleted, path), node);
		}
	}
}

/* The names of an earlier deletion lapse: they may mean other directories by now. */
void directory_keep_deleted(struct draft *txn, const struct api_facts *facts,
			    const struct wire_deployment *old, const struct jaco_manifest *manifest)
{
	const char *prefix = jaco_keys_volume(
		txn->arena,
		jaco_arena_printf(txn->arena, "%s/" JACO_DIRECTORY_MARK JACO_DIRECTORY_MARK,
				  old->name));
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		struct wire_kept_volume kept = *(const struct wire_kept_volume *)entry->msg;

		if (!kept.instead || *kept.engine_name != '/' ||
		    directory_find_writer(old, kept.engine_name))
			continue;
		kept.instead = NULL;
		draft_replace(txn, entry->key, entry->revision, entry->desc, &kept);
	}
	directory_keep_all(txn, facts, old, manifest);
}

void directory_adopt(struct draft *txn, const struct api_facts *facts,
		     const struct wire_deployment *old, const struct wire_deployment *now,
		     const char *node)
{
	for (size_t i = 0; node && i < now->services.n; i++) {
		const struct wire_service *service = &now->services.v[i];

		for (size_t k = 0; k < service->directories.n; k++) {
			const char *path = service->directories.v[k];

			if (directory_find_writer(now, path) == service &&
			    !directory_find_writer(old, path) &&
			    !jaco_view_get(facts->view, directory_key(now->name, path, txn->arena)))
				directory_put(txn, now->name, path, NULL, node);
		}
	}
}
