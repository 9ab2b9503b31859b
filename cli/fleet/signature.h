/* SPDX-License-Identifier: Apache-2.0
 *
 * signature.h - verifies a release: the minisign(1) signature of SHA256SUMS, and a file's line in
 * it.  Pure functions; trust.c reads the files.  Formats: https://jedisct1.github.io/minisign/ */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/err.h"

struct signature_key {
	uint8_t id[8];
	uint8_t ed25519[32];
	char name[17]; /* the id in hexadecimal, as in the comment of the key file */
	char text[57]; /* the whole key in base64 */
};

/* Parse one public key; blank lines and comments are skipped.  Errors: VALIDATION_FAILED. */
int signature_parse_key(const char *text, struct signature_key *out_key, struct jaco_err *err);

/* Check that @minisig, the text of a signature file, signs @data and its own trusted comment.
 * Errors: UPGRADE_VERIFICATION_FAILED. */
int signature_verify(const struct signature_key *key, const char *minisig, const void *data,
		     size_t n, struct jaco_err *err);

/* Check that @sums, the output of sha256sum(1), lists @name with the hexadecimal @digest.  The name
 * has the version and the architecture, so a renamed package fails.
 * Errors: UPGRADE_VERIFICATION_FAILED. */
int signature_check_sum(const char *sums, const char *name, const char *digest,
			struct jaco_err *err);
