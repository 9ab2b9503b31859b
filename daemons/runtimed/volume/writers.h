/* SPDX-License-Identifier: Apache-2.0
 *
 * writers.h - finds the containers on this node that write to the original of a standby. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

struct writers {
	struct jaco_buf ids;       /* of those that may run, separated by spaces */
	uint64_t runs;             /* differs once one of them has started or ended; 0: none runs */
	const struct slot *paused; /* one that is paused, and that @ids lacks */
};

/* May @slot write to the original of @record? */
bool writers_includes(const struct wire_standby *record, const struct slot *slot);

/* Services, jobs and one-off containers count alike. */
struct writers writers_find(const struct standby *standby);

void writers_cleanup(struct writers *writers);
