/* SPDX-License-Identifier: Apache-2.0
 *
 * suspect.h - finds members with a damaged or diverged state by comparing their state hashes. */
#pragma once

#include "daemons/raftd/raftd.h"

/* Why the state of member @host is suspect, allocated from @arena; NULL if it is not.
 * @out_fault may be NULL. */
const char *suspect_reason(struct raftd *raftd, struct jaco_arena *arena, const char *host,
			   struct wire_fault **out_fault);
