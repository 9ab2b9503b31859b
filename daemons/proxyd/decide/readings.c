/* SPDX-License-Identifier: Apache-2.0
 *
 * readings.c - see readings.h.  A node of the tree is the hash of the names that lead to it.  Names
 * are never compared: a collision can only add a route to the result. */
#include "daemons/proxyd/decide/readings.h"

#include <string.h>

#include "libjaco/base/hash.h"

#define STEPS_MAX 2048            /* lookups for one path */
#define NO_ROUTE  (SLOTS_END - 1) /* the entry that every node has */

struct walk {
	const struct slots *tree;
	uint64_t *nodes; /* that some reading has reached, in order */
	size_t n;
	size_t current; /* from this node on, some reading is there now */
	size_t floor;   /* the nodes before this one are hidden by a literal route */
	size_t spare;   /* segments that every reading has below that route */
	size_t steps;
	bool has_name, has_authority;
};

static int readings_hex(char c)
{
	return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Decode until no escape is left, fold case and drop blanks.  In the result, "/" stands for every
 * separator and ";" for every byte at which a server may cut. */
static size_t readings_decode(const char *text, size_t n, char *out)
{
	size_t k = 0;

	for (size_t i = 0; i < n; i++) {
		char c = http1_lower(text[i]);

		while (k >= 2 && out[k - 2] == '%' && readings_hex(out[k - 1]) >= 0 &&
		       readings_hex(c) >= 0) {
			c = http1_lower((char)(readings_hex(out[k - 1]) * 16 + readings_hex(c)));
			k -= 2;
		}
		if (c == '?' || c == '#' || c == '\0')
			out[k++] = ';';
		else if ((unsigned char)c > ' ')
			out[k++] = c == '\\' ? '/' : c;
	}
	return k;
}

static size_t readings_name_length(const char *text, size_t n)
{
	size_t k = 0;

	while (k < n && text[k] != '/' && text[k] != ';')
		k++;
	return k;
}

/* Is it "", "." or ".."? */
static bool readings_is_dots(const char *name, size_t n)
{
	/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): @n bytes are set */
	return n == 0 || (n <= 2 && name[0] == '.' && name[n - 1] == '.');
}

static uint64_t readings_child(uint64_t node, uint64_t name)
{
	return (node ^ name) * JACO_HASH_PRIME;
}

static bool readings_has_node(const struct slots *tree, uint64_t node)
{
	return slots_next(tree, node, &(size_t){0}) != SLOTS_END;
}

void readings_add(struct slots *tree, uint64_t root, struct http1_span path, uint32_t route)
{
	char text[HTTP1_LINE_MAX];
	size_t n = readings_decode(path.p, path.n, text);
	uint64_t node = root;

	for (size_t at = 0, len; at < n; at += len + 1) {
		len = readings_name_length(text + at, n - at);
		if (readings_is_dots(text + at, len))
			continue;
		node = readings_child(node, jaco_hash(JACO_HASH_START, text + at, len));
		if (!readings_has_node(tree, node))
			slots_add(tree, node, NO_ROUTE);
	}
	slots_add(tree, node, route);
}

static bool readings_descend(struct walk *w, const char *name, size_t len, bool is_optional)
{
	uint64_t hash = jaco_hash(JACO_HASH_START, name, len);
	size_t n = w->n;

	for (size_t i = w->current; i < n; i++) {
		uint64_t child = readings_child(w->nodes[i], hash);

		if (++w->steps > STEPS_MAX || w->n == READINGS_MAX)
			return false;
		if (readings_has_node(w->tree, child))
			w->nodes[w->n++] = child;
	}
	if (!is_optional)
		w->current = n;
	w->has_name = true;
	return true;
}

/* What ".." removes depends on the reading, so it may return to any node that was reached. */
static void readings_ascend(struct walk *w)
{
	if (w->spare)
		w->spare--;
	else
		w->floor = 0;
	w->current = w->floor;
}

/* @text is what the client sent between two slashes, decoded. */
static bool readings_walk_segment(struct walk *w, const char *text, size_t n)
{
	bool is_optional = false;

	for (size_t at = 0, len; at <= n; at += len + 1) {
		len = readings_name_length(text + at, n - at);
		is_optional |= at > 0 && text[at - 1] == ';';
		if (!readings_is_dots(text + at, len)) {
			if (!readings_descend(w, text + at, len, is_optional || w->has_authority))
				return false;
			w->spare += at == 0;
		} else if (len == 2) {
			readings_ascend(w);
		} else if (len == 0 && !w->has_name) {
			w->has_authority = true;
		}
	}
	w->has_authority &= !w->has_name;
	return true;
}

static bool readings_collect(const struct walk *w, uint64_t node, struct readings *out)
{
	size_t step = 0;

	for (uint32_t route; (route = slots_next(w->tree, node, &step)) != SLOTS_END;) {
		size_t i = 0;

		while (i < out->n && out->routes[i] != route)
			i++;
		if (route == NO_ROUTE || i < out->n)
			continue;
		if (out->n == READINGS_MAX)
			return false;
		out->routes[out->n++] = route;
	}
	return true;
}

bool readings_find(const struct slots *tree, uint64_t root, struct http1_span path,
		   size_t literal_n, struct readings *out)
{
	uint64_t nodes[READINGS_MAX];
	struct walk w = {.tree = tree, .nodes = nodes, .n = 1};
	char text[HTTP1_LINE_MAX];

	nodes[0] = root;
	for (size_t at = 1, len; at <= path.n; at += len + 1) {
		const char *end = memchr(path.p + at, '/', path.n - at);

		len = end ? (size_t)(end - path.p) - at : path.n - at;
		if (len > sizeof(text) ||
		    !readings_walk_segment(&w, text, readings_decode(path.p + at, len, text)))
			return false;
		if (at + len == literal_n) {
			w.floor = w.current;
			w.spare = 0;
			w.has_name = false; /* with strip_path, the replica's path begins here */
		}
	}
	out->n = 0;
	for (size_t i = w.floor; i < w.n; i++)
		if (!readings_collect(&w, nodes[i], out))
			return false;
	return true;
}
