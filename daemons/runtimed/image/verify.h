/* SPDX-License-Identifier: Apache-2.0
 *
 * verify.h - filters the image archive of a sender that may upload only one specific image.
 *
 * An archive can put any tag on any image, and the engine trusts it.  So the engine gets only the
 * files that it needs to load an image, each with a rewritten header.  The end-of-archive block is
 * sent only if the archive has the expected image and no other name; without that block, the engine
 * loads nothing.
 *
 * Supports the archives of `docker save` (its own format, and the OCI image layout since Docker 25)
 * and of `podman save`. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/base/err.h"
#include "libjaco/base/tar.h"

struct verify {
	const char *image, *id; /* borrowed */
	struct jaco_tar_reader tar;
	char digest[JACO_SHA256_TEXT_BYTES]; /* expected for the current file; "": any */
	struct jaco_sha256_run *run;
	bool is_dropped, is_index, is_over;
	bool is_listed, has_content; /* the expected image is in the index; its blob was seen */
	struct jaco_buf index;       /* manifest.json or index.json */
};

/* @image: the name; @id: "sha256:..." of the image's configuration or manifest. */
void verify_begin(struct verify *verify, const char *image, const char *id);

/* Filter the next @n bytes, and append what the engine may receive to @out.
 * Errors: PERMISSION_DENIED - the archive has another name; VALIDATION_FAILED - it is malformed. */
int verify_feed(struct verify *verify, const void *data, size_t n, struct jaco_buf *out,
		struct jaco_err *err);

/* Finish the archive.  Errors: VALIDATION_FAILED - it does not contain the image. */
int verify_end(struct verify *verify, struct jaco_buf *out, struct jaco_err *err);

/* Safe to call twice, or without verify_begin(). */
void verify_fini(struct verify *verify);
