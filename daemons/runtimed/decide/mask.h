/* SPDX-License-Identifier: Apache-2.0
 *
 * mask.h - finds the secrets of a deployment in a text, and the password of any URL.  Pure.
 *
 * A value counts as it is, in its encodings for URLs and JSON, and line by line.  A short one
 * counts only as a whole word, and the shortest not at all: they would hide the message itself. */
#pragma once

#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/manifest.h"

/* Starts zeroed. */
struct mask {
	struct jaco_arena arena;
	struct jaco_strings values;
	struct jaco_strmap known; /* the same */
};

/* Add the @n bytes of a secret. */
void mask_add_secret(struct mask *mask, const void *content, size_t n);

/* Add the passwords in the variables, commands and volume options of @manifest, and the @n_set
 * values of jaco env set.  A name of its services, images or domains is no secret. */
void mask_add_manifest(struct mask *mask, const struct jaco_manifest *manifest,
		       const char *const *set, size_t n_set);

/* Replace with stars what any of the @n @masks finds in @text, which never grows. */
void mask_apply(const struct mask *const *masks, size_t n, char *text);

void mask_fini(struct mask *mask);
