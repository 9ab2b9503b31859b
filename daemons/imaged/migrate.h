/* SPDX-License-Identifier: Apache-2.0
 *
 * migrate.h - copies the ledger and the prune list that runtimed kept before 0.3.0.
 *
 * The originals stay, so an upgrade can be undone.  They are copied again only if an older runtimed
 * has changed them since. */
#pragma once

struct jaco_daemon;

/* Does nothing if they are missing or unreadable.  Other failures are logged. */
void migrate_records(const struct jaco_daemon *daemon);
