/* SPDX-License-Identifier: Apache-2.0
 *
 * seal.c - implements seal.h with OpenSSL. */
#include "libjaco/crypto/seal.h"

#include <limits.h>
#include <string.h>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"

void jaco_seal_derive(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *purpose,
		      uint8_t out[static JACO_SEAL_KEY_BYTES])
{
	unsigned n = 0;

	JACO_ASSERT(HMAC(EVP_sha256(), key, JACO_SEAL_KEY_BYTES, (const uint8_t *)purpose,
			 strlen(purpose), out, &n) &&
		    n == JACO_SEAL_KEY_BYTES);
}

static int seal_close(const uint8_t *key, const uint8_t nonce[static JACO_SEAL_NONCE_BYTES],
		      const char *name, const void *data, size_t n, struct jaco_buf *out,
		      struct jaco_err *err)
{
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	uint8_t *room = n < INT_MAX / 2
				? (uint8_t *)jaco_buf_reserve(out, n + JACO_SEAL_NONCE_BYTES +
									   JACO_SEAL_TAG_BYTES)
				: NULL;
	int done = 0, tail = 0;
	bool is_done = false;

	if (ctx && room) {
		uint8_t *body = room + JACO_SEAL_NONCE_BYTES;

		memcpy(room, nonce, JACO_SEAL_NONCE_BYTES);
		is_done = EVP_EncryptInit_ex(ctx, EVP_aes_256_gcm(), NULL, key, room) == 1 &&
			  EVP_EncryptUpdate(ctx, NULL, &tail, (const uint8_t *)name,
					    (int)strlen(name)) == 1 &&
			  EVP_EncryptUpdate(ctx, body, &done, data, (int)n) == 1 &&
			  EVP_EncryptFinal_ex(ctx, body + done, &tail) == 1 &&
			  EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_GET_TAG, JACO_SEAL_TAG_BYTES,
					      body + n) == 1;
	}
	EVP_CIPHER_CTX_free(ctx);
	if (!is_done)
		return jaco_err_set(err, JACO_INTERNAL, "cannot encrypt a secret");
	out->n += n + JACO_SEAL_NONCE_BYTES + JACO_SEAL_TAG_BYTES;
	return 0;
}

int jaco_seal_close(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
		    const void *data, size_t n, struct jaco_buf *out, struct jaco_err *err)
{
	uint8_t nonce[JACO_SEAL_NONCE_BYTES];

	jaco_random_bytes(nonce, sizeof(nonce));
	return seal_close(key, nonce, name, data, n, out, err);
}

int jaco_seal_close_equal(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
			  const void *data, size_t n, struct jaco_buf *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf both = JACO_BUF_SECRET(0);
	uint8_t own[JACO_SEAL_KEY_BYTES], digest[JACO_SEAL_KEY_BYTES];
	unsigned digest_n = 0;

	jaco_buf_add(&both, name, strlen(name) + 1);
	jaco_buf_add(&both, data, n);
	jaco_seal_derive(key, "jaco nonces", own);
	JACO_ASSERT(HMAC(EVP_sha256(), own, sizeof(own), (const uint8_t *)both.data, both.n, digest,
			 &digest_n));
	jaco_wipe(own, sizeof(own));
	return seal_close(key, digest, name, data, n, out, err);
}

int jaco_seal_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
		   const void *data, size_t n, struct jaco_buf *out, struct jaco_err *err)
{
	const uint8_t *sealed = data;
	size_t body_n = n - JACO_SEAL_NONCE_BYTES - JACO_SEAL_TAG_BYTES;
	EVP_CIPHER_CTX *ctx = NULL;
	uint8_t *room = NULL;
	int done = 0, tail = 0;
	bool is_done = false;

	if (n >= JACO_SEAL_NONCE_BYTES + JACO_SEAL_TAG_BYTES && n < INT_MAX / 2) {
		ctx = EVP_CIPHER_CTX_new();
		room = (uint8_t *)jaco_buf_reserve(out, body_n + 1);
	}
	if (ctx && room)
		is_done = EVP_DecryptInit_ex(ctx, EVP_aes_256_gcm(), NULL, key, sealed) == 1 &&
			  EVP_DecryptUpdate(ctx, NULL, &tail, (const uint8_t *)name,
					    (int)strlen(name)) == 1 &&
			  EVP_DecryptUpdate(ctx, room, &done, sealed + JACO_SEAL_NONCE_BYTES,
					    (int)body_n) == 1 &&
			  EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_SET_TAG, JACO_SEAL_TAG_BYTES,
					      (void *)(uintptr_t)(sealed + JACO_SEAL_NONCE_BYTES +
								  body_n)) == 1 &&
			  EVP_DecryptFinal_ex(ctx, room + done, &tail) == 1;
	EVP_CIPHER_CTX_free(ctx);
	if (!is_done)
		return jaco_err_set(err, JACO_INTERNAL, "cannot decrypt the secret %s", name);
	out->n += body_n;
	out->data[out->n] = '\0';
	return 0;
}
