/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/preview.h"

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"

#define PREVIEWS_MAX 20 /* of one deployment */

/* A preview and another deployment never replace each other, since the volumes of a preview are
 * deleted with it. */
static int preview_check_kind(const struct wire_deployment *old,
			      const struct jaco_manifest *manifest, struct jaco_err *err)
{
	if (!old || jaco_str_eq(old->preview_of, manifest->preview_of))
		return 0;
	if (manifest->preview_of)
		return jaco_err_set(
			err, JACO_CONFLICT,
			"%s is not a preview of %s. Choose another name for the preview",
			manifest->deployment, manifest->preview_of);
	return jaco_err_set(
		err, JACO_CONFLICT,
		"%s is a preview of %s. Choose another name for the deployment, or run: "
		"jaco delete %s",
		manifest->deployment, old->preview_of, manifest->deployment);
}

static int preview_check_count(const struct jaco_view *view, const struct jaco_manifest *manifest,
			       struct jaco_err *err)
{
	const struct wire_deployment *oldest = NULL;
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, other) {
		if (!jaco_str_eq(other->preview_of, manifest->preview_of) || other->deleting ||
		    jaco_str_eq(other->name, manifest->deployment))
			continue;
		n++;
		if (!oldest || other->asked < oldest->asked)
			oldest = other;
	}
	if (n < PREVIEWS_MAX)
		return 0;
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			    "%s already has %d previews. To delete the oldest, run: jaco delete %s",
			    manifest->preview_of, PREVIEWS_MAX, oldest->name);
}

/* Stored files may be applied again: they show nothing new. */
static int preview_check_readers(const struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;

	for (size_t i = 0; apply->cause->is_by_user && i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[k];

			if (mount->written_at && !jaco_pieces_is_system(mount->source))
				return jaco_err_set(
					err, JACO_VALIDATION_FAILED,
					"%s would read the live files of %s in %.100s. If that is "
					"a directory, also mount it at %.100s in the service that "
					"writes there. Move a single file out of the written "
					"directory",
					manifest->services[i].name, manifest->preview_of,
					mount->source, mount->written_at);
		}
	return 0;
}

int preview_check(const struct apply *apply, struct jaco_err *err)
{
	if (preview_check_kind(apply_find_current(apply), apply->manifest, err) < 0 ||
	    preview_check_readers(apply, err) < 0)
		return jaco_err_pass(err);
	return apply->manifest->preview_of
		       ? preview_check_count(apply->facts->view, apply->manifest, err)
		       : 0;
}
