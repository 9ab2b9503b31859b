/* SPDX-License-Identifier: Apache-2.0
 *
 * yaml_render.c - a tree back to block-style YAML.
 *
 * A scalar that was plain and needs no quotes is written plain, so that types survive; every other
 * one is double-quoted, where JSON's escapes are YAML's (YAML 1.2 section 5.7).
 *
 * A compose document that is too large for a deployment is written again, with an anchor for each
 * run of variables that several services share.  Smaller ones never have anchors, so that the same
 * files give the same text as in stored revisions. */
#include <string.h>

#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/yaml/yaml.h"

static void indent(struct jaco_buf *out, unsigned level)
{
	for (unsigned i = 0; i < level; i++)
		jaco_buf_add(out, "  ", 2);
}

static bool is_safe_plain(const char *text)
{
	if (!*text || !(jaco_ascii_is_alnum(*text) || strchr("./_", *text)) ||
	    jaco_str_starts(text, "...")) /* ends a document */
		return false;
	for (const char *c = text; *c; c++)
		if (!jaco_ascii_is_alnum(*c) && !strchr("._/-+@", *c) &&
		    !(*c == ':' && c[1] && c[1] != ' '))
			return false;
	return true;
}

/* Words and numbers that a quoted text must not turn into when written plain. */
static bool looks_typed(const char *text)
{
	static const char *const words[] = {"null", "true", "false", "yes", "no",
					    "on",   "off",  "y",     "n"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (jaco_str_eq_nocase(text, words[i]))
			return true;
	return strchr("0123456789.", *text) != NULL;
}

/* Write what @text begins with, which is not plain ASCII.  Returns how many bytes that was. */
static size_t add_special(struct jaco_buf *out, const char *text)
{
	static const char *const escapes[][2] = {
		{"\"", "\\\""},
		{"\\", "\\\\"},
		{"\n", "\\n"},
		{"\t", "\\t"},
		{"\r", "\\r"},
		/* NEL, LS, PS and the BOM are breaks or unprintable to a reader */
		{"\xc2\x85", "\\x85"},
		{"\xe2\x80\xa8", "\\u2028"},
		{"\xe2\x80\xa9", "\\u2029"},
		{"\xef\xbb\xbf", "\\ufeff"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(escapes); i++) {
		if (!jaco_str_starts(text, escapes[i][0]))
			continue;
		jaco_buf_add_str(out, escapes[i][1]);
		return strlen(escapes[i][0]);
	}
	if ((unsigned char)*text < 0x20 || *text == 0x7f)
		jaco_buf_printf(out, "\\x%02x", (unsigned char)*text);
	else
		jaco_buf_add_char(out, *text);
	return 1;
}

static void add_quoted(struct jaco_buf *out, const char *text)
{
	jaco_buf_add_char(out, '"');
	while (*text) {
		size_t n = 0;

		while (text[n] >= ' ' && text[n] < 0x7f && !strchr("\"\\", text[n]))
			n++;
		jaco_buf_add(out, text, n);
		text += n > 0 ? n : add_special(out, text);
	}
	jaco_buf_add_char(out, '"');
}

static void add_scalar(struct jaco_buf *out, const struct jaco_yaml_node *node)
{
	if (jaco_yaml_is_null(node))
		jaco_buf_add_str(out, "null");
	else if (is_safe_plain(node->text) &&
		 ((node->is_plain && !node->is_interpolated) || !looks_typed(node->text)))
		jaco_buf_add_str(out, node->text);
	else
		add_quoted(out, node->text);
}

static void add_key(struct jaco_buf *out, const char *key)
{
	/* a long key needs the explicit "?" form to be found (libyaml looks 1024 characters ahead)
	 */
	if (strlen(key) > 500)
		jaco_buf_add_str(out, "? ");
	if (is_safe_plain(key) && !looks_typed(key))
		jaco_buf_add_str(out, key);
	else
		add_quoted(out, key);
}

static void note_line(struct jaco_yaml_lines *lines, const struct jaco_yaml_entry *entry)
{
	if (!lines)
		return;
	*JACO_ARENA_APPEND(lines->arena, lines->items, lines->n) = entry;
}

/* --- variables that services share --- */

/* One name with one value, in all the environments that have it. */
struct variable {
	size_t n_uses;
	const struct variable *next; /* what follows it in all of them, or NULL */
	unsigned anchor;             /* of the run that it begins; 0: not written yet */
};

struct shared {
	struct jaco_arena arena;
	struct jaco_strmap variables; /* by rendered name and value */
	unsigned n_anchors;
};

static struct variable *shared_get(struct shared *shared, const struct jaco_yaml_entry *entry)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct variable *variable;

	add_quoted(&text, entry->key);
	add_scalar(&text, entry->value);
	variable = jaco_strmap_find(&shared->variables, jaco_buf_str(&text));
	if (variable)
		return variable;
	variable = jaco_arena_alloc(&shared->arena, sizeof(*variable));
	jaco_strmap_put(&shared->variables, jaco_arena_strdup(&shared->arena, jaco_buf_str(&text)),
			variable);
	return variable;
}

static bool shared_is_environment(const struct jaco_yaml_node *node)
{
	if (!node || node->kind != JACO_YAML_MAP)
		return false;
	for (size_t i = 0; i < node->n; i++)
		if (node->entries[i].value->kind != JACO_YAML_SCALAR)
			return false;
	return node->n > 0;
}

static void shared_count(struct shared *shared, const struct jaco_yaml_node *environment)
{
	const struct variable *next = NULL;

	for (size_t i = environment->n; i-- > 0;) {
		struct variable *variable = shared_get(shared, &environment->entries[i]);

		variable->next = variable->n_uses++ == 0 || variable->next == next ? next : NULL;
		next = variable;
	}
}

/* --- the tree --- */

struct output {
	struct jaco_buf *text;
	struct jaco_yaml_lines *lines; /* may be NULL */
	struct shared *shared;         /* NULL: no anchors */
};

static void render(struct output out, const struct jaco_yaml_node *node, unsigned level);

/* A list of merged mappings, which keeps the variables in their order. */
static void render_shared(struct output out, const struct jaco_yaml_entry *environment,
			  unsigned level)
{
	const struct jaco_yaml_node *all = environment->value;

	note_line(out.lines, environment);
	jaco_buf_add_char(out.text, '\n');
	indent(out.text, level);
	jaco_buf_add_str(out.text, "<<:\n");
	for (size_t i = 0; i < all->n;) {
		struct variable *first = shared_get(out.shared, &all->entries[i]);
		struct jaco_yaml_node run = {
			.kind = JACO_YAML_MAP, .entries = &all->entries[i], .n = 1};

		for (const struct variable *v = first->next; v && v->n_uses == first->n_uses;
		     v = v->next)
			run.n++;
		note_line(out.lines, &all->entries[i]);
		indent(out.text, level);
		i += run.n;
		if (first->anchor) {
			jaco_buf_printf(out.text, "- *env%u\n", first->anchor);
			continue;
		}
		first->anchor = ++out.shared->n_anchors;
		jaco_buf_printf(out.text, "- &env%u\n", first->anchor);
		render((struct output){out.text, out.lines, NULL}, &run, level + 1);
	}
}

static void add_value(struct output out, const struct jaco_yaml_entry *entry, unsigned level)
{
	const struct jaco_yaml_node *node = entry->value;

	if (!entry->key || (level == 1 && !jaco_str_eq(entry->key, "services")))
		out.shared = NULL;
	if (out.shared && level == 3 && jaco_str_eq(entry->key, "environment") &&
	    shared_is_environment(node)) {
		render_shared(out, entry, level);
	} else if (node->kind == JACO_YAML_SCALAR || node->n == 0) {
		jaco_buf_add_char(out.text, ' ');
		render(out, node, level);
		jaco_buf_add_char(out.text, '\n');
	} else {
		jaco_buf_add_char(out.text, '\n');
		render(out, node, level);
	}
}

static void render(struct output out, const struct jaco_yaml_node *node, unsigned level)
{
	if (node->kind == JACO_YAML_SCALAR) {
		add_scalar(out.text, node);
		return;
	}
	if (node->n == 0) {
		jaco_buf_add_str(out.text, node->kind == JACO_YAML_MAP ? "{}" : "[]");
		return;
	}
	for (size_t i = 0; i < node->n; i++) {
		const struct jaco_yaml_entry *entry = &node->entries[i];

		note_line(out.lines, entry);
		indent(out.text, level);
		if (node->kind == JACO_YAML_MAP) {
			add_key(out.text, entry->key);
			if (strlen(entry->key) > 500) {
				jaco_buf_add_char(out.text, '\n');
				note_line(out.lines, entry);
				indent(out.text, level);
			}
			jaco_buf_add_char(out.text, ':');
		} else {
			jaco_buf_add_char(out.text, '-');
		}
		add_value(out, entry, level + 1);
	}
}

/* Replace @out, which has all of @root, if its services share variables. */
static void render_again(struct output out, const struct jaco_yaml_node *root)
{
	const struct jaco_yaml_node *services = jaco_yaml_get(root, "services");
	struct shared shared = {.arena = JACO_ARENA_INIT};
	size_t n_uses = 0;

	for (size_t i = 0; services && i < services->n; i++) {
		const struct jaco_yaml_node *environment =
			jaco_yaml_get(services->entries[i].value, "environment");

		if (!shared_is_environment(environment))
			continue;
		shared_count(&shared, environment);
		n_uses += environment->n;
	}
	if (n_uses > shared.variables.n) {
		jaco_buf_reset(out.text);
		if (out.lines)
			*out.lines = (struct jaco_yaml_lines){.arena = out.lines->arena};
		out.shared = &shared;
		render(out, root, 0);
	}
	jaco_strmap_fini(&shared.variables);
	jaco_arena_fini(&shared.arena);
}

void jaco_yaml_render(struct jaco_buf *out, const struct jaco_yaml_node *node)
{
	jaco_yaml_render_lines(out, node, NULL);
}

void jaco_yaml_render_lines(struct jaco_buf *out, const struct jaco_yaml_node *node,
			    struct jaco_yaml_lines *lines)
{
	struct output output = {.text = out, .lines = lines};
	bool is_document = out->n == 0;

	render(output, node, 0);
	if (is_document && out->n > JACO_DOCUMENT_MAX)
		render_again(output, node);
	if (node->kind == JACO_YAML_SCALAR || node->n == 0)
		jaco_buf_add_char(out, '\n');
}
