/* SPDX-License-Identifier: Apache-2.0
 *
 * holders.h - collects the nodes that have an image, from their replies to image.list, and chooses
 * which one to try first.  Of several images with the same name, the newest wins. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/engine/types.h"
#include "libjaco/wire/wire.h"

struct holder {
	char node[JACO_HOST_MAX + 1];
	char id[ENGINE_ID_BYTES];
	char layers[JACO_SHA256_TEXT_BYTES]; /* hash of the layer digests; "": unknown */
	uint64_t bytes, created;
};

struct holders {
	struct holder items[JACO_NODES_MAX];
	size_t n;
	char other_platform[128]; /* message about a node that has it for another platform */
	bool is_silent;           /* a node did not respond */
	const char **layers;      /* of the newest image, lowest first */
	size_t n_layers;
	struct jaco_arena arena; /* owns @layers */
};

/* Remove all entries.  @holders must be zeroed before its first use. */
void holders_clear(struct holders *holders);

/* Add the reply of one node.
 *
 * @platform       the platform that the image must run on
 * @only_built     ignore images that came from a registry */
void holders_add(struct holders *holders, const struct wire_image_row *row, const char *platform,
		 bool only_built);

/* Keep only the holders of the newest image; needs at least one.  @host decides which is first. */
void holders_choose(struct holders *holders, const char *host);

/* True if @image is the one that @holder has.  Ids alone differ between image stores. */
bool holder_has(const struct holder *holder, const struct engine_image *image);
