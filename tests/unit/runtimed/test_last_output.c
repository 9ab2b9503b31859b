/* SPDX-License-Identifier: Apache-2.0
 *
 * The last lines of a container, cut to what fits a reason. */
#include "daemons/runtimed/decide/last_output.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static void add(char words[static LAST_OUTPUT_BYTES], const char *line)
{
	(void)last_output_add(words, "", line, strlen(line));
}

/* Who keeps the last complaint must not take the line before an empty one for it. */
JT_CASE(empty_line_is_distinguished_from_a_repeated_one)
{
	char words[LAST_OUTPUT_BYTES] = "";

	JT_TRUE(last_output_add(words, "", "no such table", 13));
	JT_TRUE(last_output_add(words, "", "no such table", 13));
	JT_FALSE(last_output_add(words, "", "", 0));
	JT_FALSE(last_output_add(words, "", "\r  0     0 --:--:--", 19));
	JT_STR(words, "no such table");
}

JT_CASE(lines_are_joined_and_empty_ones_left_out)
{
	char words[LAST_OUTPUT_BYTES] = "";

	add(words, "reading config");
	add(words, "");
	add(words, "no such table");
	JT_STR(words, "reading config | no such table");
	add(words, "no such table");
	JT_STR(words, "reading config | no such table");
	add(words, "table");
	JT_STR(words, "reading config | no such table | table");
}

JT_CASE(progress_meters_are_dropped)
{
	char words[LAST_OUTPUT_BYTES] = "";

	add(words, "\r  0     0    0     0 --:--:-- --:--:--     0\r  0     0 --:--:--     0");
	JT_STR(words, "");
	add(words, "fetching 10%\rfetching 70%\r");
	add(words, "curl: (7) Failed to connect\r");
	JT_STR(words, "fetching 70% | curl: (7) Failed to connect");
}

JT_CASE(newest_lines_are_kept)
{
	char words[LAST_OUTPUT_BYTES] = "", line[LAST_OUTPUT_BYTES * 2];

	for (int i = 0; i < 100; i++) {
		jaco_str_format(line, sizeof(line), "line number %d", i);
		add(words, line);
		JT_TRUE(strlen(words) < LAST_OUTPUT_BYTES);
	}
	JT_STR(words + strlen(words) - 14, "line number 99");
	JT_TRUE(strncmp(words, "line number ", 12) == 0);
	memset(line, 'x', sizeof(line) - 1);
	line[sizeof(line) - 1] = '\0';
	add(words, line);
	line[0] = 'y';
	add(words, line);
	line[0] = 'z';
	add(words, line);
	JT_TRUE(strlen(words) < LAST_OUTPUT_BYTES);
	JT_EQ(words[0], 'y');
}

/* initdb writes its error at once, and what it did before that at its end. */
JT_CASE(error_line_is_kept_despite_later_output)
{
	static const char error[] =
		"initdb: error: could not create directory \"/data/pgdata\": denied";
	static const char *const late[] = {
		"The files belonging to this database system will be owned by user \"postgres\".",
		"The default text search configuration is \"english\".",
		"Data page checksums are disabled.", "creating directory /data/pgdata ... "};
	char words[LAST_OUTPUT_BYTES] = "";

	add(words, "starting");
	add(words, error);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(late); i++)
		last_output_add(words, error, late[i], strlen(late[i]));
	JT_TRUE(strncmp(words, error, strlen(error)) == 0);
	JT_STR(words + strlen(words) - strlen(late[3]), late[3]);
	memset(words, 'x', LAST_OUTPUT_BYTES / 2);
	words[LAST_OUTPUT_BYTES / 2] = '\0';
	last_output_add(words, words, error, strlen(error));
	last_output_add(words, error, late[0], strlen(late[0]));
	JT_TRUE(strstr(words, late[0]) != NULL && strlen(words) < LAST_OUTPUT_BYTES);
}

/* Programs that log JSON write nothing but long lines. */
JT_CASE(kept_line_and_last_line_both_fit_when_long)
{
	char words[LAST_OUTPUT_BYTES] = "", keep[LAST_OUTPUT_BYTES], line[LAST_OUTPUT_BYTES * 2];

	memset(line, 'e', sizeof(line) - 1);
	line[sizeof(line) - 1] = '\0';
	add(words, line);
	(void)jaco_str_copy(keep, sizeof(keep), last_output_line(words));
	for (int c = 'a'; c < 'd'; c++) {
		memset(line, c, sizeof(line) - 1);
		last_output_add(words, keep, line, strlen(line));
		JT_EQ(words[0], 'e');
		JT_EQ(*last_output_line(words), c);
		JT_TRUE(strlen(words) < LAST_OUTPUT_BYTES);
	}
}

JT_CASE(control_sequences_are_removed)
{
	char words[LAST_OUTPUT_BYTES] = "";

	add(words, "\x1b[2Jred\x07");
	JT_STR(words, " [2Jred ");
	words[0] = '\0';
	add(words, "\x1b[1;31mFATAL\x1b[0m\xe2\x80\xae" "x\xe2\x80\xac");
	JT_STR(words, "FATAL x ");
	words[0] = '\0';
	add(words, "caf\xe9");
	JT_STR(words, "caf?");
	words[0] = '\0';
	add(words, "caf\xc3\xa9");
	JT_STR(words, "caf\xc3\xa9");
}

JT_CASE(a_shortened_line_keeps_its_end)
{
	const char *line = "psql: error: connection to server at \"db\" (10.244.4.3), port 5432 "
			   "failed: FATAL:  password authentication failed for user \"app\"";
	char words[LAST_OUTPUT_BYTES] = "", shown[LAST_OUTPUT_BYTES];

	last_output_shorten(shown, line, 11);
	JT_STR(shown, "psql: error");
	last_output_shorten(shown, line, strlen(line));
	add(words, shown);
	JT_TRUE(jaco_str_starts(words, "psql: error: ") && strstr(words, "..."));
	JT_TRUE(jaco_str_ends(words, "password authentication failed for user \"app\""));
}

/* Takes @head, @frame a hundred times, and @tail. */
static const char *quote(bool is_stderr, const char *head, const char *frame, const char *tail)
{
	static struct last_output output;

	output = (struct last_output){.rank = 0};
	for (int i = 0; i < 102; i++) {
		const char *text = i == 0 ? head : i <= 100 ? frame : tail;

		for (const char *end; (end = strchr(text, '\n')); text = end + 1)
			last_output_take(&output, is_stderr, text, (size_t)(end - text));
	}
	return output.words;
}

JT_CASE(error_is_quoted_instead_of_its_stack_trace)
{
	JT_STR(quote(true, "Error: EACCES: permission denied, open '/data/x'\n",
		     "    at Object.openSync (node:fs:596:3)\n",
		     "  errno: -13,\n  code: 'EACCES'\n}\n\nNode.js v18.19.0\n"),
	       "Error: EACCES: permission denied, open '/data/x' | Node.js v18.19.0");
	JT_STR(quote(false, "java.lang.IllegalStateException: no bean\n",
		     "\tat org.app.ErrorHandler.run(App.java:12)\r\n",
		     "Caused by: java.net.UnknownHostException: db\n\tat a.B.c(B.java:1)\n"
		     "\t... 12 more\n"),
	       "java.lang.IllegalStateException: no bean | "
	       "Caused by: java.net.UnknownHostException: db");
	JT_STR(quote(true, "panic: no such table\n\ngoroutine 1 [running]:\n",
		     "main.(*App).run(0x1, {0x2, 0x3})\n\t/src/main.go:12 +0x1d\n",
		     "created by main.main\n\t/src/main.go:3 +0x2\n"),
	       "panic: no such table");
	JT_STR(quote(true, "Traceback (most recent call last):\n",
		     "  File \"app.py\", line 3, in <module>\n    raise error\n",
		     "app.DoesNotExist: no site\n"),
	       "app.DoesNotExist: no site");
	JT_STR(quote(true, "PHP Fatal error:  Uncaught PDOException\nStack trace:\n",
		     "#0 /app/index.php(3): connect()\n", "  thrown in /app/db.php on line 9\n"),
	       "PHP Fatal error:  Uncaught PDOException");
	JT_STR(quote(true, "app.rb:1:in 'run': no key (KeyError)\n", "\tfrom app.rb:9\n", ""),
	       "app.rb:1:in 'run': no key (KeyError)");
}

#define NPM "npm error A complete log of this run can be found in: /root/.npm/_logs/debug-"

JT_CASE(error_outlasts_the_lines_that_follow_it_but_not_for_ever)
{
	const char *error = "Error: Cannot find module 'pg'\nRequire stack:\n- /app/db.js\n";

	JT_TRUE(jaco_str_starts(
		quote(true, error, "    at load (node:internal)\n", NPM "1\n" NPM "2\n" NPM "3\n"),
		"Error: Cannot find module 'pg' | "));
	JT_FALSE(strstr(quote(true, error, "GET /a 200\nGET /b 200\n", "bye\n"), "Error"));
}

JT_CASE(stderr_outranks_an_error_word_on_stdout)
{
	struct last_output output = {.rank = 0};
	char line[100];

	last_output_take(&output, true, "unknown option", 14);
	for (int i = 0; i < 10; i++) {
		(void)jaco_str_format(line, sizeof(line), "%060d checks failed", i);
		last_output_take(&output, false, line, strlen(line));
	}
	JT_TRUE(jaco_str_starts(output.words, "unknown option | "));
}

JT_MAIN(JT_RUN(error_is_quoted_instead_of_its_stack_trace),
	JT_RUN(error_outlasts_the_lines_that_follow_it_but_not_for_ever),
	JT_RUN(stderr_outranks_an_error_word_on_stdout), JT_RUN(a_shortened_line_keeps_its_end),
	JT_RUN(empty_line_is_distinguished_from_a_repeated_one),
	JT_RUN(lines_are_joined_and_empty_ones_left_out), JT_RUN(progress_meters_are_dropped),
	JT_RUN(newest_lines_are_kept), JT_RUN(error_line_is_kept_despite_later_output),
	JT_RUN(kept_line_and_last_line_both_fit_when_long), JT_RUN(control_sequences_are_removed))
