/* SPDX-License-Identifier: Apache-2.0
 *
 * tun.h - injects test packets through a TUN device, as if they had arrived from the network.
 *
 * Temporary namespaces would need CAP_SYS_ADMIN.  A TUN device needs only CAP_NET_ADMIN, and it
 * disappears with its route when the descriptor closes, even after a crash. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/err.h"
#include "libjaco/model/netmatch.h"

/* Each test has its own number; those below are for port_probe.h. */
enum { TUN_STRANGER_SELFTEST = 251, TUN_STRANGER_PATHS, TUN_STRANGER_WORLD };

/* An address that no machine has, from 192.0.2.0/24 (RFC 5737) or 2001:db8::/32 (RFC 3849). */
struct jaco_netmatch_ip tun_stranger(bool is_v4, uint8_t number);

/* Create device @name with a route to @address (network order).  Returns its descriptor.
 * @family: AF_INET or AF_INET6. */
int tun_open(const char *name, int family, const void *address, struct jaco_err *err);

/* Create the TAP device @name as a port of @bridge, and return its descriptor.  The bridge keeps
 * its MTU and its address, which is copied to @out_mac. */
int tun_open_port(const char *name, const char *bridge, uint8_t out_mac[static 6],
		  struct jaco_err *err);

struct tun_addrs {
	int family;                  /* AF_INET or AF_INET6 */
	const void *source, *target; /* network order */
};

#define TUN_PACKET_MAX 96 /* bytes */

/* Write the packet that tun_send() would send, and return its length. */
size_t tun_build(uint8_t packet[static TUN_PACKET_MAX], const struct tun_addrs *addrs,
		 uint8_t protocol, void *body, size_t n, uint16_t *check);

/* Send a packet with @body, a @protocol header.  Fills in the checksum at @check, inside @body.
 * Errors: INTERNAL - the device refuses the packet. */
int tun_send(int fd, const struct tun_addrs *addrs, uint8_t protocol, void *body, size_t n,
	     uint16_t *check, struct jaco_err *err);
