/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/legacy.h"

#include <string.h>

#include "daemons/raftd/data/appendix.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/gate.h"

bool legacy_is_needed(const struct jaco_view *view)
{
	return jaco_gate_find_old_node(view, JACO_FEATURE_DATA) && !jaco_view_count(view, "/data/");
}

struct wire_strs legacy_list_due(const struct api_facts *facts)
{
	struct wire_strs names = {.n = 0};

	if (!legacy_is_needed(facts->view))
		JACO_VIEW_FOREACH_RECORD(facts->view, "/volume/", wire_kept_volume, kept)
			wire_strs_add(&names, kept->deployment, facts->arena);
	return names;
}

/* Those versions ignored the record of a volume that the compose file does not declare. */
void legacy_drop_ignored(struct jaco_data *data, const struct jaco_manifest *manifest)
{
	for (size_t i = 0; manifest && i < manifest->n_volumes; i++) {
		const struct jaco_volume *used = &manifest->volumes[i];
		struct wire_data *record =
			used->is_undeclared && !used->is_kept
				? jaco_data_lookup(data, manifest->deployment, used, NULL)
				: NULL;

		if (record && !record->id && !jaco_str_eq(record->place, used->engine_name))
			record->names.n = 0;
	}
}

/* --- records --- */

static struct wire_kept_volume legacy_describe(const struct wire_data *record,
					       const struct wire_data_name *name, uint64_t revision)
{
	return (struct wire_kept_volume){.deployment = name->deployment,
					 .volume = name->volume,
					 .engine_name = record->place,
					 .node = record->node,
					 .revision = JACO_MIN(record->epoch, revision),
					 .instead = name->instead,
					 .mount = name->mount};
}

static void legacy_put_one(struct draft *txn, const char *mark, const struct wire_kept_volume *kept,
			   struct wire_strs *keys)
{
	const char *key = jaco_arena_printf(txn->arena, "/volume/%s/%s%s", kept->deployment, mark,
					    kept->volume);

	wire_strs_add(keys, key, txn->arena);
	draft_put(txn, key, &wire_kept_volume_desc, kept);
}

/* A move is recorded under the directory's name, and all else under a digest of its path. */
static void legacy_put_directory(struct draft *txn, struct wire_kept_volume kept,
				 struct wire_strs *keys)
{
	char digest[JACO_SHA256_TEXT_BYTES];

	if (kept.volume && kept.revision) {
		legacy_put_one(txn, JACO_DIRECTORY_MARK, &kept, keys);
		kept.revision = 0;
	}
	jaco_sha256_text(kept.engine_name, strlen(kept.engine_name), digest);
	kept.volume = jaco_arena_printf(txn->arena, JACO_DIRECTORY_MARK JACO_DIRECTORY_MARK "%.16s",
					digest);
	legacy_put_one(txn, "", &kept, keys);
}

void legacy_put(struct draft *txn, const struct api_facts *facts,
		const struct wire_deployment *deployment, const struct jaco_data *data)
{
	const char *prefix = jaco_arena_printf(txn->arena, "/volume/%s/", deployment->name);
	const struct jaco_view_entry *entry;
	struct wire_strs keys = {.n = 0};

	for (size_t i = 0; i < data->n; i++)
		for (size_t k = 0; k < data->v[i].names.n; k++) {
			struct wire_kept_volume kept = legacy_describe(
				&data->v[i], &data->v[i].names.v[k], deployment->revision);

			if (!jaco_str_eq(kept.deployment, deployment->name))
				continue;
			if (*kept.engine_name == '/')
				legacy_put_directory(txn, kept, &keys);
			else
				legacy_put_one(txn, "", &kept, &keys);
		}
	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		if (wire_strs_has(&keys, entry->key))
			continue;
		draft_compare(txn, entry->key, entry->revision);
		draft_delete(txn, entry->key);
	}
}

/* --- revisions --- */

static void legacy_name_copies(struct wire_revision *revision, const struct jaco_manifest *manifest,
			       struct jaco_arena *arena)
{
	revision->compose = appendix_strip_volumes(revision->compose, arena);
	revision->volumes = appendix_list_volumes(manifest, arena);
}

/* A directory keeps its path, and so its services keep their spec.  A hash that @next lists cannot
 * be computed from the files, and one that a rollback has restored may be the computed one. */
static void legacy_replace(struct wire_service *service, const struct jaco_service *before,
			   const struct jaco_service *after, struct wire_revision *next,
			   struct jaco_arena *arena)
{
	if (jaco_str_eq(before->spec_hash, after->spec_hash)) {
		service->restart_nonce += !service->job;
	} else if (wire_dict_get(&next->specs, service->name) ||
		   jaco_str_eq(service->spec_hash, after->spec_hash)) {
		service->spec_hash = deploy_derive_hash(service->spec_hash, next->number, arena);
		deploy_list_hash(after, service, &next->specs, arena);
	} else {
		service->spec_hash = after->spec_hash;
	}
}

int legacy_revise(struct draft *txn, const struct api_facts *facts,
		  struct wire_deployment *deployment, const struct jaco_manifest *manifest,
		  const struct wire_strs *users, const char *who, const char *why,
		  struct jaco_err *err)
{
	const struct jaco_manifest *after;
	struct wire_revision next;

	if (deploy_read_revision(facts, deployment->name, deployment->revision, &next, err) < 0)
		return jaco_err_pass(err);
	legacy_name_copies(&next, manifest, txn->arena);
	after = deploy_manifest(&next, txn->arena, err);
	if (!after)
		return jaco_err_pass(err);
	/* Such a schedd would take an inherited rollback target for the way back from the
	 * switch. */
	if (jaco_gate_find_old_node(facts->view, JACO_FEATURE_VOLUMES)) {
		appendix_move_volumes(&next, txn->arena);
		deployment->previous = deployment->revision;
	}
	for (size_t i = 0; i < users->n; i++)
		legacy_replace(deploy_service(deployment, users->v[i]),
			       jaco_manifest_service(manifest, users->v[i]),
			       jaco_manifest_service(after, users->v[i]), &next, txn->arena);
	deploy_continue(txn, facts, deployment, next, who, why);
	return 0;
}

/* --- commands --- */

static void legacy_set_value(struct wire_entry *entry, const struct jaco_desc *desc,
			     const void *record, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

	if (jaco_pack(&packed, desc, record, NULL) >= 0)
		JACO_SET(entry, entry, value,
			 ((struct wire_bin){jaco_arena_memdup(arena, packed.data, packed.n),
					    packed.n}));
}

/* A remote command may be too old for revision.volumes. */
static void legacy_answer_revision(const struct jaco_view *view, struct wire_entry *entry,
				   bool is_remote, struct jaco_arena *arena)
{
	const struct jaco_manifest *manifest = NULL;
	const struct wire_deployment *deployment;
	struct wire_revision revision;

	if (jaco_unpack(&wire_revision_desc, entry->value.data, entry->value.n, arena, &revision,
			NULL) < 0)
		return;
	deployment = jaco_keys_find_deployment(view, revision.deployment);
	if (deployment && deployment->epoch && deployment->revision == revision.number)
		manifest = deploy_manifest(&revision, arena, &JACO_ERR_INIT);
	if (manifest) {
		deploy_resolve(view, deployment, manifest, arena);
		legacy_name_copies(&revision, manifest, arena);
	} else if (!is_remote || revision.volumes.n == 0) {
		return;
	}
	if (is_remote)
		appendix_move_volumes(&revision, arena);
	legacy_set_value(entry, &wire_revision_desc, &revision, arena);
}

static void legacy_answer_volume(const struct jaco_view *view, struct wire_entry *entry,
				 struct jaco_arena *arena)
{
	char key[JACO_KEY_MAX + 1];

	JACO_VIEW_FOREACH_RECORD(view, "/data/", wire_data, record)
		for (size_t i = 0; *record->place != '/' && i < record->names.n; i++) {
			struct wire_kept_volume kept =
				legacy_describe(record, &record->names.v[i], 0);

			(void)jaco_str_format(key, sizeof(key), "/volume/%s/%s", kept.deployment,
					      kept.volume);
			if (jaco_str_eq(key, entry->key))
				legacy_set_value(entry, &wire_kept_volume_desc, &kept, arena);
		}
}

bool legacy_completes(const char *key)
{
	return jaco_str_starts(key, "/revision/") || jaco_str_starts(key, "/volume/");
}

void legacy_answer(const struct jaco_view *view, struct wire_entry *entry, bool is_remote,
		   struct jaco_arena *arena)
{
	if (entry->value.data && jaco_str_starts(entry->key, "/revision/"))
		legacy_answer_revision(view, entry, is_remote, arena);
	else if (!entry->value.data && jaco_str_starts(entry->key, "/volume/"))
		legacy_answer_volume(view, entry, arena);
}
