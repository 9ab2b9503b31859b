/* SPDX-License-Identifier: Apache-2.0
 *
 * durable.h - lets an image count only once it is on disk, and removes those that a power cut has
 * damaged, so that they are fetched again.
 *
 * Engines do not flush the files that they unpack.  This is the engine's guard (engine.h), so the
 * rule holds for every inspection of an image, whoever has pulled, loaded or built it. */
#pragma once

#include <stdbool.h>

struct jaco_err;
struct runtimed;

void durable_open(struct runtimed *rt);
void durable_close(struct runtimed *rt);

/* The engine responds, for the first time or again. */
void durable_on_engine_up(struct runtimed *rt);

/* True if the image @id is known to be damaged.  Unlike an inspection, this causes no new check. */
bool durable_is_damaged(const struct runtimed *rt, const char *id);

/* True if an inspection failed with @err because the image is damaged.  Accepts NULL. */
bool durable_is_damage(const struct jaco_err *err);
