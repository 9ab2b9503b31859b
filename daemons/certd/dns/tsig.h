/* SPDX-License-Identifier: Apache-2.0
 *
 * tsig.h - reads the TSIG key shared with the DNS server, and signs messages with it (RFC 8945).
 *
 * The key file has the format that tsig-keygen(8) writes and named.conf includes:
 *
 *   key "jaco" {
 *       algorithm hmac-sha256;
 *       secret "...";
 *   }; */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/certd/dns/query.h"
#include "libjaco/base/err.h"
#include "libjaco/base/str.h"

#define TSIG_SECRET_MAX 256 /* bytes, decoded */

struct tsig_key {
	char name[NAME_BYTES];
	const char *algorithm; /* the name used on the wire */
	char secret[JACO_BASE64_BYTES(TSIG_SECRET_MAX)];
};

/* Modifies @text.  Wipe @out after use, even on failure.
 * Errors: PARSE_FAILED - with the line number and the problem. */
int tsig_parse(char *text, struct tsig_key *out, struct jaco_err *err);

/* Errors: INTERNAL, LIMIT_EXCEEDED - the file cannot be read; those of tsig_parse(). */
int tsig_read(const char *path, struct tsig_key *out, struct jaco_err *err);

/* Is the file world-readable?  Any local user could then change DNS records. */
bool tsig_is_exposed(const char *path);

/* Sign @pkt and return its MAC for tsig_verify(); the caller frees it.  NULL if signing fails. */
struct ldns_struct_rdf *tsig_sign(const struct tsig_key *key, struct ldns_struct_pkt *pkt);

/* Verify the response @msg, parsed as @pkt, to the request whose MAC was @mac. */
bool tsig_verify(const struct tsig_key *key, struct ldns_struct_pkt *pkt, const uint8_t *msg,
		 size_t n, const struct ldns_struct_rdf *mac);
