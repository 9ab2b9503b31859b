/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/amend.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/yaml.h"

#define ADDED_NODES_MAX 500 /* each is compared with all items of a list */
#define REFUSAL         "This setting cannot be added. Edit the manifest instead."

static struct jaco_yaml_node *amend_parse(const char *text, struct jaco_arena *arena)
{
	struct jaco_findings ignored = JACO_FINDINGS_INIT(arena);
	struct jaco_yaml_node *root = jaco_yaml_parse("-", text, strlen(text), arena, &ignored);

	return root && root->kind == JACO_YAML_MAP ? root : NULL;
}

static const char *amend_name(const struct jaco_yaml_node *item)
{
	return item->kind == JACO_YAML_SCALAR ? item->text : jaco_yaml_text(item, "name");
}

static struct jaco_yaml_node *amend_find_item(const struct jaco_yaml_node *list, const char *name)
{
	for (size_t i = 0; name && i < list->n; i++)
		if (jaco_str_eq(amend_name(list->entries[i].value), name))
			return list->entries[i].value;
	return NULL;
}

/* False if a list would be lost.  The parser bounds the depth. */
static bool amend_merge(struct jaco_yaml_node *old, const struct jaco_yaml_node *added,
			struct jaco_arena *arena)
{
	if (old->kind == JACO_YAML_SEQ && old->n && added->kind != JACO_YAML_SEQ)
		return false;
	if (added->kind == JACO_YAML_SEQ && old->kind != JACO_YAML_SEQ && !jaco_yaml_is_null(old)) {
		struct jaco_yaml_node *only = jaco_yaml_copy(arena, old); /* "volumes: data" */

		*old = *jaco_yaml_new(arena, JACO_YAML_SEQ, only->pos);
		jaco_yaml_append(arena, old, NULL, only->pos, only);
	}
	if (added->kind == JACO_YAML_SCALAR || old->kind != added->kind) {
		*old = *added;
		return true;
	}
	for (size_t i = 0; i < added->n; i++) {
		const struct jaco_yaml_entry *entry = &added->entries[i];
		struct jaco_yaml_node *same =
			entry->key ? jaco_yaml_get(old, entry->key)
				   : amend_find_item(old, amend_name(entry->value));

		if (!same)
			jaco_yaml_append(arena, old, entry->key, entry->pos, entry->value);
		else if ((entry->key || same->kind == entry->value->kind) &&
			 !amend_merge(same, entry->value, arena))
			return false;
	}
	return true;
}

static const char *amend_next_line(const char *at)
{
	at += strcspn(at, "\n");
	return at + (*at == '\n');
}

/* Write @text with @section in the place of the one that begins in @line; 0: at the end. */
static void amend_splice(const char *text, uint32_t line, struct jaco_yaml_entry *section,
			 struct jaco_buf *out)
{
	const char *begin = text, *end;

	for (uint32_t i = 1; *begin && i != line; i++)
		begin = amend_next_line(begin);
	end = amend_next_line(begin);
	for (const char *at = end; *at && strchr(" -#\r\n", *at); at = amend_next_line(at))
		if (*at == ' ' || *at == '-')
			end = amend_next_line(at);
	jaco_buf_add(out, text, (size_t)(begin - text));
	if (begin > text && begin[-1] != '\n')
		jaco_buf_add_char(out, '\n');
	jaco_yaml_render(
		out, &(struct jaco_yaml_node){.kind = JACO_YAML_MAP, .entries = section, .n = 1});
	jaco_buf_add_str(out, end);
}

int amend_document(const char *text, const char *addition, struct jaco_buf *out,
		   struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf whole = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf spliced = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf check = JACO_BUF_INIT;
	struct jaco_yaml_node *root = amend_parse(text, &arena);
	const struct jaco_yaml_node *added = amend_parse(addition, &arena), *reread;
	const struct jaco_yaml_entry *section;
	uint32_t line;

	if (!root || !added || added->n != 1 || jaco_yaml_count(added) > ADDED_NODES_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, REFUSAL);
	section = jaco_yaml_entry(root, added->entries[0].key);
	line = section ? section->pos.line : 0;
	if (!amend_merge(root, added, &arena))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, REFUSAL);
	jaco_yaml_render(&whole, root);
	amend_splice(text, line, jaco_yaml_entry(root, added->entries[0].key), &spliced);
	reread = amend_parse(jaco_buf_str(&spliced), &arena);
	if (reread)
		jaco_yaml_render(&check, reread);
	jaco_buf_add_str(out, jaco_str_eq(jaco_buf_str(&check), jaco_buf_str(&whole))
				      ? jaco_buf_str(&spliced)
				      : jaco_buf_str(&whole));
	return 0;
}
