/* SPDX-License-Identifier: Apache-2.0
 *
 * content.h - finds the exact image for a container, and reports the one that it has.
 *
 * A name like web:latest refers to whatever was last built or pulled under it, which varies over
 * time and between nodes.  So a container gets the image that its revision records, from a registry
 * or from another node.  If the revision records none yet, the first container adds its own. */
#pragma once

#include "libjaco/engine/types.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/wire.h"

struct image;
struct runtimed;
struct slot;
struct spec;

/* The image that this node needs for @service of @spec.  The answer may change until that image is
 * present. */
struct image *content_find(struct runtimed *rt, const struct spec *spec,
			   const struct jaco_service *service);

/* The same for the next container of @slot, which must have a service. */
struct image *content_choose(const struct slot *slot);

/* The next image that @slot needs: those of its image mounts, then its own.  The engine does not
 * pull any of them automatically. */
struct image *content_next_needed(const struct slot *slot);

/* The pull policy for that image.  The apply has done what `always` asks for a recorded one. */
enum jaco_pull_policy content_get_policy(const struct slot *slot);

/* Does @slot wait for a recorded image, whatever its tag refers to now? */
bool content_needs_recorded(const struct slot *slot);

/* Record the wall time of the last apply; 0: none.  An apply made while runtimed was down is also
 * handled, because the last handled one is saved across restarts. */
void content_set_apply(struct slot *slot, uint64_t asked);

/* Fill in the image fields of @gen; the strings are borrowed from @slot. */
void content_fill(const struct slot *slot, struct wire_obs_gen *gen);
