/* SPDX-License-Identifier: Apache-2.0
 *
 * update.h - serves image.pull: pulls a tag for an apply, and reports the image that it has now. */
#pragma once

#include "libjaco/base/err.h"

struct imaged;

void update_stop_all(struct imaged *im, const struct jaco_err *why);
