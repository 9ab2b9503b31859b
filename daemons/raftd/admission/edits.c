/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/edits.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/raftd/admission/guard.h"
#include "daemons/raftd/admission/masked.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/edits.h"
#include "libjaco/rules/gate.h"

#define RECORDS_MAX 32 /* of a deployment; those of earlier releases make room */

const char *edits_key(const char *deployment, const char *name, struct jaco_arena *arena)
{
	return jaco_keys_edit(arena, jaco_arena_printf(arena, "%s/%s", deployment, name));
}

int edits_open(const uint8_t *seal_key, const struct wire_edit *record, struct jaco_arena *arena,
	       struct wire_edit_content *out, struct jaco_err *err)
{
	return masked_open(seal_key, record->deployment, &wire_edit_content_desc, record->sealed,
			   arena, out, err);
}

static bool edits_is_mounted(const struct jaco_manifest *manifest, const char *name)
{
	char own[JACO_EDITS_NAME_BYTES];

	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_files; k++) {
			jaco_edits_name(&manifest->services[i], &manifest->services[i].files[k],
					own);
			if (jaco_str_eq(own, name))
				return true;
		}
	return false;
}

static int edits_make_room(struct draft *txn, const struct api_facts *facts,
			   const struct wire_deployment *deployment, struct jaco_err *err)
{
	const char *prefix = edits_key(deployment->name, "", txn->arena);
	const struct jaco_manifest *manifest;
	const struct wire_edit *oldest = NULL;

	if (jaco_view_count(facts->view, prefix) < RECORDS_MAX)
		return 0;
	manifest = deploy_read_manifest(facts, deployment, err);
	if (!manifest)
		return jaco_err_pass(err);
	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_edit, one)
		if ((!oldest || one->time < oldest->time) && !edits_is_mounted(manifest, one->name))
			oldest = one;
	if (!oldest)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "%s has changed %d files already",
				    deployment->name, RECORDS_MAX);
	draft_delete(txn, edits_key(deployment->name, oldest->name, txn->arena));
	return 0;
}

int edits_put(struct draft *txn, const struct api_facts *facts, const struct wire_edit_content *req,
	      struct jaco_err *err)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(facts->view, req->deployment);
	const char *key = edits_key(req->deployment, req->name, txn->arena);
	const struct wire_edit *old = jaco_view_get(facts->view, key);
	struct wire_edit record = {.deployment = req->deployment,
				   .name = req->name,
				   .tag = req->tag,
				   .time = facts->now_ms};

	if (!req->tag)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "tag is required");
	if (!deployment || (deployment->deleting && !old)) /* perhaps with its data */
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    req->deployment);
	if (old && !jaco_str_eq(old->tag, req->replaces))
		return jaco_err_set(err, JACO_CONFLICT, "another node has changed the file");
	if (jaco_gate_require(facts->view, "changes to a mounted file", err) < 0 ||
	    masked_seal(facts->seal_key, req->deployment, &wire_edit_content_desc, req, txn->arena,
			&record.sealed, err) < 0)
		return jaco_err_pass(err);
	if (!old && edits_make_room(txn, facts, deployment, err) < 0)
		return jaco_err_pass(err);
	draft_replace(txn, key, api_facts_get_version(facts, key), &wire_edit_desc, &record);
	return 0;
}

static bool edits_has_content(const struct jaco_file *file, const void *data, size_t n)
{
	return file->content_bytes == n && (n == 0 || memcmp(file->content, data, n) == 0);
}

static int edits_check_file(struct apply *apply, const struct jaco_service *before,
			    const struct jaco_file *old, struct jaco_err *err)
{
	const char *deployment = apply->manifest->deployment;
	const struct jaco_service *after = jaco_manifest_service(apply->manifest, before->name);
	const struct jaco_file *now =
		after ? JACO_FIND(after->files, after->n_files, .target, old->target) : NULL;
	const struct wire_edit *record;
	struct wire_edit_content stored;
	char name[JACO_EDITS_NAME_BYTES];

	if (!old->is_kept || before->copy_of || !after ||
	    (now && now->is_kept && edits_has_content(now, old->content, old->content_bytes)))
		return 0;
	jaco_edits_name(before, old, name);
	record = jaco_view_get(apply->facts->view, edits_key(deployment, name, apply->arena));
	if (!record)
		return 0;
	if (edits_open(apply->facts->seal_key, record, apply->arena, &stored, err) < 0)
		return jaco_err_pass(err);
	if (edits_has_content(old, stored.content.data, stored.content.n) ||
	    (now && edits_has_content(now, stored.content.data, stored.content.n)))
		return 0;
	jaco_err_set(err, JACO_CONFLICT,
		     "%s has changed %.200s, and %s continue without those changes; only this "
		     "release, revision %" PRIu64 ", has them. To get its version first, run: "
		     "jaco cp %s/%s:%.200s .",
		     before->name, old->target, guard_warns(apply, GUARD_EDITED) ? "will" : "would",
		     apply->old.revision, deployment, before->name, old->target);
	return guard_judge(apply, GUARD_EDITED, err);
}

int edits_check(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *old = apply->old_manifest;

	for (size_t i = 0; old && i < old->n_services; i++)
		for (size_t k = 0; k < old->services[i].n_files; k++)
			if (edits_check_file(apply, &old->services[i], &old->services[i].files[k],
					     err) < 0)
				return jaco_err_pass(err);
	return 0;
}
