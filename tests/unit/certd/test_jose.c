/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/jose.h"

#include <string.h>

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "libjaco/base/str.h"
#include "libjaco/crypto/ssl.h"
#include "tests/lib/test.h"

/* The example key of RFC 7515, appendix A.3, as PKCS #8. */
static const char pem[] = "-----BEGIN PRIVATE KEY-----\n"
			  "MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgjpsQnnGQmL+YBIff\n"
			  "H1136cspYG6+0iY7X1fCE9+E9LKhRANCAAR/zc4ncPbEXUGDy+5v20t7WAczNXvp\n"
			  "7xO6z248e9FURcfxRM0bvZt+hyzf7bnuufSzaV1uqQskrYpGIyiFiOWt\n"
			  "-----END PRIVATE KEY-----\n";

/* "name":"value" of a flat object without escapes. */
static void take(const char *json, const char *name, char *out, size_t bytes)
{
	char mark[32];
	const char *at;

	(void)jaco_str_format(mark, sizeof(mark), "\"%s\":\"", name);
	at = strstr(json, mark);
	JT_NOT_NULL(at);
	at += strlen(mark);
	JT_TRUE(jaco_str_format(out, bytes, "%.*s", (int)strcspn(at, "\""), at));
}

static bool is_signed(EVP_PKEY *key, const char *text, const char *signature)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	ECDSA_SIG *sig = ECDSA_SIG_new();
	uint8_t flat[64], *der = NULL;
	int n, rc;

	JT_EQ(jaco_base64url_decode(signature, flat, sizeof(flat)), 64);
	JT_EQ(ECDSA_SIG_set0(sig, BN_bin2bn(flat, 32, NULL), BN_bin2bn(flat + 32, 32, NULL)), 1);
	n = i2d_ECDSA_SIG(sig, &der);
	JT_EQ(EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, key), 1);
	rc = EVP_DigestVerify(ctx, der, (size_t)n, (const uint8_t *)text, strlen(text));
	OPENSSL_free(der);
	ECDSA_SIG_free(sig);
	EVP_MD_CTX_free(ctx);
	return rc == 1;
}

JT_CASE(jws_signature_passes_independent_verification)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	EVP_PKEY *key = jaco_ssl_key(pem);
	char header[1024], payload[64], signature[128], text[1200], clear[1024];
	long n;

	JT_NOT_NULL(key);
	JT_OK(jose_sign(key, NULL, "abc", "https://ca.test/new", "{}", &out, &err), &err);
	take(out.data, "protected", header, sizeof(header));
	take(out.data, "payload", payload, sizeof(payload));
	take(out.data, "signature", signature, sizeof(signature));
	(void)jaco_str_format(text, sizeof(text), "%s.%s", header, payload);
	JT_TRUE(is_signed(key, text, signature));
	JT_STR(payload, "e30");
	n = jaco_base64url_decode(header, (uint8_t *)clear, sizeof(clear) - 1);
	JT_TRUE(n > 0);
	clear[n] = '\0';
	JT_STR(clear, "{\"alg\":\"ES256\",\"nonce\":\"abc\",\"url\":\"https://ca.test/new\","
		      "\"jwk\":{\"crv\":\"P-256\",\"kty\":\"EC\","
		      "\"x\":\"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU\","
		      "\"y\":\"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0\"}}");
	EVP_PKEY_free(key);
}

JT_CASE(key_survives_a_pem_round_trip)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	struct jaco_err err = JACO_ERR_INIT;
	char one[JOSE_THUMBPRINT_BYTES], two[JOSE_THUMBPRINT_BYTES];
	EVP_PKEY *key = jose_key_new(), *same;

	JT_OK(jose_key_render(key, &text, &err), &err);
	same = jaco_ssl_key(jaco_buf_str(&text));
	JT_NOT_NULL(same);
	JT_OK(jose_thumbprint(key, one, &err), &err);
	JT_OK(jose_thumbprint(same, two, &err), &err);
	JT_EQ(strlen(one), 43);
	JT_STR(one, two);
	EVP_PKEY_free(key);
	EVP_PKEY_free(same);
}

/* @serial in hex, and an authority whose key has this number; NULL: it says none. */
static void make_cert(const char *serial, const char *issuer, struct jaco_buf *out)
{
	EVP_PKEY *key = jaco_ssl_key(pem);
	X509 *cert = X509_new();
	BIO *bio = BIO_new(BIO_s_mem());
	AUTHORITY_KEYID *id = AUTHORITY_KEYID_new();
	BIGNUM *number = NULL;
	uint8_t raw[20];
	char *text;
	long n;

	JT_TRUE(BN_hex2bn(&number, serial) > 0);
	JT_NOT_NULL(BN_to_ASN1_INTEGER(number, X509_get_serialNumber(cert)));
	if (issuer) {
		JT_TRUE(jaco_hex_decode(issuer, raw, sizeof(raw)));
		id->keyid = ASN1_OCTET_STRING_new();
		JT_EQ(ASN1_OCTET_STRING_set(id->keyid, raw, sizeof(raw)), 1);
		JT_EQ(X509_add1_ext_i2d(cert, NID_authority_key_identifier, id, 0, 0), 1);
	}
	JT_NOT_NULL(X509_gmtime_adj(X509_getm_notBefore(cert), 0));
	JT_NOT_NULL(X509_gmtime_adj(X509_getm_notAfter(cert), 3600));
	JT_EQ(X509_set_pubkey(cert, key), 1);
	JT_TRUE(X509_sign(cert, key, EVP_sha256()) > 0);
	JT_EQ(PEM_write_bio_X509(bio, cert), 1);
	n = BIO_get_mem_data(bio, &text);
	jaco_buf_add(out, text, (size_t)n);
	AUTHORITY_KEYID_free(id);
	BN_free(number);
	BIO_free(bio);
	X509_free(cert);
	EVP_PKEY_free(key);
}

/* The example of RFC 9773, section 4.1. */
JT_CASE(certificate_id_is_built_from_authority_key_and_serial)
{
	jaco_auto(jaco_buf) struct jaco_buf chain = JACO_BUF_INIT, nameless = JACO_BUF_INIT;
	char id[JOSE_CERT_ID_BYTES];

	make_cert("87654321", "69885b6b87464041e1b37b847ba0ae2cde01c8d4", &chain);
	JT_TRUE(jose_cert_id(jaco_buf_str(&chain), id));
	JT_STR(id, "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE");
	make_cert("87654321", NULL, &nameless);
	JT_FALSE(jose_cert_id(jaco_buf_str(&nameless), id));
	JT_FALSE(jose_cert_id("", id));
}

JT_CASE(eab_key_accepts_standard_and_url_safe_base64)
{
	static const char *const same[] = {"_-8AAQ", "_-8AAQ==", "/+8AAQ=="};
	static const char *const bad[] = {"_-8A=Q", "_-8A*Q", "="};
	EVP_PKEY *key = jaco_ssl_key(pem);
	struct jaco_err err = JACO_ERR_INIT;
	char signatures[JACO_ARRAY_SIZE(same)][64];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(same); i++) {
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

		JT_OK(jose_bind(key, "kid-1", same[i], "https://ca/a", &out, &err), &err);
		take(jaco_buf_str(&out), "signature", signatures[i], sizeof(signatures[i]));
		JT_STR(signatures[i], signatures[0]);
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(bad); i++) {
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

		JT_FAILS_WITH(jose_bind(key, "kid-1", bad[i], "https://ca/a", &out, &err),
			      CERT_FAILED, "the key of kid-1 is not base64", &err);
	}
	EVP_PKEY_free(key);
}

JT_MAIN(JT_RUN(eab_key_accepts_standard_and_url_safe_base64),
	JT_RUN(jws_signature_passes_independent_verification),
	JT_RUN(key_survives_a_pem_round_trip),
	JT_RUN(certificate_id_is_built_from_authority_key_and_serial))
