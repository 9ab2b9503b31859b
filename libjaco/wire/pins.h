/* SPDX-License-Identifier: Apache-2.0
 *
 * pins.h - reads the exact images that a revision records for the tags in its files.
 *
 * An apply chooses a pin (deployd/admission/images.h), or else the first container does
 * (runtimed/image/content.h).  After that, only a release changes it.  Pure. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* Can the name @image come to mean another image?  A digest cannot, nor the name of a build. */
bool jaco_pins_is_tag(const char *image);

/* Does @service get a pin?  The image of a backup job is part of JACO, and not of the release. */
bool jaco_pins_applies(const struct jaco_service *service);

/* The pin of the service @name; or NULL.  Accepts a NULL @revision. */
const struct wire_pin *jaco_pins_find_own(const struct wire_revision *revision, const char *name);

/* The pin for the tag and platform of @service: its own, or that of another service; or NULL. */
const struct wire_pin *jaco_pins_find(const struct wire_revision *revision,
				      const struct jaco_service *service);

/* The first pin for the tag @image, as it is written; or NULL. */
const struct wire_pin *jaco_pins_find_tag(const struct wire_revision *revision, const char *image);

/* Do containers of @a and @b have the same files and settings? */
bool jaco_pins_is_same(const struct wire_pin *a, const struct wire_pin *b);

/* Do both revisions have the same pins with `update`? */
bool jaco_pins_have_same_updates(const struct wire_revision *a, const struct wire_revision *b);

/* Make each pin with `update` a part of its service's spec hash.  Call once for a manifest. */
void jaco_pins_hash(const struct wire_revision *revision, const struct jaco_manifest *manifest,
		    struct jaco_arena *arena);

/* "6.4.2 (sha256:0123456789ab)", or only the digest.  If @other has the same version, the date of
 * the build is added.  @other may be NULL. */
const char *jaco_pins_describe(const struct wire_pin *pin, const struct wire_pin *other,
			       struct jaco_arena *arena);
