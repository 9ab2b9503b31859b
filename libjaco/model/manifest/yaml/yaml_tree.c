/* SPDX-License-Identifier: Apache-2.0
 *
 * yaml_tree.c - queries and modifies the tree that yaml.c builds. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/yaml.h"

bool jaco_yaml_is_null(const struct jaco_yaml_node *node)
{
	static const char *const words[] = {"", "~", "null", "Null", "NULL"};

	if (!node)
		return true;
	if (node->kind != JACO_YAML_SCALAR || !node->is_plain || node->is_interpolated)
		return false;
	return jaco_str_is_in(node->text, words, JACO_ARRAY_SIZE(words));
}

struct jaco_yaml_entry *jaco_yaml_entry(const struct jaco_yaml_node *map, const char *key)
{
	if (!map || map->kind != JACO_YAML_MAP)
		return NULL;
	for (size_t i = 0; i < map->n; i++)
		if (strcmp(map->entries[i].key, key) == 0)
			return &map->entries[i];
	return NULL;
}

struct jaco_yaml_node *jaco_yaml_get(const struct jaco_yaml_node *map, const char *key)
{
	struct jaco_yaml_entry *entry = jaco_yaml_entry(map, key);

	return entry ? entry->value : NULL;
}

const char *jaco_yaml_text(const struct jaco_yaml_node *map, const char *key)
{
	const struct jaco_yaml_node *node = jaco_yaml_get(map, key);

	return node && node->kind == JACO_YAML_SCALAR ? node->text : NULL;
}

struct jaco_yaml_node *jaco_yaml_new(struct jaco_arena *arena, enum jaco_yaml_kind kind,
				     struct jaco_pos pos)
{
	struct jaco_yaml_node *node = jaco_arena_alloc(arena, sizeof(*node));

	node->kind = kind;
	node->pos = pos;
	node->text = "";
	return node;
}

struct jaco_yaml_node *jaco_yaml_new_text(struct jaco_arena *arena, const char *text,
					  struct jaco_pos pos)
{
	struct jaco_yaml_node *node = jaco_yaml_new(arena, JACO_YAML_SCALAR, pos);

	node->text = text;
	return node;
}

void jaco_yaml_append(struct jaco_arena *arena, struct jaco_yaml_node *parent, const char *key,
		      struct jaco_pos key_pos, struct jaco_yaml_node *value)
{
	parent->entries = jaco_arena_grow(arena, parent->entries, &parent->cap, parent->n + 1,
					  sizeof(*parent->entries));
	parent->entries[parent->n++] =
		(struct jaco_yaml_entry){.key = key, .pos = key_pos, .value = value};
}

void jaco_yaml_set(struct jaco_arena *arena, struct jaco_yaml_node *map, const char *key,
		   struct jaco_pos key_pos, struct jaco_yaml_node *value)
{
	struct jaco_yaml_entry *entry = jaco_yaml_entry(map, key);

	if (entry)
		entry->value = value;
	else
		jaco_yaml_append(arena, map, key, key_pos, value);
}

void jaco_yaml_append_text(struct jaco_arena *arena, struct jaco_yaml_node *parent, const char *key,
			   struct jaco_pos pos, const char *text)
{
	jaco_yaml_append(arena, parent, key, pos, jaco_yaml_new_text(arena, text, pos));
}

void jaco_yaml_set_text(struct jaco_arena *arena, struct jaco_yaml_node *parent, const char *key,
			struct jaco_pos pos, const char *text)
{
	jaco_yaml_set(arena, parent, key, pos, jaco_yaml_new_text(arena, text, pos));
}

bool jaco_yaml_remove(struct jaco_yaml_node *map, const char *key)
{
	struct jaco_yaml_entry *entry = jaco_yaml_entry(map, key);
	size_t at;

	if (!entry)
		return false;
	at = (size_t)(entry - map->entries);
	memmove(entry, entry + 1, (map->n - at - 1) * sizeof(*entry));
	map->n--;
	return true;
}

/* Recursion is bounded by JACO_YAML_DEPTH_MAX: trees come from the parser only. */
struct jaco_yaml_node *jaco_yaml_copy(struct jaco_arena *arena, const struct jaco_yaml_node *node)
{
	struct jaco_yaml_node *copy = jaco_arena_memdup(arena, node, sizeof(*node));

	copy->cap = node->n;
	copy->entries = node->n ? jaco_arena_alloc_n(arena, node->n, sizeof(*node->entries)) : NULL;
	for (size_t i = 0; i < node->n; i++) {
		copy->entries[i] = node->entries[i];
		copy->entries[i].value = jaco_yaml_copy(arena, node->entries[i].value);
	}
	return copy;
}

size_t jaco_yaml_count(const struct jaco_yaml_node *node)
{
	size_t count = 1;

	for (size_t i = 0; i < node->n; i++)
		count += jaco_yaml_count(node->entries[i].value);
	return count;
}
