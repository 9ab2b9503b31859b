/* SPDX-License-Identifier: Apache-2.0
 *
 * leave.h - removing members and handing leadership over. */
#pragma once

#include "daemons/raftd/raftd.h"

/* Leader, configuration or state changed: commands that wait may be done. */
void leave_pump(struct raftd *raftd);

/* Another member asks this. */
void leave_on_transfer(struct raftd *raftd, struct link_call *call,
		       const struct wire_leader_transfer *msg);
