/* SPDX-License-Identifier: Apache-2.0
 *
 * image_filter.h - filters a `docker save` stream: drops the layers that the receiver already has,
 * and clears the export timestamps.  Data that cannot be parsed passes through unchanged.
 *
 * The receiver supplies the dropped layers (daemons/imaged/store/loader.h). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/tar.h"
#include "libjaco/model/image_archive.h"

#define JACO_IMAGE_FILTER_MAX 128 /* layers */

struct jaco_image_filter {
	void (*out)(void *ctx, const void *data, size_t n);
	void *ctx;
	uint64_t n_saved; /* bytes dropped */

	size_t n_names;
	char names[3 * JACO_IMAGE_FILTER_MAX][65]; /* three possible hex file names per layer */
	struct jaco_tar_reader tar;
	bool has_all, is_left_out, is_described;
};

/* @layers  the receiver's layers, lowest first, as digests of their uncompressed content
 *          ("sha256:..."); the list ends at the first invalid digest
 * @has_all @layers are all layers of the image
 * @survey  an earlier pass over the same archive; without it, compressed layers are not dropped */
void jaco_image_filter_begin(struct jaco_image_filter *thin, const char *const *layers, size_t n,
			     bool has_all, const struct jaco_image_archive *survey,
			     void (*out)(void *ctx, const void *data, size_t n), void *ctx);

void jaco_image_filter_feed(struct jaco_image_filter *thin, const void *data, size_t n);
