/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/directory.h"

#include <string.h>

#include "daemons/raftd/store/read.h"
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

int directory_find_node(struct raftd *raftd, struct jaco_arena *arena, const char *deployment,
			const char *service, const char **out, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/%s/", deployment, service);
	struct store *store = &raftd->node.store;
	struct wire_counter counter;
	int rc;

	RAFTD_FOREACH(raftd, prefix, wire_replica, replica, arena, rc, err)
		if (replica.generations.n > 0) {
			*out = replica.generations.v[replica.generations.n - 1].host;
			return 0;
		}
	if (rc == 0)
		rc = store_get(store,
			       jaco_arena_printf(arena, "/counter/%s/%s", deployment, service),
			       &wire_counter_desc, arena, &counter, NULL, err);
	*out = rc > 0 ? counter.home : NULL;
	return rc;
}

/* The key derives from the path, since a later revision may give the directory another name. */
static int directory_put(struct draft *txn, const char *deployment, const char *path,
			 const char *source, const char *node, bool may_replace,
			 struct jaco_err *err)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	struct wire_kept_volume kept;
	const char *name, *key;
	int rc;

	jaco_sha256_text(path, strlen(path), digest);
	name = jaco_arena_printf(txn->arena, JACO_DIRECTORY_MARK JACO_DIRECTORY_MARK "%.16s",
				 digest);
	key = jaco_arena_printf(txn->arena, "/volume/%s/%s", deployment, name);
	rc = store_get(&txn->raftd->node.store, key, &wire_kept_volume_desc, txn->arena, &kept,
		       NULL, err);
	if (rc < 0 || (rc > 0 && !may_replace))
		return rc;
	kept = (struct wire_kept_volume){.deployment = deployment,
					 .volume = name,
					 .engine_name = path,
					 .node = node,
					 .instead = source};
	draft_put(txn, key, &wire_kept_volume_desc, &kept);
	return 0;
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

static int directory_keep_all(struct draft *txn, const struct wire_deployment *old,
			      const struct jaco_manifest *deleted, struct jaco_err *err)
{
	for (size_t i = 0; !old->deleting && i < old->services.n; i++) {
		const struct wire_service *service = &old->services.v[i];

		for (size_t k = 0; k < service->directories.n; k++) {
			const char *path = service->directories.v[k], *node = NULL;

			if (directory_find_writer(old, path) != service)
				continue;
			if (directory_find_node(txn->raftd, txn->arena, old->name, service->name,
						&node, err) < 0 ||
			    (node && directory_put(txn, old->name, path,
						   directory_find_new_name(txn, deleted, path),
						   node, true, err) < 0))
				return -(int)err->code;
		}
	}
	return 0;
}

/* The names of an earlier deletion lapse: they may mean other directories by now. */
int directory_keep_deleted(struct draft *txn, const struct wire_deployment *old,
			   const struct jaco_manifest *manifest, struct jaco_err *err)
{
	const char *prefix = jaco_keys_volume(
		txn->arena,
		jaco_arena_printf(txn->arena, "%s/" JACO_DIRECTORY_MARK JACO_DIRECTORY_MARK,
				  old->name));
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_kept_volume kept;
	uint64_t stored;
	int rc;

	while ((rc = store_next(&txn->raftd->node.store, prefix, key, &wire_kept_volume_desc,
				txn->arena, &kept, &stored, err)) > 0) {
		if (!kept.instead || *kept.engine_name != '/' ||
		    directory_find_writer(old, kept.engine_name))
			continue;
		kept.instead = NULL;
		draft_replace(txn, key, stored, &wire_kept_volume_desc, &kept);
	}
	return rc < 0 ? rc : directory_keep_all(txn, old, manifest, err);
}

int directory_adopt(struct draft *txn, const struct wire_deployment *old,
		    const struct wire_deployment *now, const char *node, struct jaco_err *err)
{
	for (size_t i = 0; node && i < now->services.n; i++) {
		const struct wire_service *service = &now->services.v[i];

		for (size_t k = 0; k < service->directories.n; k++) {
			const char *path = service->directories.v[k];

			if (directory_find_writer(now, path) == service &&
			    !directory_find_writer(old, path) &&
			    directory_put(txn, now->name, path, NULL, node, false, err) < 0)
				return -(int)err->code;
		}
	}
	return 0;
}
