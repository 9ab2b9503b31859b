/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/client/merge.h"
#include "libjaco/model/manifest/yaml/yaml.h"

#include "tests/lib/test.h"

static struct jaco_yaml_node *parse(struct jaco_arena *arena, const char *text,
				    struct jaco_findings *findings)
{
	*findings = JACO_FINDINGS_INIT(arena);
	return jaco_yaml_parse("f.yaml", text, strlen(text), arena, findings);
}

static const struct {
	const char *text;
	unsigned line, column;
	const char *message;
	const char *remedy;
} broken[] = {
	{"a: [1, 2", 2, 1, "did not find expected ',' or ']'", "close the list with ]"},
	{"a: [1\nb: 2", 2, 2, "parsing a flow sequence that begins in line 1", "close the list"},
	{"a: {b: 1\nc: 2", 2, 2, "did not find expected ',' or '}'", "close the mapping with }"},
	{"a: ]b", 1, 4, "did not find expected node content", "quote a value that begins with ,"},
	{"a: [", 2, 1, "did not find expected node content", "close the [ or { above it"},
	{"a: 1\n b: 2", 2, 3, "mapping values are not allowed",
	 "indent it like the neighbouring keys"},
	{"a 1\nb: 2", 2, 2, "mapping values are not allowed", "the line above has its \": \""},
	{"image: image: x", 1, 13, "mapping values are not allowed",
	 "quote a value that has \": \""},
	{"\xc3\xa4: 1\r\nb: \xc3\xa4: x", 2, 5, "mapping values are not allowed", "quote a value"},
	{"a: {b: 1}\n c: 1", 2, 2, "did not find expected key",
	 "indent it like the neighbouring keys"},
	{"a: \"b\" c", 1, 8, "did not find expected key", "quote the whole value"},
	{"- a: 1\n  b: 1\nc: 1", 3, 1, "did not find expected '-'", "begin each line of a list"},
	{"- \"b\" c", 1, 7, "did not find expected '-'", "quote the whole value"},
	{"a: 1\nb\nc: 1", 3, 1, "scanning a simple key that begins in line 2",
	 "write \"key: value\""},
	{"a: - b", 1, 4, "block sequence entries are not allowed", "on a line of its own"},
	{" a: 1\nb: 1", 2, 1, "did not find expected <document start>", "like the first line"},
	{"a: 1\na: 2", 2, 1, "key \"a\" appears twice", "keep one"},
	{"a: {b: 1, b: 2}", 1, 11, "key \"b\" appears twice", "keep one"},
	{"a: *x", 1, 4, "alias *x has no anchor", "quote it, or define it"},
	{"a: * * *", 1, 5, "while scanning an alias", "quote a value that begins with *"},
	{"a: &x [*x]", 1, 8, "alias *x refers to itself", "an alias may not appear inside"},
	{"a: 1\n---\nb: 2", 2, 1, "several documents", "keep one document"},
	{"? [a]\n: b", 1, 3, "a key must be a scalar", "use a plain word"},
	{"a: {{ b }}", 1, 5, "a key must be a scalar", "quote a value like {{ x }}"},
	{"a: \"x\\0y\"", 1, 4, "NUL", "remove the"},
	{"a: !vault x", 1, 4, "tag \"!vault\"", "quote a value that begins with !"},
	{"a: \"\xff\"", 1, 5, "invalid leading UTF-8 octet", "save the file as UTF-8"},
	{"a: \"\x01\"", 1, 5, "control characters are not allowed", "remove it"},
	{"a:\n  <<: 3", 2, 3, "needs a mapping", "give it an alias"},
	{"\ta: 1", 1, 1, "cannot start any token", "indent with spaces"},
	{"a:\n\tb: 1", 2, 1, "cannot start any token", "indent with spaces"},
	{"a:\n  b: 1\n\tc: 1", 3, 1, "tab character that violates indentation",
	 "indent with spaces"},
	{"a: 'x", 1, 6, "unexpected end of stream", "close the quote"},
	{"a: 1\nb: \"x\nc: 1\n", 4, 1, "a quoted scalar that begins in line 2", "close the quote"},
	{"a: \"C:\\d\"", 1, 7, "unknown escape character", "write \\\\ for a backslash"},
	{"a: @x", 1, 4, "cannot start any token", "quote a value that begins with @"},
	{"a: `x`", 1, 4, "cannot start any token", "quote a value that begins with @, `"},
	{"a: %x", 1, 4, "cannot start any token", "quote a value that begins with"},
	{"a: |x", 1, 5, "did not find expected comment", "quote a value that begins with |"},
};

JT_CASE(what_is_broken_is_said_with_its_place)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(broken); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct jaco_findings findings;

		JT_NULL(parse(&arena, broken[i].text, &findings));
		JT_TRUE(findings.n_errors >= 1);
		if (findings.items[0].pos.line != broken[i].line ||
		    findings.items[0].pos.column != broken[i].column ||
		    !strstr(findings.items[0].message, broken[i].message) ||
		    !findings.items[0].remedy ||
		    !strstr(findings.items[0].remedy, broken[i].remedy))
			fail_msg("%s: got %u:%u %s; %s", broken[i].text, findings.items[0].pos.line,
				 findings.items[0].pos.column, findings.items[0].message,
				 findings.items[0].remedy ? findings.items[0].remedy : "");
		JT_EQ(findings.items[0].code, JACO_PARSE_FAILED);
	}
}

JT_CASE(merge_keys_give_what_is_missing)
{
	static const char *const same[][2] = {
		{"b: &b {x: 1, y: 2}\na: {<<: *b, x: 3}", "{b: {x: 1, y: 2}, a: {x: 3, y: 2}}"},
		{"p: &p {x: 1}\nq: &q {x: 2, z: 3}\na: {<<: [*p, *q]}",
		 "{p: {x: 1}, q: {x: 2, z: 3}, a: {x: 1, z: 3}}"},
		{"a: &a {x: &v [1]}\nb: *a\nc: *v", "{a: {x: [1]}, b: {x: [1]}, c: [1]}"},
		{"p: &p {x: {k: 1}}\nq: &q {<<: *p, y: 1}\na: {<<: *q}",
		 "{p: {x: {k: 1}}, q: {y: 1, x: {k: 1}}, a: {y: 1, x: {k: 1}}}"},
		{"a: {\"<<\": 1}", "{a: {\"<<\": 1}}"},
		{"a: &x 1\nb: &x 2\nc: *x", "{a: 1, b: 2, c: 2}"},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(same); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct jaco_findings findings;
		const struct jaco_yaml_node *left = parse(&arena, same[i][0], &findings);
		const struct jaco_yaml_node *right = parse(&arena, same[i][1], &findings);

		JT_NOT_NULL(left);
		JT_NOT_NULL(right);
		if (!jaco_merge_is_same(left, right))
			fail_msg("%s differs from %s", same[i][0], same[i][1]);
	}
}

JT_CASE(what_is_rendered_reads_back_the_same)
{
	static const char *const texts[] = {
		"a: 1\nb: [x, 'y z', \"1\", 'true', null, ~, '', yes, 1.10, 0644]\n",
		"a: {b: {c: [{d: e}, [f, [g]]]}}\nh: {}\ni: []\n",
		"a: |\n  two\n  lines\nb: >-\n  folded\n  text\n",
		"\"odd key: x\": \"t\\tq\\\"b\\\\ \\u00e9\\x07\\u2028\\u0085\"\n",
		"'123': v\n'': w\n'null': z\n'- a': b\n",
		"a: \"\xe2\x82\xac\xf0\x9f\x98\x80\"\nb: \" lead\"\nc: \"trail \"\nd: 'a: b'\ne: "
		"'a #b'\n",
		"just a scalar\n",
		"- a\n- - b\n  - c\n- {d: e}\n",
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
		struct jaco_findings findings;
		const struct jaco_yaml_node *before = parse(&arena, texts[i], &findings);
		const struct jaco_yaml_node *after;

		JT_NOT_NULL(before);
		jaco_yaml_render(&out, before);
		after = parse(&arena, jaco_buf_str(&out), &findings);
		if (!after || !jaco_merge_is_same(before, after))
			fail_msg("%s became\n%s", texts[i], jaco_buf_str(&out));
	}
}

JT_CASE(bombs_and_towers_end_at_bounds)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_findings findings;

	jaco_buf_add_str(&text, "a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n");
	for (unsigned i = 1; i < 9; i++)
		jaco_buf_printf(&text, "a%u: &a%u [*a%u,*a%u,*a%u,*a%u,*a%u,*a%u,*a%u,*a%u]\n", i,
				i, i - 1, i - 1, i - 1, i - 1, i - 1, i - 1, i - 1, i - 1);
	JT_NULL(parse(&arena, jaco_buf_str(&text), &findings));
	JT_NOT_NULL(strstr(findings.items[0].message, "100000 nodes"));
	JT_TRUE(arena.used_bytes < 64u << 20);
	jaco_buf_reset(&text);
	for (unsigned i = 0; i < 100000; i++)
		jaco_buf_add_char(&text, '[');
	JT_NULL(parse(&arena, jaco_buf_str(&text), &findings));
	JT_NOT_NULL(strstr(findings.items[0].message, "deeper than 64"));
}

JT_MAIN(JT_RUN(what_is_broken_is_said_with_its_place), JT_RUN(merge_keys_give_what_is_missing),
	JT_RUN(what_is_rendered_reads_back_the_same), JT_RUN(bombs_and_towers_end_at_bounds))
