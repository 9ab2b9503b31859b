/* SPDX-License-Identifier: Apache-2.0
 *
 * loss.h - does the work that follows an operation which may have lost writes.
 *
 * After a takeover, the old node compares its copy with the data in use, and removes it if there is
 * no difference.  After a restore, its node records the restore in the storage.  The results go to
 * the operation's record, so nothing is stored here, and every task may be repeated. */
#pragma once

struct runtimed;

/* Call this in every pass. */
void loss_sweep(struct runtimed *rt);

void loss_stop_all(struct runtimed *rt);
