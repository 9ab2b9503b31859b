/* SPDX-License-Identifier: Apache-2.0
 *
 * questions.h - serves the function `ask` of script.sh, in each container of restic.
 *
 * The script writes a line "NUMBER QUESTION" and a list of snapshots to the pipe BACKUP_ASK.  The
 * file BACKUP_ANSWER then gets a line "NUMBER STATUS", and the answer (answer.h) or an error.
 * Four questions need no list: "room BYTES" fails unless a copy of that size fits on this node.
 * "reserve BYTES" also keeps that room, or answers "wait" while other jobs have it.
 * "jobs" counts the other backups and drills that run in the cluster.
 * "ended REPLICA" gives the seconds after which a lock of that run may be removed, or nothing. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call this at each visit of a slot. */
void questions_check(struct slot *slot);

/* Call this in every pass; with @all, when the daemon exits. */
void questions_sweep(struct runtimed *rt, bool all);
