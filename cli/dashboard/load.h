/* SPDX-License-Identifier: Apache-2.0
 *
 * load.h - serves /load, the history of CPU, memory and requests for the graphs. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/daemon/httpd.h"

/* Reply to the query "START/STEP/N/WHAT" with a table (load_table.h) of N steps; times are in
 * milliseconds.  WHAT is a deployment for its services, "-" for the nodes, or empty for all
 * deployments and nodes.  A failure is the problem of the node "".  @fields: complete response
 * header lines, in static storage. */
void load_send(struct cli *cli, struct jaco_httpd_call *http, const char *fields);
