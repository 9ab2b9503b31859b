/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/unread.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/reads.h"
#include "libjaco/rules/variables.h"

static bool unread_is_set_for(const struct wire_variables *table, const char *name)
{
	return JACO_FIND(table->list.v, table->list.n, .name, name) != NULL;
}

/* Whoever writes a value for this very service expects its container to have it. */
static bool unread_is_shared(const struct apply *apply, const char *service, const char *name)
{
	const struct wire_variables *now = &apply->variables, *old = &apply->old_variables;
	const char *path = jaco_variables_make_path(service, name, apply->arena);
	const char *own = jaco_arena_printf(apply->arena, "%s/%s", service, name);

	return (JACO_FIND(now->uses.v, now->uses.n, .keys, path) ||
		JACO_FIND(old->uses.v, old->uses.n, .keys, path)) &&
	       !unread_is_set_for(now, own) && !unread_is_set_for(old, own);
}

/* A dump runs in the container of its database, with the environment of that. */
static bool unread_is_in_dump(const struct jaco_manifest *manifest, const char *service,
			      const char *name)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_backup *backup = manifest->services[i].backup;

		if (backup && backup->dump && !backup->recipe &&
		    jaco_str_eq(backup->service, service) && strstr(backup->dump, name))
			return true;
	}
	return false;
}

/* May @service read a variable of @these that has another value in @those? */
static bool unread_has_change(const struct apply *apply, const struct jaco_service *service,
			      const struct jaco_pairs *these, const struct jaco_pairs *those)
{
	for (size_t i = 0; i < these->n; i++) {
		const char *name = these->items[i].key;

		if (!jaco_str_eq(these->items[i].value, jaco_pairs_get(those, name)) &&
		    (jaco_reads_variable(service, name, apply->arena) ||
		     unread_is_in_dump(apply->manifest, service->name, name) ||
		     !unread_is_shared(apply, service->name, name)))
			return true;
	}
	return false;
}

static bool unread_is_same(const struct jaco_service *a, const struct jaco_service *b,
			   struct jaco_arena *arena)
{
	struct jaco_pairs these = jaco_service_canon(a, arena),
			  those = jaco_service_canon(b, arena);

	for (size_t i = 0; these.n == those.n && i < these.n; i++)
		if (!jaco_str_eq(these.items[i].key, those.items[i].key) ||
		    !jaco_str_eq(these.items[i].value, those.items[i].value))
			return false;
	return these.n == those.n && jaco_str_eq(a->update, b->update);
}

void unread_spare(struct apply *apply)
{
	const struct jaco_manifest *old = apply->old_manifest;

	for (size_t i = 0; old && i < old->n_services; i++) {
		struct jaco_service *before = &old->services[i], spared = *before;
		const struct jaco_service *after =
			jaco_manifest_service(apply->manifest, before->name);

		if (!after || jaco_str_eq(before->spec_hash, after->spec_hash) ||
		    unread_has_change(apply, after, &before->environment, &after->environment) ||
		    unread_has_change(apply, after, &after->environment, &before->environment))
			continue;
		spared.environment = after->environment;
		if (!unread_is_same(&spared, after, apply->arena))
			continue;
		before->environment = after->environment;
		(void)jaco_str_copy(before->spec_hash, sizeof(before->spec_hash), after->spec_hash);
		if (apply->cause->restored)
			wire_strs_add(&apply->refilled, before->name, apply->arena);
	}
}
