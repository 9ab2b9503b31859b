/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_hooks.c - reads post_start: and pre_stop:, commands that run in the service's container.
 *
 * pre_start: steps run in their own containers, so the client turns them into services
 * (client_hooks.c). */
#include "libjaco/model/manifest/compose/compose.h"

#define HOOKS_MAX 16

static void hook_fill_command(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_argv argv = {0};

	if (jaco_read_argv(read, node, &argv))
		*(struct jaco_strings *)out = (struct jaco_strings){argv.items, argv.n};
}

#define H(member) offsetof(struct jaco_hook, member)

static const struct jaco_key_row hook_rows[] = {
	{"command", JACO_HONOURED, hook_fill_command, H(command)},
	{"environment", JACO_HONOURED, jaco_fill_pairs, H(environment)},
	{"privileged", JACO_HONOURED, jaco_fill_bool, H(privileged)},
	{"user", JACO_HONOURED, jaco_fill_text, H(user)},
	{"working_dir", JACO_HONOURED, jaco_compose_fill_directory, H(working_dir)},
	{NULL},
};

void jaco_compose_fill_hooks(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_hooks *hooks = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node) ||
	    !jaco_compose_check_count(read, node, HOOKS_MAX, "hooks"))
		return;
	hooks->items = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*hooks->items));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		const struct jaco_yaml_node *item = entry->value;
		struct jaco_hook *hook = &hooks->items[hooks->n];

		if (jaco_read_is_map(read, item)) {
			jaco_read_rows(read, item, hook_rows, hook, "a hook");
			if (hook->command.n > 0)
				hooks->n++;
			else
				jaco_read_error(read, item->pos,
						"add command:", "a hook needs a command");
		}
	}
}
