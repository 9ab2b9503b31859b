/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/crypto/chain.h"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/time.h"
#include "tests/lib/test.h"

#define DAY_S 86400

/* Signed by itself, for @name, from now on. */
static void make(EVP_PKEY *key, const char *name, long seconds, struct jaco_buf *out)
{
	X509 *cert = X509_new();
	X509_EXTENSION *names = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, name);
	BIO *bio = BIO_new(BIO_s_mem());
	char *text;
	long n;

	X509_set_version(cert, X509_VERSION_3);
	ASN1_INTEGER_set(X509_get_serialNumber(cert), 1);
	X509_gmtime_adj(X509_getm_notBefore(cert), 0);
	X509_gmtime_adj(X509_getm_notAfter(cert), seconds);
	X509_set_pubkey(cert, key);
	JT_NOT_NULL(names);
	X509_add_ext(cert, names, -1);
	JT_TRUE(X509_sign(cert, key, EVP_sha256()) > 0);
	JT_EQ(PEM_write_bio_X509(bio, cert), 1);
	n = BIO_get_mem_data(bio, &text);
	jaco_buf_add(out, text, (size_t)n);
	X509_EXTENSION_free(names);
	X509_free(cert);
	BIO_free(bio);
}

JT_CASE(chain_must_match_the_requested_key_and_name)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_INIT;
	EVP_PKEY *key = EVP_EC_gen("P-256"), *other = EVP_EC_gen("P-256");
	int64_t now = jaco_time_wall_ms();
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_chain_life life;

	make(key, "DNS:a.test", 6 * DAY_S, &pem);
	JT_OK(jaco_chain_check(pem.data, key, "a.test", now, &life, &err), &err);
	JT_EQ(life.until_ms - life.from_ms, 6 * DAY_S * INT64_C(1000));
	JT_FAILS_WITH(jaco_chain_check(pem.data, other, "a.test", now, &life, &err), CERT_FAILED,
		      "another key", &err);
	JT_FAILS_WITH(jaco_chain_check(pem.data, key, "b.test", now, &life, &err), CERT_FAILED,
		      "not for b.test", &err);
	JT_FAILS_WITH(jaco_chain_check(pem.data, key, "a.test", now + 7 * DAY_S * INT64_C(1000),
				       &life, &err),
		      CERT_FAILED, "already expired", &err);
	JT_FAILS_WITH(jaco_chain_check("", key, "a.test", now, &life, &err), CERT_FAILED,
		      "cannot be read", &err);
	make(other, "DNS:root.test", DAY_S, &pem);
	JT_OK(jaco_chain_check(pem.data, key, "a.test", now, &life, &err), &err);
	jaco_buf_add_str(&pem, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
	JT_FAILS_WITH(jaco_chain_check(pem.data, key, "a.test", now, &life, &err), CERT_FAILED,
		      "chain cannot be read", &err);
	jaco_buf_reset(&pem);
	make(key, "DNS:a.test", 6 * DAY_S, &pem);
	while (pem.n <= 65536) /* people's notes between certificates are allowed */
		jaco_buf_add_str(&pem, "note\n");
	JT_FAILS_WITH(jaco_chain_check(pem.data, key, "a.test", now, &life, &err), CERT_FAILED,
		      "longer than 65536 bytes", &err);
	EVP_PKEY_free(key);
	EVP_PKEY_free(other);
}

JT_MAIN(JT_RUN(chain_must_match_the_requested_key_and_name))
