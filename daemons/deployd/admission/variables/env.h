/* SPDX-License-Identifier: Apache-2.0
 *
 * env.h - keeps the values of `jaco env set`, and the .env for git push, in one sealed record.
 *
 * The record belongs to no revision; each has a copy of the values at its end. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"

struct env {
	const char *deployment;
	struct wire_variables record;    /* list and pushed */
	struct wire_overrides overrides; /* see routes/override.h */
	uint64_t version;
	bool is_changed;
};

/* Errors: INTERNAL. */
int env_read(const struct api_facts *facts, const char *deployment, struct env *out,
	     struct jaco_err *err);

/* Does @env have an override, or the wish for no password? */
bool env_has_overrides(const struct env *env);

/* Give @name the entry @variable, or none for NULL. */
void env_replace(struct env *env, const char *name, const struct wire_variable *variable,
		 struct jaco_arena *arena);

/* Make the changes of @req for @person.  Errors: VALIDATION_FAILED, LIMIT_EXCEEDED. */
int env_change(struct env *env, const struct api_facts *facts, const struct wire_env_set *req,
	       const char *person, struct jaco_err *err);

/* Turn @req->restore into set and unset, by the @table of the revision @req->from and that of the
 * @current one.
 * Errors: VALIDATION_FAILED - a name has no value there, nor one that was set since. */
int env_restore(const struct api_facts *facts, const struct wire_variables *table,
		const struct wire_variables *current, struct wire_env_set *req,
		struct jaco_err *err);

/* The names that @req sets or unsets. */
struct wire_strs env_list_names(const struct wire_env_set *req, struct jaco_arena *arena);

/* "MAIL_KEY set, DEBUG unset" */
const char *env_describe(const struct wire_env_set *req, struct jaco_arena *arena);

/* Write the record if it has changed.  Either way, @txn fails if another caller changes it. */
void env_put(struct draft *txn, const struct api_facts *facts, const struct env *env);

/* Add the audit entry for a @req of @identity that makes no revision. */
void env_audit(struct draft *txn, const struct api_facts *facts, const struct wire_env_set *req,
	       const char *identity);
