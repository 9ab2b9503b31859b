/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/data/legacy.h"

#include "libjaco/base/str.h"

struct wire_strs legacy_list_due(const struct api_facts *facts)
{
	struct wire_strs names = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(facts->view, "/volume/", wire_kept_volume, kept)
		wire_strs_add(&names, kept->deployment, facts->arena);
	return names;
}

/* Those versions ignored the record of a volume that the compose file does not declare. */
void legacy_drop_ignored(struct jaco_data *data, const struct jaco_manifest *manifest)
{
	for (size_t i = 0; manifest && i < manifest->n_volumes; i++) {
		const struct jaco_volume *used = &manifest->volumes[i];
		struct wire_data *record =
			used->is_undeclared && !used->is_kept
				? jaco_data_lookup(data, manifest->deployment, used, NULL)
				: NULL;

		if (record && !record->id && !jaco_str_eq(record->place, used->engine_name))
			record->names.n = 0;
	}
}

void legacy_delete(struct draft *txn, const struct api_facts *facts, const char *deployment)
{
	const char *prefix = jaco_arena_printf(txn->arena, "/volume/%s/", deployment);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		draft_compare(txn, entry->key, entry->revision);
		draft_delete(txn, entry->key);
	}
}
