/* SPDX-License-Identifier: Apache-2.0
 *
 * secret.h - seals (encrypts) compose secrets for the store and opens them to validate an apply.
 *
 * A sealed secret stays in place in the document, as base64 with x-jaco-encoding: sealed.  It is
 * bound to its deployment and name, so the stored document can be applied again unchanged.  Sealing
 * is deterministic, so an apply that changes nothing is detected.
 *
 * A value from `jaco secret set` stays until the value in the files changes.  To detect that, the
 * entry stores a keyed digest of the files' value as x-jaco-replaces. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/documents.h"
#include "libjaco/api/draft.h"
#include "libjaco/crypto/seal.h"

/* Seal all secrets of @files that are not sealed yet.  Returns 1 if there were any, else 0.
 * Errors: VALIDATION_FAILED. */
int secret_seal(const uint8_t key[static JACO_SEAL_KEY_BYTES], struct documents *files,
		struct jaco_err *err);

/* Decrypt all secrets of @files, which were sealed for @deployment.  Errors: VALIDATION_FAILED - a
 * secret was sealed by another cluster, or for another deployment or name. */
int secret_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct documents *files, struct jaco_err *err);

/* The manifest of a stored revision, with open secrets and variables; NULL on error. */
const struct jaco_manifest *secret_read_revision(const uint8_t key[static JACO_SEAL_KEY_BYTES],
						 const struct wire_revision *revision,
						 struct jaco_arena *arena, struct jaco_err *err);

/* Set the secret @name of @files, which are open, to @value.
 * Errors: VALIDATION_FAILED - there is no such secret. */
int secret_replace(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
		   struct wire_bin value, struct documents *files, struct jaco_err *err);

/* Carry the values set by secret_replace() over from @old, the current files, to @files, unless the
 * value in the files has changed since.  Both are open.  @out_kept lists the secrets carried over.
 * Errors: VALIDATION_FAILED. */
int secret_keep(const uint8_t key[static JACO_SEAL_KEY_BYTES], const struct documents *old,
		struct documents *files, struct wire_strs *out_kept, struct jaco_err *err);

/* Give the services of @deployment that use secrets a keyed spec_hash, so that the hash cannot be
 * used to guess passwords.  @out_specs lists the hashes, since nodes cannot compute them.  An
 * unkeyed hash that @old or @restored already has stays: changing it would replace containers.
 *
 * @restored  the revision that a rollback applies again, or NULL
 * @is_masked the files have values that were set, so all services get one */
void secret_hide_hashes(const uint8_t key[static JACO_SEAL_KEY_BYTES],
			const struct jaco_manifest *manifest, const struct wire_deployment *old,
			const struct wire_revision *restored, bool is_masked,
			struct wire_deployment *deployment, struct jaco_arena *arena,
			struct wire_dict *out_specs);

/* Seal the plaintext secrets in the older revisions of @now, as many as fit into @txn.  Call this
 * after all other changes to @txn.  The next apply continues with the rest. */
void secret_seal_older(struct draft *txn, const struct api_facts *facts,
		       const struct wire_deployment *now);
