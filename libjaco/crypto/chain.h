/* SPDX-License-Identifier: Apache-2.0
 *
 * chain.h - checks that a certificate chain is usable for a domain.
 *
 * Pure.  Issued and imported certificates are checked before they reach the nodes' ingress. */
#pragma once

#include <stdint.h>

#include "libjaco/base/err.h"

struct evp_pkey_st;

struct jaco_chain_life {
	int64_t from_ms; /* since the epoch */
	int64_t until_ms;
};

/* @pem: the certificate and its intermediates, leaf first (RFC 8555 section 9.1).
 * Errors: CERT_FAILED - unreadable, too long, for another key or domain, or expired. */
int jaco_chain_check(const char *pem, struct evp_pkey_st *key, const char *domain, int64_t now_ms,
		     struct jaco_chain_life *out_life, struct jaco_err *err);
