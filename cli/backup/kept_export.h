/* SPDX-License-Identifier: Apache-2.0
 *
 * kept_export.h - joins the files that nodes have kept from removed containers into one archive. */
#pragma once

#include "cli/command/cli.h"
#include "cli/stream/tar.h"
#include "libjaco/rules/kept_files.h"

/* The archives that the argument names; with --id, that one and the earlier ones; with --flat,
 * only the last of those.  They are borrowed from @view, which this opens. */
int kept_export_list(struct cli *cli, struct jaco_view *view, struct jaco_kept_files *out,
		     struct jaco_err *err);

/* Without --flat, each container gets a directory SERVICE-TIME-NODE, so that none hides the files
 * of another. */
int kept_export_write(struct cli *cli, const struct jaco_kept_files *all, tar_write_fn *write,
		      void *ctx, struct jaco_err *err);
