/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/update.h"

#include <string.h>

#include <ldns/ldns.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define PREFIX     "_acme-challenge."
#define CNAMES_MAX 8

/* TSIG errors (RFC 8945 section 3), which come with NOTAUTH. */
enum { BADSIG = 16, BADKEY = 17, BADTIME = 18 };

/* --- finding the zone --- */

bool update_begin(struct update_place *out, const char *domain)
{
	const char *base = jaco_str_starts(domain, "*.") ? domain + 2 : domain;

	*out = (struct update_place){.step = UPDATE_NAME};
	return jaco_str_format(out->name, sizeof(out->name), PREFIX "%s", base) &&
	       jaco_str_copy(out->at, sizeof(out->at), out->name);
}

/* Is @name equal to @zone or below it? */
static bool update_is_in_zone(const char *name, const char *zone)
{
	size_t n = strlen(name), n_zone = strlen(zone);

	return n >= n_zone && strcmp(name + n - n_zone, zone) == 0 &&
	       (n == n_zone || name[n - n_zone - 1] == '.');
}

static bool update_read_cname(const ldns_pkt *answer, const char *name, char out[static NAME_BYTES])
{
	const ldns_rr *rr =
		answer ? query_find(ldns_pkt_answer(answer), name, LDNS_RR_TYPE_CNAME) : NULL;

	return rr && query_read_name(ldns_rr_rdf(rr, 0), out);
}

/* An authoritative server returns the SOA: as the answer at the apex, otherwise as authority. */
static bool update_read_zone(struct update_place *place, const ldns_pkt *answer)
{
	const ldns_rr *rr = NULL;

	if (!answer || !ldns_pkt_aa(answer))
		return false;
	rr = query_find(ldns_pkt_answer(answer), NULL, LDNS_RR_TYPE_SOA);
	if (!rr)
		rr = query_find(ldns_pkt_authority(answer), NULL, LDNS_RR_TYPE_SOA);
	return rr && query_read_name(ldns_rr_owner(rr), place->zone) &&
	       update_is_in_zone(place->at, place->zone);
}

static void update_set_query(struct update_place *place, enum update_step step, const char *name)
{
	char at[NAME_BYTES];

	(void)jaco_str_copy(at, sizeof(at), name); /* @name may point into place->at */
	(void)jaco_str_copy(place->at, sizeof(place->at), at);
	place->step = step;
}

static void update_step_name(struct update_place *place, const ldns_pkt *answer)
{
	char sibling[NAME_BYTES];
	const char *dot = strchr(place->at, '.');

	if (dot && update_read_cname(answer, place->at, place->target)) {
		(void)jaco_str_format(sibling, sizeof(sibling), "*%s", dot);
		update_set_query(place, UPDATE_SIBLING, sibling);
	} else if (place->use_resolvers || !dot) {
		place->step = UPDATE_NO_ZONE;
	} else if (update_read_zone(place, answer)) {
		place->step = UPDATE_FOUND;
	} else {
		place->use_resolvers = true;
	}
}

static void update_step_sibling(struct update_place *place, const ldns_pkt *answer)
{
	char target[NAME_BYTES];

	if (!update_read_cname(answer, place->at, target) || strcmp(target, place->target) != 0) {
		(void)jaco_str_copy(place->name, sizeof(place->name), place->target);
		place->use_resolvers = false;
		update_set_query(place,
				 place->n_cnames++ < CNAMES_MAX ? UPDATE_NAME : UPDATE_NO_ZONE,
				 place->name);
	} else if (place->use_resolvers) {
		place->step = UPDATE_NO_ZONE;
	} else {
		update_set_query(place, UPDATE_CUT, place->at + 2);
	}
}

static void update_step_cut(struct update_place *place, const ldns_pkt *answer)
{
	const char *dot = strchr(place->at, '.');

	if (update_read_zone(place, answer))
		place->step = UPDATE_FOUND;
	else if (dot)
		update_set_query(place, UPDATE_CUT, dot + 1);
	else
		place->step = UPDATE_NO_ZONE;
}

void update_advance(struct update_place *place, const ldns_pkt *answer)
{
	if (answer && query_is_refused(answer))
		answer = NULL;
	switch (place->step) {
	case UPDATE_NAME:
		update_step_name(place, answer);
		break;
	case UPDATE_SIBLING:
		update_step_sibling(place, answer);
		break;
	case UPDATE_CUT:
		update_step_cut(place, answer);
		break;
	case UPDATE_FOUND:
	case UPDATE_NO_ZONE:
		break;
	}
}

/* --- the record --- */

void update_text(const char *answer, char out[static UPDATE_TEXT_BYTES])
{
	uint8_t digest[JACO_SHA256_BYTES];

	jaco_sha256(answer, strlen(answer), digest);
	jaco_base64url_encode(out, digest, sizeof(digest));
}

static ldns_rr *update_make_record(const char *name, const char *text, bool is_added)
{
	ldns_rdf *owner = query_name(name);
	ldns_rr *rr = owner ? ldns_rr_new() : NULL;

	if (!rr)
		return NULL;
	ldns_rr_set_owner(rr, owner);
	ldns_rr_set_type(rr, LDNS_RR_TYPE_TXT);
	/* class NONE deletes a single value (RFC 2136 section 2.5.4) */
	ldns_rr_set_class(rr, is_added ? LDNS_RR_CLASS_IN : LDNS_RR_CLASS_NONE);
	ldns_rr_set_ttl(rr, 0); /* a cached value would hide that of the next order */
	(void)ldns_rr_push_rdf(rr, ldns_rdf_new_frm_str(LDNS_RDF_TYPE_STR, text));
	return rr;
}

ldns_pkt *update_change(const struct update_place *place, const char *text, bool is_added)
{
	ldns_rr *rr = update_make_record(place->name, text, is_added);
	ldns_rr_list *list = rr ? ldns_rr_list_new() : NULL;
	ldns_pkt *pkt = NULL;

	if (!list)
		return NULL;
	(void)ldns_rr_list_push_rr(list, rr);
	pkt = ldns_update_pkt_new(query_name(place->zone), LDNS_RR_CLASS_IN, NULL, list, NULL);
	ldns_rr_list_deep_free(list);
	if (pkt)
		ldns_pkt_set_rd(pkt, false);
	return pkt;
}

bool update_has(const ldns_pkt *answer, const char *text)
{
	const ldns_rr_list *list = ldns_pkt_answer(answer);
	size_t n = strlen(text);

	if (query_is_refused(answer))
		return false;
	for (size_t i = 0; i < ldns_rr_list_rr_count(list); i++) {
		const ldns_rr *rr = ldns_rr_list_rr(list, i);
		const ldns_rdf *rdf = ldns_rr_rd_count(rr) ? ldns_rr_rdf(rr, 0) : NULL;

		if (ldns_rr_get_type(rr) == LDNS_RR_TYPE_TXT && rdf &&
		    ldns_rdf_size(rdf) == n + 1 && memcmp(ldns_rdf_data(rdf) + 1, text, n) == 0)
			return true;
	}
	return false;
}

size_t update_servers(const ldns_pkt *answer, const char *zone, char (*out)[NAME_BYTES], size_t max)
{
	const ldns_rr_list *list = ldns_pkt_answer(answer);
	char owner[NAME_BYTES];
	size_t n = 0;

	if (query_is_refused(answer))
		return 0;
	for (size_t i = 0; i < ldns_rr_list_rr_count(list) && n < max; i++) {
		const ldns_rr *rr = ldns_rr_list_rr(list, i);

		if (ldns_rr_get_type(rr) == LDNS_RR_TYPE_NS &&
		    query_read_name(ldns_rr_owner(rr), owner) && strcmp(owner, zone) == 0 &&
		    query_read_name(ldns_rr_rdf(rr, 0), out[n]))
			n++;
	}
	return n;
}

/* --- errors --- */

static int update_tsig_error(const ldns_pkt *answer)
{
	const ldns_rr *tsig = ldns_pkt_tsig(answer);

	return tsig && ldns_rr_rd_count(tsig) > 6 ? ldns_rdf2native_int16(ldns_rr_rdf(tsig, 5)) : 0;
}

int update_check_response(const ldns_pkt *answer, const struct update_peer *peer, const char *name,
			  struct jaco_err *err)
{
	ldns_pkt_rcode rcode = ldns_pkt_get_rcode(answer);
	int error = update_tsig_error(answer);
	enum jaco_faults_id id = JACO_FAULTS_UPDATE_FAILED;

	if (error >= BADSIG && error <= BADTIME)
		id = error == BADTIME  ? JACO_FAULTS_UPDATE_CLOCK
		     : error == BADSIG ? JACO_FAULTS_UPDATE_SECRET
				       : JACO_FAULTS_UPDATE_KEY;
	else if (!query_is_refused(answer))
		return 0;
	else if (rcode == LDNS_RCODE_REFUSED)
		id = JACO_FAULTS_UPDATE_REFUSED;
	else if (rcode == LDNS_RCODE_NOTAUTH || rcode == LDNS_RCODE_NOTZONE ||
		 rcode == LDNS_RCODE_NOTIMPL)
		id = JACO_FAULTS_UPDATE_SECONDARY;
	return jaco_faults_set(err, id,
			       JACO_VALUES("server", peer->server, "key", peer->key, "name", name,
					   "rcode", JACO_FAULTS_NUMBER(rcode), "path", peer->file));
}
