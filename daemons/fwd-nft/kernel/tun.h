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

/* Create device @name with a route to @address (network order).  Returns its descriptor.
 * @family: AF_INET or AF_INET6. */
int tun_open(const char *name, int family, const void *address, struct jaco_err *err);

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
