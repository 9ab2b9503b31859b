/* SPDX-License-Identifier: Apache-2.0
 *
 * refresh.h - updates the table of data and the backup jobs of deployments after an upgrade, as
 * their next apply would do.  Each new leader does this once.  After that, it extends their
 * protection whenever that is due (admission/data/cover.h). */
#pragma once

struct raftd;

void refresh_init(struct raftd *raftd);
