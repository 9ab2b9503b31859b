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

static const char *quote_lines(const char *text, bool only_errors)
{
	static struct last_output output;

	output = (struct last_output){.only_errors = only_errors};
	for (const char *end; (end = strchr(text, '\n')); text = end + 1)
		last_output_take(&output, !only_errors, text, (size_t)(end - text));
	return output.words;
}

JT_CASE(a_shortened_line_keeps_its_end)
{
	const char *words = quote_lines(
		"psql: error: connection to server at \"db.shop.internal.example.com\" "
		"(fd00:1234:5678:9abc::1234), port 5432 failed: FATAL:  password authentication "
		"failed for user \"application_of_the_shop\"\n",
		false);

	JT_TRUE(jaco_str_starts(words, "psql: error: ") && strstr(words, "..."));
	JT_TRUE(jaco_str_ends(words, "authentication failed for user \"application_of_the_shop\""));
	JT_STR(quote_lines("psql: error\n", false), "psql: error");
}

/* clang-format off */
static const struct {
	const char *cause, *frame, *text;
} shapes[] = {
	{"[Errno 111] Connection refused", "raise ",
	 "Traceback (most recent call last):\n"
	 "  File \"/usr/lib/python3/urllib3/connection.py\", line 174, in _new_conn\n"
	 "    raise NewConnectionError(\n"
	 "ConnectionRefusedError: [Errno 111] Connection refused\n\n"
	 "During handling of the above exception, another exception occurred:\n\n"
	 "Traceback (most recent call last):\n"
	 "  File \"/usr/lib/python3/requests/adapters.py\", line 565, in send\n"
	 "    raise ConnectionError(e, request=request)\n"
	 "requests.exceptions.ConnectionError: HTTPConnectionPool(host='api', port=80): Max retries "
	 "exceeded with url: /v1/items (Caused by NewConnectionError('<urllib3.connection."
	 "HTTPConnection object at 0x7f3a>: Failed to establish a new connection: [Errno 111] "
	 "Connection refused'))\n"},
	{"relation \"shop_item\" does not exist", "raise ",
	 "Internal Server Error: /\nTraceback (most recent call last):\n"
	 "  File \"/app/django/db/utils.py\", line 91, in __exit__\n"
	 "    raise dj_exc_value.with_traceback(traceback) from exception\n"
	 "django.db.utils.ProgrammingError: relation \"shop_item\" does not exist\n"
	 "LINE 1: SELECT \"shop_item\".\"id\" FROM \"shop_item\"\n"},
	{"Connection to db:5432 refused", "\tat ",
	 "org.springframework.beans.factory.BeanCreationException: Error creating bean with name "
	 "'flywayInitializer' defined in class path resource [org/springframework/boot/autoconfigure/"
	 "flyway/FlywayAutoConfiguration.class]: Unable to obtain connection from database\n"
	 "\tat org.springframework.beans.factory.support.AbstractBeanFactory.get(Abstract.java:326)\n"
	 "Caused by: org.postgresql.util.PSQLException: Connection to db:5432 refused. Check that the "
	 "hostname and port are correct and that the postmaster is accepting TCP/IP connections.\n"
	 "\tat org.postgresql.core.v3.ConnectionFactoryImpl.open(ConnectionFactoryImpl.java:342)\n"
	 "\t... 31 common frames omitted\n"},
	{"connect ECONNREFUSED 10.0.0.3:6379", "afterConnect",
	 "{\"level\":50,\"time\":1735689600000,\"pid\":1,\"hostname\":\"0123456789ab\",\"err\":{\"type\":"
	 "\"Error\",\"message\":\"connect ECONNREFUSED 10.0.0.3:6379\",\"stack\":\"Error: connect "
	 "ECONNREFUSED 10.0.0.3:6379\\n    at TCPConnectWrap.afterConnect [as oncomplete] "
	 "(node:net:1555:16)\\n    at TCPConnectWrap.callbackTrampoline (node:internal/async_hooks)\"}}\n"},
	{"connect: connection refused", "errors.go",
	 "panic: cannot start: migrate the database: failed to connect to `host=db user=shop "
	 "database=shop`: dial error (dial tcp 10.244.4.3:5432: connect: connection refused)\n\n"
	 "goroutine 1 [running]:\nmain.exitOnError({0x9a1c40, 0xc000128000})\n"
	 "\t/src/errors.go:12 +0x1d\n"},
	{"Connection refused (PG::ConnectionBad)", "show_exceptions",
	 "/usr/local/bundle/gems/pg-1.5.4/lib/pg/connection.rb:696:in `async_connect_or_reset': "
	 "connection to server at \"10.244.4.3\", port 5432 failed: Connection refused "
	 "(PG::ConnectionBad)\n"
	 "actionpack (7.1.2) lib/action_dispatch/middleware/show_exceptions.rb:31:in `call'\n"},
	{"Access denied for user 'shop'", "HandleExceptions",
	 "[31-Dec-2026 00:00:00 UTC] PHP Fatal error:  Uncaught PDOException: SQLSTATE[HY000] [1045] "
	 "Access denied for user 'shop'@'10.244.4.2' (using password: YES) in /var/www/html/vendor/"
	 "laravel/framework/src/Illuminate/Database/Connectors/Connector.php:65\n"
	 "#0 /var/www/html/vendor/laravel/Foundation/HandleExceptions.php(255): handleError()\n"},
	{"which is not compatible with this version 17.2", "\t",
	 "2026-12-31 00:00:00.000 UTC [1] FATAL:  database files are incompatible with server\n"
	 "2026-12-31 00:00:00.000 UTC [1] DETAIL:  The data directory was initialized by PostgreSQL "
	 "version 15, which is not compatible with this version 17.2 (Debian 17.2-1.pgdg120+1).\n"},
};
/* clang-format on */

JT_CASE(real_errors_are_quoted_with_their_cause_and_without_frames)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(shapes); i++)
		for (int only_errors = 0; only_errors < 2; only_errors++) {
			const char *words = quote_lines(shapes[i].text, only_errors);

			if (!strstr(words, shapes[i].cause) || strstr(words, shapes[i].frame))
				fail_msg("wanted \"%s\" in \"%s\"", shapes[i].cause, words);
		}
	JT_STR(quote_lines("GET / 200\nerror: no key\nGET / 500\n", true), "error: no key");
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

JT_MAIN(JT_RUN(real_errors_are_quoted_with_their_cause_and_without_frames),
	JT_RUN(error_is_quoted_instead_of_its_stack_trace),
	JT_RUN(error_outlasts_the_lines_that_follow_it_but_not_for_ever),
	JT_RUN(stderr_outranks_an_error_word_on_stdout), JT_RUN(a_shortened_line_keeps_its_end),
	JT_RUN(empty_line_is_distinguished_from_a_repeated_one),
	JT_RUN(lines_are_joined_and_empty_ones_left_out), JT_RUN(progress_meters_are_dropped),
	JT_RUN(newest_lines_are_kept), JT_RUN(error_line_is_kept_despite_later_output),
	JT_RUN(kept_line_and_last_line_both_fit_when_long), JT_RUN(control_sequences_are_removed))
