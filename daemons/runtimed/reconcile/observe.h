/* SPDX-License-Identifier: Apache-2.0
 *
 * observe.h - watches the engine, and updates the slots from its containers and events. */
#pragma once

struct runtimed;

/* Stopping is safe when not started.  Stop before starting again. */
void observe_start(struct runtimed *rt);

/* An inspection failed: list and inspect again, soon. */
void observe_soon(struct runtimed *rt);
