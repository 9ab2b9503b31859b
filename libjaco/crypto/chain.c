/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/crypto/chain.h"

#include <string.h>
#include <time.h>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#define CHAIN_MAX       10    /* certificates */
#define CHAIN_BYTES_MAX 65536 /* limit of the `chain` field in a certificate record */

static int64_t chain_time_ms(const ASN1_TIME *time)
{
	struct tm tm;

	return ASN1_TIME_to_tm(time, &tm) == 1 ? (int64_t)timegm(&tm) * 1000 : 0;
}

static int chain_check_leaf(X509 *leaf, struct evp_pkey_st *key, const char *domain, int64_t now_ms,
			    struct jaco_chain_life *out, struct jaco_err *err)
{
	struct jaco_chain_life life = {chain_time_ms(X509_get0_notBefore(leaf)),
				       chain_time_ms(X509_get0_notAfter(leaf))};

	if (X509_check_private_key(leaf, key) != 1)
		return jaco_err_set(err, JACO_CERT_FAILED,
				    "the certificate belongs to another key");
	if (X509_check_host(leaf, domain, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) != 1)
		return jaco_err_set(err, JACO_CERT_FAILED, "the certificate is not for %s", domain);
	if (life.until_ms <= now_ms || life.until_ms <= life.from_ms)
		return jaco_err_set(err, JACO_CERT_FAILED, "the certificate has already expired");
	*out = life;
	return 0;
}

/* All intermediates must parse, because clients receive them unchanged. */
static int chain_check_intermediates(BIO *bio, struct jaco_err *err)
{
	for (size_t n = 1;; n++) {
		X509 *cert = PEM_read_bio_X509(bio, NULL, NULL, NULL);

		if (!cert && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE)
			return 0;
		if (!cert || n == CHAIN_MAX) {
			X509_free(cert);
			return jaco_err_set(err, JACO_CERT_FAILED, "the chain cannot be read");
		}
		X509_free(cert);
	}
}

int jaco_chain_check(const char *pem, struct evp_pkey_st *key, const char *domain, int64_t now_ms,
		     struct jaco_chain_life *out_life, struct jaco_err *err)
{
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *leaf = bio ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;
	struct jaco_chain_life life;
	int rc;

	if (strlen(pem) > CHAIN_BYTES_MAX)
		rc = jaco_err_set(err, JACO_CERT_FAILED, "the chain is longer than %d bytes",
				  CHAIN_BYTES_MAX);
	else if (leaf)
		rc = chain_check_leaf(leaf, key, domain, now_ms, &life, err);
	else
		rc = jaco_err_set(err, JACO_CERT_FAILED, "the certificate cannot be read");
	if (rc >= 0)
		rc = chain_check_intermediates(bio, err);
	X509_free(leaf);
	BIO_free(bio);
	ERR_clear_error();
	if (rc >= 0)
		*out_life = life;
	return rc;
}
