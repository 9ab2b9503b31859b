/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/settings.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/config.h"
#include "libjaco/model/manifest/yaml/yaml.h"

#define KEYS_BYTES 1024 /* all keys fit, without their values */

static const struct jaco_yaml_node *settings_find(const struct jaco_yaml_node *root,
						  const char *key, struct jaco_arena *arena)
{
	const struct jaco_yaml_node *node = jaco_yaml_get(root, key);
	size_t n = strcspn(key, ".");

	if (!node && key[n])
		node = jaco_yaml_get(jaco_yaml_get(root, jaco_arena_strndup(arena, key, n)),
				     key + n + 1);
	return node && !jaco_yaml_is_null(node) ? node : NULL;
}

static void settings_add_value(struct jaco_buf *out, const struct jaco_yaml_node *node)
{
	if (node->kind == JACO_YAML_SCALAR) {
		jaco_buf_add_json(out, node->text);
		return;
	}
	jaco_buf_add_char(out, '[');
	for (size_t i = 0; i < node->n; i++) {
		const struct jaco_yaml_node *item = node->entries[i].value;

		jaco_buf_add_str(out, i ? ", " : "");
		jaco_buf_add_json(out, item->kind == JACO_YAML_SCALAR ? item->text : "");
	}
	jaco_buf_add_char(out, ']');
}

const char *jaco_settings_list(const char *data, size_t n, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_BOUND(JACO_SETTINGS_MAX);
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	const struct jaco_yaml_node *root = jaco_yaml_parse("", data, n, arena, &findings);

	for (size_t i = 0; root && i < jaco_n_config_rows; i++) {
		jaco_auto(jaco_buf) struct jaco_buf value = JACO_BUF_INIT;
		const struct jaco_config_row *row = &jaco_config_rows[i];
		const struct jaco_yaml_node *node = settings_find(root, row->key, arena);

		if (!node)
			continue;
		if (row->kind != JACO_CONFIG_KIND_URL && row->kind != JACO_CONFIG_KIND_URLS)
			settings_add_value(&value, node);
		if (value.n && !strstr(value.data, "://") &&
		    out.n + value.n < JACO_SETTINGS_MAX - KEYS_BYTES)
			jaco_buf_printf(&out, "%s: %s\n", row->key, value.data);
		else
			jaco_buf_printf(&out, "%s:\n", row->key);
	}
	return root ? jaco_arena_strdup(arena, jaco_buf_str(&out)) : NULL;
}

/* Does every machine have the addresses in the quotes of @value? */
static bool settings_is_any_address(const char *value)
{
	bool is_opening = true;

	for (const char *at = value; (at = strchr(at, '"')); is_opening = !is_opening) {
		at++;
		if (is_opening && !jaco_str_starts(at, "0.0.0.0:") && !jaco_str_starts(at, "[::") &&
		    !jaco_str_starts(at, "127.") && !jaco_str_starts(at, "off\""))
			return false;
	}
	return true;
}

static bool settings_is_portable(const char *line, bool keeps_address)
{
	jaco_auto(jaco_ptr) struct jaco_config *config = jaco_alloc(sizeof(*config));
	const struct jaco_config_row *row = NULL;
	struct jaco_err ignored = JACO_ERR_INIT;
	size_t n = strcspn(line, ":");

	for (size_t i = 0; i < jaco_n_config_rows; i++)
		if (strncmp(jaco_config_rows[i].key, line, n) == 0 && !jaco_config_rows[i].key[n])
			row = &jaco_config_rows[i];
	jaco_config_init(config);
	if (!row || !jaco_str_starts(line + n, ": ") ||
	    jaco_config_parse(config, "", line, strlen(line), &ignored) < 0)
		return false;
	if (row->kind == JACO_CONFIG_KIND_ADDR || row->kind == JACO_CONFIG_KIND_ADDRS)
		return settings_is_any_address(line + n);
	if (jaco_str_eq(row->key, "dns.public_addresses"))
		return keeps_address;
	return !jaco_str_eq(row->key, "engine") &&
	       (row->kind != JACO_CONFIG_KIND_PATH || jaco_str_eq(row->key, "ingress.access_log"));
}

struct jaco_settings_parts jaco_settings_split(const char *settings, bool keeps_address,
					       struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf portable = JACO_BUF_INIT, bound = JACO_BUF_INIT;
	char *text = jaco_arena_strndup(arena, settings, strnlen(settings, JACO_SETTINGS_MAX));
	char *save = NULL;

	for (char *line = strtok_r(text, "\r\n", &save); line; line = strtok_r(NULL, "\r\n", &save))
		jaco_buf_printf(settings_is_portable(line, keeps_address) ? &portable : &bound,
				"%s\n", line);
	return (struct jaco_settings_parts){jaco_arena_strdup(arena, jaco_buf_str(&portable)),
					    jaco_arena_strdup(arena, jaco_buf_str(&bound))};
}
