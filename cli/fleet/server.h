/* SPDX-License-Identifier: Apache-2.0
 *
 * server.h - jaco restore with servers: brings a lost cluster back on new servers, over SSH. */
#pragma once

#include "cli/command/cli.h"

/* Restore the state, images and data from the storage that the file @recovery names, on the servers
 * in the command's arguments.  Running it again completes an interrupted run. */
int server_rebuild(struct cli *cli, const char *recovery, struct jaco_err *err);
