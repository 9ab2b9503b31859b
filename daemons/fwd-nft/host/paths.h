/* SPDX-License-Identifier: Apache-2.0
 *
 * paths.h - tests the paths of this node's containers through all filters of the host.
 *
 * Engines have rules for each bridge and each container, so the test packets use a real bridge and
 * the address of a real container.  They enter through two TAP devices in that bridge and a TUN
 * device outside of it (tun.h).  No container and no other machine receives them (trace.h). */
#pragma once

#include <net/if.h>

#include "daemons/fwd-nft/input.h"
#include "daemons/fwd-nft/kernel/trace.h"

enum paths_way {
	PATHS_INWARDS, /* from another machine to a container: must be dropped */
	PATHS_BETWEEN, /* between two containers of one network */
	PATHS_OUTWARDS,
};

struct paths_result {
	char bridge[IFNAMSIZ]; /* "": no container, so nothing was sent */
	bool is_internal;      /* like all networks here, so nothing was sent outwards */
	struct jaco_err fault; /* the first path that is wrong; no code: none */
	bool may_be_intended;  /* a rule of the administrator limits the way out */
};

/* Pure: set the fault of @result if @path is wrong for @way. */
void paths_diagnose(struct paths_result *result, enum paths_way way, bool is_v4,
		    const struct trace_path *path);

/* Send the packets over IPv4, and over IPv6 if a container has it.  Takes about 0.1 s.
 * Errors: UNAVAILABLE - a device or the table cannot be created. */
int paths_test(struct paths_result *out, const struct input *input, struct jaco_err *err);
