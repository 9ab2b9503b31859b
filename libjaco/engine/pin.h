/* SPDX-License-Identifier: Apache-2.0
 *
 * pin.h - describes an image of this node as a revision records it (libjaco/wire/pins.h). */
#pragma once

#include "libjaco/engine/types.h"
#include "libjaco/wire/wire.h"

/* @info is what the tag @name refers to on @host.  The result borrows from all three.
 * @given_ms: when a user has made it so; 0: at an unknown time; -1: JACO has. */
struct wire_pin engine_pin_describe(const char *host, const char *name,
				    const struct engine_image *info, int64_t given_ms);

/* Is @info the image of @pin, or its counterpart for this platform or store? */
bool engine_pin_matches(const struct wire_pin *pin, const struct engine_image *info);
