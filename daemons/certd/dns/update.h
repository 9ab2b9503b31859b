/* SPDX-License-Identifier: Apache-2.0
 *
 * update.h - the logic of dns-01 (RFC 8555 section 8.4) with dynamic updates (RFC 2136): finds the
 * record's name and zone, builds the messages and interprets the responses.
 *
 * Pure.  Users may delegate "_acme-challenge.example.com" to another zone with a CNAME.  A wildcard
 * CNAME does not count as a delegation, because creating the record overrides the wildcard. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemons/certd/dns/query.h"
#include "libjaco/base/err.h"

#define UPDATE_TEXT_BYTES 48

enum update_step {
	UPDATE_NAME,    /* find the name's zone or CNAME */
	UPDATE_SIBLING, /* check whether the CNAME comes from a wildcard */
	UPDATE_CUT,     /* it does: search upwards for the zone apex */
	UPDATE_FOUND,
	UPDATE_NO_ZONE, /* the server has no zone for the name */
};

struct update_place {
	char name[NAME_BYTES]; /* of the TXT record */
	char zone[NAME_BYTES]; /* set if FOUND */

	enum update_step step;
	bool use_resolvers;  /* our server is not authoritative for the name */
	char at[NAME_BYTES]; /* the name to query next */
	char target[NAME_BYTES];
	unsigned n_cnames;
};

/* Start the search for the record of @domain, possibly a wildcard; false if it is too long. */
bool update_begin(struct update_place *out, const char *domain);

/* Advance the search with the response to an SOA query for place->at, or NULL if there was none.
 * Repeat until the step is FOUND or NO_ZONE. */
void update_advance(struct update_place *place, const struct ldns_struct_pkt *answer);

/* Compute the TXT value from the key authorization @answer. */
void update_text(const char *answer, char out[static UPDATE_TEXT_BYTES]);

/* Build an UPDATE that adds or deletes one value; other orders may have values at the same name.
 * NULL if a name in @place is invalid. */
struct ldns_struct_pkt *update_change(const struct update_place *place, const char *text,
				      bool is_added);

/* Does @answer contain a TXT record with @text? */
bool update_has(const struct ldns_struct_pkt *answer, const char *text);

/* Copy up to @max NS names of @zone; returns their number. */
size_t update_servers(const struct ldns_struct_pkt *answer, const char *zone,
		      char (*out)[NAME_BYTES], size_t max);

/* The names to use in error messages. */
struct update_peer {
	const char *server;
	const char *key;  /* key name */
	const char *file; /* key file */
};

/* Errors: CERT_FAILED - the server rejected the request. */
int update_check_response(const struct ldns_struct_pkt *answer, const struct update_peer *peer,
			  const char *name, struct jaco_err *err);
