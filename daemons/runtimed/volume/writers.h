/* SPDX-License-Identifier: Apache-2.0
 *
 * writers.h - finds the containers on this node that write to the originals of some volumes. */
#pragma once

#include "daemons/runtimed/slot/state.h"

struct writers {
	struct jaco_buf ids;       /* of those that may run, separated by spaces */
	uint64_t runs;             /* differs once one of them has started or ended; 0: none runs */
	const struct slot *paused; /* one that is paused, and that @ids lacks */
};

bool writers_includes(const struct slot *slot, const char *deployment,
		      const struct wire_operation_volume *volumes, size_t n);

/* Services, jobs and one-off containers count alike. */
struct writers writers_find(const struct runtimed *rt, const char *deployment,
			    const struct wire_operation_volume *volumes, size_t n);

void writers_cleanup(struct writers *writers);
