/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/digest_run.h"

#include <openssl/evp.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"

struct jaco_sha256_run *jaco_sha256_begin(void)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();

	JACO_ASSERT(ctx && EVP_DigestInit_ex(ctx, EVP_sha256(), NULL) == 1);
	return (struct jaco_sha256_run *)ctx;
}

void jaco_sha256_add(struct jaco_sha256_run *run, const void *data, size_t n)
{
	JACO_ASSERT(EVP_DigestUpdate((EVP_MD_CTX *)run, data, n) == 1);
}

void jaco_sha256_so_far(const struct jaco_sha256_run *run,
			char out_text[static JACO_SHA256_TEXT_BYTES])
{
	EVP_MD_CTX *copy = EVP_MD_CTX_new();

	JACO_ASSERT(copy && EVP_MD_CTX_copy_ex(copy, (const EVP_MD_CTX *)run) == 1);
	jaco_sha256_end((struct jaco_sha256_run *)copy, out_text);
}

void jaco_sha256_end(struct jaco_sha256_run *take_run, char out_text[static JACO_SHA256_TEXT_BYTES])
{
	uint8_t digest[JACO_SHA256_BYTES];

	JACO_ASSERT(EVP_DigestFinal_ex((EVP_MD_CTX *)take_run, digest, NULL) == 1);
	EVP_MD_CTX_free((EVP_MD_CTX *)take_run);
	jaco_hex_encode(out_text, digest, sizeof(digest));
}

void jaco_sha256_discard(struct jaco_sha256_run **run)
{
	EVP_MD_CTX_free((EVP_MD_CTX *)*run);
	*run = NULL;
}
