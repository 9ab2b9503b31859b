/* SPDX-License-Identifier: Apache-2.0
 *
 * verify.h - decides whether the files of an archive are the image that its index describes.
 *
 * Engines trust an index.  If it lists a digest that they have in any image, they use that content
 * and never read the archive's.  So a node loads an image only under these rules:
 *
 * 1. A file that is named after a digest has that digest.
 * 2. Each layer of the configuration is the hashed content of a file, or the node has offered it.
 * 3. A confined sender delivers exactly the image that it announced.  The engine gets an index that
 *    is written here, with that configuration and its layers, and no tag.
 *
 * Pure. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "daemons/imaged/archive/blob.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/image_archive.h"

/* Set the first three fields, which are borrowed, and zero the rest. */
struct verify {
	const char *only_id;        /* "sha256:..." of a confined sender's image; NULL: any image */
	const char *const *offered; /* lowest layers that the engine has, and needs no file for */
	size_t n_offered;

	struct jaco_arena arena;
	struct jaco_strmap by_name, by_digest, by_layer; /* the files that the engine has got */
};

/* True if @name is a file of `docker save` or `podman save` that holds content, and is new. */
bool verify_wants_file(const struct verify *verify, const char *name);

/* Record a complete file; @file is borrowed.  Errors: VALIDATION_FAILED - rule 1. */
int verify_add_file(struct verify *verify, const struct jaco_image_file *file,
		    const struct blob_digests *digests, struct jaco_err *err);

struct verify_index {
	json_t *manifest; /* for the engine, as manifest.json; release it */
	bool keeps_oci;   /* the archive's index.json may follow, which preserves the image's id */
};

/* Check @manifest, the archive's manifest.json or NULL, against the files so far.
 * Errors: IMAGE_NOT_FOUND - a layer is missing; VALIDATION_FAILED - another rule is broken. */
int verify_make_index(const struct verify *verify, const json_t *manifest, struct verify_index *out,
		      struct jaco_err *err);

void verify_fini(struct verify *verify);
