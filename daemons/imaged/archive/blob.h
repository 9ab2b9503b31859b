/* SPDX-License-Identifier: Apache-2.0
 *
 * blob.h - hashes one file of an image archive, both as it is stored and as an engine unpacks it.
 *
 * A configuration names each layer by the digest of its uncompressed content (OCI image
 * specification 1.1, "Layer DiffID").  Engines recognize gzip and zstd by the first bytes.
 *
 * Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/err.h"

#define BLOB_UNPACKED_MAX (128ull << 30) /* bytes */

struct blob;

struct blob_digests {
	char stored[JACO_SHA256_TEXT_BYTES];
	char layer[JACO_SHA256_TEXT_BYTES]; /* "": the file cannot be a layer */
};

struct blob *blob_new(void);
void blob_free(struct blob *blob); /* accepts NULL */

/* Also pass the unpacked content to @on_data. */
void blob_set_reader(struct blob *blob, void (*on_data)(void *ctx, const void *data, size_t n),
		     void *ctx);

/* Hash the next @n bytes.  Returns the number of bytes that they unpack to, a measure of the work.
 * Errors: LIMIT_EXCEEDED - the content is larger than BLOB_UNPACKED_MAX. */
int64_t blob_feed(struct blob *blob, const void *data, size_t n, struct jaco_err *err);

/* The digests of all bytes so far. */
struct blob_digests blob_get_digests(const struct blob *blob);
