/* SPDX-License-Identifier: Apache-2.0
 *
 * members.h - where the list of peers comes from.  Private to link/. */
#pragma once

#include "daemons/raftd/link/link.h"

/* Is @host a peer only because it was introduced? */
bool members_is_introduced(const struct link *link, const char *host);
