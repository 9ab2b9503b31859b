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

#include "daemons/raftd/store/draft.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/model/manifest/manifest.h"

/* Seal all secrets of @compose that are not sealed yet.  Errors: PARSE_FAILED. */
int secret_seal(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct wire_bin *compose, struct jaco_arena *arena, struct jaco_err *err);

/* Decrypt all secrets of @compose.  Errors: VALIDATION_FAILED - a secret was sealed by another
 * cluster, or for another deployment or name; PARSE_FAILED. */
int secret_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct wire_bin *compose, struct jaco_arena *arena, struct jaco_err *err);

/* Set secret @name in the stored document @compose to @value.  Leaves all secrets decrypted.
 * Errors: VALIDATION_FAILED - there is no such secret. */
int secret_replace(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		   const char *name, struct wire_bin value, struct wire_bin *compose,
		   struct jaco_arena *arena, struct jaco_err *err);

/* Carry the values set by secret_replace() over from @old, the current document, to @compose,
 * unless the value in the files has changed since.  @out_kept lists the secrets carried over.
 * Errors: PARSE_FAILED. */
int secret_keep(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct wire_bin old, struct wire_bin *compose, struct wire_strs *out_kept,
		struct jaco_arena *arena, struct jaco_err *err);

/* Give the services of @deployment that use secrets a keyed spec_hash, so that the hash cannot be
 * used to guess passwords.  @out_specs lists the hashes, since nodes cannot compute them.  An
 * unkeyed hash that @old or @restored already has stays: changing it would replace containers.
 *
 * @restored  the revision that a rollback applies again, or NULL */
void secret_hide_hashes(const uint8_t key[static JACO_SEAL_KEY_BYTES],
			const struct jaco_manifest *manifest, const struct wire_deployment *old,
			const struct wire_revision *restored, struct wire_deployment *deployment,
			struct jaco_arena *arena, struct wire_dict *out_specs);

/* Seal the plaintext secrets in the older revisions of @now, as many as fit into @txn.  Call this
 * after all other changes to @txn.  The next apply continues with the rest.  Errors: INTERNAL. */
int secret_seal_older(struct draft *txn, const struct wire_deployment *now, struct jaco_err *err);

/* 1 if any stored revision gives sealed secrets to containers, else 0.  Errors: INTERNAL. */
int secret_is_any_sealed(struct raftd *raftd, struct jaco_arena *arena, struct jaco_err *err);
