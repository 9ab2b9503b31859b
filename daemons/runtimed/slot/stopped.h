/* SPDX-License-Identifier: Apache-2.0
 *
 * stopped.h - leaves a container with data and `restart: unless-stopped` stopped after docker stop.
 *
 * Backup tools stop a container to copy its volumes.  Only the engine's event tells a stop from a
 * kill or a crash, so a stop while runtimed is down is not noticed.  The engine's shutdown sends
 * the same event, so a stop counts only until the engine or the node restarts. */
#pragma once

#include "daemons/runtimed/slot/memory.h"

/* The engine reports a stop of the slot's container. */
void stopped_note(struct slot *slot);

/* The container has started, or may start again. */
void stopped_forget(struct slot *slot);

/* @c has exited before this process first saw it.  @saved: about that run, or NULL. */
void stopped_recall(struct slot *slot, const struct engine_container *c,
		    const struct memory_item *saved);

/* The connection to the engine has failed for @why, or is back if that is NULL. */
void stopped_on_engine(struct runtimed *rt, const struct jaco_err *why);

/* True if runtimed must not start the container. */
bool stopped_blocks(const struct slot *slot);
