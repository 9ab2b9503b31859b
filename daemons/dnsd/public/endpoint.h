/* SPDX-License-Identifier: Apache-2.0
 *
 * endpoint.h - finds this node's public address of one family, and listens for it.
 *
 * It binds a single address, and so leaves port 53 of the others to systemd-resolved and to the
 * containers' resolver.  The service manager keeps the sockets during a restart. */
#pragma once

#include "daemons/dnsd/public/responder.h"
#include "libjaco/daemon/config.h"
#include "libjaco/io/sock.h"

struct endpoint {
	int family;
	char address[JACO_ADDR_TEXT_BYTES]; /* the public one; "": none */
	struct jaco_addr local;             /* differs from it behind NAT */
	char bound[JACO_ADDR_TEXT_BYTES];   /* of the sockets; "": closed */
	int fds[2];                         /* UDP and TCP */
	struct responder *responder;
};

void endpoint_init(struct endpoint *endpoint, int family);
void endpoint_fini(struct endpoint *endpoint);

/* Set the address: from @configured or, if that is empty, that of the default route. */
void endpoint_locate(struct endpoint *endpoint, const struct jaco_config_list *configured,
		     uint16_t port);

/* Serve @zone at the address, if there is one.  Errors: INTERNAL - the port is in use. */
int endpoint_serve(struct endpoint *endpoint, const struct reply_zone *zone, struct jaco_err *err);

/* Release the port, also in the service manager. */
void endpoint_close(struct endpoint *endpoint);
