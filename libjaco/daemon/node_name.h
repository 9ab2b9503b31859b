/* SPDX-License-Identifier: Apache-2.0
 *
 * node_name.h - gives all daemons of a node the name with which it joined its cluster.
 *
 * raftd has that name in its certificate, and announces it next to its sockets before it listens.
 * Each other daemon keeps a copy, since it may start first after a boot. */
#pragma once

#include "libjaco/daemon/daemon.h"

/* Set @daemon->host: the announced name, else the copy, else node_name, else the host name.  raftd
 * gets one of the last two. */
void jaco_node_name_choose(struct jaco_daemon *daemon);

/* Write @name to the directory @dir, where all users can read it. */
int jaco_node_name_write(const char *dir, const char *name, struct jaco_err *err);

/* Keep a copy of the announced name.  Returns false if @daemon runs under another one. */
bool jaco_node_name_confirm(const struct jaco_daemon *daemon);
