/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/edits.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/deployd/admission/guard.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/masked.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/edits.h"
#include "libjaco/rules/gate.h"

#define RECORDS_MAX 32 /* of a deployment; those of earlier releases make room */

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
	const char *prefix = deploy_edit_key(deployment->name, "", txn->arena);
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
	draft_delete(txn, deploy_edit_key(deployment->name, oldest->name, txn->arena));
	return 0;
}

int edits_put(struct draft *txn, const struct api_facts *facts, const struct wire_edit_content *req,
	      struct jaco_err *err)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(facts->view, req->deployment);
	const char *key = deploy_edit_key(req->deployment, req->name, txn->arena);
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

/* The file of @manifest that takes the place of the @file of @service, or NULL. */
static const struct jaco_file *edits_find_counterpart(const struct jaco_manifest *manifest,
						      const struct jaco_service *service,
						      const struct jaco_file *file)
{
	const struct jaco_service *same = jaco_manifest_service(manifest, service->name);
	const struct jaco_file *found =
		same ? JACO_FIND(same->files, same->n_files, .target, file->target) : NULL;

	for (size_t i = 0; !found && file->source && i < manifest->n_services; i++)
		found = JACO_FIND(manifest->services[i].files, manifest->services[i].n_files,
				  .source, file->source);
	return found;
}

/* Read the changes to @file into @out, unless @other mounts them too or they were asked about.
 * Returns 1 if there are any. */
static int edits_read_own(struct apply *apply, const struct jaco_service *service,
			  const struct jaco_file *file, const struct jaco_manifest *other,
			  struct wire_strs *seen, struct wire_edit_content *out,
			  struct jaco_err *err)
{
	const struct wire_edit *record;
	char name[JACO_EDITS_NAME_BYTES];

	if (!file->is_kept || file->is_read_only || service->copy_of)
		return 0;
	jaco_edits_name(service, file, name);
	record = jaco_view_get(apply->facts->view,
			       deploy_edit_key(apply->manifest->deployment, name, apply->arena));
	if (!record || wire_strs_has(seen, name))
		return 0;
	wire_strs_add(seen, record->name, apply->arena);
	if (edits_is_mounted(other, name))
		return 0;
	if (masked_open_edit(apply->facts->seal_key, record, apply->arena, out, err) < 0)
		return jaco_err_pass(err);
	return !edits_has_content(file, out->content.data, out->content.n);
}

static int edits_check_leaving(struct apply *apply, const struct jaco_service *service,
			       const struct jaco_file *file, struct wire_strs *seen,
			       struct jaco_err *err)
{
	struct wire_edit_content stored;
	int rc = edits_read_own(apply, service, file, apply->manifest, seen, &stored, err);
	const struct jaco_file *next =
		rc > 0 ? edits_find_counterpart(apply->manifest, service, file) : NULL;

	if (rc <= 0)
		return rc;
	if (next ? edits_has_content(next, stored.content.data, stored.content.n)
		 : !jaco_manifest_service(apply->manifest, service->name))
		return 0;
	jaco_err_set(
		err, JACO_CONFLICT,
		"%s has changed %.200s, and %s continue without those changes; only this "
		"release, revision %" PRIu64 ", has them. To keep them, merge its version into "
		"yours, and apply with --no-adopt. To get it, run: jaco cp %s/%s:%.200s "
		"%.200s.changed",
		service->name, file->target, guard_warns(apply, GUARD_EDITED) ? "will" : "would",
		apply->old.revision, apply->manifest->deployment, service->name, file->target,
		jaco_path_name(file->target));
	return guard_judge(apply, GUARD_EDITED, err);
}

/* After git revert, a user expects the file as it is in Git. */
static int edits_check_returning(struct apply *apply, const struct jaco_service *service,
				 const struct jaco_file *file, struct wire_strs *seen,
				 struct jaco_err *err)
{
	struct wire_edit_content stored;
	int rc = edits_read_own(apply, service, file, apply->old_manifest, seen, &stored, err);

	if (rc <= 0)
		return rc;
	jaco_err_set(err, JACO_CONFLICT,
		     "%s would get %.200s with the changes that containers made to this version in "
		     "an earlier release. To start without them, change the file in any way",
		     service->name, file->target);
	return guard_judge(apply, GUARD_EDITED, err);
}

int edits_check(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *old = apply->old_manifest, *now = apply->manifest;
	struct wire_strs seen = {.n = 0};

	for (size_t i = 0; old && i < old->n_services; i++)
		for (size_t k = 0; k < old->services[i].n_files; k++)
			if (edits_check_leaving(apply, &old->services[i],
						&old->services[i].files[k], &seen, err) < 0)
				return jaco_err_pass(err);
	for (size_t i = 0; old && apply->cause->is_by_user && i < now->n_services; i++)
		for (size_t k = 0; k < now->services[i].n_files; k++)
			if (edits_check_returning(apply, &now->services[i],
						  &now->services[i].files[k], &seen, err) < 0)
				return jaco_err_pass(err);
	return 0;
}
