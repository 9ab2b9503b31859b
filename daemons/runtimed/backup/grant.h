/* SPDX-License-Identifier: Apache-2.0
 *
 * grant.h - gets a container of restic the cluster's right to lock the storage exclusively.
 *
 * restic's own lock outlives a dead server by half an hour, and blocks every backup.  But only one
 * container has this right at a time, so it may remove an exclusive lock that another has left.
 *
 * The right is a record that the holder's node writes every 10 seconds.  After each write, the file
 * BACKUP_GRANT changes, and lock.sh ends restic when that has not happened for 30 seconds.  Another
 * node takes the right when it has seen no write for a minute.  No clocks are compared.
 *
 * Each function returns "wait" until the cluster has stored its change.  */
#pragma once

#include "daemons/runtimed/slot/slot.h"

#define GRANT_NAME_BYTES 40

/* How the host names of this cluster's containers of restic begin.  A restored cluster has another
 * one: its original may still run. */
void grant_name_cluster(const struct runtimed *rt, char out[static GRANT_NAME_BYTES]);

/* The times of this cluster's restores, separated by spaces. */
void grant_print_restores(const struct runtimed *rt, struct jaco_buf *out);

/* "yes", "no" or "wait".  The right for a removal ends as soon as a restore reads the storage. */
const char *grant_take(struct slot *slot, bool is_removal);

void grant_release(struct slot *slot);

/* Add the ids in @text to the expired snapshots (expired.h), and print all of these. */
void grant_expire(struct runtimed *rt, const char *text, struct jaco_buf *out);

/* Take the ids in @text off that list. */
void grant_note_removed(struct runtimed *rt, const char *text, struct jaco_buf *out);
