/* SPDX-License-Identifier: Apache-2.0
 *
 * variables.h - computes what the variables of a deployment make of a scalar of its files.
 *
 * 1. A value from --set wins, then one that was set in the cluster, then that of the last apply.
 * 2. A variable of an env_file keeps the value of that file, unless it was set in the cluster.
 * 3. The value of a variable may contain others, as in a .env file.
 * 4. A value that was set as SERVICE/NAME wins over all, in the environment of that service alone.
 *
 * The command records a use only if this yields the text that it has read, and deployd computes the
 * uses again when a value changes.  Pure. */
#pragma once

#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "libjaco/wire/wire.h"

struct jaco_values {
	struct jaco_arena *arena;
	struct jaco_strmap entries; /* by jaco_variables_key() */
	size_t spent;               /* bounds the work */
	unsigned depth;
};

struct jaco_expansion {
	const char *text;       /* NULL: it is a single variable, which is unset */
	const char *mask;       /* the same with ${NAME} for each value that was set */
	const char *blank;      /* a variable that is unset, and has no default; or NULL */
	const char *error;      /* or NULL */
	struct wire_strs names; /* of all variables that it depends on */
};

/* The service in a @name of rule 4; else NULL. */
const char *jaco_variables_find_service(const char *name, struct jaco_arena *arena);

/* The path of @name in the environment of @service, as in variable_use. */
const char *jaco_variables_make_path(const char *service, const char *name,
				     struct jaco_arena *arena);

/* @table may be NULL.  It must not change afterwards. */
struct jaco_values jaco_variables_open(const struct wire_variables *table,
				       struct jaco_arena *arena);
void jaco_variables_close(struct jaco_values *values);
#define jaco_values_cleanup jaco_variables_close

/* The same for a variable in all revisions. */
const char *jaco_variables_key(const struct wire_variable *variable, struct jaco_arena *arena);

/* The entry with the key of @like; NULL: there is none. */
const struct wire_variable *jaco_variables_find(const struct jaco_values *values,
						const struct wire_variable *like);

/* The entry of @name that was set in the cluster, or NULL. */
const struct wire_variable *jaco_variables_find_set(const struct jaco_values *values,
						    const char *name);

struct jaco_expansion jaco_variables_expand(struct jaco_values *values,
					    const struct wire_variable_use *use);

/* The own value of the entry @variable, even if another one wins. */
struct jaco_expansion jaco_variables_evaluate(struct jaco_values *values,
					      const struct wire_variable *variable);

/* The names on which the uses of @table depend, as keys. */
struct jaco_strmap jaco_variables_list_used(const struct wire_variables *table,
					    struct jaco_arena *arena);

/* @file for a command in advice; "FILE" if a shell would not take it as it is. */
const char *jaco_variables_name_file(const char *file);

/* Is it probably a password or a key? */
bool jaco_variables_is_key(const char *name, const char *value);

/* Is @expansion what @node has? */
bool jaco_variables_is_current(const struct jaco_expansion *expansion,
			       const struct jaco_yaml_node *node);

/* The path of a route's switch (jaco_manifest_is_switch()) begins like this.  Its key follows, and
 * then the domain and path of the route, which stay the same when routes are reordered. */
#define JACO_SWITCHES "\nroutes\n"
#define JACO_LOGINS   JACO_SWITCHES "basic_auth\n"

/* The names of jaco maintenance and jaco password in findings.  Release 0.2.0 also has them in
 * env.set and in its record, as if they were variables. */
#define JACO_OVERRIDE_MAINTENANCE "routes.maintenance" /* "on" */
#define JACO_OVERRIDE_LOGIN       "routes.basic_auth"  /* USER:HASH */

struct jaco_scalar {
	const char *path; /* as in variable_use */
	struct jaco_yaml_node *node;
};

struct jaco_scalars {
	struct jaco_scalar *v; /* sorted by path */
	size_t n;
};

/* The scalars of a compose document, except those of the user's own x- sections.  @root may be
 * NULL. */
struct jaco_scalars jaco_variables_list_scalars(struct jaco_yaml_node *root,
						struct jaco_arena *arena);

/* The switches of the routes in @jaco, which may be NULL.  These may also be lists. */
struct jaco_scalars jaco_variables_list_switches(const struct jaco_yaml_node *jaco,
						 struct jaco_arena *arena);

/* The scalars of both documents that may have a use. */
struct jaco_scalars jaco_variables_list_all(const struct jaco_yaml_node *jaco,
					    struct jaco_yaml_node *compose,
					    struct jaco_arena *arena);

/* NULL: there is none. */
struct jaco_yaml_node *jaco_variables_find_scalar(const struct jaco_scalars *scalars,
						  const char *path);

/* The key at @depth of @path, which is "services" at 0 for most; "" beyond its end. */
const char *jaco_variables_get_part(const char *path, unsigned depth, struct jaco_arena *arena);

/* Errors: VALIDATION_FAILED, LIMIT_EXCEEDED.  They never show the value, which may be NULL. */
int jaco_variables_check(const char *name, const char *value, struct jaco_err *err);

/* Add LIMIT_EXCEEDED for each variable and argument in @manifest that execve(2) would refuse.
 * @root is its compose document; @sources, or NULL, has the variables that it was made from. */
void jaco_variables_check_sizes(const struct jaco_manifest *manifest,
				const struct jaco_yaml_node *root,
				const struct jaco_variables *sources,
				struct jaco_findings *findings);
