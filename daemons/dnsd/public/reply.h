/* SPDX-License-Identifier: Apache-2.0
 *
 * reply.h - answers a query from the internet, from the public zone and nothing else.
 *
 * Pure.  The zone has no pointers, so that another thread can have a copy. */
#pragma once

#include "daemons/dnsd/packet.h"
#include "libjaco/base/limits.h"
#include "libjaco/model/domain.h"
#include "libjaco/model/netmatch.h"

#define REPLY_BYTES      (PACKET_UDP_LIMIT + PACKET_SLACK)
#define REPLY_TEXTS_MAX  1024 /* as many as certd has orders */
#define REPLY_LABELS_BYTES 128
#define REPLY_SOURCES    1024
#define REPLY_BURST      100 /* full UDP replies to one network */
#define REPLY_PER_SECOND 20

struct reply_text {
	uint8_t labels[REPLY_LABELS_BYTES + PACKET_SLACK]; /* of its name, without the zone's */
	size_t n;
	char value[48];
};

struct reply_zone {
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];
	size_t name_n; /* 0: every query is refused */
	uint32_t serial;
	uint8_t servers[JACO_DOMAIN_SERVERS][64]; /* labels below the parent */
	struct jaco_netmatch_ip addresses[2 * JACO_NODES_MAX];
	struct reply_text texts[REPLY_TEXTS_MAX];
	size_t n_servers, n_addresses, n_texts;
};

/* These ignore what is malformed, or does not fit. */
void reply_zone_init(struct reply_zone *zone, const char *name, uint32_t serial);
void reply_add_server(struct reply_zone *zone, const char *name);
void reply_add_address(struct reply_zone *zone, const char *address);
/* Add the TXT record of a dns-01 challenge (RFC 8555 section 8.4). */
void reply_add_challenge(struct reply_zone *zone, const char *name, const char *authorization);

/* Response rate limiting, by the /24 or /56 of the source. */
struct reply_limit {
	uint64_t seed;
	int64_t full_at_ms[REPLY_SOURCES];
};

/* May @source get a full UDP reply now? */
bool reply_admit(struct reply_limit *limit, const struct jaco_netmatch_ip *source, int64_t now_ms);

enum reply_mode {
	REPLY_TCP,
	REPLY_UDP,
	/* The reply is no longer than the query, and makes a real resolver use TCP.  Dropping it
	 * would let forged queries lock that resolver out. */
	REPLY_LIMITED,
};

/* Replace the query in @msg, of at most PACKET_UDP_LIMIT bytes, with its reply.  Returns the
 * length, or 0 for no reply.  @turn rotates the addresses. */
size_t reply_build(const struct reply_zone *zone, enum reply_mode mode, uint32_t turn,
		   uint8_t msg[static REPLY_BYTES], size_t n);
