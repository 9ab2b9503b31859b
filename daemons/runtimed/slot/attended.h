/* SPDX-License-Identifier: Apache-2.0
 *
 * attended.h - tracks the commands and copies that users run in a container.
 *
 * A repair often fails the check on purpose, as an application's maintenance mode does.  So no
 * failed check ends a container until it has had another turn after the last such command. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "libjaco/engine/types.h"

struct runtimed;
struct slot;

/* Starts zeroed. */
struct attended {
	LIST_ENTRY(attended) entry;
	char container[ENGINE_ID_BYTES];
	int64_t began_ms;
};

void attended_begin(struct attended *command, const struct slot *slot);

/* Does nothing for a @command that has not begun. */
void attended_end(struct attended *command, struct runtimed *rt);

/* Until when the container of @slot is left alone; INT64_MAX: a command runs. */
int64_t attended_until_ms(const struct slot *slot);
