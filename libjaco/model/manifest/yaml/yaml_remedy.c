/* SPDX-License-Identifier: Apache-2.0
 *
 * yaml_remedy.c - maps libyaml's error messages to advice for the user. */
#include "libjaco/model/manifest/yaml/yaml_remedy.h"

#include <string.h>

#include "libjaco/base/arena.h"

/* Most errors come from a value that needs quotes or from wrong indentation.  The start of the line
 * shows which one applies. */
static const struct {
	const char *problem;
	const char *in_value; /* after "key: " or "- " */
	const char *at_key;   /* elsewhere; NULL: same as in_value */
} remedies[] = {
	{"found character that cannot start any token", "quote a value that begins with @, ` or %",
	 NULL},
	{"mapping values are not allowed in this context", "quote a value that has \": \" in it",
	 "indent it like the neighbouring keys, and check that the line above has its \": \""},
	{"did not find expected key", "quote the whole value, and close the quotes above it",
	 "indent it like the neighbouring keys"},
	{"did not find expected '-' indicator",
	 "quote the whole value, and close the quotes above it",
	 "begin each line of a list with \"- \", indented alike"},
	{"could not find expected ':'", "write \"key: value\", or \"- value\" in a list", NULL},
	{"block sequence entries are not allowed in this context",
	 "begin the list on a line of its own", "indent it like the neighbouring lines"},
	{"did not find expected ',' or ']'",
	 "close the list with ], or quote a value that begins with [", NULL},
	{"did not find expected ',' or '}'",
	 "close the mapping with }, or quote a value that begins with {", NULL},
	{"did not find expected node content", "quote a value that begins with , ] or }",
	 "close the [ or { above it"},
	{"did not find expected comment or line break", "quote a value that begins with | or >",
	 NULL},
	{"found an indentation indicator equal to 0", "quote a value that begins with | or >",
	 NULL},
	{"did not find expected alphabetic or numeric character",
	 "quote a value that begins with * or &", NULL},
	{"did not find expected whitespace or line break", "quote a value that begins with !",
	 NULL},
	{"found undefined tag handle", "quote a value that begins with !", NULL},
	{"found unknown escape character", "write \\\\ for a backslash, or use single quotes",
	 NULL},
	{"did not find expected hexdecimal number",
	 "write \\\\ for a backslash, or use single quotes", NULL},
	{"found unexpected end of stream", "close the quote", NULL},
	{"found unexpected document indicator", "close the quote", NULL},
	{"did not find expected <document start>", "indent it like the first line", NULL},
	{"control characters are not allowed", "remove it", NULL},
	{"invalid leading UTF-8 octet", "save the file as UTF-8", NULL},
	{"invalid trailing UTF-8 octet", "save the file as UTF-8", NULL},
	{"incomplete UTF-8 octet sequence", "save the file as UTF-8", NULL},
};

/* Detect copy-and-paste artifacts: Markdown fences and no-break spaces. */
static const char *remedy_for_paste(const char *line, size_t n)
{
	if (n >= 3 && memcmp(line, "```", 3) == 0)
		return "remove the lines with ```: they belong to the page it was copied from";
	if (memmem(line, n, "\xc2\xa0", 2))
		return "retype the spaces in this line: one of them is a no-break space";
	return NULL;
}

const char *jaco_yaml_remedy(const char *problem, const char *data, size_t n, size_t index)
{
	const char *copied;
	size_t at = 0;
	size_t line;
	size_t above;
	size_t end;

	while (at < n && (((unsigned char)data[at] & 0xc0) == 0x80 || index-- > 0))
		at++;
	if (at < n && data[at] == '\t')
		return "indent with spaces, not with tabs";
	/* libyaml treats the end of the file as a separate line */
	end = at;
	for (line = at; at < n && line > 0 && !strchr("\r\n", data[line - 1]);)
		line--;
	while (end < n && !strchr("\r\n", data[end]))
		end++;
	/* the mistake may be in the previous line, since libyaml can notice it late */
	for (above = line ? line - 1 : 0; above > 0 && !strchr("\r\n", data[above - 1]);)
		above--;
	copied = remedy_for_paste(data + above, end - above);
	if (copied)
		return copied;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(remedies); i++)
		if (strcmp(remedies[i].problem, problem) == 0)
			return !remedies[i].at_key || memmem(data + line, at - line, ": ", 2) ||
					       memmem(data + line, at - line, "- ", 2)
				       ? remedies[i].in_value
				       : remedies[i].at_key;
	return NULL;
}

const char *jaco_yaml_find_conflict(const char *data, size_t n)
{
	static const char *const marks[] = {"<<<<<<< ", ">>>>>>> "};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(marks); i++)
		for (const char *at = data;
		     (at = memmem(at, n - (size_t)(at - data), marks[i], strlen(marks[i]))); at++)
			if (at == data || at[-1] == '\n')
				return at;
	return NULL;
}
