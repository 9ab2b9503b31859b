/* SPDX-License-Identifier: Apache-2.0
 *
 * override.h - puts `jaco maintenance` and `jaco password` into the routes of a deployment.
 *
 * Both are kept in the record of env.h, and belong to no revision.  So they start no rollout, and
 * an apply or a rollback keeps them.  Redirects and a route's own login stay as they are.
 *
 * A preview or a copy follows the password of its original, until it is given one, or none. */
#pragma once

#include "daemons/deployd/admission/variables/env.h"
#include "libjaco/rules/ways.h"

/* Release 0.2.0 asks for an override with env.set, and the names of rules/variables.h.  Returns 1
 * if @req is such a request, and fills @out; else 0.  Errors: VALIDATION_FAILED. */
int override_translate(const struct wire_env_set *req, struct jaco_arena *arena,
		       struct wire_route_override *out, struct jaco_err *err);

/* The previews and copies of @deployment, and theirs, each after its original. */
struct wire_strs override_list_followers(const struct api_facts *facts, const char *deployment);

/* Make the change of @req in @env, and add it to @txn with the routes in force.  @facts must have
 * the revisions and variables of the followers.
 * Errors: VALIDATION_FAILED, DEPLOYMENT_NOT_FOUND, CONFLICT - a way would stay open,
 * PERMISSION_DENIED - so would a copy that @call does not cover. */
int override_put(struct draft *txn, const struct api_facts *facts, const struct jaco_call *call,
		 struct env *env, const struct wire_route_override *req, struct jaco_err *err);

/* Give the @env of a new deployment the password of its @original, whose variables @facts have. */
int override_inherit(const struct api_facts *facts, const char *original, struct env *env,
		     struct jaco_err *err);

/* The deployment whose password @env has; NULL: it has its own, or none. */
const char *override_find_giver(const struct env *env);

/* Each adds one override of @env, if it is set, to a @route that is as its files say. */
void override_add_login(const struct env *env, struct wire_route *route, struct jaco_arena *arena);
void override_add_maintenance(const struct env *env, struct wire_route *route);

/* The routes and ports of @manifest, with both. */
struct jaco_ways_change override_read_ways(const struct env *env,
					   const struct jaco_manifest *manifest,
					   struct jaco_arena *arena);

bool override_has_login(const struct env *env);
bool override_has_maintenance(const struct env *env);
