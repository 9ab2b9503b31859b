/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/logins.h"

#include <stdbool.h>
#include <string.h>

#include "daemons/deployd/admission/routes/override.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/yaml/read.h"

/* @written may be NULL, or end with a slash. */
static bool logins_is_same_path(const char *stored, const char *written)
{
	if (!written || !*written)
		written = "/";
	return jaco_str_starts(written, stored) &&
	       (!written[strlen(stored)] || jaco_str_eq(written + strlen(stored), "/"));
}

/* Does the current revision have a password at the route of @use, or one from the same text? */
static bool logins_were_set(const struct apply *apply, const struct wire_variable_use *use)
{
	const struct wire_variables *before = &apply->old_variables;
	struct jaco_scalars old =
		jaco_variables_list_switches(apply->old_files.jaco_tree, apply->arena);

	for (size_t i = 0; i < old.n; i++) {
		const struct jaco_scalar *one = &old.v[i];
		const struct wire_variable_use *its =
			JACO_FIND(before->uses.v, before->uses.n, .keys, one->path);

		if (jaco_str_starts(one->path, JACO_LOGINS) && !jaco_read_is_unset(one->node) &&
		    (jaco_str_eq(one->path, use->keys) ||
		     (its && jaco_str_eq(its->text, use->text))))
			return true;
	}
	return false;
}

/* Is @use in a new preview, whose original has a password there?  It gets none of its variables. */
static bool logins_are_in_original(const struct apply *apply, const struct wire_variable_use *use)
{
	const struct jaco_yaml_node *jaco = apply->files.jaco_tree;
	const struct jaco_yaml_node *routes = jaco_yaml_get(jaco, "routes");
	const char *of = jaco_yaml_text(jaco_yaml_get(jaco, "preview"), "of");
	struct jaco_scalars switches = jaco_variables_list_switches(jaco, apply->arena);
	const struct jaco_yaml_node *node = jaco_variables_find_scalar(&switches, use->keys);

	if (override_has_login(&apply->env))
		return false;
	for (size_t i = 0; of && node && !apply->old_text.deployment && i < routes->n; i++) {
		const struct jaco_yaml_node *own = routes->entries[i].value;
		const char *path = jaco_yaml_text(own, "path");

		if (jaco_yaml_get(own, "basic_auth") != node)
			continue;
		JACO_VIEW_FOREACH_RECORD(apply->facts->view, "/route/", wire_route, route)
			if (route->basic_auth.n > 0 && jaco_str_eq(route->deployment, of) &&
			    jaco_str_eq(route->service, jaco_yaml_text(own, "service")) &&
			    logins_is_same_path(route->path, path))
				return true;
	}
	return false;
}

int logins_check_use(const struct apply *apply, struct jaco_values *values,
		     const struct wire_variable_use *use, const struct jaco_expansion *now,
		     struct jaco_err *err)
{
	const char *missing = NULL;

	if (!jaco_str_starts(use->keys, JACO_LOGINS) || (now->text && *now->text) ||
	    apply->cause->undoes)
		return 0;
	for (size_t i = 0; apply->req->variables && !missing && i < now->names.n; i++) {
		const struct wire_variable *own = jaco_variables_find(
			values, &(struct wire_variable){.name = now->names.v[i]});

		if (!(own && own->text) && !jaco_variables_find_set(values, now->names.v[i]))
			missing = now->names.v[i];
	}
	if (!now->blank &&
	    !(missing && (logins_were_set(apply, use) || logins_are_in_original(apply, use))))
		return 0;
	missing = now->blank ? now->blank : missing;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "without %.60s, %.100s would have no password. To have one, run: jaco "
			    "env set %s %.60s. To have none, run: jaco env set %s %.60s=",
			    missing, jaco_variables_get_part(use->keys, 2, apply->arena),
			    apply->files.deployment, missing, apply->files.deployment, missing);
}
