/* SPDX-License-Identifier: Apache-2.0
 *
 * layer.h - describes and writes the image that carries a tree of local files. */
#pragma once

#include <jansson.h>

#include "cli/image/ship.h"
#include "cli/image/tree.h"

struct layer {
	const struct tree *tree;
	json_t *record; /* describes the new image; the @base of the next layer */
	char id[SHIP_ID_BYTES];
	struct wire_strs digests; /* of all layers of the image, lowest first */
	size_t n_files;           /* in the new layer */
	uint64_t bytes;           /* of its archive */

	bool *is_changed; /* by entry */
	struct jaco_strings removed;
	const char *config;
};

/* Compare the hashed @tree with @base, which may be NULL or malformed.  Without a usable base, and
 * when the layers have grown too much, the new layer has all files.  Release @out->record. */
int layer_build(struct layer *out, const struct tree *tree, const json_t *base,
		struct jaco_arena *arena, struct jaco_err *err);

/* Write the archive of the image; @layer is a struct layer.  Errors: CONFLICT - a file changed. */
int layer_write(void *layer, tar_write_fn *write, void *ctx, struct jaco_err *err);
