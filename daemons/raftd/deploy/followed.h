/* SPDX-License-Identifier: Apache-2.0
 *
 * followed.h - the digests that follow_tag has found for the images of a deployment.
 *
 * They are stored at the end of the compose document, so each revision has its own, and a rollback
 * restores the image that ran. */
#pragma once

#include "daemons/raftd/request/api.h"
#include "libjaco/model/manifest/manifest.h"

/* Append to @compose the digests from @base for the services whose image: is unchanged.
 *
 * @base   another revision of the deployment, or NULL
 * @moved  a tag with a new digest, which all its services get; or NULL
 *
 * Returns true if any were added; the caller must then parse the document again. */
bool followed_keep(const struct jaco_manifest *base, const struct jaco_manifest *manifest,
		   const struct wire_follow *moved, struct wire_bin *compose,
		   struct jaco_arena *arena);
