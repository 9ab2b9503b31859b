/* SPDX-License-Identifier: Apache-2.0
 *
 * inventory.h - compares the unpacked files of an image with its layers.
 *
 * A file is damaged if some layers have its path, and none has its content.  Anything that cannot
 * be interpreted counts as intact, since a damaged image is removed.
 *
 * Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct inventory;

struct inventory *inventory_new(void);
void inventory_free(struct inventory *inventory); /* accepts NULL */

/* Read the next @n bytes of `docker save`.  Returns the number of bytes that they unpack to. */
uint64_t inventory_feed_image(struct inventory *inventory, const void *data, size_t n);

/* After all of those, read the next @n bytes of `docker export` for a new container. */
void inventory_feed_export(struct inventory *inventory, const void *data, size_t n);

/* The path of the first damaged file so far, or NULL. */
const char *inventory_find_damage(const struct inventory *inventory);
