/* SPDX-License-Identifier: Apache-2.0
 *
 * prepare.c - resolves the files of an apply, and sends the images and bundles that they name. */
#include "cli/deploy/prepare.h"

#include "cli/follow/revision.h"
#include "cli/image/build.h"
#include "libjaco/base/str.h"

/* The files are read twice: first for what they build, then with what that has become. */
int prepare_build(struct cli *cli, struct manifest_request *files, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_builts *built = jaco_arena_alloc(&cli->arena, sizeof(*built));
	struct jaco_resolved resolved;
	int rc;

	if (files->compose_paths.n && jaco_str_eq(files->compose_paths.items[0], "-"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--build needs a file, not standard input");
	files->is_building = true;
	rc = manifest_resolve(cli, files, &findings, &resolved, err);
	files->is_building = false;
	if (rc < 0)
		return manifest_refuse(cli, &findings, "not applied", err);
	rc = build_images(cli, &resolved, built, err);
	files->built = built;
	return rc;
}

/* As docker compose up goes on with what it has built before. */
static bool prepare_reuse_images(struct cli *cli, struct manifest_request *files,
				 const struct jaco_manifest *manifest)
{
	struct jaco_builts *built = jaco_arena_alloc(&cli->arena, sizeof(*built));
	struct wire_deployment record;

	if (files->built || !revision_current(cli, manifest->deployment, true, &record) ||
	    !build_reuse_last(cli, manifest, &record, built))
		return false;
	files->built = built;
	return true;
}

/* That a service is not built here is a warning, and no longer one once it was before: so --strict
 * waits for the second reading. */
static int prepare_resolve(struct cli *cli, struct manifest_request *files,
			   struct jaco_findings *findings, struct jaco_resolved *out,
			   struct jaco_err *err)
{
	bool is_strict = files->is_strict && !files->built;
	struct jaco_err later = JACO_ERR_INIT;
	int rc;

	(void)cli_connect(cli, &later); /* what is deployed matters; whoever needs it says so */

	files->is_building = is_strict;
	rc = manifest_resolve_fitting(cli, files, findings, out, err);
	files->is_building = false;
	if ((rc < 0 || !prepare_reuse_images(cli, files, out->manifest)) && !is_strict)
		return rc;
	return manifest_resolve_fitting(cli, files, findings, out, err);
}

/* Mounted files are sent only once the rest is known to be valid. */
int prepare_files(struct cli *cli, struct manifest_request *files, bool dry_run,
		  struct jaco_findings *findings, struct jaco_resolved *out, struct jaco_err *err)
{
	int rc;

	files->parcels = PARCEL_NAME;
	rc = prepare_resolve(cli, files, findings, out, err);
	if (rc < 0 || dry_run || !parcel_is_any_unsent(cli))
		return rc;
	files->parcels = PARCEL_SEND;
	return manifest_resolve_fitting(cli, files, findings, out, err);
}
