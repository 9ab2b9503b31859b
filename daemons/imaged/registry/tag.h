/* SPDX-License-Identifier: Apache-2.0
 *
 * tag.h - finds the current image of a tag in its registry.
 *
 * The registry gets HEAD requests, which Docker Hub does not count as pulls, with the credential of
 * `jaco registry login`.  If that fails, the engine sends the request: it may be
 * configured with a CA or a proxy, and supports redirects and registries without HEAD. */
#pragma once

#include "libjaco/engine/engine.h"

struct imaged;
struct tag_query;

/* @digest  of the image or of the index of its platforms, "sha256:..."; NULL on @err
 * @id      of that image on this node; "" if it is missing */
typedef void tag_fn(void *ctx, const char *digest, const char *id, const struct jaco_err *err);

/* With a digest in @image, this checks that the registry still has it.
 * Never NULL.  @done is called once, from the loop, and then the query
 * is freed.  Errors: UNAVAILABLE, TIMEOUT - no response; IMAGE_NOT_FOUND; PERMISSION_DENIED;
 * LIMIT_EXCEEDED - too many requests. */
struct tag_query *tag_resolve(struct imaged *im, const char *image, tag_fn *done, void *ctx);

typedef void tag_compare_fn(void *ctx, bool is_update);

/* Like tag_resolve(), but downloads the manifests of the digests @now and @next from the repository
 * of @image, and applies index_is_update().  Without both, any new digest is an update. */
struct tag_query *tag_compare(struct imaged *im, const char *image, const char *now,
			      const char *next, const char *platforms, tag_compare_fn *done,
			      void *ctx);

/* Cancel the query; no callback follows.  Accepts NULL. */
void tag_cancel(struct tag_query *query);
