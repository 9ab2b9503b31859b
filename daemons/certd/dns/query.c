/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/query.h"

#include <string.h>

#include <ldns/ldns.h>

#include "libjaco/base/str.h"

#define UDP_BYTES 1232 /* largest response; avoids fragmentation */

ldns_rdf *query_name(const char *name)
{
	size_t n = strlen(name);

	if (n == 0 || n > JACO_DOMAIN_MAX || strchr(name, '\\'))
		return NULL;
	return ldns_dname_new_frm_str(name);
}

bool query_read_name(const ldns_rdf *rdf, char out[static NAME_BYTES])
{
	char *text = rdf ? ldns_rdf2str(rdf) : NULL;
	size_t n = text ? strlen(text) : 0;
	bool is_name = n > 1 && n <= NAME_BYTES && text[n - 1] == '.';

	for (size_t i = 0; i < n && is_name; i++)
		is_name = jaco_ascii_is_alnum(text[i]) || strchr("-_.*", text[i]);
	if (is_name) {
		text[n - 1] = '\0';
		for (size_t i = 0; i < n; i++)
			out[i] = jaco_ascii_lower(text[i]);
	}
	LDNS_FREE(text);
	return is_name;
}

ldns_pkt *query_new(const char *name, int type, bool is_recursive)
{
	ldns_rdf *rdf = query_name(name);
	ldns_pkt *pkt = rdf ? ldns_pkt_query_new(rdf, (ldns_rr_type)type, LDNS_RR_CLASS_IN,
						 is_recursive ? LDNS_RD : 0)
			    : NULL;

	if (pkt)
		ldns_pkt_set_edns_udp_size(pkt, UDP_BYTES);
	return pkt;
}

size_t query_write(const char *name, int type, uint16_t id, uint8_t out[static QUERY_BYTES])
{
	ldns_pkt *pkt = query_new(name, type, true);
	uint8_t *wire = NULL;
	size_t n = 0;

	if (pkt)
		ldns_pkt_set_id(pkt, id);
	if (!pkt || ldns_pkt2wire(&wire, pkt, &n) != LDNS_STATUS_OK || n > QUERY_BYTES)
		n = 0;
	if (n)
		memcpy(out, wire, n);
	LDNS_FREE(wire);
	ldns_pkt_free(pkt);
	return n;
}

bool query_is_refused(const ldns_pkt *answer)
{
	ldns_pkt_rcode rcode = ldns_pkt_get_rcode(answer);

	return rcode != LDNS_RCODE_NOERROR && rcode != LDNS_RCODE_NXDOMAIN;
}

bool query_read(const uint8_t *msg, size_t n, ldns_pkt **out)
{
	*out = NULL;
	if (ldns_wire2pkt(out, msg, n) == LDNS_STATUS_OK && !query_is_refused(*out))
		return true;
	ldns_pkt_free(*out);
	*out = NULL;
	return false;
}

const ldns_rr *query_find(const ldns_rr_list *list, const char *name, int type)
{
	char owner[NAME_BYTES];

	for (size_t i = 0; i < ldns_rr_list_rr_count(list); i++) {
		const ldns_rr *rr = ldns_rr_list_rr(list, i);

		if (ldns_rr_get_type(rr) == (ldns_rr_type)type &&
		    (!name || (query_read_name(ldns_rr_owner(rr), owner) &&
			       jaco_str_eq_nocase(owner, name))))
			return rr;
	}
	return NULL;
}
