/* SPDX-License-Identifier: Apache-2.0
 *
 * query.h - builds DNS queries and parses their responses.
 *
 * Pure.  Names are strings without a trailing dot.  A name is invalid if it is too long or has
 * characters that neither host names nor our record names use. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"

struct ldns_struct_pkt;
struct ldns_struct_rdf;
struct ldns_struct_rr;
struct ldns_struct_rr_list;

#define QUERY_BYTES    512
#define NAME_BYTES     (JACO_DOMAIN_MAX + 1)

/* Build a query without an ID.  @type: LDNS_RR_TYPE_...; @is_recursive: for a resolver.  Returns
 * NULL if @name is invalid. */
struct ldns_struct_pkt *query_new(const char *name, int type, bool is_recursive);

/* Encode a recursive query with the ID @id.  Returns its length, or 0 if @name is invalid. */
size_t query_write(const char *name, int type, uint16_t id, uint8_t out[static QUERY_BYTES]);

/* Parse a response; false if it is malformed or reports an error. */
bool query_read(const uint8_t *msg, size_t n, struct ldns_struct_pkt **out);

/* Is the RCODE neither NOERROR nor NXDOMAIN?  Such responses are unsigned: ignore the records. */
bool query_is_refused(const struct ldns_struct_pkt *answer);

/* Convert @name for ldns; the caller frees the result.  NULL if @name is invalid. */
struct ldns_struct_rdf *query_name(const char *name);
bool query_read_name(const struct ldns_struct_rdf *rdf, char out[static NAME_BYTES]);

/* The first record in @list with @type and owner @name (NULL: any owner), or NULL. */
const struct ldns_struct_rr *query_find(const struct ldns_struct_rr_list *list, const char *name,
					int type);
