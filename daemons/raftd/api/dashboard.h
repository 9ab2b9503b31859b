/* SPDX-License-Identifier: Apache-2.0
 *
 * dashboard.h - maintains the route to the team dashboard, and the file that tells the
 * dashboard's processes where this node's API is. */
#pragma once

#include "daemons/raftd/raftd.h"

void dashboard_init(struct raftd *raftd);

/* Call when the configuration, the leader or the CA may have changed.  @self is the raftd. */
void dashboard_review(void *self);
