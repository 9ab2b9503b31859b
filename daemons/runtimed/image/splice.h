/* SPDX-License-Identifier: Apache-2.0
 *
 * splice.h - completes an image archive that omits layers, with the archive of a local image.
 *
 * The engine gets the files of both archives, and last the index of the first one.  If a local
 * layer is compressed differently, the OCI index names a file that does not exist.  The engine then
 * gets only manifest.json, with the name of the local file, and gives the image another id.
 *
 * Pure. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/model/image_archive.h"

/* Zero-initialized: at the start of the received archive. */
struct splice {
	struct jaco_image_archive received, local;
	bool is_local;   /* the received archive has ended */
	bool is_passed;  /* the current entry goes to the engine */
	bool is_renamed; /* manifest.json names other files than the OCI index */
};

/* Read the next @n bytes of the current archive, and append the engine's part to @out. */
void splice_feed(struct splice *splice, const void *data, size_t n, struct jaco_buf *out);

/* End the current archive.  True: the image is complete, and @out has got the rest of its archive.
 * If it is false for the received archive, feed the local one and call this once more. */
bool splice_end(struct splice *splice, struct jaco_buf *out);

void splice_fini(struct splice *splice);
