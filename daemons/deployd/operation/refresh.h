/* SPDX-License-Identifier: Apache-2.0
 *
 * refresh.h - updates the table of data and the backup jobs of deployments after an upgrade, as
 * their next apply would do.  Each new leader does this once.  After that, it extends their
 * protection whenever that is due (admission/data/cover.h).
 *
 * Each step is a call of deploy.refresh, so that raftd commits it like any other decision, and a
 * takeover waits for one manifest at most. */
#pragma once

#include "daemons/deployd/state.h"

struct refresh *refresh_new(struct deployd *deployd);
void refresh_free(struct refresh *refresh);
