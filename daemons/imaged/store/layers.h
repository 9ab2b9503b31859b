/* SPDX-License-Identifier: Apache-2.0
 *
 * layers.h - finds how many base layers of an image the engine already has in other images.  Those
 * layers need not be transferred (libjaco/model/image_filter.h). */
#pragma once

#include <stddef.h>

struct imaged;
struct layers_scan;
struct wire_strs;

/* The lowest @n of the requested layers are present, in the image with the id @base; "" if none. */
typedef void layers_scan_fn(void *ctx, size_t n, const char *base);

/* @done is called later, from the loop.  It gets 0 if a partial archive of this image has failed to
 * load.
 *
 * @layers  digests of the uncompressed layers, lowest first; copied
 * @scope   the deployments of a confined sender, borrowed; NULL: all images count.  With a scope,
 *          only the images of those deployments count, and those that came from a registry. */
struct layers_scan *layers_scan_begin(struct imaged *im, const char *const *layers, size_t n,
				      const struct wire_strs *scope, layers_scan_fn *done,
				      void *ctx);
void layers_scan_cancel(struct layers_scan *scan);

/* The engine rejected a partial archive of this image, so transfer all of it from now on.  Other
 * images are not affected: the image may just have been rebuilt during the transfer. */
void layers_note_refusal(struct imaged *im, const char *const *layers, size_t n);

void layers_fini(struct imaged *im);
