/* SPDX-License-Identifier: Apache-2.0
 *
 * demand.h - estimates how many containers a network will have on one host. */
#pragma once

#include "daemons/ipamd/pool.h"
#include "libjaco/daemon/view.h"

/* Each service counts with the replicas that are placed on @host, and at least with its even share,
 * rounded down.  @bits is ipam_prefix. */
struct pool_need demand_estimate(const struct jaco_view *view, const char *deployment,
				 const char *network, const char *host, unsigned bits);
