/* SPDX-License-Identifier: Apache-2.0
 *
 * mem.h - heap memory that never comes back NULL.
 *
 * Exhaustion is treated like a bug: the process stops and is restarted with rebuilt state.  Sizes a
 * peer chooses are bounded before they reach these functions. */
#pragma once

#include <stddef.h>
#include <string.h>

#include "libjaco/base/auto.h"

/* Zeroed memory. */
void *jaco_alloc(size_t bytes) __attribute__((malloc, returns_nonnull));

/* Memory of any content, for what is written whole. */
void *jaco_alloc_dirty(size_t bytes) __attribute__((malloc, returns_nonnull));

/* Zeroed array of @n elements; an overflowing product is a bug. */
void *jaco_alloc_n(size_t n, size_t bytes) __attribute__((malloc, returns_nonnull));

/* Like realloc; new bytes are not zeroed. */
void *jaco_realloc(void *take_ptr, size_t bytes) __attribute__((returns_nonnull));

/* Grow an array to hold at least @need elements; *@cap is updated, doubling from 8. */
void *jaco_grow(void *take_ptr, size_t *cap, size_t need, size_t bytes);

/* Add an element of any content to such an array, count it in @n, and return its address.  A value
 * that is assigned in the same expression must not depend on @items or @n. */
#define JACO_APPEND(items, n, cap)                                                                 \
	((items) = jaco_grow(items, &(cap), (n) + 1, sizeof(*(items))), &(items)[(n)++])

/* Insert @value at index @at of such an array. */
#define JACO_INSERT(items, n, cap, at, value)                                                      \
	((items) = jaco_grow(items, &(cap), (n) + 1, sizeof(*(items))),                            \
	 memmove(&(items)[(at) + 1], &(items)[at], ((n)++ - (at)) * sizeof(*(items))),             \
	 (items)[at] = (value))

char *jaco_strdup(const char *text) __attribute__((malloc, returns_nonnull));
char *jaco_strndup(const char *text, size_t n) __attribute__((malloc, returns_nonnull));
void *jaco_memdup(const void *data, size_t bytes) __attribute__((malloc, returns_nonnull));

/* NULL is fine. */
void jaco_free(void *ptr);

/* Overwrite secrets before release; never optimised away. */
void jaco_wipe(void *ptr, size_t bytes);

/* Guard for a heap pointer: jaco_auto(jaco_ptr) char *text = ... */
void jaco_ptr_cleanup(void *ptr_to_ptr);
