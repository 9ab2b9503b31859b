/* SPDX-License-Identifier: Apache-2.0
 *
 * seal.h - encrypts secrets for the replicated store with AES-256-GCM (NIST SP 800-38D; a random
 * 96-bit nonce per message).  The encryption key exists only on the disks of members.
 *
 * The name under which a value is stored is authenticated too, so a sealed value cannot be moved to
 * another name. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define JACO_SEAL_KEY_BYTES   32
#define JACO_SEAL_NONCE_BYTES 12
#define JACO_SEAL_TAG_BYTES   16

/* Derive a subkey for @purpose with HMAC (RFC 2104).  It does not reveal @key. */
void jaco_seal_derive(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *purpose,
		      uint8_t out[static JACO_SEAL_KEY_BYTES]);

/* Encrypt @data, and append nonce, ciphertext and tag to @out. */
int jaco_seal_close(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
		    const void *data, size_t n, struct jaco_buf *out, struct jaco_err *err);

/* The same, but deterministic, so that sealed values can be compared.  The nonce is an HMAC of
 * @name and @data. */
int jaco_seal_close_equal(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
			  const void *data, size_t n, struct jaco_buf *out, struct jaco_err *err);

/* Append the plaintext to @out.  Errors: INTERNAL - damaged, moved, or sealed under another key. */
int jaco_seal_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
		   const void *data, size_t n, struct jaco_buf *out, struct jaco_err *err);
