/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/conditions/conditions_replacement.h"

#include <string.h>

#include "libjaco/base/str.h"

void jaco_conditions_replacement_add(struct jaco_conditions *list, const struct wire_node *node)
{
	for (size_t i = 0; i < node->labels.n; i++) {
		const struct wire_pair *label = &node->labels.v[i];
		const char *space = strchr(label->value, ' '), *old;
		struct jaco_conditions_item *item;

		if (!space || !jaco_str_starts(label->key, JACO_REPLACEMENT_LABEL))
			continue;
		old = jaco_arena_strndup(list->arena, label->value, (size_t)(space - label->value));
		item = jaco_conditions_item_add(list, JACO_CONDITIONS_REPLACING, NULL,
						label->key + strlen(JACO_REPLACEMENT_LABEL), NULL,
						0);
		item->remedy = jaco_conditions_item_remedy(
			list,
			"to continue, run `jaco server replace {old} {new}`; "
			"to give it up, run `jaco node label {node} {label}-`",
			JACO_VALUES("old", old, "new", space + 1, "node", node->host, "label",
				    label->key));
	}
}
