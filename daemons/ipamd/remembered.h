/* SPDX-License-Identifier: Apache-2.0
 *
 * remembered.h - lists the addresses that still lead to the service of a replaced replica. */
#pragma once

#include "daemons/ipamd/lease.h"
#include "libjaco/daemon/view.h"

/* Those of @deployment, or with NULL those of the whole cluster.  Allocates from @arena. */
struct lease_avoided remembered_list(const struct jaco_view *view, const char *deployment,
				     struct jaco_arena *arena);
