/* SPDX-License-Identifier: Apache-2.0
 *
 * durable.h - lets an image count only once it is on disk, and removes those that a power cut has
 * damaged, so that they are fetched again.
 *
 * Engines do not flush the files that they unpack.  This is the engine's guard (engine.h), so the
 * rule holds for every inspection of an image, whoever has pulled, loaded or built it. */
#pragma once

#include <stdbool.h>

#define DURABLE_LEDGER     "images-flushed" /* in the state directory */
#define DURABLE_WRITE_MARK "images-writing" /* beside it */
#define DURABLE_BOOT_MARK  "images-checked" /* in the run directory */

struct jaco_err;
struct imaged;

void durable_open(struct imaged *im);
void durable_close(struct imaged *im);

/* The engine responds, for the first time or again. */
void durable_on_engine_up(struct imaged *im);

/* True if the image @id is known to be damaged.  Unlike an inspection, this causes no new check. */
bool durable_is_damaged(const struct imaged *im, const char *id);

/* True if an inspection failed with @err because the image is damaged.  Accepts NULL. */
bool durable_is_damage(const struct jaco_err *err);
