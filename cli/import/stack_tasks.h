/* SPDX-License-Identifier: Apache-2.0
 *
 * stack_tasks.h - finds the Swarm nodes that run a stack's tasks, and the volumes they use.
 *
 * @services is the output of `docker service inspect`. */
#pragma once

#include <jansson.h>

#include "cli/command/cli.h"
#include "libjaco/base/buf.h"

struct stack_task {
	const char *name, *node; /* "shop_db.1"; node is "" if not assigned yet */
};

/* Parse the next task that runs or may still start from the output of `docker service ps`, in the
 * format of stack_tasks.c.  Modifies @text; returns false at the end. */
bool stack_tasks_next(char **text, struct stack_task *out);

/* True if the Swarm node with this @name and @address is the cluster member @node. */
bool stack_tasks_is_member(const struct wire_node *node, const char *name, const char *address);

/* Append each volume of the stack that @services mount, one per line.  Other volumes are external
 * to the deployment too, so no node creates them empty. */
void stack_tasks_volumes(const json_t *services, struct jaco_buf *out);

/* Errors: CONFLICT - a task with data runs on a machine outside the cluster. */
int stack_tasks_check(struct cli *cli, const char *engine, const json_t *services,
		      struct jaco_err *err);

/* Wait until no task runs on any node, so that nothing writes to the data.  Errors: TIMEOUT. */
int stack_tasks_wait(const char *engine, const json_t *services, struct jaco_err *err);
