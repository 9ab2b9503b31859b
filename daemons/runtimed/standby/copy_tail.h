/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_tail.h - keeps the tail of a database's log beside its copy, and replays it in a takeover.
 *
 * Both run in the idle container of db_helper.h: the receiver (helpers/files/receiver.h), and the
 * action seal of mysql_standby.sh.  Those keep all state in the copy. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* The steps follow, seal and end of driver.h, also for a copy without a tail.  The second replays
 * once @has_files, and returns true when the service may start. */
void copy_tail_follow(struct standby *standby);
bool copy_tail_seal(struct standby *standby, bool has_files);
void copy_tail_end(struct standby *standby);
