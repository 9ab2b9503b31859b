/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/jose.h"

#include <string.h>

#include <openssl/bio.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/crypto/ssl.h"

#define COORDINATE_BYTES 32
#define SECRET_BYTES_MAX 512
#define SIGNATURE_BYTES  (2 * COORDINATE_BYTES)

static void jose_add_base64url(struct jaco_buf *out, const void *data, size_t n)
{
	char *room = jaco_buf_reserve(out, JACO_BASE64_BYTES(n));

	if (!room)
		return;
	jaco_base64url_encode(room, data, n);
	out->n += strlen(room);
}

struct evp_pkey_st *jose_key_new(void)
{
	EVP_PKEY *key = EVP_EC_gen("P-256");

	JACO_ASSERT(key);
	return key;
}

int jose_key_render(struct evp_pkey_st *key, struct jaco_buf *out, struct jaco_err *err)
{
	BIO *bio = BIO_new(BIO_s_mem());
	char *text = NULL;
	long n = 0;

	if (bio && PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) == 1)
		n = BIO_get_mem_data(bio, &text);
	if (n > 0) {
		jaco_buf_add(out, text, (size_t)n);
		jaco_wipe(text, (size_t)n);
	}
	BIO_free(bio);
	return n > 0 ? 0 : jaco_ssl_failure(err, JACO_INTERNAL, "cannot write a key");
}

static bool jose_add_coordinate(EVP_PKEY *key, const char *name, struct jaco_buf *out)
{
	uint8_t bytes[COORDINATE_BYTES];
	BIGNUM *number = NULL;
	bool is_found = EVP_PKEY_get_bn_param(key, name, &number) == 1 &&
			BN_bn2binpad(number, bytes, sizeof(bytes)) == sizeof(bytes);

	BN_free(number);
	if (is_found)
		jose_add_base64url(out, bytes, sizeof(bytes));
	return is_found;
}

/* The thumbprint requires this member order (RFC 7638 section 3.3). */
static int jose_add_jwk(EVP_PKEY *key, struct jaco_buf *out, struct jaco_err *err)
{
	jaco_buf_add_str(out, "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"");
	if (!jose_add_coordinate(key, OSSL_PKEY_PARAM_EC_PUB_X, out))
		return jaco_ssl_failure(err, JACO_INTERNAL, "the key is not a P-256 key");
	jaco_buf_add_str(out, "\",\"y\":\"");
	if (!jose_add_coordinate(key, OSSL_PKEY_PARAM_EC_PUB_Y, out))
		return jaco_ssl_failure(err, JACO_INTERNAL, "the key is not a P-256 key");
	jaco_buf_add_str(out, "\"}");
	return 0;
}

int jose_thumbprint(struct evp_pkey_st *key, char out[static JOSE_THUMBPRINT_BYTES],
		    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	uint8_t digest[JACO_SHA256_BYTES];

	if (jose_add_jwk(key, &text, err) < 0)
		return -(int)err->code;
	jaco_sha256(text.data, text.n, digest);
	jaco_base64url_encode(out, digest, sizeof(digest));
	return 0;
}

static int jose_add_header(struct jaco_buf *out, EVP_PKEY *key, const char *account,
			   const char *nonce, const char *url, struct jaco_err *err)
{
	jaco_buf_add_str(out, "{\"alg\":\"ES256\",\"nonce\":");
	jaco_buf_add_json(out, nonce);
	jaco_buf_add_str(out, ",\"url\":");
	jaco_buf_add_json(out, url);
	jaco_buf_add_str(out, account ? ",\"kid\":" : ",\"jwk\":");
	if (account)
		jaco_buf_add_json(out, account);
	else if (jose_add_jwk(key, out, err) < 0)
		return -(int)err->code;
	jaco_buf_add_char(out, '}');
	return 0;
}

/* Convert OpenSSL's DER signature to fixed-width R and S (RFC 7518 section 3.4). */
static bool jose_flatten_signature(const uint8_t *der, size_t n,
				   uint8_t out[static SIGNATURE_BYTES])
{
	ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &der, (long)n);
	bool is_done = signature &&
		       BN_bn2binpad(ECDSA_SIG_get0_r(signature), out, COORDINATE_BYTES) > 0 &&
		       BN_bn2binpad(ECDSA_SIG_get0_s(signature), out + COORDINATE_BYTES,
				    COORDINATE_BYTES) > 0;

	ECDSA_SIG_free(signature);
	return is_done;
}

static int jose_add_signature(struct jaco_buf *out, EVP_PKEY *key, const struct jaco_buf *text,
			      struct jaco_err *err)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	uint8_t der[128], flat[SIGNATURE_BYTES];
	size_t n = sizeof(der);
	bool is_done = ctx && EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
		       EVP_DigestSign(ctx, der, &n, (const uint8_t *)text->data, text->n) == 1 &&
		       jose_flatten_signature(der, n, flat);

	EVP_MD_CTX_free(ctx);
	if (!is_done)
		return jaco_ssl_failure(err, JACO_INTERNAL, "cannot sign a request");
	jose_add_base64url(out, flat, sizeof(flat));
	return 0;
}

int jose_sign(struct evp_pkey_st *key, const char *account, const char *nonce, const char *url,
	      const char *payload, struct jaco_buf *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf header = JACO_BUF_INIT, text = JACO_BUF_INIT;
	size_t n;

	if (jose_add_header(&header, key, account, nonce, url, err) < 0)
		return -(int)err->code;
	jose_add_base64url(&text, header.data, header.n);
	n = text.n;
	jaco_buf_add_char(&text, '.');
	jose_add_base64url(&text, payload, strlen(payload));
	jaco_buf_printf(out, "{\"protected\":\"%.*s\",\"payload\":\"%s\",\"signature\":\"", (int)n,
			text.data, text.data + n + 1);
	if (jose_add_signature(out, key, &text, err) < 0)
		return -(int)err->code;
	jaco_buf_add_str(out, "\"}");
	return 0;
}

/* Authorities provide the key with or without padding, in either base64 alphabet. */
static long jose_decode_secret(const char *secret, uint8_t *out, size_t cap)
{
	char text[JACO_BASE64_BYTES(SECRET_BYTES_MAX)];
	size_t n = strcspn(secret, "=");
	long bytes = -1;

	if (strspn(secret + n, "=") == strlen(secret + n) &&
	    jaco_str_format(text, sizeof(text), "%.*s", (int)n, secret)) {
		for (char *c = text; *c; c++)
			*c = *c == '+' ? '-' : *c == '/' ? '_' : *c;
		bytes = jaco_base64url_decode(text, out, cap);
	}
	jaco_wipe(text, sizeof(text));
	return bytes;
}

int jose_bind(struct evp_pkey_st *key, const char *kid, const char *secret, const char *url,
	      struct jaco_buf *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf header = JACO_BUF_INIT, payload = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	uint8_t mac[EVP_MAX_MD_SIZE], clear[SECRET_BYTES_MAX];
	long n = jose_decode_secret(secret, clear, sizeof(clear));
	unsigned mac_n = 0;

	if (n <= 0)
		return jaco_err_set(err, JACO_CERT_FAILED, "the key of %.80s is not base64", kid);
	jaco_buf_add_str(&header, "{\"alg\":\"HS256\",\"kid\":");
	jaco_buf_add_json(&header, kid);
	jaco_buf_add_str(&header, ",\"url\":");
	jaco_buf_add_json(&header, url);
	jaco_buf_add_char(&header, '}');
	if (jose_add_jwk(key, &payload, err) < 0)
		return -(int)err->code;
	jose_add_base64url(&text, header.data, header.n);
	jaco_buf_printf(out, "{\"protected\":\"%s\",\"payload\":\"", text.data);
	jaco_buf_add_char(&text, '.');
	jose_add_base64url(&text, payload.data, payload.n);
	jose_add_base64url(out, payload.data, payload.n);
	jaco_buf_add_str(out, "\",\"signature\":\"");
	JACO_ASSERT(
		HMAC(EVP_sha256(), clear, (int)n, (const uint8_t *)text.data, text.n, mac, &mac_n));
	jaco_wipe(clear, sizeof(clear));
	jose_add_base64url(out, mac, mac_n);
	jaco_buf_add_str(out, "\"}");
	return 0;
}

static bool jose_add_san(X509_REQ *request, const char *domain)
{
	char text[300];
	STACK_OF(X509_EXTENSION) *extensions = NULL;
	bool is_done;

	if (!jaco_str_format(text, sizeof(text), "DNS:%s", domain))
		return false;
	extensions = sk_X509_EXTENSION_new_null();
	X509_EXTENSION *names = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, text);
	is_done = extensions && names && sk_X509_EXTENSION_push(extensions, names) > 0 &&
		  X509_REQ_add_extensions(request, extensions) == 1;
	sk_X509_EXTENSION_free(extensions);
	X509_EXTENSION_free(names);
	return is_done;
}

int jose_csr(struct evp_pkey_st *key, const char *domain, struct jaco_buf *out,
	     struct jaco_err *err)
{
	X509_REQ *request = X509_REQ_new();
	uint8_t *der = NULL;
	int n = 0;

	if (request && X509_REQ_set_version(request, X509_REQ_VERSION_1) == 1 &&
	    jose_add_san(request, domain) && X509_REQ_set_pubkey(request, key) == 1 &&
	    X509_REQ_sign(request, key, EVP_sha256()) > 0)
		n = i2d_X509_REQ(request, &der);
	if (n > 0)
		jose_add_base64url(out, der, (size_t)n);
	OPENSSL_free(der);
	X509_REQ_free(request);
	return n > 0 ? 0 : jaco_ssl_failure(err, JACO_INTERNAL, "the certificate request failed");
}

/* The authority key identifier and the serial number, each as its DER content bytes. */
bool jose_cert_id(const char *chain, char out[static JOSE_CERT_ID_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	X509 *cert = jaco_ssl_cert(chain);
	const ASN1_OCTET_STRING *issuer = cert ? X509_get0_authority_key_id(cert) : NULL;
	uint8_t *serial = NULL;
	int n = issuer ? i2d_ASN1_INTEGER(X509_get0_serialNumber(cert), &serial) : 0;

	/* tag and length take one byte each: RFC 5280 limits serial numbers to 20 bytes */
	if (n > 2 && n < 64 && ASN1_STRING_length(issuer) > 0 && ASN1_STRING_length(issuer) < 64) {
		jose_add_base64url(&text, ASN1_STRING_get0_data(issuer),
				   (size_t)ASN1_STRING_length(issuer));
		jaco_buf_add_char(&text, '.');
		jose_add_base64url(&text, serial + 2, (size_t)n - 2);
	}
	OPENSSL_free(serial);
	X509_free(cert);
	return text.n && jaco_str_copy(out, JOSE_CERT_ID_BYTES, jaco_buf_str(&text));
}
