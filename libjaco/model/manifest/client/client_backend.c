/* SPDX-License-Identifier: Apache-2.0
 *
 * client_backend.c - a jaco.yaml without routes for a compose file that publishes 80 or 443.
 *
 * The person wants what the file says: everything that arrives there.  The server assumes nothing,
 * since a deployment that takes every unclaimed name of a cluster says so in its manifest.  So the
 * client reads such a jaco.yaml as if it had `default_backend: on`, and sends it with that line. */
#include "libjaco/model/manifest/client/client.h"

#include <string.h>

#define KEY "default_backend"

static bool has_routes(const struct jaco_yaml_node *jaco)
{
	const struct jaco_yaml_node *routes = jaco_yaml_get(jaco, "routes");

	return routes && !jaco_yaml_is_null(routes) &&
	       (routes->kind != JACO_YAML_SEQ || routes->n > 0);
}

bool jaco_client_assume_backend(struct jaco_client *client, struct jaco_yaml_node *jaco)
{
	if (!jaco || jaco->kind != JACO_YAML_MAP || jaco_yaml_get(jaco, KEY) || has_routes(jaco))
		return false;
	jaco_yaml_append_text(client->arena, jaco, KEY, jaco->pos, "on");
	return true;
}

static bool is_used(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_published; i++)
		if (jaco_port_is_of_ingress(&manifest->published[i].port))
			return true;
	return false;
}

/* Bytes before @pos. */
static size_t offset_of(const struct jaco_document *document, struct jaco_pos pos)
{
	size_t at = 0;

	for (uint32_t line = 1; line < pos.line && at < document->n; at++)
		line += document->data[at] == '\n';
	for (uint32_t column = 1; column < pos.column && at < document->n; column++)
		for (at++; at < document->n && ((uint8_t)document->data[at] & 0xc0) == 0x80; at++)
			;
	return at;
}

/* The document with the line, in the style that it has. */
static struct jaco_document add_line(struct jaco_client *client,
				     const struct jaco_document *document, struct jaco_pos root)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	size_t at = offset_of(document, root);

	if (at < document->n && document->data[at] == '{') {
		jaco_buf_add(&text, document->data, at + 1);
		jaco_buf_printf(&text, KEY ": on, ");
		jaco_buf_add(&text, document->data + at + 1, document->n - at - 1);
	} else {
		jaco_buf_add(&text, document->data, document->n);
		jaco_buf_printf(&text, "%s%*s" KEY ": on\n",
				document->n && document->data[document->n - 1] == '\n' ? "" : "\n",
				(int)root.column - 1, "");
	}
	return (struct jaco_document){
		.name = document->name,
		.data = jaco_arena_memdup(client->arena, jaco_buf_str(&text), text.n + 1),
		.n = text.n,
	};
}

void jaco_client_write_backend(struct jaco_client *client, const struct jaco_manifest *manifest,
			       const struct jaco_yaml_node *jaco, struct jaco_document *document)
{
	struct jaco_findings ignored = JACO_FINDINGS_INIT(client->arena);
	const struct jaco_yaml_node *again;
	struct jaco_document longer;

	if (!is_used(manifest))
		return;
	again = jaco_yaml_parse(document->name, document->data, document->n, client->arena,
				&ignored); /* it may have been rendered anew */
	longer = add_line(client, document, again ? again->pos : jaco->pos);
	again = jaco_yaml_parse(longer.name, longer.data, longer.n, client->arena, &ignored);
	if (again && again->n == jaco->n && jaco_yaml_get(again, KEY))
		*document = longer;
	else /* behind "..." there is no place for it */
		jaco_findings_error(client->findings, JACO_RESERVED_PORT, jaco->pos, KEY,
				    "write \"" KEY ": on\" into it",
				    "the compose file publishes a port of JACO's ingress");
}
