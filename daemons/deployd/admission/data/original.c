/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/original.h"

#include "daemons/deployd/admission/guard.h"
#include "libjaco/api/scope.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/gate.h"
#include "libjaco/rules/schedules.h"

const char *original_find(const struct wire_apply *req, const struct wire_deployment *record)
{
	if (req->original || (JACO_HAS(req, apply, renamed) && !req->renamed))
		return req->original;
	return record && !record->deleting ? record->original : NULL;
}

const char *original_find_any(const struct wire_apply *req, const struct documents *files,
			      const struct wire_deployment *record)
{
	const char *of = jaco_yaml_text(jaco_yaml_get(files->jaco_tree, "preview"), "of");
	const char *name = of ? of : original_find(req, record);

	return name && !jaco_str_eq(name, files->deployment) &&
			       jaco_name_check_deployment(name, &JACO_ERR_INIT) == 0
		       ? name
		       : NULL;
}

/* A preview gets empty volumes.  A confined token can neither mount nor read what others have. */
static const struct jaco_manifest *original_read(const struct apply *apply)
{
	const char *name = original_find(apply->req, apply_find_current(apply));
	const struct wire_deployment *record =
		name ? jaco_keys_find_deployment(apply->facts->view, name) : NULL;

	if (!record || record->deleting || apply->manifest->preview_of ||
	    jaco_str_eq(name, apply->manifest->deployment) ||
	    !(apply->call->allow_privileged || scope_covers(apply->call, name)))
		return NULL;
	return deploy_read_manifest(apply->facts, record, &JACO_ERR_INIT);
}

/* The data that @mount of @copy and a service of @original would both write to; or NULL. */
static const char *original_find_common(const struct jaco_manifest *copy,
					const struct jaco_mount *mount,
					const struct jaco_manifest *original)
{
	const char *data = mount->read_only ? NULL : jaco_pieces_place(mount);
	const char *bound =
		data && mount->engine_name
			? jaco_mounts_find_bound(jaco_manifest_volume(copy, mount->source))
			: NULL;

	for (size_t i = 0; bound && i < original->n_volumes; i++)
		if (jaco_str_eq(bound, jaco_mounts_find_bound(&original->volumes[i])))
			return bound;
	return jaco_pieces_access_by_any(original, data) == JACO_ACCESS_WRITE ? data : NULL;
}

/* Only the user's own files can end what the revision in force does already. */
int original_check(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *copy = apply->manifest, *original = original_read(apply);

	for (size_t i = 0; original && i < copy->n_services; i++)
		for (size_t k = 0; k < copy->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &copy->services[i].mounts[k];
			const char *data = original_find_common(copy, mount, original);

			if (!data || (!mount->directory && jaco_pieces_is_system(data)) ||
			    (!apply->req->original && apply->old_manifest &&
			     original_find_common(copy, mount, apply->old_manifest)))
				continue;
			jaco_err_set(err, JACO_CONFLICT, "%s/%s would write to %.200s, as %s does",
				     copy->deployment, copy->services[i].name, data,
				     original->deployment);
			jaco_err_detail(
				err, "hint",
				"append ${SUFFIX:-} to its name or path, and apply only the "
				"copy with --set SUFFIX=-%s; or mount it with :ro",
				copy->deployment);
			return guard_judge(apply, GUARD_ORIGINAL, err);
		}
	return 0;
}

int original_decide_jobs(struct apply *apply, struct jaco_err *err)
{
	const struct wire_deployment *current = apply_find_current(apply);
	const struct jaco_view *view = apply->facts->view;
	struct wire_deployment *after = apply->after;

	if (current) {
		after->jobs_off = current->jobs_off;
		after->jobs_except = current->jobs_except;
		return 0;
	}
	after->jobs_off = jaco_schedules_begin_off(view, after->name, apply->req->original);
	for (size_t i = 0; i < after->services.n; i++)
		if (jaco_schedules_is_off(after, &after->services.v[i]))
			return jaco_gate_require(view, "a copy with jobs", err);
	return 0;
}
