/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/migrated.h"

#include "libjaco/daemon/keys.h"
#include "libjaco/rules/migration.h"

static const struct wire_counter *migrated_find_counter(const struct jaco_view *view,
							const struct wire_deployment *deployment,
							const char *service)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	return jaco_keys_find_counter(
		view, jaco_arena_printf(&arena, "%s/%s", deployment->name, service));
}

struct jaco_migrated jaco_migrated_read(const struct jaco_view *view,
					const struct wire_deployment *deployment,
					const char *service, uint64_t revision)
{
	const struct wire_counter *counter = migrated_find_counter(view, deployment, service);

	if (!counter ||
	    jaco_migration_last(counter->migrated, counter->looked, counter->changed) <= revision)
		return (struct jaco_migrated){.is_found = false};
	return (struct jaco_migrated){true, counter->changed > revision ? counter->change : NULL};
}

struct jaco_migrated jaco_migrated_find(const struct jaco_view *view,
					const struct wire_deployment *deployment, uint64_t revision)
{
	struct jaco_migrated any = {.is_found = false};

	for (size_t i = 0; !any.change && i < deployment->services.n; i++) {
		struct jaco_migrated one = jaco_migrated_read(
			view, deployment, deployment->services.v[i].name, revision);

		if (one.is_found)
			any = one;
	}
	return any;
}

const char *jaco_migrated_find_extension(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 uint64_t revision)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_counter *counter =
			migrated_find_counter(view, deployment, deployment->services.v[i].name);

		if (counter && counter->extended > revision && counter->extension)
			return counter->extension;
	}
	return NULL;
}

uint64_t jaco_migrated_asked(const struct jaco_view *view, const struct wire_deployment *deployment)
{
	uint64_t asked = 0;

	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_counter *counter =
			migrated_find_counter(view, deployment, deployment->services.v[i].name);

		asked = JACO_MAX(asked, counter ? counter->asked : 0);
	}
	return asked;
}
