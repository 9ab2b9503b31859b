/* SPDX-License-Identifier: Apache-2.0
 *
 * misplaced.c - where a key of jaco.yaml belongs that stands in the wrong place or file, and what a
 * mapping in the compose file was before a space or colon too much. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/overlay/overlay.h"

#define SHOWN_BYTES 40
#define ITEM_DEPTH  3 /* "services[0].ports" */

static bool is_key_of(const struct jaco_key_row *rows, const char *key)
{
	while (rows->key && strcmp(rows->key, key) != 0)
		rows++;
	return rows->key != NULL;
}

/* "replicas: 3", and for what is longer "hosts: ..."; not for what may be a password. */
static const char *shown(struct jaco_read *read, const struct jaco_yaml_entry *entry)
{
	const struct jaco_yaml_node *value = entry->value;
	bool is_short = value->kind == JACO_YAML_SCALAR && value->is_plain && *value->text &&
			strlen(value->text) <= SHOWN_BYTES;

	return jaco_arena_printf(read->arena, "%s: %s", entry->key, is_short ? value->text : "...");
}

/* The line of jaco.yaml that has such a key; NULL when there is none.  Of two places the one that
 * is meant more often comes first. */
static const char *line_with(struct jaco_read *read, const struct jaco_yaml_entry *entry)
{
	const char *text = shown(read, entry);

	if (strcmp(entry->key, "name") == 0)
		return NULL;
	if (is_key_of(jaco_overlay_service_rows, entry->key))
		return jaco_arena_printf(read->arena, "services: [{name: SERVICE, %s}]", text);
	if (is_key_of(jaco_overlay_route_rows, entry->key))
		return jaco_arena_printf(read->arena, "routes: [{%s: ..., ...}]", entry->key);
	if (is_key_of(jaco_overlay_rollout_rows, entry->key))
		return jaco_arena_printf(read->arena,
					 "services: [{name: SERVICE, rollout: {%s}}]", text);
	return NULL;
}

/* environment: is a file's name in jaco.yaml, and variables in a service of the compose file. */
static bool is_of_compose(const struct jaco_yaml_entry *entry)
{
	return entry->value->kind != JACO_YAML_SCALAR &&
	       is_key_of(jaco_compose_service_rows, entry->key);
}

const char *jaco_misplaced_in_overlay(struct jaco_read *read, const struct jaco_yaml_entry *entry)
{
	static const char *const sections[] = {"configs", "include", "networks",
					       "secrets", "version", "volumes"};
	const char *line;

	if (read->depth > ITEM_DEPTH)
		return NULL;
	if (read->depth == 1 && strcmp(entry->key, "name") == 0)
		return "did you mean \"deployment\"?";
	if (read->depth == 1 && strcmp(entry->key, "env_file") == 0)
		return "did you mean \"environment\"?";
	if (read->depth > 1 && is_key_of(jaco_overlay_document_rows, entry->key) &&
	    !is_of_compose(entry))
		return "write it at the top of jaco.yaml, not indented";
	if (jaco_str_is_in(entry->key, sections, JACO_ARRAY_SIZE(sections)))
		return "it belongs in the compose file";
	line = line_with(read, entry);
	if (line)
		return jaco_arena_printf(read->arena, "write it as \"%s\"", line);
	return is_key_of(jaco_compose_service_rows, entry->key)
		       ? "it belongs to the service in the compose file"
		       : NULL;
}

/* "- data: /x" and "- 80:80:" of volumes and ports are mappings, by one space or colon too much. */
const char *jaco_misplaced_in_compose(struct jaco_read *read, const struct jaco_yaml_entry *entry)
{
	const char *list = read->depth == ITEM_DEPTH + 2 ? read->path[2].key : NULL;
	bool is_in_service =
		read->depth == ITEM_DEPTH && jaco_str_eq(read->path[0].key, "services");

	if ((read->depth == 1 || is_in_service) &&
	    is_key_of(jaco_overlay_document_rows, entry->key) &&
	    !is_key_of(jaco_compose_service_rows, entry->key) &&
	    !jaco_str_eq(entry->key, "services"))
		return "it belongs at the top of jaco.yaml";
	if (is_in_service && jaco_str_eq(entry->key, "standby"))
		return "it belongs to the service in jaco.yaml";
	if ((!jaco_str_eq(list, "volumes") && !jaco_str_eq(list, "ports")) ||
	    entry->value->kind != JACO_YAML_SCALAR)
		return NULL;
	/* the colon of a volume is followed by a path, and that of a port follows a number */
	if (!jaco_read_is_unset(entry->value) && !strchr(entry->key, '/') &&
	    !jaco_ascii_is_digit(*entry->key) && *entry->value->text != '/')
		return NULL;
	if (jaco_read_is_unset(entry->value))
		return jaco_arena_printf(
			read->arena, "write \"%.100s\", without a colon at its end", entry->key);
	return jaco_arena_printf(read->arena, "write \"%.100s:%.100s\", without a space",
				 entry->key, entry->value->text);
}
