/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.h - keeps the records of copies and of backed-up parts current. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Fill @out with the next changes to /expected/.  False: there are none. */
bool expected_build(struct wire_txn *out, const struct jaco_view *view, struct jaco_arena *arena);

/* Is the data of the backup job @job of @deployment missing? */
bool expected_is_missing(const struct jaco_view *view, const char *deployment, const char *job);

/* Was that data deleted after its last backup, which the user may still want to restore? */
bool expected_is_offered(const struct jaco_view *view, const char *deployment, const char *job);
