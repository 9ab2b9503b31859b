/* SPDX-License-Identifier: Apache-2.0
 *
 * parent.h - a small parent process that lets the server keep running through a restart.
 *
 * The service manager knows only the parent and stops it with SIGTERM.  The parent exits
 * immediately, and the server continues until its successor is serving (handover.h).  While it
 * runs, the parent forwards signals to the server, and notifications, including the watchdog's, to
 * the manager. */
#pragma once

/* Fork; call this before starting threads or reading the environment.  Returns in the server, with
 * its end of the connection to its successor; the parent never returns.  Returns -1 without forking
 * if there is no service manager with a descriptor store. */
int parent_split(void);
