/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/yaml/textfile.h"

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/dotenv.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "tests/lib/test.h"

#define CLEAN "A: b\nN: \xc3\xbc \xe2\x82\xac \xf0\x9f\x90\x8b\n"

static void decodes_to(const char *data, size_t n, const char *expected)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	jaco_textfile_decode(&arena, &data, &n);
	JT_EQ(n, strlen(expected));
	JT_MEM(data, expected, n);
}

#define DECODES_TO(text, expected) decodes_to(text, sizeof(text) - 1, expected)

JT_CASE(common_encodings_and_line_endings_are_normalized)
{
	DECODES_TO(CLEAN, CLEAN);
	DECODES_TO("\xef\xbb\xbf" CLEAN, CLEAN);
	DECODES_TO("\xff\xfe"
		   "A\0:\0 \0b\0\n\0N\0:\0 \0\xfc\0 \0\xac\x20 \0\x3d\xd8\x0b\xdc\n\0",
		   CLEAN);
	DECODES_TO("\xfe\xff"
		   "\0A\0:\0 \0b\0\n\0N\0:\0 \0\xfc\0 \x20\xac\0 \xd8\x3d\xdc\x0b\0\n",
		   CLEAN);
	DECODES_TO("A\0:\0 \0b\0", "A: b");
	DECODES_TO("\0A\0:\0 \0b", "A: b");
	DECODES_TO("A: b\rC: d\r", "A: b\nC: d\n");
	DECODES_TO("A: b\r\nC: d\r\n", "A: b\r\nC: d\r\n");
}

JT_CASE(undecodable_text_is_unchanged)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	static const char *const texts[] = {"", "A", "A\xfc", "\xff\xfe\x3d\xd8", "\xff\xfe\0\0"};
	static const size_t lengths[] = {0, 1, 2, 4, 4};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++) {
		const char *data = texts[i];
		size_t n = lengths[i];

		jaco_textfile_decode(&arena, &data, &n);
		JT_EQ(n, lengths[i]);
		JT_MEM(data, texts[i], n);
	}
}

JT_CASE(a_value_in_a_code_page_is_refused_with_its_line)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&arena);
	struct jaco_err err = JACO_ERR_INIT;
	static const char text[] = "# gr\xf6\xdf"
				   "e\nTAG=1\nNAME=J\xfcrgen\n";

	JT_EQ(jaco_dotenv_parse(".env", text, sizeof(text) - 1, &vars, &err),
	      -JACO_VALIDATION_FAILED);
	JT_STR(err.text, "load environment file .env: line 3: the value is not UTF-8; save the "
			 "file as UTF-8");
	JT_EQ(jaco_dotenv_parse_raw(".env", text, sizeof(text) - 1, &vars, &err),
	      -JACO_VALIDATION_FAILED);
	JT_STR(jaco_vars_get(&vars, "TAG"), "1");
}

JT_CASE(web_copy_and_paste_artifacts_get_a_remedy)
{
	static const struct {
		const char *text, *remedy;
	} cases[] = {{"```yaml\na: b\n```\n",
		      "remove the lines with ```: they belong to the page it was copied from"},
		     {"a:\xc2\xa0"
		      "b\nc: d\n",
		      "retype the spaces in this line: one of them is a no-break space"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);

		JT_EQ(jaco_yaml_parse("f", cases[i].text, strlen(cases[i].text), &arena, &findings),
		      NULL);
		JT_EQ(findings.n, 1);
		JT_STR(findings.items[0].remedy, cases[i].remedy);
	}
}

JT_MAIN(JT_RUN(common_encodings_and_line_endings_are_normalized),
	JT_RUN(undecodable_text_is_unchanged),
	JT_RUN(a_value_in_a_code_page_is_refused_with_its_line),
	JT_RUN(web_copy_and_paste_artifacts_get_a_remedy))
