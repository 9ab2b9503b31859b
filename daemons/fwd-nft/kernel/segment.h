/* SPDX-License-Identifier: Apache-2.0
 *
 * segment.h - reads the TCP header of a captured IP packet.  Pure. */
#pragma once

#include "libjaco/model/netmatch.h"

/* The addresses and ports of one direction of a connection.  It has no padding. */
struct segment_flow {
	struct jaco_netmatch_ip source, target;
	uint16_t source_port, target_port; /* network order */
};

struct segment {
	struct segment_flow flow;
	uint32_t ack;  /* network order */
	uint8_t flags; /* TH_* */
};

/* False if the @n bytes at @packet do not begin with an IP header and a TCP header. */
bool segment_parse(struct segment *out, const uint8_t *packet, size_t n);
