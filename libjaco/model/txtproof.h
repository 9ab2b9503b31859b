/* SPDX-License-Identifier: Apache-2.0
 *
 * txtproof.h - builds and checks the persistent TXT record that authorizes an ACME account for a
 * domain (dns-persist-01, draft-ietf-acme-dns-persist).
 *
 *   _validation-persist.example.com  "ca.example; accounturi=https://ca.example/acct/123;
 *                                     policy=wildcard"
 *
 * Pure.  The record identifies the account by its URL or, in drafts after 01, by a digest that
 * omits the domain (section 4.1), so one value works for all domains of a cluster.  The policy
 * extends the record to "*.example.com". */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"

#define JACO_TXTPROOF_URI_MAX 400 /* bytes of an account URI */

/* Format arguments: the authority's directory URL and the domain. */
#define JACO_TXTPROOF_UNREAD                                                                       \
	"the authority at %s does not support persistent TXT records (dns-persist-01), so %s "     \
	"cannot be validated: choose another one in acme_ca, set acme_dns_server, or use jaco "    \
	"cluster domain or jaco cert import"

/* Is @uri valid in a record? */
bool jaco_txtproof_is_uri(const char *uri);

/* Build the hashed URI for the account @url with the key @thumbprint.  False: @prefix, which comes
 * from the authority, is not valid in a record. */
bool jaco_txtproof_uri(const char *prefix, const char *thumbprint, const char *url,
		       char out[static JACO_TXTPROOF_URI_MAX + 1]);

/* The name and the value of the record for @domain. */
const char *jaco_txtproof_name(const char *domain, struct jaco_arena *arena);
const char *jaco_txtproof_value(const char *domain, const char *issuer, const char *uri,
				struct jaco_arena *arena);

enum jaco_txtproof {
	JACO_TXTPROOF_FITS,
	JACO_TXTPROOF_NONE,     /* no record exists */
	JACO_TXTPROOF_OTHER,    /* for another account or authority */
	JACO_TXTPROOF_NARROW,   /* without the policy that a wildcard needs */
	JACO_TXTPROOF_OVER,     /* its persistUntil has passed */
	JACO_TXTPROOF_MISSHAPEN /* right account, but invalid syntax */
};

/* Check the TXT records @texts for @domain, and return the best result. */
enum jaco_txtproof jaco_txtproof_check(const char *const *texts, size_t n, const char *domain,
				       const char *issuer, const char *uri, int64_t now_ms);
