/* SPDX-License-Identifier: Apache-2.0
 *
 * tls_store.c - see tls_store.h. */
#include "daemons/proxyd/client/tls_store.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <string.h>

#include <openssl/bio.h>
#include <openssl/decoder.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/crypto/ssl.h"
#include "libjaco/model/name.h"

#define NAME_BYTES 256

/* Not an SSL_CTX, which takes 13 kB more and twice as long to create. */
struct tls_certificate {
	atomic_uint refs;
	X509 *leaf;
	STACK_OF(X509) *chain;
	EVP_PKEY *key;
	bool has_id;
	uint8_t id[JACO_SHA256_BYTES];
};

struct tls_name {
	char name[NAME_BYTES]; /* lower case, "*." for a wildcard */
	struct tls_certificate *certificate;
};

struct tls_store {
	atomic_uint refs;
	struct tls_certificate **certificates;
	size_t n_certificates, cap_certificates;
	struct tls_name *names; /* sorted */
	size_t n_names, cap_names;
	struct tls_certificate *addressed; /* the last one with an IP address */
};

/* --- certificates --- */

static void tls_certificate_unref(struct tls_certificate *take_certificate)
{
	if (atomic_fetch_sub_explicit(&take_certificate->refs, 1, memory_order_acq_rel) > 1)
		return;
	X509_free(take_certificate->leaf);
	sk_X509_pop_free(take_certificate->chain, X509_free);
	EVP_PKEY_free(take_certificate->key);
	jaco_free(take_certificate);
}

static int tls_store_read_chain(struct tls_certificate *certificate, const char *pem,
				struct jaco_err *err)
{
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *next;

	certificate->leaf = PEM_read_bio_X509_AUX(bio, NULL, NULL, NULL);
	certificate->chain = sk_X509_new_null();
	while (certificate->leaf && (next = PEM_read_bio_X509(bio, NULL, NULL, NULL)))
		JACO_ASSERT(sk_X509_push(certificate->chain, next) > 0);
	BIO_free(bio);
	if (!certificate->leaf)
		return jaco_ssl_failure(err, JACO_VALIDATION_FAILED, "certificate");
	ERR_clear_error(); /* reaching the end of the text sets an error */
	return 0;
}

/* One decoder reads all keys: creating it takes seven times as long as using it. */
static int tls_store_read_key(struct tls_certificate *certificate, const char *pem,
			      struct jaco_err *err)
{
	static OSSL_DECODER_CTX *decoder;
	static EVP_PKEY *decoded;
	BIO *bio = BIO_new_mem_buf(pem, -1);
	bool is_read;

	if (!decoder)
		decoder = OSSL_DECODER_CTX_new_for_pkey(&decoded, "PEM", NULL, NULL,
							EVP_PKEY_KEYPAIR, NULL, NULL);
	JACO_ASSERT(decoder);
	is_read = OSSL_DECODER_from_bio(decoder, bio) == 1;
	certificate->key = decoded;
	decoded = NULL;
	BIO_free(bio);
	return is_read && certificate->key
		       ? 0
		       : jaco_ssl_failure(err, JACO_VALIDATION_FAILED, "key");
}

/* Refuse here what OpenSSL would refuse in a handshake. */
static int tls_store_check_pair(const struct tls_certificate *certificate, struct jaco_err *err)
{
	static SSL_CTX *ctx;

	if (!ctx)
		ctx = SSL_CTX_new(TLS_server_method());
	JACO_ASSERT(ctx);
	if (SSL_CTX_use_cert_and_key(ctx, certificate->leaf, certificate->key, certificate->chain,
				     1) == 1)
		return 0;
	return jaco_ssl_failure(err, JACO_VALIDATION_FAILED, "key");
}

void tls_certificate_use(const struct tls_certificate *certificate, struct ssl_st *ssl)
{
	JACO_ASSERT(SSL_use_cert_and_key(ssl, certificate->leaf, certificate->key,
					 certificate->chain, 1) == 1);
}

/* --- stores --- */

struct tls_store *tls_store_new(void)
{
	struct tls_store *store = jaco_alloc(sizeof(*store));

	atomic_init(&store->refs, 1);
	return store;
}

struct tls_store *tls_store_ref(struct tls_store *store)
{
	atomic_fetch_add_explicit(&store->refs, 1, memory_order_relaxed);
	return store;
}

void tls_store_unref(struct tls_store *take_store)
{
	if (!take_store ||
	    atomic_fetch_sub_explicit(&take_store->refs, 1, memory_order_acq_rel) > 1)
		return;
	for (size_t i = 0; i < take_store->n_certificates; i++)
		tls_certificate_unref(take_store->certificates[i]);
	jaco_free(take_store->certificates);
	jaco_free(take_store->names);
	jaco_free(take_store);
}

static int tls_store_append(struct tls_store *store, struct tls_certificate *take_certificate)
{
	store->certificates = jaco_grow(store->certificates, &store->cap_certificates,
					store->n_certificates + 1, sizeof(take_certificate));
	store->certificates[store->n_certificates] = take_certificate;
	return (int)store->n_certificates++;
}

int tls_store_add(struct tls_store *store, const uint8_t id[JACO_SHA256_BYTES],
		  const char *chain_pem, const char *key_pem, struct jaco_err *err)
{
	struct tls_certificate *certificate = jaco_alloc(sizeof(*certificate));

	atomic_init(&certificate->refs, 1);
	certificate->has_id = id != NULL;
	if (id)
		memcpy(certificate->id, id, sizeof(certificate->id));
	if (tls_store_read_chain(certificate, chain_pem, err) < 0 ||
	    tls_store_read_key(certificate, key_pem, err) < 0 ||
	    tls_store_check_pair(certificate, err) < 0) {
		tls_certificate_unref(certificate);
		return -(int)err->code;
	}
	return tls_store_append(store, certificate);
}

/* --- names --- */

/* The index of @name, or where to insert it. */
static size_t tls_store_seek_name(const struct tls_store *store, const char *name, bool *out_found)
{
	size_t at = JACO_LOWER_BOUND(store->names, store->n_names, .name, name);

	*out_found = at < store->n_names && strcmp(store->names[at].name, name) == 0;
	return at;
}

static struct tls_certificate *tls_store_find_exact(const struct tls_store *store, const char *name)
{
	bool is_found;
	size_t at = tls_store_seek_name(store, name, &is_found);

	return is_found ? store->names[at].certificate : NULL;
}

const struct tls_certificate *tls_store_find(const struct tls_store *store, const char *host)
{
	const struct tls_certificate *found = tls_store_find_exact(store, host);
	const char *dot = strchr(host, '.');
	char wild[NAME_BYTES + 1];

	if (found || !dot || !jaco_str_format(wild, sizeof(wild), "*%s", dot))
		return found;
	return tls_store_find_exact(store, wild);
}

const struct tls_certificate *tls_store_default(const struct tls_store *store)
{
	if (store->addressed)
		return store->addressed;
	return store->n_certificates == 1 && store->n_names ? store->certificates[0] : NULL;
}

int tls_store_keep(struct tls_store *store, const struct tls_store *before, const char *domain,
		   const uint8_t *id, size_t n_id)
{
	struct tls_certificate *found = before ? tls_store_find_exact(before, domain) : NULL;

	if (!found || !found->has_id || memcmp(found->id, id, n_id) != 0)
		return -1;
	atomic_fetch_add_explicit(&found->refs, 1, memory_order_relaxed);
	return tls_store_append(store, found);
}

/* Domains arrive nearly sorted, so few entries have to move. */
static void tls_store_put_name(struct tls_store *store, const char *text,
			       struct tls_certificate *certificate)
{
	struct tls_name name = {.certificate = certificate};
	bool is_found;
	size_t at = tls_store_seek_name(store, text, &is_found);

	if (is_found) {
		store->names[at].certificate = certificate;
		return;
	}
	(void)jaco_str_copy(name.name, sizeof(name.name), text);
	JACO_INSERT(store->names, store->n_names, store->cap_names, at, name);
}

/* A DNS name in lower case; false for names of other kinds. */
static bool tls_store_read_dns_name(const GENERAL_NAME *from, char out[NAME_BYTES])
{
	const char *text;
	size_t n;

	if (from->type != GEN_DNS)
		return false;
	text = (const char *)ASN1_STRING_get0_data(from->d.dNSName);
	n = (size_t)ASN1_STRING_length(from->d.dNSName);
	if (n == 0 || n >= NAME_BYTES || memchr(text, '\0', n))
		return false;
	for (size_t i = 0; i < n; i++)
		out[i] = jaco_ascii_lower(text[i]);
	out[n] = '\0';
	return true;
}

/* An IP address as text; false for names of other kinds. */
static bool tls_store_read_address(const GENERAL_NAME *from, char out[NAME_BYTES])
{
	const ASN1_OCTET_STRING *ip = from->type == GEN_IPADD ? from->d.iPAddress : NULL;
	int n = ip ? ASN1_STRING_length(ip) : 0;

	return (n == 4 || n == 16) && inet_ntop(n == 4 ? AF_INET : AF_INET6,
						ASN1_STRING_get0_data(ip), out, NAME_BYTES);
}

int tls_store_serve(struct tls_store *store, int certificate, const char *domain,
		    struct jaco_err *err)
{
	struct tls_certificate *served = store->certificates[certificate];
	GENERAL_NAMES *list = X509_get_ext_d2i(served->leaf, NID_subject_alt_name, NULL, NULL);
	char name[NAME_BYTES];
	bool serves = false;

	for (int i = 0; i < sk_GENERAL_NAME_num(list); i++) {
		const GENERAL_NAME *from = sk_GENERAL_NAME_value(list, i);

		if (tls_store_read_address(from, name)) {
			tls_store_put_name(store, name, served);
			store->addressed = served;
			serves |= !domain || strcmp(domain, name) == 0;
			continue;
		}
		if (!tls_store_read_dns_name(from, name))
			continue;
		if (!domain)
			tls_store_put_name(store, name, served);
		else if (jaco_name_domains_overlap(domain, name))
			tls_store_put_name(store, domain[0] == '*' ? name : domain, served);
		else
			continue;
		serves = true;
	}
	GENERAL_NAMES_free(list);
	if (serves)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "the certificate carries no DNS name%s%s",
			    domain ? " of " : "", domain ? domain : "");
}

static uint64_t tls_store_time_ms(const ASN1_TIME *time)
{
	struct tm tm;
	time_t s = ASN1_TIME_to_tm(time, &tm) == 1 ? timegm(&tm) : 0;

	return s > 0 ? (uint64_t)s * 1000 : 0;
}

void tls_store_validity(const struct tls_store *store, int certificate, uint64_t *out_from_ms,
			uint64_t *out_until_ms)
{
	const X509 *leaf = store->certificates[certificate]->leaf;

	*out_from_ms = tls_store_time_ms(X509_get0_notBefore(leaf));
	*out_until_ms = tls_store_time_ms(X509_get0_notAfter(leaf));
}
