/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/section.h"

#include <string.h>

#include "libjaco/base/str.h"

#define NAMES_MAX    (64u << 10)
#define PREAMBLE_MAX (16u << 20)
#define START_MAX    (64u << 10)

/* The lines of postgres.sh and mysql.sh. */
#define PG_HEADER    "-- JACO dump of PostgreSQL, format 1\n"
#define PG_OWN       "-- JACO: "
#define PG_EXTENSION PG_OWN "extension "
#define PG_PUBLIC    PG_OWN "public "
#define PG_ROLES_END PG_OWN "end of roles\n"
#define PG_NUMBER    "\\set jaco_database "
#define PG_END       "\\echo end of dump\n"
#define MY_HEADER    "-- JACO dump of MariaDB or MySQL, format 1\n"
#define MY_CREATE    "CREATE DATABASE /*!32312 IF NOT EXISTS*/ "
#define MY_END       "SELECT 'end of dump';\n"

/* --- lines --- */

/* The rest of @line after @prefix, or NULL. */
static const char *section_after(const char *line, const char *prefix)
{
	return jaco_str_starts(line, prefix) ? line + strlen(prefix) : NULL;
}

static bool section_is_line(const char *line, const char *text)
{
	return line && jaco_str_eq(section_after(line, text), "\n");
}

/* 0 if @text does not begin with a number. */
static unsigned section_read_number(const char *text)
{
	unsigned number = 0;

	for (size_t i = 0; i < 9 && jaco_ascii_is_digit(text[i]); i++)
		number = number * 10 + (unsigned)(text[i] - '0');
	return number;
}

/* Enter the database whose identifier begins @text.  One that continues on the next line is never
 * the wanted one. */
static void section_enter(struct jaco_section *section, const char *text, bool is_created)
{
	char name[JACO_SECTION_HEAD_BYTES + 1], quote = section->is_postgres ? '"' : '`';
	bool is_quoted = *text == quote;
	size_t n = 0;

	for (text += is_quoted; *text && *text != (is_quoted ? '\n' : ' '); text++) {
		if (*text == quote && *++text != quote)
			break;
		name[n++] = *text;
	}
	name[n] = '\0';
	section->is_inside = (*text == ' ' || *text == ';') && jaco_str_eq(name, section->wanted);
	if (!is_created)
		return;
	section->n_found += section->is_inside;
	jaco_buf_printf(&section->names, "%s%s", section->names.n ? ", " : "", name);
}

/* --- PostgreSQL --- */

static void section_read_preamble(struct jaco_section *section, const char *line)
{
	const char *number = section_after(line, PG_EXTENSION);

	if (number)
		section->postgres.n_listed = section_read_number(number);
	if (number || section_is_line(section_after(line, PG_PUBLIC), section->wanted))
		jaco_buf_add_str(&section->postgres.preamble, line);
}

/* Print the lines that were delayed.  Of the preamble, only those about this database. */
static void section_print_start(struct jaco_section *section)
{
	const char *line = jaco_buf_str(&section->postgres.preamble), *end;

	jaco_buf_add_str(section->out, PG_HEADER);
	for (; (end = strchr(line, '\n')); line = end + 1) {
		const char *number = section_after(line, PG_EXTENSION);

		if (!number || section_read_number(number) == section->n_databases)
			jaco_buf_add(section->out, line, (size_t)(end + 1 - line));
	}
	jaco_buf_add_str(section->out, PG_ROLES_END);
	jaco_buf_add_str(section->out, jaco_buf_str(&section->postgres.start));
}

/* A program writes its key before its first SET, and so before any text of a user. */
static void section_follow_key(struct jaco_section *section, const char *line)
{
	typeof(section->postgres) *pg = &section->postgres;
	const char *key = section_after(line, "\\restrict ");

	if (key && pg->may_set_key) {
		pg->has_keys = jaco_str_copy(pg->key, sizeof(pg->key), key);
		pg->may_set_key = false;
	}
	if (jaco_str_starts(line, "SET ")) {
		pg->has_set = true;
		pg->may_set_key = false;
	}
	if (pg->has_keys && jaco_str_eq(key, pg->key))
		pg->is_restricted = true;
	if (jaco_str_eq(section_after(line, "\\unrestrict "), pg->key))
		pg->is_restricted = false;
}

/* Returns where the line goes, or NULL. */
static struct jaco_buf *section_route_postgres(struct jaco_section *section, const char *line)
{
	typeof(section->postgres) *pg = &section->postgres;
	const char *rest;

	pg->is_past_preamble |= !jaco_str_starts(line, PG_OWN);
	if (!pg->is_past_preamble) {
		section_read_preamble(section, line);
		return NULL;
	}
	section_follow_key(section, line);
	section->has_end = !pg->is_restricted && jaco_str_eq(line, PG_END);
	if (!pg->is_restricted && (rest = section_after(line, PG_NUMBER))) {
		section->is_ambiguous |= section_read_number(rest) != ++section->n_databases;
		section->is_inside = false;
		pg->is_starting = true;
		pg->may_set_key = pg->has_keys || !pg->has_set;
		jaco_buf_reset(&pg->start);
	} else if (pg->is_starting && (rest = section_after(line, "CREATE DATABASE "))) {
		pg->is_starting = false;
		section_enter(section, rest, true);
		section->is_ambiguous |= pg->start.overflow || pg->preamble.overflow;
		if (section->is_inside && section->n_found == 1)
			section_print_start(section);
	}
	return pg->is_starting ? &pg->start : section->is_inside ? section->out : NULL;
}

/* --- MariaDB and MySQL --- */

static void section_set_delimiter(struct jaco_section *section, const char *text)
{
	size_t n = strcspn(text, " \n");

	section->is_ambiguous |= n == 0 || n > sizeof(section->mysql.delimiter);
	section->mysql.delimiter = section->mysql.mask = 0;
	for (size_t i = 0; i < n; i++) {
		section->mysql.delimiter = section->mysql.delimiter << 8 | (uint8_t)text[i];
		section->mysql.mask = section->mysql.mask << 8 | 0xff;
	}
}

/* Stored code is written as it was typed, after the settings under which it was. */
static void section_follow_modes(struct jaco_section *section, const char *line)
{
	typeof(section->mysql) *my = &section->mysql;

	if (jaco_str_starts(line, "/*!50003 SET sql_mode ")) {
		my->has_no_escapes = strstr(line, "NO_BACKSLASH_ESCAPES") != NULL;
		my->has_ansi_quotes = strstr(line, "ANSI_QUOTES") != NULL;
		my->has_brackets = strstr(line, "MSSQL") != NULL;
	}
	if (jaco_str_starts(line, "/*!5000") && strstr(line, " SET character_set_client "))
		my->has_double_bytes = strstr(line, "= big5") || strstr(line, "= cp932") ||
				       strstr(line, "= gb") || strstr(line, "= sjis");
}

/* Are @text the last bytes that were scanned? */
static bool section_has_scanned(const struct jaco_section *section, const char *text)
{
	uint64_t recent = section->mysql.recent;

	for (size_t i = strlen(text); i-- > 0; recent >>= 8)
		if ((uint8_t)recent != (uint8_t)text[i])
			return false;
	return true;
}

static void section_scan_enclosed(struct jaco_section *section, char c)
{
	typeof(section->mysql) *my = &section->mysql;
	bool is_string = my->closer == '\'' || (my->closer == '"' && !my->has_ansi_quotes);

	if (my->is_escaped) {
		my->is_escaped = false;
	} else if (c == '\\') {
		my->is_escaped = is_string && !my->has_no_escapes;
	} else if (c == my->closer && (c != '/' || section_has_scanned(section, "*/"))) {
		my->closer = 0;
		my->recent = c == ']' ? ']' : 0;
	}
}

/* A comment with a version is code. */
static bool section_has_opened_comment(const struct jaco_section *section, char c)
{
	return (section_has_scanned(section, "/*") && c != '!' && c != 'M') ||
	       (section_has_scanned(section, "/*M") && c != '!');
}

static void section_scan_code(struct jaco_section *section, char c)
{
	typeof(section->mysql) *my = &section->mysql;
	bool has_dashes = section_has_scanned(section, "--");

	if (section_has_opened_comment(section, c)) {
		my->closer = '/';
		my->recent = (uint8_t)c;
		return;
	}
	my->recent = my->recent << 8 | (uint8_t)c;
	if (c == '\'' || c == '"' || c == '`')
		my->closer = c;
	else if (my->has_brackets && (c == '[' || section_has_scanned(section, "]]")))
		my->closer = ']';
	else if (c == '#' || (has_dashes && c != '\n' && ((uint8_t)c <= ' ' || c == 0x7f)))
		my->closer = '\n';
	/* The client has no such quotes, and would split the statement elsewhere. */
	section->is_ambiguous |= my->closer == ']' && section->is_inside;
	if ((my->recent & my->mask) == my->delimiter)
		my->is_pending = false;
	else if (!jaco_ascii_is_space(c))
		my->is_pending = true;
}

static void section_scan(struct jaco_section *section, const char *data, size_t n)
{
	typeof(section->mysql) *my = &section->mysql;

	for (size_t i = 0; i < n; i++) {
		/* It may be the second byte of a character. */
		section->is_ambiguous |= my->has_double_bytes && (my->recent & 0x80) &&
					 (data[i] == '\\' || data[i] == '`' || data[i] == ']');
		if (!my->closer) {
			section_scan_code(section, data[i]);
			continue;
		}
		my->recent = my->recent << 8 | (uint8_t)data[i];
		section_scan_enclosed(section, data[i]);
	}
}

/* A database appears a second time for its views.  The lines before the first one set up the
 * session, but those for version 5.6.6 change the whole server. */
static struct jaco_buf *section_route_mysql(struct jaco_section *section, const char *line)
{
	typeof(section->mysql) *my = &section->mysql;
	const char *created = section_after(line, MY_CREATE), *rest;
	const char *used = jaco_str_starts(line, "USE `") ? line + strlen("USE ") : NULL;
	bool is_between = !my->closer && !my->is_pending, is_left_out = false;
	enum jaco_section_line kind = !is_between ? JACO_SECTION_CONTINUED
				      : my->delimiter != ';' || jaco_str_starts(line, "DELIMITER ")
					      ? JACO_SECTION_DELIMITED
				      : created || used      ? JACO_SECTION_DATABASE
				      : section->n_databases ? JACO_SECTION_STATEMENT
							     : JACO_SECTION_PRELUDE;

	section->has_end = is_between && jaco_str_eq(line, MY_END);
	if (!is_between || my->delimiter != ';') {
		section->is_ambiguous |= (created || used) && section->is_inside;
	} else if (created || used) {
		section->n_databases += created != NULL;
		section_enter(section, created ? created : used, created != NULL);
		my->n_uses += used && section->is_inside;
		section->is_ambiguous |= my->n_uses > 2 * section->n_found;
	}
	if (is_between) {
		section_follow_modes(section, line);
		is_left_out = jaco_str_starts(line, "--") || jaco_str_starts(line, "/*!50606 SET ");
	}
	if (is_between && (rest = section_after(line, "DELIMITER ")))
		section_set_delimiter(section, rest);
	else if (is_between && jaco_str_starts(line, "--"))
		my->closer = section->is_long ? '\n' : 0;
	else
		section_scan(section, line, section->n_head);
	if (is_left_out || (!section->is_inside && section->n_databases))
		return NULL;
	return section->divert ? section->divert(section, kind) : section->out;
}

/* --- the stream --- */

static void section_handle_head(struct jaco_section *section)
{
	const char *line = section->head;

	section->head[section->n_head] = '\0';
	if (!section->has_header) {
		section->has_header = true;
		section->is_foreign =
			!jaco_str_eq(line, section->is_postgres ? PG_HEADER : MY_HEADER);
		section->to = section->is_postgres || section->is_foreign ? NULL : section->out;
	} else {
		section->to = section->is_postgres ? section_route_postgres(section, line)
						   : section_route_mysql(section, line);
	}
	if (section->to)
		jaco_buf_add(section->to, line, section->n_head);
	section->n_head = 0;
}

void jaco_section_init(struct jaco_section *section, bool is_postgres, const char *wanted)
{
	*section = (struct jaco_section){.is_postgres = is_postgres,
					 .wanted = wanted,
					 .names = JACO_BUF_BOUND(NAMES_MAX),
					 .postgres = {.preamble = JACO_BUF_BOUND(PREAMBLE_MAX),
						      .start = JACO_BUF_BOUND(START_MAX),
						      .may_set_key = true}};
	section_set_delimiter(section, ";");
}

void jaco_section_fini(struct jaco_section *section)
{
	jaco_buf_fini(&section->names);
	jaco_buf_fini(&section->postgres.preamble);
	jaco_buf_fini(&section->postgres.start);
}

void jaco_section_feed(struct jaco_section *section, const char *data, size_t n,
		       struct jaco_buf *out)
{
	if (section->to && section->to == section->out)
		section->to = out;
	section->out = out;
	while (n > 0 && !section->is_foreign) {
		size_t room = JACO_SECTION_HEAD_BYTES - section->n_head;
		size_t some = section->is_long || n < room ? n : room;
		const char *end = memchr(data, '\n', some);

		some = end ? (size_t)(end + 1 - data) : some;
		if (section->is_long) {
			if (!section->is_postgres)
				section_scan(section, data, some);
			if (section->to)
				jaco_buf_add(section->to, data, some);
			section->is_long = !end;
		} else {
			memcpy(section->head + section->n_head, data, some);
			section->n_head += some;
			section->is_long = !end && some == room;
			if (end || section->is_long)
				section_handle_head(section);
		}
		data += some;
		n -= some;
	}
}

int jaco_section_finish(struct jaco_section *section, struct jaco_buf *out, struct jaco_err *err)
{
	if (!section->has_header || section->is_foreign)
		return jaco_err_set(err, JACO_PARSE_FAILED, "it is not a dump that JACO has made");
	if (!section->has_end || section->n_head > 0)
		return jaco_err_set(err, JACO_PARSE_FAILED, "the dump is incomplete");
	if (section->n_databases == 0)
		return jaco_err_set(err, JACO_PARSE_FAILED, "the dump does not mark its databases");
	if (section->is_ambiguous || section->n_found > 1 ||
	    (section->is_postgres && !section->postgres.has_keys &&
	     section->n_databases != section->postgres.n_listed))
		return jaco_err_set(err, JACO_PARSE_FAILED,
				    "it is not certain where a database ends in the dump");
	if (section->n_found == 0)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "it has no such database");
	if (!section->is_inside)
		jaco_buf_add_str(out, section->is_postgres ? PG_END : MY_END);
	return 0;
}
