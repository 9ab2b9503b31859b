/* SPDX-License-Identifier: Apache-2.0
 *
 * pushed.h - what jaco apply does differently in the hook of a `jaco server git` repository, which
 * sets JACO_REPOSITORY and runs it in a temporary checkout of the pushed commit. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* The directory of the checkout; NULL outside the hook. */
const char *pushed_checkout(struct cli *cli);

/* The file to read for @path: the stored env file for .env, and the repository's data directory for
 * a file that is not committed.  Otherwise, and outside the hook, @path itself. */
const char *pushed_find_file(void *cli, const char *path);

/* Callback for struct jaco_manifest_options; @cli is a struct cli.  Runs cli/fleet/mounts.sh. */
int pushed_place(void *cli, const char *deployment, const struct jaco_strings *binds,
		 const struct jaco_strings *devices, struct jaco_places *out, struct jaco_err *err);

/* Check that no service which mounts committed files is tied to another node by its data: it would
 * stay there, and find the directory empty.  Errors: CONFLICT. */
int pushed_check_nodes(struct cli *cli, const struct jaco_manifest *manifest, struct jaco_err *err);

/* The directory of the node where pushes put their committed files; NULL outside the hook. */
const char *pushed_find_committed(struct cli *cli);
