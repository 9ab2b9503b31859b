/* SPDX-License-Identifier: Apache-2.0
 *
 * lookup.h - finds the local image for a name that a user may have written.
 *
 * Podman 4 finds an image by its digest in any repository, and Podman 5 in any whose name ends with
 * the given one.  So web@sha256:... could be the built image of another deployment.  Here, a digest
 * finds only an image of the named repository. */
#pragma once

#include "libjaco/engine/engine.h"

struct imaged;

/* Like engine_image_inspect().  Errors: IMAGE_NOT_FOUND - also for another repository's image. */
struct engine_call *lookup_image(struct imaged *im, const char *name, engine_image_fn *done,
				 void *ctx);
