/* SPDX-License-Identifier: Apache-2.0
 *
 * firewall.h - checks whether the host firewall allows the ports that JACO needs. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/daemon/config.h"

struct firewall_answer {
	const char *closed; /* "tcp/80, tcp/443"; "" if all are open */
	const char *by;     /* the chain that drops them: "ip filter INPUT" */
	const char *remedy; /* a shell command that opens them */
	const char *partly; /* like closed: those that only some sources may reach */
};

/* The ingress and cluster ports, in the format of firewall_probe().  The API port is omitted: only
 * CLIs that use a token connect to it from outside. */
const char *firewall_own_ports(const struct jaco_config *config, struct jaco_arena *arena);

#define FIREWALL_PUBLISHED_MAX 40

/* Strings are allocated from @arena.  @ports: "tcp/80,udp/5060,tcp/8000-8010".
 * Errors: UNAVAILABLE - the probe cannot run (not root, no TUN device). */
int firewall_probe(const char *ports, struct jaco_arena *arena, struct firewall_answer *out,
		   struct jaco_err *err);

/* Run @answer->remedy. */
int firewall_open(const struct firewall_answer *answer, struct jaco_err *err);

/* Why the kernel refuses JACO's table; "" if it takes it, NULL if that cannot be tried. */
const char *firewall_try_table(struct jaco_arena *arena);
