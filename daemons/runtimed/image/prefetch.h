/* SPDX-License-Identifier: Apache-2.0
 *
 * prefetch.h - obtains the images of the services that a move or a failure brings to this node.
 * Otherwise they would be down for the time of the pull. */
#pragma once

#include "libjaco/wire/wire.h"

struct runtimed;

/* Call this in every pass until it returns 1: all images are present.  With 0, @out_image names one
 * that is being obtained.  Only services that run on the old node count.
 * Errors: IMAGE_NOT_FOUND and those of a pull - a service could not start here. */
int prefetch_for_move(struct runtimed *rt, const struct wire_operation *move,
		      const char **out_image, struct jaco_err *err);

/* Likewise for the single replicas without data of @record, which start anywhere if their node
 * fails.  True: each image is present, or has failed. */
bool prefetch_for_failure(struct runtimed *rt, const struct wire_deployment *record);
