/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_watch.h - reports where the senders of this node cannot rely on fanotify (copy/due.h). */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* For the notes UNWATCHED and MISSED of a sender, and for its end. */
void copy_watch_on_obstacle(struct standby *standby, const char *obstacle);
void copy_watch_on_miss(struct standby *standby, const char *path);
void copy_watch_on_end(struct standby *standby);

/* The obstacle that a sender has met, or that one would meet in the engine's volumes; or NULL. */
const char *copy_watch_find_obstacle(const struct runtimed *rt);

/* Set @out if a change was missed within the last day. */
void copy_watch_fault(const struct runtimed *rt, struct jaco_err *out);
