/* SPDX-License-Identifier: Apache-2.0
 *
 * suspect.h - finds members with a damaged or diverged state by comparing their state hashes. */
#pragma once

#include "daemons/raftd/raftd.h"
#include "libjaco/status/conditions.h"

/* A format string that takes the member's name. */
#define SUSPECT_REMEDY                                                                             \
	"no snapshot is taken of it; run `jaco node remove %s`; then " JACO_REMEDY_REJOIN("it")

/* Why the state of member @host is suspect, allocated from @arena; NULL if it is not. */
const char *suspect_reason(struct raftd *raftd, struct jaco_arena *arena, const char *host);
