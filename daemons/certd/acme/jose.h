/* SPDX-License-Identifier: Apache-2.0
 *
 * jose.h - creates the keys, signed requests (JWS) and certificate requests (CSR) for ACME.
 *
 * No sockets, clock or state.  All keys are P-256, all signatures ES256 (RFC 7518 section 3.4). */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

struct evp_pkey_st;

#define JOSE_THUMBPRINT_BYTES 44
#define JOSE_CERT_ID_BYTES    180

/* Generate a key.  The caller frees it with EVP_PKEY_free(). */
struct evp_pkey_st *jose_key_new(void);

/* Append the key as PEM; @out is a secret buffer. */
int jose_key_render(struct evp_pkey_st *key, struct jaco_buf *out, struct jaco_err *err);

/* The JWK thumbprint (RFC 7638), the second half of a key authorization (RFC 8555 section 8.1). */
int jose_thumbprint(struct evp_pkey_st *key, char out[static JOSE_THUMBPRINT_BYTES],
		    struct jaco_err *err);

/* Append the signed body of a POST to @url (RFC 8555 section 6.2).
 *
 * @account  the account URL; NULL embeds the public key, as newAccount requires
 * @payload  JSON; "" for POST-as-GET */
int jose_sign(struct evp_pkey_st *key, const char *account, const char *nonce, const char *url,
	      const char *payload, struct jaco_buf *out, struct jaco_err *err);

/* Append an external account binding (RFC 8555 section 7.3.4) for the key id @kid and its base64url
 * MAC key @secret, both provided by the authority.
 * Errors: CERT_FAILED - @secret is not base64url. */
int jose_bind(struct evp_pkey_st *key, const char *kid, const char *secret, const char *url,
	      struct jaco_buf *out, struct jaco_err *err);

/* The identifier of the first certificate in the PEM @chain (RFC 9773 section 4.1), if any. */
bool jose_cert_id(const char *chain, char out[static JOSE_CERT_ID_BYTES]);

/* Append a CSR for @domain as base64url-encoded DER (RFC 8555 section 7.4). */
int jose_csr(struct evp_pkey_st *key, const char *domain, struct jaco_buf *out,
	     struct jaco_err *err);
