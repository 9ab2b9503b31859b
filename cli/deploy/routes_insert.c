/* SPDX-License-Identifier: Apache-2.0
 *
 * routes_insert.c - finds the insertion point for new routes by trial: a position is correct if the
 * result parses as the old document plus the new routes. */
#include "cli/deploy/routes_insert.h"

#include <string.h>

#include "libjaco/base/limits.h"

struct insertion {
	const struct jaco_document *jaco;
	struct jaco_arena *arena;
	const struct jaco_yaml_node *root, *old; /* @old: the existing routes, or NULL */
	size_t n_new;
	struct jaco_buf *out;
};

void routes_add_flow(struct jaco_buf *out, const struct jaco_yaml_node *node)
{
	if (node->kind == JACO_YAML_SCALAR) {
		jaco_yaml_render(out, node);
		out->n--; /* drop the newline */
		return;
	}
	jaco_buf_add_char(out, node->kind == JACO_YAML_MAP ? '{' : '[');
	for (size_t i = 0; i < node->n; i++) {
		if (i)
			jaco_buf_add_str(out, ", ");
		if (node->kind == JACO_YAML_MAP) { /* a header's name may need quotes */
			jaco_yaml_render(out,
					 &(struct jaco_yaml_node){.kind = JACO_YAML_SCALAR,
								  .text = node->entries[i].key});
			out->n--;
			jaco_buf_add_str(out, ": ");
		}
		routes_add_flow(out, node->entries[i].value);
	}
	jaco_buf_add_char(out, node->kind == JACO_YAML_MAP ? '}' : ']');
}

static size_t insert_offset(const struct jaco_document *document, struct jaco_pos pos)
{
	size_t at = 0;

	for (uint32_t line = 1; line < pos.line && at < document->n; at++)
		line += document->data[at] == '\n';
	return at;
}

static size_t insert_line_end(const struct jaco_document *document, size_t at)
{
	const char *end = memchr(document->data + at, '\n', document->n - at);

	return end ? (size_t)(end - document->data) + 1 : document->n;
}

/* Insert @text at offset @at; true if the result parses as expected. */
static bool insert_try(struct insertion *insertion, size_t at, const struct jaco_buf *text)
{
	const struct jaco_document *jaco = insertion->jaco;
	struct jaco_findings ignored = JACO_FINDINGS_INIT(insertion->arena);
	struct jaco_buf *all = insertion->out;
	const struct jaco_yaml_node *reparsed, *routes;

	jaco_buf_reset(all);
	jaco_buf_add(all, jaco->data, at);
	if (at == jaco->n && at && jaco->data[at - 1] != '\n')
		jaco_buf_add_char(all, '\n');
	jaco_buf_add(all, jaco_buf_str(text), text->n);
	jaco_buf_add(all, jaco->data + at, jaco->n - at);
	reparsed =
		jaco_yaml_parse(jaco->name, jaco_buf_str(all), all->n, insertion->arena, &ignored);
	routes = reparsed ? jaco_yaml_get(reparsed, "routes") : NULL;
	return routes && routes->kind == JACO_YAML_SEQ &&
	       routes->n == (insertion->old ? insertion->old->n : 0) + insertion->n_new &&
	       reparsed->n == insertion->root->n + !insertion->old;
}

/* Append @begin, then a line "  - {...}" for each route, with the dash in column @indent. */
static void insert_lines(struct jaco_buf *text, const char *begin, size_t indent,
			 const struct jaco_yaml_node *routes)
{
	jaco_buf_add_str(text, begin);
	for (size_t i = 0; i < routes->n; i++) {
		jaco_buf_printf(text, "%*s- ", (int)indent, "");
		routes_add_flow(text, routes->entries[i].value);
		jaco_buf_add_char(text, '\n');
	}
}

/* Flow style: try each closing bracket after the last route. */
static bool insert_into_brackets(struct insertion *insertion, const struct jaco_yaml_node *routes)
{
	const struct jaco_yaml_node *old = insertion->old;
	const struct jaco_document *jaco = insertion->jaco;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	size_t at = insert_offset(jaco, old->n ? old->entries[old->n - 1].value->pos : old->pos);

	for (size_t i = 0; i < routes->n; i++) {
		jaco_buf_add_str(&text, i || old->n ? ", " : "");
		routes_add_flow(&text, routes->entries[i].value);
	}
	for (size_t n = 0; at < jaco->n && n < 100; at++)
		if (jaco->data[at] == ']' && (n++, insert_try(insertion, at, &text)))
			return true;
	return false;
}

/* Block style: insert after the last route, which ends where the indentation drops. */
static bool insert_below(struct insertion *insertion, const struct jaco_yaml_node *routes)
{
	const struct jaco_document *jaco = insertion->jaco;
	const struct jaco_yaml_node *old = insertion->old;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	size_t begin = insert_offset(jaco, old->n ? old->entries[old->n - 1].value->pos : old->pos);
	size_t indent = old->n ? strspn(jaco->data + begin, " ") : insertion->root->pos.column + 1;
	size_t end = insert_line_end(jaco, begin);

	for (size_t at = end; at < jaco->n; at = insert_line_end(jaco, at)) {
		size_t n = strspn(jaco->data + at, " ");

		if (jaco->data[at + n] == '\n' || jaco->data[at + n] == '\r')
			continue;
		if (n <= indent)
			break;
		end = insert_line_end(jaco, at);
	}
	insert_lines(&text, "", indent, routes);
	return insert_try(insertion, end, &text);
}

int routes_insert(const struct jaco_document *jaco, const struct jaco_yaml_node *routes,
		  struct jaco_arena *arena, struct jaco_buf *out, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct insertion insertion = {.jaco = jaco, .arena = arena, .n_new = routes->n, .out = out};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	size_t indent;

	insertion.root = jaco_yaml_parse(jaco->name, jaco->data, jaco->n, arena, &findings);
	if (!insertion.root)
		return jaco_findings_to_err(&findings, err);
	insertion.old = jaco_yaml_get(insertion.root, "routes");
	if (insertion.old) {
		if (insert_below(&insertion, routes) || insert_into_brackets(&insertion, routes))
			return 0;
	} else {
		indent = insertion.root->pos.column - 1;
		jaco_buf_printf(&text, "%*s", (int)indent, "");
		insert_lines(&text, "routes:\n", indent + 2, routes);
		if (insert_try(&insertion, jaco->n, &text))
			return 0;
	}
	if (out->n > JACO_YAML_BYTES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "with the new routes, %s would be larger than %u MiB",
				    jaco->name, (unsigned)JACO_YAML_BYTES_MAX >> 20);
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s has no place for more routes. Run jaco routes without --write and "
			    "copy them",
			    jaco->name);
}
