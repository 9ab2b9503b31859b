/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/directories.h"

#include <string.h>

#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/operation.h"

struct copier *directories_begin(struct runtimed *rt, const struct wire_operation *record,
				 const char *task, const struct copier_ops *ops, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct copier_spec spec = {.task = task};
	struct jaco_strings parents = {.n = 0};

	for (size_t i = 0; i < record->volumes.n; i++) {
		const struct wire_operation_volume *one = &record->volumes.v[i];
		const char *slash = strrchr(one->from, '/');
		size_t n = slash ? (size_t)(slash + 1 - one->from) : 0;

		if (!slash)
			continue;
		jaco_strings_add(&arena, &parents, jaco_arena_strndup(&arena, one->from, n));
		jaco_strings_add(&arena, &spec.args, one->from + n);
		jaco_strings_add(&arena, &spec.args, one->to + n);
		jaco_strings_add(&arena, &spec.args,
				 jaco_operation_previous(record, one, &arena) + n);
	}
	spec.volumes = parents.items;
	spec.n_volumes = parents.n;
	spec.has_host_users = copier_needs_host_users(rt, record->deployment, record->volumes.v,
						      record->volumes.n);
	return parents.n > 0 ? copier_begin(rt, &spec, ops, ctx) : NULL;
}
