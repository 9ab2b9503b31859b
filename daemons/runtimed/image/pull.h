/* SPDX-License-Identifier: Apache-2.0
 *
 * pull.h - checks whether an image is present, and obtains it if it is not.
 *
 * Each image is pulled once, however many replicas wait for it.  An image that no registry provides
 * is copied from another node. */
#pragma once

#include "daemons/runtimed/image/image.h"

/* Never NULL; borrowed.  The image is freed by the second image_sweep() after its last use. */
struct image *image_get(struct runtimed *rt, const char *name, const char *platform);

/* Also find @image by @id, here and on other nodes: an image loses its digest when it is copied,
 * and in some stores when its tag moves.  Accepts NULL. */
void image_set_id(struct image *image, const char *id);

/* A user changed a deployment that needs the image: reset its pull backoff, and inspect it again in
 * case it was removed. */
void image_retry_now(struct runtimed *rt, const char *name);

void image_inspect(struct image *image);

/* Ask the registry what the tag refers to now, and compare that with @content, the id or the
 * repository@digest that runs.  @image must not be busy. */
void image_check_tag(struct image *image, const char *content);

/* Has that check found another image than @content for this node's platform? */
bool image_has_tag_moved(const struct image *image, const char *content);

/* Pull from the registry if @policy allows it; otherwise, or on failure, copy from another node. */
void image_pull(struct image *image, enum jaco_pull_policy policy);

void image_sweep(struct runtimed *rt);
void image_fini(struct runtimed *rt);
