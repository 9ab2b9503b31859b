/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/update.h"

#include <ldns/ldns.h>

#include "tests/lib/test.h"

static void add(ldns_rr_list *list, const char *text)
{
	ldns_rr *rr = NULL;

	if (!text)
		return;
	JT_EQ(ldns_rr_new_frm_str(&rr, text, 0, NULL, NULL), LDNS_STATUS_OK);
	JT_TRUE(ldns_rr_list_push_rr(list, rr));
}

/* The answer of who has the zone, or not; both records may be NULL. */
static ldns_pkt *answer(bool has_zone, const char *record, const char *beside)
{
	ldns_pkt *pkt = ldns_pkt_new();

	JT_NOT_NULL(pkt);
	ldns_pkt_set_aa(pkt, has_zone);
	add(ldns_pkt_answer(pkt), record);
	add(ldns_pkt_authority(pkt), beside);
	return pkt;
}

static void take(struct update_place *place, bool has_zone, const char *record, const char *beside)
{
	ldns_pkt *pkt = answer(has_zone, record, beside);

	update_advance(place, pkt);
	ldns_pkt_free(pkt);
}

#define SOA(zone) zone ". 60 IN SOA ns.test. root.test. 1 2 3 4 5"
#define NAME      "_acme-challenge.shop.example.com"

JT_CASE(zone_is_found_from_the_soa_of_a_negative_response)
{
	struct update_place place;

	JT_TRUE(update_begin(&place, "*.shop.example.com"));
	JT_STR(place.at, NAME);
	take(&place, true, NULL, SOA("Example.com"));
	JT_EQ(place.step, UPDATE_FOUND);
	JT_STR(place.name, NAME);
	JT_STR(place.zone, "example.com");
}

JT_CASE(unrelated_or_nonauthoritative_soa_is_ignored)
{
	struct update_place place;

	JT_TRUE(update_begin(&place, "shop.example.com"));
	take(&place, true, NULL, SOA("ample.com"));
	JT_TRUE(place.use_resolvers);
	JT_EQ(place.step, UPDATE_NAME);
	take(&place, true, NULL, SOA("example.com")); /* a resolver's word does not make it ours */
	JT_EQ(place.step, UPDATE_NO_ZONE);
	JT_TRUE(update_begin(&place, "shop.example.com"));
	take(&place, false, NULL, SOA("example.com"));
	JT_TRUE(place.use_resolvers);
	update_advance(&place, NULL);
	JT_EQ(place.step, UPDATE_NO_ZONE);
}

JT_CASE(cname_is_followed_to_its_zone)
{
	struct update_place place;

	JT_TRUE(update_begin(&place, "shop.example.com"));
	take(&place, false, NULL, NULL);
	take(&place, false, NAME ". 60 IN CNAME shop.acme.test.", NULL);
	JT_EQ(place.step, UPDATE_SIBLING);
	JT_STR(place.at, "*.shop.example.com");
	take(&place, false, NULL, SOA("example.com"));
	JT_EQ(place.step, UPDATE_NAME);
	JT_FALSE(place.use_resolvers);
	JT_STR(place.at, "shop.acme.test");
	take(&place, true, NULL, SOA("acme.test"));
	JT_EQ(place.step, UPDATE_FOUND);
	JT_STR(place.name, "shop.acme.test");
	JT_STR(place.zone, "acme.test");
}

/* "*.example.com CNAME balancer.test" is how many zones begin. */
JT_CASE(wildcard_cname_is_not_followed)
{
	struct update_place place;

	JT_TRUE(update_begin(&place, "shop.example.com"));
	take(&place, true, NAME ". 60 IN CNAME balancer.test.", NULL);
	take(&place, true, "*.shop.example.com. 60 IN CNAME balancer.test.", NULL);
	JT_EQ(place.step, UPDATE_CUT);
	JT_STR(place.at, "shop.example.com");
	take(&place, true, "shop.example.com. 60 IN CNAME balancer.test.", NULL);
	take(&place, true, SOA("example.com"), NULL);
	JT_EQ(place.step, UPDATE_FOUND);
	JT_STR(place.name, NAME);
	JT_STR(place.zone, "example.com");
}

JT_CASE(cname_loop_ends_the_search)
{
	struct update_place place;
	unsigned n = 0;

	JT_TRUE(update_begin(&place, "a.test"));
	while (place.step != UPDATE_NO_ZONE && n++ < 100)
		if (place.step == UPDATE_NAME && strcmp(place.at, "b.c.test") != 0)
			take(&place, true, "_acme-challenge.a.test. 60 IN CNAME b.c.test.", NULL);
		else if (place.step == UPDATE_NAME)
			take(&place, true, "b.c.test. 60 IN CNAME _acme-challenge.a.test.", NULL);
		else
			take(&place, true, NULL, NULL);
	JT_TRUE(n < 100);
}

/* Two orders have their values at one name. */
JT_CASE(update_adds_or_deletes_exactly_one_value)
{
	struct update_place place = {.name = NAME, .zone = "example.com"};

	for (int is_added = 0; is_added < 2; is_added++) {
		ldns_pkt *pkt = update_change(&place, "value", is_added);
		const ldns_rr *rr = ldns_rr_list_rr(ldns_pkt_authority(pkt), 0);

		JT_EQ(ldns_pkt_get_opcode(pkt), LDNS_PACKET_UPDATE);
		JT_EQ(ldns_rr_list_rr_count(ldns_pkt_authority(pkt)), 1);
		JT_EQ(ldns_rr_get_class(rr), is_added ? LDNS_RR_CLASS_IN : LDNS_RR_CLASS_NONE);
		JT_EQ(ldns_rr_rd_count(rr), 1);
		JT_EQ(ldns_rr_ttl(rr), 0); /* no resolver keeps it from the next order */
		ldns_pkt_free(pkt);
	}
	place.name[0] = '\0';
	JT_NULL(update_change(&place, "value", true));
}

JT_CASE(txt_value_must_match_exactly)
{
	ldns_pkt *pkt = answer(true, NAME ". 60 IN TXT \"value\"", NULL);

	add(ldns_pkt_answer(pkt), NAME ". 60 IN TXT \"other\"");
	JT_TRUE(update_has(pkt, "value") && update_has(pkt, "other"));
	JT_FALSE(update_has(pkt, "val") || update_has(pkt, "value2"));
	ldns_pkt_free(pkt);
}

/* Nobody signs it, so anybody may have written what stands in it. */
JT_CASE(records_in_an_error_response_are_ignored)
{
	static const ldns_pkt_rcode refusals[] = {LDNS_RCODE_REFUSED, LDNS_RCODE_SERVFAIL};
	char names[1][NAME_BYTES];
	struct update_place place;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(refusals); i++) {
		ldns_pkt *pkt =
			answer(true, NAME ". 60 IN CNAME shop.other.test.", SOA("example.com"));

		add(ldns_pkt_answer(pkt), NAME ". 60 IN TXT \"value\"");
		add(ldns_pkt_answer(pkt), "example.com. 60 IN NS ns.other.test.");
		JT_TRUE(update_has(pkt, "value"));
		JT_EQ(update_servers(pkt, "example.com", names, 1), 1);
		ldns_pkt_set_rcode(pkt, refusals[i]);
		JT_FALSE(update_has(pkt, "value"));
		JT_EQ(update_servers(pkt, "example.com", names, 1), 0);
		JT_TRUE(update_begin(&place, "shop.example.com"));
		update_advance(&place, pkt);
		JT_EQ(place.step, UPDATE_NAME);
		JT_TRUE(place.use_resolvers);
		ldns_pkt_free(pkt);
	}
}

JT_CASE(only_servers_of_the_zone_are_asked)
{
	char names[2][NAME_BYTES];
	ldns_pkt *pkt = answer(true, "example.com. 60 IN NS ns1.example.com.", NULL);

	add(ldns_pkt_answer(pkt), "other.com. 60 IN NS ns.other.com.");
	add(ldns_pkt_answer(pkt), "example.com. 60 IN NS a\\032b.example.com.");
	add(ldns_pkt_answer(pkt), "example.com. 60 IN NS ns2.example.com.");
	add(ldns_pkt_answer(pkt), "example.com. 60 IN NS ns3.example.com.");
	JT_EQ(update_servers(pkt, "example.com", names, 2), 2);
	JT_STR(names[0], "ns1.example.com");
	JT_STR(names[1], "ns2.example.com");
	ldns_pkt_free(pkt);
}

JT_CASE(refused_update_suggests_a_remedy)
{
	struct update_peer who = {.server = "192.0.2.1", .key = "jaco", .file = "/etc/jaco/key"};
	struct jaco_err err = JACO_ERR_INIT;
	ldns_pkt *pkt = answer(false, NULL, NULL);

	JT_OK(update_check_response(pkt, &who, NAME, &err), &err);
	ldns_pkt_set_rcode(pkt, LDNS_RCODE_REFUSED);
	JT_FAILS_WITH(update_check_response(pkt, &who, NAME, &err), CERT_FAILED,
		      "; allow it, in BIND with update-policy { grant jaco name " NAME ". TXT; };",
		      &err);
	ldns_pkt_set_rcode(pkt, LDNS_RCODE_NOTAUTH);
	JT_FAILS_WITH(update_check_response(pkt, &who, NAME, &err), CERT_FAILED,
		      "; set acme_dns_server to the primary", &err);
	ldns_pkt_set_rcode(pkt, LDNS_RCODE_SERVFAIL);
	JT_FAILS_WITH(update_check_response(pkt, &who, NAME, &err), CERT_FAILED, "see its log",
		      &err);
	ldns_pkt_free(pkt);
}

JT_MAIN(JT_RUN(zone_is_found_from_the_soa_of_a_negative_response),
	JT_RUN(unrelated_or_nonauthoritative_soa_is_ignored), JT_RUN(cname_is_followed_to_its_zone),
	JT_RUN(wildcard_cname_is_not_followed), JT_RUN(cname_loop_ends_the_search),
	JT_RUN(update_adds_or_deletes_exactly_one_value), JT_RUN(txt_value_must_match_exactly),
	JT_RUN(records_in_an_error_response_are_ignored),
	JT_RUN(only_servers_of_the_zone_are_asked), JT_RUN(refused_update_suggests_a_remedy))
