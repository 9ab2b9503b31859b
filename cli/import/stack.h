/* SPDX-License-Identifier: Apache-2.0
 *
 * stack.h - jaco import for stacks created by docker stack deploy. */
#pragma once

#include "cli/command/cli.h"

/* True if Docker Swarm has the stack.  The local engine must be a swarm manager. */
bool stack_exists(struct cli *cli, const char *engine, const char *name);

/* Print the stacks and return their number. */
size_t stack_list(struct cli *cli, const char *engine);

int stack_import(struct cli *cli, const char *engine, const char *name, struct jaco_err *err);
