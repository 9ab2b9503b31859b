/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/fleet/signature.h"

#include <openssl/evp.h>
#include <stdbool.h>
#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

#define UNTRUSTED       "untrusted comment: "
#define TRUSTED         "trusted comment: "
#define SIGNATURE_BYTES 64

struct line {
	const char *text;
	size_t n;
};

/* The decoded second line of a key file and of a signature file. */
struct packed_key {
	uint8_t algorithm[2], id[8], ed25519[32];
};
struct packed_signature {
	uint8_t algorithm[2], id[8], ed25519[SIGNATURE_BYTES];
};

/* The line at *@at without its ending; advances *@at. */
static struct line signature_next_line(const char **at)
{
	struct line line = {*at, strcspn(*at, "\n")};

	*at += line.n + (line.text[line.n] == '\n');
	if (line.n && line.text[line.n - 1] == '\r')
		line.n--;
	return line;
}

/* True if @line is the base64 of exactly @n bytes. */
static bool signature_decode_line(struct line line, void *out, size_t n)
{
	char text[JACO_BASE64_BYTES(sizeof(struct packed_signature))];

	if (line.n >= sizeof(text))
		return false;
	memcpy(text, line.text, line.n);
	text[line.n] = '\0';
	return jaco_base64_decode(text, out, n) == (long)n;
}

/* minisign prints the id as a little-endian number. */
static void signature_render_id(const uint8_t id[static 8], char out[static 17])
{
	for (size_t i = 0; i < 8; i++)
		(void)jaco_str_format(out + 2 * i, 3, "%02X", id[7 - i]);
}

/* The next line of a key file that is neither blank nor a comment; empty at the end. */
static struct line signature_next_key_line(const char **at)
{
	for (;;) {
		struct line line;

		*at += strspn(*at, " \t\r\n");
		line = signature_next_line(at);
		if (*line.text == '#' || jaco_str_starts(line.text, UNTRUSTED))
			continue;
		while (line.n && strchr(" \t", line.text[line.n - 1]))
			line.n--;
		return line;
	}
}

int signature_parse_key(const char *text, struct signature_key *out_key, struct jaco_err *err)
{
	struct packed_key packed;

	if (!signature_decode_line(signature_next_key_line(&text), &packed, sizeof(packed)) ||
	    memcmp(packed.algorithm, "Ed", 2) != 0 || signature_next_key_line(&text).n)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "not a public key of minisign");
	memcpy(out_key->id, packed.id, sizeof(packed.id));
	memcpy(out_key->ed25519, packed.ed25519, sizeof(packed.ed25519));
	signature_render_id(packed.id, out_key->name);
	jaco_base64_encode(out_key->text, (const uint8_t *)&packed, sizeof(packed));
	return 0;
}

static bool signature_is_valid(const struct signature_key *key, const uint8_t *signature,
			       const void *data, size_t n)
{
	EVP_PKEY *pkey = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, key->ed25519,
						     sizeof(key->ed25519));
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	bool is_valid = pkey && ctx && EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, pkey) == 1 &&
			EVP_DigestVerify(ctx, signature, SIGNATURE_BYTES, data, n) == 1;

	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(pkey);
	return is_valid;
}

/* "ED" signs the BLAKE2b-512 digest of the data.  The older "Ed" signs the data itself. */
static bool signature_covers_data(const struct signature_key *key,
				  const struct packed_signature *packed, const void *data, size_t n)
{
	uint8_t digest[EVP_MAX_MD_SIZE];
	unsigned n_digest;

	if (memcmp(packed->algorithm, "Ed", 2) == 0)
		return signature_is_valid(key, packed->ed25519, data, n);
	return memcmp(packed->algorithm, "ED", 2) == 0 &&
	       EVP_Digest(data, n, digest, &n_digest, EVP_blake2b512(), NULL) == 1 &&
	       signature_is_valid(key, packed->ed25519, digest, n_digest);
}

int signature_verify(const struct signature_key *key, const char *minisig, const void *data,
		     size_t n, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf commented = JACO_BUF_INIT;
	struct packed_signature packed;
	uint8_t of_comment[SIGNATURE_BYTES];
	struct line lines[4];
	char signer[17];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(lines); i++)
		lines[i] = signature_next_line(&minisig);
	if (!jaco_str_starts(lines[0].text, UNTRUSTED) ||
	    !signature_decode_line(lines[1], &packed, sizeof(packed)) ||
	    !jaco_str_starts(lines[2].text, TRUSTED) ||
	    !signature_decode_line(lines[3], of_comment, sizeof(of_comment)))
		return jaco_err_set(err, JACO_UPGRADE_VERIFICATION_FAILED,
				    "SHA256SUMS.minisig is not a signature of minisign");
	signature_render_id(packed.id, signer);
	if (memcmp(packed.id, key->id, sizeof(key->id)) != 0)
		return jaco_err_set(err, JACO_UPGRADE_VERIFICATION_FAILED,
				    "SHA256SUMS is signed with key %s, but the trusted key is %s",
				    signer, key->name);
	jaco_buf_add(&commented, packed.ed25519, sizeof(packed.ed25519));
	jaco_buf_add(&commented, lines[2].text + strlen(TRUSTED), lines[2].n - strlen(TRUSTED));
	if (!signature_covers_data(key, &packed, data, n) ||
	    !signature_is_valid(key, of_comment, commented.data, commented.n))
		return jaco_err_set(err, JACO_UPGRADE_VERIFICATION_FAILED,
				    "SHA256SUMS does not match its signature");
	return 0;
}

int signature_check_sum(const char *sums, const char *name, const char *digest,
			struct jaco_err *err)
{
	const size_t n_digest = JACO_SHA256_TEXT_BYTES - 1, n_name = strlen(name);

	while (*sums) {
		struct line line = signature_next_line(&sums);

		/* "DIGEST  NAME", or "DIGEST *NAME" in binary mode */
		if (line.n != n_digest + 2 + n_name || line.text[n_digest] != ' ' ||
		    !strchr(" *", line.text[n_digest + 1]) ||
		    memcmp(line.text + n_digest + 2, name, n_name) != 0)
			continue;
		if (strncmp(line.text, digest, n_digest) == 0)
			return 0;
		jaco_err_set(err, JACO_UPGRADE_VERIFICATION_FAILED,
			     "its checksum differs from the signed one: the file was changed "
			     "or is incomplete");
		jaco_err_detail(err, "hint", "download it again");
		return -JACO_UPGRADE_VERIFICATION_FAILED;
	}
	return jaco_err_set(err, JACO_UPGRADE_VERIFICATION_FAILED,
			    "the signed SHA256SUMS does not list this file");
}
