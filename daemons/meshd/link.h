/* SPDX-License-Identifier: Apache-2.0
 *
 * link.h - the mesh interface as the kernel's network sees it: existence, MTU, address, routes;
 * rtnetlink(7).
 *
 * Routes of ours carry their own protocol number, so that nobody else's are ever touched. */
#pragma once

#include <net/if.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/model/netmatch.h"

#define LINK_KIND_BYTES 16

struct link_info {
	unsigned index; /* 0: there is no such interface */
	bool is_up;
	uint32_t mtu;
	char kind[LINK_KIND_BYTES]; /* "wireguard", "tun", "" */
};

/* Errors: INTERNAL. */
int link_find(const char *name, struct link_info *out, struct jaco_err *err);

/* Make an interface of kind "wireguard".  Errors: UNAVAILABLE - the kernel has none. */
int link_create_wireguard(const char *name, struct jaco_err *err);

/* An interface that does not exist is success. */
int link_delete(const char *name, struct jaco_err *err);

/* Up, with @mtu. */
int link_set(unsigned index, uint32_t mtu, struct jaco_err *err);

/* Make @addr the interface's only address of @family, besides link-local ones; NULL: remove all.
 * Returns 1 if it had to be added, else 0. */
int link_set_address(unsigned index, uint8_t family, const struct jaco_netmatch *addr,
		     struct jaco_err *err);

/* Our routes via the interface. */
struct link_routes {
	struct jaco_arena *arena; /* where @v grows */
	struct jaco_netmatch *v;
	size_t n;
	uint32_t mtu; /* the smallest of them; 0: none */
	unsigned index;
};

/* Add those of @family to @routes. */
int link_read_routes(struct link_routes *routes, uint8_t family, struct jaco_err *err);

/* Add (or replace) or remove one route; @src is the preferred source, or NULL.  The route's @mtu
 * applies even if the interface's is larger.  Removing a missing route succeeds. */
int link_route(unsigned index, const struct jaco_netmatch *net, bool is_add,
	       const struct jaco_netmatch *src, uint32_t mtu, struct jaco_err *err);

/* A non-blocking socket that becomes readable when links, addresses or routes change; drain it with
 * link_monitor_drain(). */
int link_monitor_open(struct jaco_err *err);

/* Whether anything in what was read is about @name or lost. */
bool link_monitor_drain(int fd, const char *name);
