/* SPDX-License-Identifier: Apache-2.0
 *
 * veil.h - what a token that may not do everything sees.  rights.h admits its requests.
 *
 * Revisions and routes reach a read-only token without their values.
 * A scoped token acts on its deployments and reads the shape of the rest - names, states, routes -
 * but not the revisions, messages, audit entries or output of other deployments. */
#pragma once

#include "libjaco/wire/rpc.h"
#include "libjaco/wire/wire.h"

/* Take out of @entry what @call may not see: values of a revision and of a route, for who only
 * reads; of routes that are not in its scope, and the reasons why replicas fail that are not, since
 * they quote what a container said.  Copies live in @arena. */
void veil_entry(const struct jaco_call *call, struct wire_entry *entry, struct jaco_arena *arena);
