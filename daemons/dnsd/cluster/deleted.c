/* SPDX-License-Identifier: Apache-2.0
 *
 * deleted.c - see deleted.h. */
#include "daemons/dnsd/cluster/deleted.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/neighbours.h"

void deleted_add(struct deleted *deleted, const struct wire_deployment *deployment)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < deployment->networks.n; i++) {
		const char *network = deployment->networks.v[i].shared;
		struct wire_strs names;

		if (!network || deployment->networks.v[i].copy) /* a copy owns no short names */
			continue;
		names = jaco_neighbours_list_names(deployment, network, &arena);
		for (size_t k = 0; k < names.n; k++) {
			struct deleted_name one;

			if (jaco_str_copy(one.name, sizeof(one.name), names.v[k]) &&
			    jaco_str_copy(one.network, sizeof(one.network), network) &&
			    jaco_str_copy(one.deployment, sizeof(one.deployment), deployment->name))
				deleted->v[deleted->n_added++ % DELETED_MAX] = one;
		}
	}
}

const char *deleted_find(const struct deleted *deleted, const struct wire_deployment *asker,
			 const char *name)
{
	for (size_t age = 1; age <= deleted->n_added && age <= DELETED_MAX; age++) {
		const struct deleted_name *one =
			&deleted->v[(deleted->n_added - age) % DELETED_MAX];

		if (jaco_str_eq_nocase(one->name, name) &&
		    jaco_neighbours_find_membership(asker, one->network))
			return one->deployment;
	}
	return NULL;
}
