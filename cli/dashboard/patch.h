/* SPDX-License-Identifier: Apache-2.0
 *
 * patch.h - describes the difference between two JSON values; patch.js applies it.  Pure.
 *
 * A patch is one of:
 *   {"value": V}                           V replaces the old value
 *   {"keys": {K: PATCH}, "gone": [K]}      an object: changed or new keys, and removed ones
 *   {"items": [[FROM, N] or {"value": V}]} an array: runs of old items, and new items
 */
#pragma once

#include <jansson.h>

/* Returns a new reference, or NULL if the values are equal.  @before may be NULL. */
json_t *patch_make(json_t *before, json_t *after);
