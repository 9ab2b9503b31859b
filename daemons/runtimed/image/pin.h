/* SPDX-License-Identifier: Apache-2.0
 *
 * pin.h - describes an image of this node as a revision records it (libjaco/wire/pins.h). */
#pragma once

#include "libjaco/engine/types.h"
#include "libjaco/wire/wire.h"

struct runtimed;

/* @info is what the tag @name refers to here.  The result borrows from both. */
struct wire_pin pin_describe(const struct runtimed *rt, const char *name,
			     const struct engine_image *info);

/* Is @info the image of @pin, or its counterpart for this platform or store? */
bool pin_matches(const struct wire_pin *pin, const struct engine_image *info);
