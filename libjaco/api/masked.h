/* SPDX-License-Identifier: Apache-2.0
 *
 * masked.h - seals the variables of a deployment, and the scalars that contain those that were set.
 *
 * The stored compose document has a mask with ${NAME} in the place of such a scalar.  It stays
 * valid, so everybody but runtimed reads it as it is.  Keys that the cluster itself acts on, such
 * as image and ports, are never masked.  Equal texts are sealed alike, so they are recognized. */
#pragma once

#include "libjaco/api/documents.h"
#include "libjaco/crypto/seal.h"

/* May the scalar at @path, which has @text, be masked? */
bool masked_is_possible(const char *path, const char *text, struct jaco_arena *arena);

/* Seal @msg, a wire_masked or wire_variables of @deployment. */
int masked_seal(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		const struct jaco_desc *desc, const void *msg, struct jaco_arena *arena,
		struct wire_bin *out, struct jaco_err *err);

/* The reverse.  Nothing gives an empty message.  Errors: INTERNAL. */
int masked_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		const struct jaco_desc *desc, struct wire_bin sealed, struct jaco_arena *arena,
		void *out, struct jaco_err *err);

/* The same for a mounted file that a container has changed. */
int masked_open_edit(const uint8_t *seal_key, const struct wire_edit *record,
		     struct jaco_arena *arena, struct wire_edit_content *out, struct jaco_err *err);

/* Exchange each text of @list with that of its scalar in @files: masks for real texts, or back. */
void masked_swap(struct wire_masked *list, struct documents *files);

/* Give @files, which are those of @revision, their real texts.  @out_masks, which may be NULL,
 * gets what they had instead.  Errors: INTERNAL. */
int masked_reveal(const uint8_t key[static JACO_SEAL_KEY_BYTES],
		  const struct wire_revision *revision, struct documents *files,
		  struct wire_masked *out_masks, struct jaco_err *err);

/* @revision without what is sealed here. */
struct wire_revision masked_strip(struct wire_revision revision);

/* Make the packed revision of @entry what its reader gets.  With @is_open, that is the real
 * document, or none if it cannot be opened: a container must never start with masks. */
void masked_deliver(const uint8_t key[static JACO_SEAL_KEY_BYTES], bool is_open,
		    struct wire_entry *entry, struct jaco_arena *arena);
