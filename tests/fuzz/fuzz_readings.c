/* SPDX-License-Identifier: Apache-2.0
 *
 * The input is a list of steps that a chain of servers takes, and then a path.  After each step,
 * the route that the rewritten path matches must be among the readings of the original. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/proxyd/decide/route.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define PATH_BYTES 512

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const prefixes[] = {"", "/a", "/a/b", "/a/b/c", "/b/a", "/c"};

static struct route_table *make_table(void)
{
	struct route_table *table = route_table_new(1);
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++) {
		struct route route = {.domain = "x", .path = prefixes[i], .max_body = i};

		JACO_ASSERT(route_table_add(table, &route, &err) == 0);
	}
	route_table_seal(table);
	return table;
}

static uint32_t longest_prefix(const char *path)
{
	uint32_t best = 0;

	for (uint32_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++)
		if (jaco_str_starts(path, prefixes[i]) && strchr("/", path[strlen(prefixes[i])]))
			best = i;
	return best;
}

static void cut(char *from, const char *to)
{
	memmove(from, to, strlen(to) + 1);
}

static void resolve_dots(char *path)
{
	for (char *c = path; *c;) {
		size_t n = strcspn(c + 1, "/");
		char *start = c;

		if (n == 0 || n > 2 || strspn(c + 1, ".") != n) {
			c += n + 1;
			continue;
		}
		while (n == 2 && start > path && *--start != '/')
			;
		cut(start, c + n + 1);
		c = start;
	}
}

static void rewrite_at(char *c, char step)
{
	if (step == 'd' && *c == '%' && strspn(c + 1, "0123456789abcdefABCDEF") >= 2) {
		char value = (char)strtoul((char[]){c[1], c[2], 0}, NULL, 16);

		cut(c, c + 2);
		*c = value;
	} else if (step == 'b' && *c == '\\') {
		*c = '/';
	} else if (step == 'l') {
		*c = jaco_ascii_lower(*c);
	} else if (step == 'p' && *c == ';') {
		cut(c, c + strcspn(c, "/"));
	} else if (step == 'q' && strchr(";?#", *c)) {
		*c = '\0';
	} else if (step == 'm' && *c == '/') {
		cut(c + 1, c + strspn(c, "/"));
	}
}

static void rewrite(char *path, char step, bool is_first)
{
	if (step == 'r')
		resolve_dots(path);
	if (step == 'h' && is_first && jaco_str_starts(path, "//"))
		cut(path, path + 2 + strcspn(path + 2, "/"));
	for (char *c = path; *c; c += *c != '\0')
		rewrite_at(c, step);
}

static bool is_found(const struct readings *found, uint32_t route)
{
	for (size_t i = 0; i < found->n; i++)
		if (found->routes[i] == route)
			return true;
	return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct route_table *table;
	const char *steps = (const char *)data, *start = size ? memchr(data, '/', size) : NULL;
	struct http1_span path = {start, start ? (uint32_t)(steps + size - start) : 0};
	char text[PATH_BYTES] = "", scratch[PATH_BYTES];
	struct route_match match;
	struct readings found;

	if (!start || size >= PATH_BYTES || !grammar_is_path(path.p, path.n))
		return 0;
	if (!table)
		table = make_table();
	route_find(table, (struct http1_span){"x", 1}, path, scratch, &match);
	if (!route_find_readings(table, &match, path, &found))
		return 0;
	JACO_ASSERT(is_found(&found, match.route->index));
	memcpy(text, path.p, path.n);
	JACO_ASSERT(is_found(&found, longest_prefix(text)));
	for (const char *step = steps; step < start; step++) {
		rewrite(text, *step, step == steps);
		JACO_ASSERT(is_found(&found, longest_prefix(text)));
	}
	return 0;
}
