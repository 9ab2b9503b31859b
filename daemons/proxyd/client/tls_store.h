/* SPDX-License-Identifier: Apache-2.0
 *
 * tls_store.h - stores certificates with their keys, and finds them by server name.
 *
 * Like the route table, a store is reference-counted and immutable once in use: a handshake uses
 * the store that was current when it began.  The next store shares the unchanged certificates, so
 * only changed ones are loaded.  Only one thread may fill stores. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/err.h"

struct ssl_st;
struct tls_certificate;
struct tls_store;

struct tls_store *tls_store_new(void);
struct tls_store *tls_store_ref(struct tls_store *store);
void tls_store_unref(struct tls_store *take_store);

/* Add a certificate with its chain and key (PEM); it serves no name yet.  @id identifies it for
 * tls_store_keep(); with NULL it is never shared.  Returns its index.
 * Errors: VALIDATION_FAILED - unreadable, or the key does not match. */
int tls_store_add(struct tls_store *store, const uint8_t id[JACO_SHA256_BYTES],
		  const char *chain_pem, const char *key_pem, struct jaco_err *err);

/* Share the certificate that serves @domain in @before, if its id begins with the @n_id bytes of
 * @id.  Returns its index in @store, or -1.  @before may be NULL. */
int tls_store_keep(struct tls_store *store, const struct tls_store *before, const char *domain,
		   const uint8_t *id, size_t n_id);

/* Use @certificate for those of its DNS names that @domain ("a.test" or "*.a.test") covers; NULL:
 * for all.  The last certificate added for a name serves it.  Clients that send no server name get
 * @certificate for its IP addresses.
 * Errors: VALIDATION_FAILED - @domain covers none of its names. */
int tls_store_serve(struct tls_store *store, int certificate, const char *domain,
		    struct jaco_err *err);

/* When @certificate becomes valid and when it expires, in milliseconds since the epoch. */
void tls_store_validity(const struct tls_store *store, int certificate, uint64_t *out_from_ms,
			uint64_t *out_until_ms);

/* The certificate for a host name or an IP address, exactly or by wildcard; NULL: none. */
const struct tls_certificate *tls_store_find(const struct tls_store *store, const char *host);

/* For a client that sends no server name and connected to an address without a certificate: any
 * certificate with an IP address, or the only certificate; NULL: none. */
const struct tls_certificate *tls_store_default(const struct tls_store *store);

/* Present @certificate in the handshake of @ssl. */
void tls_certificate_use(const struct tls_certificate *certificate, struct ssl_st *ssl);
