/* SPDX-License-Identifier: Apache-2.0
 *
 * scope.h - what a token that may not do everything covers and sees.  rights.h admits its requests.
 *
 * Revisions and routes reach a read-only token without their values.
 * A scoped token acts on its deployments and reads the shape of the rest - names, states, routes -
 * but not the revisions, messages, audit entries or output of other deployments. */
#pragma once

#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/rpc.h"
#include "libjaco/wire/wire.h"

/* The deployments of @call, in its arena; NULL: all. */
const struct jaco_strings *scope_names(const struct jaco_call *call);

/* May @call act on @deployment?  The second form sets PERMISSION_DENIED. */
bool scope_covers(const struct jaco_call *call, const char *deployment);
int scope_check(const struct jaco_call *call, const char *deployment, struct jaco_err *err);

/* May @call use the shared network @name?  The second form always fails with PERMISSION_DENIED. */
bool scope_has_network(const struct jaco_call *call, const char *name);
int scope_refuse_network(const struct jaco_call *call, const char *name, struct jaco_err *err);

/* Take out of @entry what @call may not see: values of a revision and of a route, for who only
 * reads; of routes that are not in its scope, and the reasons why replicas fail that are not, since
 * they quote what a container said.  Copies live in @arena. */
void scope_veil(const struct jaco_call *call, struct wire_entry *entry, struct jaco_arena *arena);
