/* SPDX-License-Identifier: Apache-2.0
 *
 * image_archive.h - reads a `docker save` stream, and finds out which file holds which layer.
 *
 * Engines identify a layer by the digest of its uncompressed content.  The containerd store names
 * the file after the compressed content.  Only manifest.json, near the end, connects the two. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/strmap.h"
#include "libjaco/base/tar.h"

#define JACO_IMAGE_ARCHIVE_MANIFEST "manifest.json"

struct jaco_image_file {
	const char *name;
	char *json; /* its content; NULL: it is not JSON, or too large */
	size_t bytes;
};

/* Zero-initialized: at the start of an archive. */
struct jaco_image_archive {
	struct jaco_tar_reader tar;
	struct jaco_arena arena;
	struct jaco_strmap files;     /* by name */
	struct jaco_image_file *file; /* being read; NULL: another kind of entry */
	bool is_over;                 /* the end, or a malformed header, has been read */
	char pax[JACO_TAR_BLOCK];     /* the start of the last extended header */
	size_t n_pax;

	/* After jaco_image_archive_end(), arrays with the lowest layer first, or NULL: */
	json_t *names;   /* of the layers' files, which may be missing; a part of @manifest */
	json_t *digests; /* of their uncompressed content; a part of @config */
	json_t *manifest, *config;
};

/* Like jaco_tar_take(), but it also handles the headers. */
size_t jaco_image_archive_take(struct jaco_image_archive *archive, const void *data, size_t n,
			       enum jaco_tar_part *out_part);
void jaco_image_archive_feed(struct jaco_image_archive *archive, const void *data, size_t n);

/* Find the layers; call it once.  It finds none unless the archive describes exactly one image. */
void jaco_image_archive_end(struct jaco_image_archive *archive);

/* The regular file @name, which may be NULL. */
const struct jaco_image_file *jaco_image_archive_find(const struct jaco_image_archive *archive,
						      const char *name);

/* The name of a file that is present and holds the layer @digest. */
const char *jaco_image_archive_find_layer(const struct jaco_image_archive *archive,
					  const char *digest);

/* True if manifest.json names a layer that the archive lacks. */
bool jaco_image_archive_lacks_layer(const struct jaco_image_archive *archive);

/* Release the memory, and return to the start. */
void jaco_image_archive_fini(struct jaco_image_archive *archive);
#define jaco_image_archive_cleanup jaco_image_archive_fini
