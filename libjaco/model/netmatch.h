/* SPDX-License-Identifier: Apache-2.0
 *
 * netmatch.h - parses and matches IPv4 and IPv6 addresses and networks as 128-bit values.
 *
 * Pure.  IPv4 is stored in its mapped form (RFC 4291 section 2.5.5.2), so that a list may mix
 * families and a client of a dual-stack socket matches an IPv4 network.  An IPv6 network such as
 * ::/0 contains no IPv4 clients. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "libjaco/base/err.h"
#include "libjaco/model/cidr.h"

struct jaco_netmatch_ip {
	uint8_t b[16];
};

struct jaco_netmatch {
	struct jaco_netmatch_ip ip;
	uint8_t bits; /* 0..128, of the mapped form */
};

#define JACO_NETMATCH_TEXT_BYTES 50 /* an IPv6 address, "/128" and the NUL */

/* Parse "10.0.0.1" or "fe80::1".  False: not an address. */
bool jaco_netmatch_ip_parse(const char *text, struct jaco_netmatch_ip *out);
/* @address is in host byte order, as in cidr.h. */
struct jaco_netmatch_ip jaco_netmatch_ip_of_v4(uint32_t address);
/* @address must be AF_INET or AF_INET6. */
struct jaco_netmatch_ip jaco_netmatch_ip_of(const struct sockaddr *address);
/* Mapped addresses print as IPv4.  Returns the length. */
size_t jaco_netmatch_ip_render(char out[static JACO_NETMATCH_TEXT_BYTES],
			       const struct jaco_netmatch_ip *ip);
bool jaco_netmatch_ip_is_v4(const struct jaco_netmatch_ip *ip);
/* Is @ip of this host, of a local network or of a VPN?  The internet routes no such address. */
bool jaco_netmatch_ip_is_private(const struct jaco_netmatch_ip *ip);

/* Keeps the host bits of @cidr. */
struct jaco_netmatch jaco_netmatch_of_cidr(struct jaco_cidr cidr);
/* "10.0.0.0/8", "fd00::/8", or a bare address.  Errors: VALIDATION_FAILED. */
int jaco_netmatch_parse(const char *text, struct jaco_netmatch *out, struct jaco_err *err);
/* Always appends the prefix length, even for a single address.  Keeps the host bits. */
void jaco_netmatch_render(char out[static JACO_NETMATCH_TEXT_BYTES],
			  const struct jaco_netmatch *net);
/* Returns @net with its host bits cleared, so that equal networks compare equal bytewise. */
struct jaco_netmatch jaco_netmatch_network(struct jaco_netmatch net);
bool jaco_netmatch_contains(const struct jaco_netmatch *net, const struct jaco_netmatch_ip *ip);
bool jaco_netmatch_overlaps(const struct jaco_netmatch *a, const struct jaco_netmatch *b);
bool jaco_netmatch_any(const struct jaco_netmatch *nets, size_t n,
		       const struct jaco_netmatch_ip *ip);
