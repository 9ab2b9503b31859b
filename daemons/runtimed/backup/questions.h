/* SPDX-License-Identifier: Apache-2.0
 *
 * questions.h - serves the function `ask` of script.sh, in each container of restic.
 *
 * The script writes a line "NUMBER QUESTION" and a list of snapshots to the pipe BACKUP_ASK.  The
 * file BACKUP_ANSWER then gets a line "NUMBER STATUS", and the answer (answer.h) or an error.
 * "room BYTES" needs no list, and fails unless a copy of that size fits on this node.
 * "reserve BYTES" also keeps that room, or answers "wait" while other jobs have it.
 * grant.h answers "grant [removal]" and "release", and for a list of ids "expire" and
 * "removed". */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call this at each visit of a slot. */
void questions_check(struct slot *slot);

/* Call this in every pass; with @all, when the daemon exits. */
void questions_sweep(struct runtimed *rt, bool all);
