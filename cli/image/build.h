/* SPDX-License-Identifier: Apache-2.0
 *
 * build.h - jaco apply --build: builds the images of services that have `build:` with the local
 * engine, and sends them to the cluster under a content-addressed name. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* Build every service that has `build:`.  @out maps each service that uses one of these images to
 * the new image; it is allocated from the command's arena. */
int build_images(struct cli *cli, const struct jaco_resolved *resolved, struct jaco_builts *out,
		 struct jaco_err *err);

/* For an apply without --build: reuse the built images of @deployed, unless a node has a newer
 * image with the name in the compose file.  Returns true if any image is reused. */
bool build_reuse_last(struct cli *cli, const struct jaco_manifest *manifest,
		      const struct wire_deployment *deployed, struct jaco_builts *out);
