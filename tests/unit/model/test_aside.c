/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/aside.h"

#include <string.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define PG_HEAD          "-- JACO dump of PostgreSQL, format 1\n-- JACO: extension 1 plpgsql 1.0\n"
#define PG_START         "-- JACO: end of roles\n\\set jaco_database 1\nSET x;\n"
#define PG_END           "\\echo end of dump\n"
#define PG_OF(name, sql) PG_HEAD PG_START "CREATE DATABASE " name " WITH;\n" sql PG_END

#define MY_HEAD "-- JACO dump of MariaDB or MySQL, format 1\n"
#define MY_DB   "CREATE DATABASE /*!32312 IF NOT EXISTS*/ `a` /*!40100 x */;\nUSE `a`;\n"
#define MY_END  "SELECT 'end of dump';\n"

/* The input of the load for @wanted, which must not depend on the size of the chunks; or NULL. */
static const char *convert(const char *dump, const char *wanted, struct jaco_arena *arena)
{
	const char *first = NULL;

	for (size_t chunk = 1, n = strlen(dump); chunk < 5000; chunk *= 7) {
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
		jaco_auto(jaco_aside) struct jaco_aside aside = {};

		jaco_aside_init(&aside, jaco_str_starts(dump, PG_HEAD), wanted, "NEW");
		for (size_t at = 0; at < n; at += chunk)
			jaco_aside_feed(&aside, dump + at, JACO_MIN(n - at, chunk), &out);
		if (jaco_aside_finish(&aside, &out, &JACO_ERR_INIT) < 0)
			return NULL;
		first = first ? first : jaco_arena_strdup(arena, out.data);
		JT_STR(out.data, first);
	}
	return first;
}

static const char *encode(const char *kind, const char *text, struct jaco_arena *arena)
{
	char *hex = jaco_arena_alloc(arena, 2 * strlen(text) + 1);

	jaco_hex_encode(hex, (const uint8_t *)text, strlen(text));
	return jaco_arena_printf(
		arena, "INSERT INTO jaco_part (kind, text) VALUES ('%s', x'%s');\n", kind, hex);
}

JT_CASE(postgres_statements_get_the_other_name)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(convert(PG_OF("\"a\"\"'\"", "\\connect -reuse-previous=on \"dbname='a\"\"\\''\"\n"
					   "ALTER ROLE \"r\" IN DATABASE \"a\"\"'\" SET x;\n"
					   "-- it's\nGRANT ALL ON DATABASE \"a\"\"'\" TO \"r\";\n"),
		       "a\"'", &arena),
	       PG_OF("NEW", "\\connect NEW\nALTER ROLE \"r\" IN DATABASE NEW SET x;\n"
			    "-- it's\nGRANT ALL ON DATABASE NEW TO \"r\";\n"));
	JT_STR(convert(PG_HEAD "-- JACO: public a\n" PG_START "CREATE DATABASE a WITH;\n" PG_END,
		       "a", &arena),
	       PG_HEAD "-- JACO: public NEW\n" PG_START "CREATE DATABASE NEW WITH;\n" PG_END);
}

JT_CASE(postgres_rows_and_code_keep_the_name)
{
#define INSIDE "\n\\connect a\nALTER DATABASE a SET x;\n"
#define KEPT                                                                                       \
	"COPY \"t\" (\"n\") FROM stdin;\n'$$\n\\.x\n\n\\\\." INSIDE "\\.\n"                        \
	"CREATE FUNCTION \"f$$\"() AS $_$ $$ $$_ ' " INSIDE " $$_$;\n"                             \
	"CREATE VIEW v AS SELECT $1, a$b$, 'it''s;\nCOPY;" INSIDE "' AS \"" INSIDE "\";\n"
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(convert(PG_OF("a", KEPT "ALTER DATABASE a SET y;\n"), "a", &arena),
	       PG_OF("NEW", KEPT "ALTER DATABASE NEW SET y;\n"));
	JT_TRUE(!convert(PG_OF("a", "SELECT $a$ open $b$;\n"), "a", &arena));
}

JT_CASE(mysql_code_becomes_rows_and_never_runs)
{
#define SETTING   "/*!50003 SET sql_mode = '' */ ;\n"
#define TRIGGER   "DELIMITER ;;\n/*!50003 CREATE*/ TRIGGER a.g ON a.t\nDROP x; ;;\nDELIMITER ;\n"
#define VIEW      "/*!50001 CREATE ALGORITHM=UNDEFINED */\n/*!50001 VIEW `v` AS select 1 */;\n"
#define TABLE(of) "CREATE TABLE `t``` (\n  n int DEFAULT nextval(`" of "`.`s`)\n);\n"
#define ROWS      "INSERT INTO `t``` VALUES\n('nextval(`a`.`s`)');\n"
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(convert(MY_HEAD MY_DB "DROP TABLE IF EXISTS `t```;\n" TABLE(
			       "a") "LOCK TABLES `t``` WRITE;\n" ROWS SETTING TRIGGER
				    "/*!50001 CREATE VIEW `v` AS SELECT\n 1 AS `n` */;\nUSE `a`;\n"
				    "/*!50001 DROP VIEW IF EXISTS `v`*/;\n" VIEW MY_END,
		       "a", &arena),
	       jaco_arena_printf(&arena,
				 MY_HEAD "ALTER DATABASE NEW /*!40100 x */;\n" TABLE("NEW")
					 ROWS SETTING MY_END "%s%sCOMMIT;\nSELECT 'end of code';\n",
				 encode("triggered", "`t```", &arena),
				 encode("code", SETTING TRIGGER VIEW, &arena)));
	JT_TRUE(!convert(MY_HEAD MY_DB "CREATE TABLE `t\n` (n int);\n" MY_END, "a", &arena));
}

JT_MAIN(JT_RUN(postgres_statements_get_the_other_name),
	JT_RUN(postgres_rows_and_code_keep_the_name),
	JT_RUN(mysql_code_becomes_rows_and_never_runs))
