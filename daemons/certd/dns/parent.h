/* SPDX-License-Identifier: Apache-2.0
 *
 * parent.h - the steps that read the delegation of a zone from the servers of its parent zone.
 *
 * Pure.  Resolvers would return cached records, or the zone's own NS records. */
#pragma once

#include "daemons/certd/dns/query.h"
#include "libjaco/model/netmatch.h"

#define PARENT_SERVERS_MAX 3
#define PARENT_NAMES_MAX   12
#define PARENT_RECORDS_MAX 48

enum parent_step {
	PARENT_ZONE,      /* resolvers: the closest zone above, and its name servers */
	PARENT_SERVERS,   /* resolvers: their addresses */
	PARENT_REFERRAL,  /* those servers: the NS records */
	PARENT_ADDRESSES, /* those servers: the addresses of the nodes' names */
	PARENT_RESOLVE,   /* resolvers: does the zone answer? */
	PARENT_DONE,
	PARENT_FAILED,
};

struct parent_record {
	char name[NAME_BYTES], value[NAME_BYTES];
	const char *type;
};

struct parent {
	enum parent_step step;
	char zone[NAME_BYTES];
	const char *above; /* inside @zone */
	bool is_ipv6, is_delegated, is_unresolved;
	size_t turn; /* within the step */
	char hosts[PARENT_SERVERS_MAX][NAME_BYTES];
	char servers[PARENT_SERVERS_MAX][JACO_NETMATCH_TEXT_BYTES];
	char names[PARENT_NAMES_MAX][NAME_BYTES];
	struct parent_record records[PARENT_RECORDS_MAX];
	size_t n_hosts, n_servers, n_names, n_records;
};

struct parent_question {
	const char *name;
	int type;
	bool is_recursive; /* for the resolvers; otherwise for @servers */
};

/* @is_ipv6: this machine has no IPv4. */
void parent_begin(struct parent *parent, const char *zone, bool is_ipv6);

/* Read the addresses of @name too, even if no NS record has it. */
void parent_add_name(struct parent *parent, const char *name);

/* The next query; its name is NULL at the end. */
struct parent_question parent_question(const struct parent *parent);

/* Continue with the response to that query, or NULL if there was none. */
void parent_advance(struct parent *parent, const struct ldns_struct_pkt *answer);
