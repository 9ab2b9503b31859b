/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/parent.h"

#include <string.h>

#include <ldns/ldns.h>

#include "daemons/certd/dns/update.h"
#include "libjaco/base/str.h"

static void parent_climb(struct parent *parent)
{
	const char *dot = strchr(parent->above, '.');

	if (dot)
		parent->above = dot + 1;
	else
		parent->step = PARENT_FAILED;
}

void parent_begin(struct parent *parent, const char *zone, bool is_ipv6)
{
	memset(parent, 0, sizeof(*parent));
	(void)jaco_str_copy(parent->zone, sizeof(parent->zone), zone);
	parent->above = parent->zone;
	parent->is_ipv6 = is_ipv6;
	parent_climb(parent);
}

void parent_add_name(struct parent *parent, const char *name)
{
	for (size_t i = 0; i < parent->n_names; i++)
		if (jaco_str_eq(parent->names[i], name))
			return;
	if (parent->n_names < PARENT_NAMES_MAX)
		(void)jaco_str_copy(parent->names[parent->n_names++], NAME_BYTES, name);
}

struct parent_question parent_question(const struct parent *parent)
{
	static const int types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA};

	switch (parent->step) {
	case PARENT_ZONE:
		return (struct parent_question){parent->above, LDNS_RR_TYPE_NS, true};
	case PARENT_SERVERS:
		return (struct parent_question){parent->hosts[parent->turn], types[parent->is_ipv6],
						true};
	case PARENT_REFERRAL:
		return (struct parent_question){parent->zone, LDNS_RR_TYPE_NS, false};
	case PARENT_ADDRESSES:
		return (struct parent_question){parent->names[parent->turn / 2],
						types[parent->turn % 2], false};
	case PARENT_RESOLVE:
		return (struct parent_question){parent->zone, LDNS_RR_TYPE_SOA, true};
	case PARENT_DONE:
	case PARENT_FAILED:
		break;
	}
	return (struct parent_question){.name = NULL};
}

static bool parent_read_address(const ldns_rr *rr, char out[static JACO_NETMATCH_TEXT_BYTES])
{
	const ldns_rdf *rdf = rr ? ldns_rr_rdf(rr, 0) : NULL;
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of_v4(0);
	size_t n = rdf ? ldns_rdf_size(rdf) : 0;

	if (n != 4 && n != sizeof(ip.b))
		return false;
	memcpy(ip.b + sizeof(ip.b) - n, ldns_rdf_data(rdf), n);
	return jaco_netmatch_ip_render(out, &ip) > 0;
}

/* Keep the records of @list that answer the current question. */
static void parent_collect(struct parent *parent, const ldns_rr_list *list)
{
	struct parent_question question = parent_question(parent);
	bool is_ns = question.type == LDNS_RR_TYPE_NS;

	for (size_t i = 0; i < ldns_rr_list_rr_count(list); i++) {
		const ldns_rr *rr = ldns_rr_list_rr(list, i);
		struct parent_record record = {
			.type = is_ns ? "NS" : (question.type == LDNS_RR_TYPE_A ? "A" : "AAAA")};

		if (parent->n_records == PARENT_RECORDS_MAX ||
		    (int)ldns_rr_get_type(rr) != question.type ||
		    !query_read_name(ldns_rr_owner(rr), record.name) ||
		    !jaco_str_eq(record.name, question.name) ||
		    !(is_ns ? query_read_name(ldns_rr_rdf(rr, 0), record.value)
			    : parent_read_address(rr, record.value)))
			continue;
		parent->records[parent->n_records++] = record;
		parent->is_delegated |= is_ns;
		if (is_ns && jaco_str_ends(record.value, parent->zone))
			parent_add_name(parent, record.value);
	}
}

static void parent_take_zone(struct parent *parent, const ldns_pkt *answer)
{
	parent->n_hosts = update_servers(answer, parent->above, parent->hosts, PARENT_SERVERS_MAX);
	if (parent->n_hosts)
		parent->step = PARENT_SERVERS;
	else
		parent_climb(parent);
}

static void parent_take_server(struct parent *parent, const ldns_pkt *answer)
{
	int type = parent_question(parent).type;

	if (answer && parent_read_address(query_find(ldns_pkt_answer(answer), NULL, type),
					  parent->servers[parent->n_servers]))
		parent->n_servers++;
	if (++parent->turn == parent->n_hosts)
		parent->step = parent->n_servers ? PARENT_REFERRAL : PARENT_FAILED;
}

/* Resolvers are queried only for a delegated zone, or they would cache that it does not exist. */
static void parent_take_records(struct parent *parent, const ldns_pkt *answer)
{
	parent_collect(parent, ldns_pkt_ancount(answer) ? ldns_pkt_answer(answer)
							: ldns_pkt_authority(answer));
	parent->turn = parent->step == PARENT_REFERRAL ? 0 : parent->turn + 1;
	if (parent->turn < 2 * parent->n_names)
		parent->step = PARENT_ADDRESSES;
	else
		parent->step = parent->is_delegated ? PARENT_RESOLVE : PARENT_DONE;
}

void parent_advance(struct parent *parent, const ldns_pkt *answer)
{
	if (parent->step == PARENT_SERVERS) {
		parent_take_server(parent, answer);
	} else if (parent->step == PARENT_RESOLVE) {
		parent->is_unresolved = !answer;
		parent->step = PARENT_DONE;
	} else if (!answer) {
		parent->step = PARENT_FAILED;
	} else if (parent->step == PARENT_ZONE) {
		parent_take_zone(parent, answer);
	} else {
		parent_take_records(parent, answer);
	}
}
