/* SPDX-License-Identifier: Apache-2.0
 *
 * splice.h - writes the archive that the engine loads: the files of a received archive, those of a
 * local image if it omits layers, and last an index.
 *
 * The engine gets only regular files that hold content, each with a new header.  Every byte is
 * hashed on its way, and the end of a file is withheld until its digest is checked.  The index is
 * withheld until verify.h accepts all files.  Without an index, the engine loads nothing.
 *
 * Supports the archives of `docker save` (its own format, and the OCI image layout since Docker 25)
 * and of `podman save`.
 *
 * Pure. */
#pragma once

#include "daemons/imaged/archive/verify.h"
#include "libjaco/base/buf.h"
#include "libjaco/model/image_archive.h"

/* Set up @verify, and zero the rest. */
struct splice {
	struct verify verify;
	struct jaco_image_archive received, local;
	bool is_local;           /* the received archive has ended */
	struct blob *blob;       /* the current entry, if it goes to the engine */
	uint64_t unpacked_bytes; /* hashed so far, a measure of the work */
};

/* Read the next @n bytes of the current archive, and append the engine's part to @out.  After an
 * error, discard @out.  Errors: those of blob_feed() and verify_add_file(). */
int splice_feed(struct splice *splice, const void *data, size_t n, struct jaco_buf *out,
		struct jaco_err *err);

/* End the current archive, and append the rest of the engine's archive to @out.
 * Errors: IMAGE_NOT_FOUND - a layer is missing; feed a local archive and call this once more.
 * VALIDATION_FAILED - the archive is truncated, or verify_make_index() refuses it. */
int splice_end(struct splice *splice, struct jaco_buf *out, struct jaco_err *err);

void splice_fini(struct splice *splice);
