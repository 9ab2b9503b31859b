/* SPDX-License-Identifier: Apache-2.0
 *
 * client_explain.c - advice that only the client can give: which file sets a variable, which
 * profile a service waits for. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"

void jaco_client_explain_missing(struct jaco_client *client)
{
	for (size_t i = 0; i < client->findings->n; i++) {
		struct jaco_finding *finding = &client->findings->items[i];

		if (client->merge_advice && strstr(finding->message, "not among the top-level"))
			finding->remedy = client->merge_advice;
		for (size_t j = 0; finding->code == JACO_UNKNOWN_SERVICE && j < client->inactive.n;
		     j++)
			if (strstr(finding->message, jaco_arena_printf(client->arena, "\"%.63s\"",
								       client->inactive.items[j])))
				finding->remedy = "choose its profile with --profile";
	}
}

/* -- variables ---------------------------------------------------------------------------- */

static const char *where_to_set(const struct jaco_client *client, const struct jaco_yaml_node *jaco,
				const char *name)
{
	const struct jaco_manifest_options *options = client->options;
	const char *environment = jaco_yaml_text(jaco, "environment");
	const char *file = client->beside_file.data ? client->beside_path : NULL;

	if (options->n_env_files > 0)
		file = options->env_files[options->n_env_files - 1];
	else if (environment && *environment)
		file = environment;
	if (client->beside_fault)
		return jaco_arena_printf(client->arena, "fix %.200s first", client->beside_path);
	if (!file && client->beside_path)
		return jaco_arena_printf(client->arena, "write %.100s=... into %.200s", name,
					 client->beside_path);
	return file ? jaco_arena_printf(client->arena, "set %.100s in %.200s", name, file)
		    : jaco_arena_printf(client->arena,
					"write %.100s=... into .env, and "
					"\"environment: .env\" into jaco.yaml",
					name);
}

static bool is_at(const struct jaco_finding *finding, struct jaco_pos pos)
{
	return finding->severity == JACO_SEVERITY_ERROR && !finding->detail_key &&
	       finding->pos.line == pos.line && finding->pos.column == pos.column &&
	       jaco_str_eq(finding->pos.file, pos.file);
}

static void blame(struct jaco_client *client, struct jaco_finding *finding, const char *variable)
{
	finding->message = jaco_arena_printf(client->arena, "%s: variable %.100s is empty",
					     finding->message, variable);
	finding->detail_key = JACO_DETAIL_VARIABLE;
	finding->detail_value = variable;
}

/* An error at a mapping is about one of its values: that which it names. */
static bool is_about(const struct jaco_finding *finding, const struct jaco_yaml_entry *entry)
{
	char quoted[64];

	return strstr(finding->message, entry->key) ||
	       (jaco_str_format(quoted, sizeof(quoted), "\"%s\"", entry->value->text) &&
		strstr(finding->message, quoted));
}

void jaco_client_blame_variables(struct jaco_client *client, const struct jaco_yaml_node *root)
{
	struct jaco_findings *findings = client->findings;

	for (size_t i = 0; root->empty && i < findings->n; i++)
		if (is_at(&findings->items[i], root->pos))
			blame(client, &findings->items[i], root->empty);
	for (size_t i = 0; i < root->n; i++) {
		const struct jaco_yaml_entry *entry = &root->entries[i];

		jaco_client_blame_variables(client, entry->value);
		for (size_t j = 0; entry->key && entry->value->empty && j < findings->n; j++)
			if (is_at(&findings->items[j], root->pos) &&
			    is_about(&findings->items[j], entry))
				blame(client, &findings->items[j], entry->value->empty);
	}
}

void jaco_client_explain_variables(struct jaco_client *client, const struct jaco_yaml_node *jaco)
{
	for (size_t i = 0; i < client->findings->n; i++) {
		struct jaco_finding *finding = &client->findings->items[i];

		if (jaco_str_eq(finding->detail_key, JACO_DETAIL_VARIABLE) &&
		    finding->severity == JACO_SEVERITY_ERROR)
			finding->remedy = where_to_set(client, jaco, finding->detail_value);
	}
}
