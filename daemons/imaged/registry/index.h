/* SPDX-License-Identifier: Apache-2.0
 *
 * index.h - compares two versions of a tag, platform by platform (OCI image specification 1.1,
 * "Image Index"; Docker's manifest lists have the same fields).
 *
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* What a registry returned for a digest: an index, or the manifest of a single image. */
struct index_document {
	const char *digest;
	const char *json;
	size_t bytes;
};

/* Is @next worth a rollout?  True if it has another image than @now for one of @platforms, such as
 * "linux/amd64 linux/arm/v7", or if a document cannot be read.  False if it has lost one of them:
 * some publishers add the platforms of a release one by one. */
bool index_is_update(const struct index_document *now, const struct index_document *next,
		     const char *platforms);
