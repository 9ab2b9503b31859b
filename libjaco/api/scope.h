/* SPDX-License-Identifier: Apache-2.0
 *
 * scope.h - matches names against the deployments and networks of a token. */
#pragma once

#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/rpc.h"

/* The deployments of @call, in its arena; NULL: all. */
const struct jaco_strings *scope_names(const struct jaco_call *call);

/* May @call act on @deployment?  The second form sets PERMISSION_DENIED. */
bool scope_covers(const struct jaco_call *call, const char *deployment);
int scope_check(const struct jaco_call *call, const char *deployment, struct jaco_err *err);

/* May @call use the shared network @name?  The second form always fails with PERMISSION_DENIED. */
bool scope_has_network(const struct jaco_call *call, const char *name);
int scope_refuse_network(const struct jaco_call *call, const char *name, struct jaco_err *err);
