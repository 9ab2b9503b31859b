/* SPDX-License-Identifier: Apache-2.0
 *
 * refresh.h - update the backup jobs of deployments after an upgrade, as their next apply would do.
 * The leader does this once, when all members can run the current backup jobs. */
#pragma once

struct raftd;

void refresh_init(struct raftd *raftd);
