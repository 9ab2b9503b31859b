/* SPDX-License-Identifier: Apache-2.0
 *
 * followed.h - decides which digests of follow_tag a revision has.
 *
 * They are stored at the end of the compose document, so each revision has its own, and a rollback
 * restores the image that ran. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* The digests from @base for the services of @manifest whose image: is unchanged, by service.
 *
 * @base   another revision of the deployment, or NULL
 * @moved  a tag with a new digest, which all its services get; or NULL
 * @is_pull  --pull: a tag that is no longer followed loses its digest */
struct wire_dict followed_keep(const struct jaco_manifest *base,
			       const struct jaco_manifest *manifest,
			       const struct wire_follow *moved, bool is_pull,
			       struct jaco_arena *arena);
