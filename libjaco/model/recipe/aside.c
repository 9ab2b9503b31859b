/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/aside.h"

#include <string.h>

#include "libjaco/base/str.h"

#define CODE_MAX    (64u << 20)
#define PIECE_BYTES 32768 /* of the code, in one row */
#define PG_PUBLIC   "-- JACO: public "

/* --- PostgreSQL: pg_dump doubles each quote in a string, and writes no block comment --- */

static void aside_remember(struct jaco_aside *aside, char c)
{
	typeof(aside->postgres) *pg = &aside->postgres;

	if (pg->n_recent < JACO_ASIDE_TAG_BYTES)
		pg->recent[pg->n_recent] = c;
	pg->n_recent++;
}

static bool aside_recalls(const struct jaco_aside *aside, const char *text)
{
	return aside->postgres.n_recent == strlen(text) &&
	       memcmp(aside->postgres.recent, text, strlen(text)) == 0;
}

static void aside_enter(struct jaco_aside *aside, enum jaco_aside_state state)
{
	aside->postgres.state = state;
	aside->postgres.n_recent = aside->postgres.n_matched = 0;
}

static bool aside_is_in_word(char c)
{
	return jaco_ascii_is_alnum(c) || c == '_' || c == '$' || (uint8_t)c >= 0x80;
}

static void aside_open_dollars(struct jaco_aside *aside)
{
	typeof(aside->postgres) *pg = &aside->postgres;
	size_t n = JACO_MIN(pg->n_recent, (size_t)JACO_ASIDE_TAG_BYTES);

	aside->is_unfit |= n < pg->n_recent;
	memcpy(pg->closer, pg->recent, n);
	pg->closer[n] = '\0';
	aside_enter(aside, JACO_ASIDE_DOLLARS);
}

/* @c follows a word. */
static void aside_end_word(struct jaco_aside *aside, char c)
{
	typeof(aside->postgres) *pg = &aside->postgres;

	if (pg->n_recent > 0 && !pg->is_pending) {
		pg->is_pending = true;
		pg->is_copy = aside_recalls(aside, "COPY");
	}
	if (c == ' ' && aside_recalls(aside, "DATABASE"))
		aside_enter(aside, JACO_ASIDE_NAME);
	pg->n_recent = 0;
}

static void aside_scan_code(struct jaco_aside *aside, char c)
{
	typeof(aside->postgres) *pg = &aside->postgres;

	if (aside_is_in_word(c)) {
		aside_remember(aside, c);
		if (c == '$' && pg->n_recent > 1 && pg->recent[0] == '$')
			aside_open_dollars(aside);
		return;
	}
	aside_end_word(aside, c);
	if (c == '\'' || c == '"') {
		pg->closer[0] = c;
		aside_enter(aside, JACO_ASIDE_QUOTED);
	} else if (c == '\\' || (c == '-' && pg->previous == '-')) {
		aside_enter(aside, JACO_ASIDE_LINE);
		aside_remember(aside, c);
	} else if (c == ';') {
		pg->has_rows = pg->is_copy;
		pg->is_pending = pg->is_copy = false;
	} else if (c == '\n' && pg->has_rows) {
		pg->has_rows = false;
		aside_enter(aside, JACO_ASIDE_ROWS);
	}
}

/* The preamble has the name in a comment.  Of its dashes, only the second was remembered. */
static void aside_scan_line(struct jaco_aside *aside, char c, struct jaco_buf *out)
{
	typeof(aside->postgres) *pg = &aside->postgres;
	bool is_connect;

	aside_remember(aside, c);
	is_connect = aside_recalls(aside, "\\connect ");
	pg->is_past_preamble |= pg->recent[0] == '\\';
	if (c == '\n') {
		aside_enter(aside, JACO_ASIDE_CODE);
	} else if (is_connect || (!pg->is_past_preamble && aside_recalls(aside, &PG_PUBLIC[1]))) {
		jaco_buf_printf(out, "%s\n", aside->name);
		aside_enter(aside, JACO_ASIDE_DROPPED);
	}
}

/* Returns false if @c is no longer a part of the name. */
static bool aside_skip_name(struct jaco_aside *aside, char c, struct jaco_buf *out)
{
	typeof(aside->postgres) *pg = &aside->postgres;

	pg->is_name_quoted ^= c == '"';
	if (pg->is_name_quoted || c == '"' || aside_is_in_word(c))
		return true;
	jaco_buf_add_str(out, aside->name);
	aside_enter(aside, JACO_ASIDE_CODE);
	return false;
}

static void aside_scan(struct jaco_aside *aside, char c, struct jaco_buf *out)
{
	typeof(aside->postgres) *pg = &aside->postgres;

	if (pg->state == JACO_ASIDE_NAME && aside_skip_name(aside, c, out))
		return;
	if (pg->state != JACO_ASIDE_DROPPED)
		jaco_buf_add_char(out, c);
	switch (pg->state) {
	case JACO_ASIDE_NAME:
	case JACO_ASIDE_CODE:
		aside_scan_code(aside, c);
		break;
	case JACO_ASIDE_QUOTED:
	case JACO_ASIDE_DROPPED:
		if (c == (pg->state == JACO_ASIDE_QUOTED ? pg->closer[0] : '\n'))
			aside_enter(aside, JACO_ASIDE_CODE);
		break;
	case JACO_ASIDE_DOLLARS:
		pg->n_matched = c == pg->closer[pg->n_matched] ? pg->n_matched + 1 : c == '$';
		if (!pg->closer[pg->n_matched])
			aside_enter(aside, JACO_ASIDE_CODE);
		break;
	case JACO_ASIDE_LINE:
		aside_scan_line(aside, c, out);
		break;
	case JACO_ASIDE_ROWS:
		aside_remember(aside, c);
		if (c == '\n')
			aside_enter(aside, aside_recalls(aside, "\\.\n") ? JACO_ASIDE_CODE
									 : JACO_ASIDE_ROWS);
		break;
	}
	pg->previous = c;
}

/* Rows are most of a dump, and only their first bytes matter. */
static void aside_rename(struct jaco_aside *aside, struct jaco_buf *out)
{
	typeof(aside->postgres) *pg = &aside->postgres;
	const char *at = jaco_buf_str(&pg->text), *end = at + pg->text.n;

	while (at < end) {
		if (pg->state == JACO_ASIDE_ROWS && pg->n_recent > strlen("\\.") && *at != '\n') {
			const char *next = memchr(at, '\n', (size_t)(end - at));

			next = next ? next : end;
			jaco_buf_add(out, at, (size_t)(next - at));
			at = next;
		} else {
			aside_scan(aside, *at++, out);
		}
	}
	jaco_buf_reset(&pg->text);
}

/* --- MariaDB and MySQL --- */

/* The length of the quoted identifier that begins @text; 0 if it does not end there. */
static size_t aside_measure_name(const char *text)
{
	for (size_t n = 1; *text == '`' && text[n] && text[n] != '\n'; n++)
		if (text[n] == '`' && text[++n] != '`')
			return n;
	return 0;
}

/* The statement that @line begins, without the comment that has its version. */
static const char *aside_skip_version(const char *line)
{
	return jaco_str_starts(line, "/*!") ? line + 3 + strspn(line + 3, "0123456789 ") : line;
}

static void aside_add_row(struct jaco_buf *out, const char *kind, const char *text, size_t n)
{
	jaco_buf_printf(out, "INSERT INTO jaco_part (kind, text) VALUES ('%s', x'", kind);
	for (size_t i = 0; i < n; i++)
		jaco_buf_printf(out, "%02x", (uint8_t)text[i]);
	jaco_buf_add_str(out, "');\n");
}

/* The script has created the database, and uses it. */
static void aside_alter_database(const struct jaco_aside *aside, const char *line)
{
	const char *name = strchr(line, '`');

	if (name && jaco_str_starts(line, "CREATE ") && name[aside_measure_name(name)] == ' ')
		jaco_buf_printf(aside->section.out, "ALTER DATABASE %s%s", aside->name,
				name + aside_measure_name(name));
}

/* Triggers follow the rows of their table.  Older routines begin alike, which does no harm. */
static void aside_note_trigger(struct jaco_aside *aside, const char *line)
{
	struct jaco_buf *table = &aside->mysql.table;

	if (table->n == 0 || !jaco_str_starts(line, "/*!50003 CREATE"))
		return;
	aside_add_row(&aside->mysql.triggered, "triggered", table->data, table->n);
	jaco_buf_reset(table);
}

/* The dump first creates tables or views that stand in for its views.  Under its locks, MariaDB
 * cannot fill a table whose default is a sequence. */
static void aside_route_statement(struct jaco_aside *aside, const char *line)
{
	typeof(aside->mysql) *my = &aside->mysql;
	const char *words = aside_skip_version(line);

	my->is_definition = jaco_str_starts(line, "CREATE TABLE ");
	if (my->is_definition) {
		const char *name = line + strlen("CREATE TABLE ");

		aside->is_unfit |= aside_measure_name(name) == 0;
		jaco_buf_reset(&my->table);
		jaco_buf_add(&my->table, name, aside_measure_name(name));
		my->to = JACO_ASIDE_SERVER;
	} else if (jaco_str_starts(words, "SET ")) {
		my->to = JACO_ASIDE_BOTH;
	} else if (jaco_str_starts(words, "DROP ") || jaco_str_starts(words, "LOCK TABLES ") ||
		   jaco_str_starts(words, "CREATE VIEW ") ||
		   jaco_str_starts(words, "CREATE TABLE ")) {
		my->to = JACO_ASIDE_NOWHERE;
	} else if (jaco_str_starts(line, "/*!50001 ") || jaco_str_starts(line, "ALTER DATABASE ")) {
		my->to = JACO_ASIDE_TEXT;
	} else {
		my->to = JACO_ASIDE_SERVER;
	}
}

/* MariaDB's default names the database of its sequence, which must exist. */
static void aside_print_column(const struct jaco_aside *aside, const char *line)
{
	jaco_auto(jaco_buf) struct jaco_buf own = JACO_BUF_INIT;
	struct jaco_buf *out = aside->section.out;
	const char *found;

	jaco_buf_add_str(&own, "val(`");
	for (const char *at = aside->section.wanted; *at; at++)
		jaco_buf_add(&own, *at == '`' ? "``" : at, *at == '`' ? 2 : 1);
	jaco_buf_add_str(&own, "`.");
	for (; (found = strstr(line, own.data)); line = found + own.n)
		jaco_buf_printf(out, "%.*sval(`%s`.", (int)(found - line), line, aside->name);
	jaco_buf_add_str(out, line);
}

static struct jaco_buf *aside_divert(struct jaco_section *section, enum jaco_section_line kind)
{
	struct jaco_aside *aside = JACO_CONTAINER_OF(section, struct jaco_aside, section);
	typeof(aside->mysql) *my = &aside->mysql;
	const char *line = section->head;

	my->is_definition &= kind == JACO_SECTION_CONTINUED;
	switch (kind) {
	case JACO_SECTION_CONTINUED:
		if (!my->is_definition || section->is_long || !strstr(line, "val(`"))
			break;
		aside_print_column(aside, line);
		return NULL;
	case JACO_SECTION_PRELUDE:
		my->to = JACO_ASIDE_BOTH;
		break;
	case JACO_SECTION_DATABASE:
		aside_alter_database(aside, line);
		my->to = JACO_ASIDE_NOWHERE;
		break;
	case JACO_SECTION_DELIMITED:
		aside_note_trigger(aside, line);
		my->to = jaco_str_starts(line, "/*!50106 DROP ") ? JACO_ASIDE_NOWHERE
								 : JACO_ASIDE_TEXT;
		break;
	case JACO_SECTION_STATEMENT:
		aside_route_statement(aside, line);
		break;
	}
	if (my->to == JACO_ASIDE_BOTH) {
		aside->is_unfit |= section->is_long;
		jaco_buf_add(&my->code, line, section->n_head);
	}
	return my->to == JACO_ASIDE_NOWHERE ? NULL
	       : my->to == JACO_ASIDE_TEXT  ? &my->code
					    : section->out;
}

static void aside_print_code(const struct jaco_aside *aside, struct jaco_buf *out)
{
	const struct jaco_buf *code = &aside->mysql.code;

	jaco_buf_add_str(out, jaco_buf_str(&aside->mysql.triggered));
	for (size_t at = 0; at < code->n; at += PIECE_BYTES)
		aside_add_row(out, "code", code->data + at,
			      JACO_MIN(code->n - at, (size_t)PIECE_BYTES));
	jaco_buf_add_str(out, "COMMIT;\nSELECT 'end of code';\n");
}

/* --- the stream --- */

void jaco_aside_init(struct jaco_aside *aside, bool is_postgres, const char *wanted,
		     const char *name)
{
	*aside = (struct jaco_aside){
		.name = name,
		.mysql = {.code = JACO_BUF_BOUND(CODE_MAX), .triggered = JACO_BUF_BOUND(CODE_MAX)}};
	jaco_section_init(&aside->section, is_postgres, wanted);
	aside->section.divert = aside_divert;
}

void jaco_aside_fini(struct jaco_aside *aside)
{
	jaco_section_fini(&aside->section);
	jaco_buf_fini(&aside->postgres.text);
	jaco_buf_fini(&aside->mysql.code);
	jaco_buf_fini(&aside->mysql.triggered);
	jaco_buf_fini(&aside->mysql.table);
}

void jaco_aside_feed(struct jaco_aside *aside, const char *data, size_t n, struct jaco_buf *out)
{
	bool is_postgres = aside->section.is_postgres;

	jaco_section_feed(&aside->section, data, n, is_postgres ? &aside->postgres.text : out);
	if (is_postgres)
		aside_rename(aside, out);
}

int jaco_aside_finish(struct jaco_aside *aside, struct jaco_buf *out, struct jaco_err *err)
{
	bool is_postgres = aside->section.is_postgres;

	if (jaco_section_finish(&aside->section, is_postgres ? &aside->postgres.text : out, err) <
	    0)
		return jaco_err_pass(err);
	if (is_postgres)
		aside_rename(aside, out);
	if (aside->is_unfit || aside->postgres.state != JACO_ASIDE_CODE ||
	    aside->mysql.code.overflow || aside->mysql.triggered.overflow)
		return jaco_err_set(err, JACO_PARSE_FAILED,
				    "the database has a name or code that cannot be loaded aside");
	if (!is_postgres)
		aside_print_code(aside, out);
	return 0;
}
