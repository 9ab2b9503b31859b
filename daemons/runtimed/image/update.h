/* SPDX-License-Identifier: Apache-2.0
 *
 * update.h - serves image.pull: pulls a tag for an apply, and reports the image that it has now. */
#pragma once

#include "libjaco/base/err.h"

struct runtimed;

/* Call this in every pass. */
void update_sweep(struct runtimed *rt);

void update_stop_all(struct runtimed *rt, const struct jaco_err *why);
