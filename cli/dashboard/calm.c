/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/calm.h"

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

struct calm_part {
	struct wire_deployment_row row; /* first: the map's other readers know only this */
	char name[JACO_DEPLOYMENT_MAX + 1];
	json_t *replicas;
};

json_t *calm_find_replicas(const struct calm *calm, const char *deployment)
{
	const struct calm_part *part = jaco_strmap_find(&calm->rows, deployment);

	return part ? part->replicas : NULL;
}

void calm_add(struct calm *calm, const struct wire_deployment_row *row, json_t *replicas)
{
	struct calm_part *part = jaco_alloc(sizeof(*part));

	(void)jaco_str_copy(part->name, sizeof(part->name), row->name);
	part->row = *row;
	part->row.name = part->name; /* its other texts describe conditions */
	part->replicas = json_incref(replicas);
	jaco_strmap_put(&calm->rows, part->name, part);
}

static void calm_part_free(struct calm_part *take_part)
{
	if (take_part)
		json_decref(take_part->replicas);
	jaco_free(take_part);
}

void calm_fini(struct calm *calm)
{
	for (size_t i = 0; i < calm->rows.n_slots; i++)
		if (calm->rows.slots[i].key)
			calm_part_free(calm->rows.slots[i].value);
	jaco_strmap_fini(&calm->rows);
}

void calm_forget(struct calm *calm, const struct jaco_changes *changes)
{
	if (changes->is_all)
		calm_fini(calm);
	for (size_t i = 0; i < changes->n; i++)
		calm_part_free(jaco_strmap_remove(&calm->rows, changes->v[i]));
}
