/* SPDX-License-Identifier: Apache-2.0
 *
 * refresh.h - updates the table of data and the backup jobs of deployments after an upgrade, as
 * their next apply would do.  Each new leader does this once. */
#pragma once

struct raftd;

void refresh_init(struct raftd *raftd);
