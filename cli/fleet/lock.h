/* SPDX-License-Identifier: Apache-2.0
 *
 * lock.h - lets one command at a time take servers down, from whichever machine it runs.
 *
 * The command holds a lock on each server, in an SSH session that ends with it.  So a command that
 * was killed can be repeated at once, and one that reboots a server still holds the others. */
#pragma once

#include "cli/fleet/fleet.h"

#define LOCK_PATH "/run/jaco-servers.lock"

/* Lock @host for the rest of this process, or until it reboots.  A server that cannot be reached
 * is skipped.  A dry run only checks.  Errors: CONFLICT - another command holds the lock. */
int lock_server(const struct cli *cli, const char *host, struct jaco_err *err);

/* The same for all servers of @fleet. */
int lock_fleet(const struct cli *cli, const struct fleet *fleet, struct jaco_err *err);
