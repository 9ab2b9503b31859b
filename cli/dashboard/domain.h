/* SPDX-License-Identifier: Apache-2.0
 *
 * domain.h - serves dashboard.domain: signs users in and starts a process for each session. */
#pragma once

#include "cli/command/cli.h"

#define DOMAIN_LISTENER "dashboard" /* name of the socket that the service manager passes */
#define DOMAIN_HANDOFF  "visits"    /* name of the socket that passes connections to a session */

/* Serve jaco-proxyd's connections on @listen_fd until a signal ends the process. */
int domain_run(struct cli *cli, int listen_fd, struct jaco_err *err);
