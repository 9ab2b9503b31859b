/* SPDX-License-Identifier: Apache-2.0
 *
 * prefetch.h - obtains the images of the services that a move brings to this node.  After the
 * switch, they would be down for the time of the pull. */
#pragma once

#include "libjaco/wire/wire.h"

struct runtimed;

/* Call this in every pass until it returns 1: all images are present.  With 0, @out_image names one
 * that is being obtained.  Only services that run on the old node count.
 * Errors: IMAGE_NOT_FOUND and those of a pull - a service could not start here. */
int prefetch_for_move(struct runtimed *rt, const struct wire_operation *move,
		      const char **out_image, struct jaco_err *err);
