/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/terminal/table.h"

#include <string.h>

#include "cli/command/when.h"
#include "cli/terminal/text.h"
#include "libjaco/base/str.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/wire.h"

#define COLUMNS_MAX    16
#define TEXT_MIN       48 /* narrower text is hard to read, so it goes below its row */
#define TEXT_LINES     3  /* per cell */
#define TEXT_INDENT    4  /* of text below its row */
#define SHORT_MIN      14 /* minimum width of a truncated cell */
#define IMAGE_ID_BYTES 12 /* as docker shows them */

static const struct jaco_field *table_find_field(const struct jaco_desc *desc, const char *name)
{
	for (size_t i = 0; i < desc->n_fields; i++)
		if (strcmp(desc->fields[i].name, name) == 0)
			return &desc->fields[i];
	return NULL;
}

static void cell_add_upper(struct jaco_buf *out, const char *word)
{
	for (; *word; word++)
		jaco_buf_add_char(out, *word >= 'a' && *word <= 'z' ? (char)(*word - 32) : *word);
}

static void cell_add_strs(struct jaco_buf *out, const struct wire_strs *strs)
{
	for (size_t i = 0; i < strs->n; i++)
		jaco_buf_printf(out, "%s%s", i ? "," : "", strs->v[i]);
}

static void cell_add_dict(struct jaco_buf *out, const struct wire_dict *dict)
{
	for (size_t i = 0; i < dict->n; i++)
		jaco_buf_printf(out, "%s%s=%s", i ? "," : "", dict->v[i].key, dict->v[i].value);
}

/* A field's name carries its unit; 10.9MiB is easier to read than 11411456. */
static const struct unit {
	const char *suffix;   /* of the field's name */
	const char *below;    /* unit of the raw value */
	double step;          /* factor between consecutive units */
	const char *above[4]; /* larger units, then NULL */
} units[] = {
	{"_bytes", "B", 1024, {"KiB", "MiB", "GiB"}},
	{"_us", "us", 1000, {"ms", "s"}},
	{"_ms", "ms", 1000, {"s"}},
	{"_permille", NULL, 10, {"%"}},
	{"_per_1000s", NULL, 1000, {"/s"}},
};

static const struct unit *cell_find_unit(const char *name)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(units); i++)
		if (jaco_str_ends(name, units[i].suffix))
			return &units[i];
	return NULL;
}

static void cell_add_number(struct jaco_buf *out, const char *name, long long value)
{
	const struct unit *unit = cell_find_unit(jaco_str_eq(name, "bytes") ? "_bytes" : name);
	double amount = (double)value;
	size_t i = 0;

	/* a route without a canary or without a service, and a volume that no rollback needs */
	if (value == 0 && (jaco_str_eq(name, "weight") || jaco_str_eq(name, "port") ||
			   jaco_str_eq(name, "rollback")))
		return;
	if (!unit) {
		jaco_buf_printf(out, "%lld", value);
		return;
	}
	if (unit->below && amount < unit->step && amount > -unit->step) {
		jaco_buf_printf(out, "%lld%s", value, unit->below);
		return;
	}
	for (amount /= unit->step; unit->above[i + 1] && amount >= unit->step; i++)
		amount /= unit->step;
	jaco_buf_printf(out, "%.1f%s", amount, unit->above[i]);
}

/* One disk needs no name. */
static void cell_add_disks(struct jaco_buf *out, const struct wire_member *member)
{
	for (size_t i = 0; i < member->disks.n; i++) {
		const struct wire_node_disk *disk = &member->disks.v[i];

		if (member->disks.n > 1)
			jaco_buf_printf(out, "%s%s=", i ? "," : "", disk->path);
		jaco_buf_printf(out, "%u%%", disk->used_permille / 10);
	}
}

void table_add_cell(struct jaco_buf *out, const struct jaco_field *field, const void *row)
{
	const void *at = (const char *)row + field->offset;
	char age[16];

	switch (field->kind) {
	case JACO_KIND_STR:
		jaco_buf_add_str(out, *(const char *const *)at ? *(const char *const *)at : "");
		break;
	case JACO_KIND_U32:
		cell_add_number(out, field->name, *(const uint32_t *)at);
		break;
	case JACO_KIND_U64: /* values in tables are below 2^63 */
		cell_add_number(out, field->name, (long long)*(const uint64_t *)at);
		break;
	case JACO_KIND_TIME:
		if (jaco_str_eq(field->name, "next"))
			jaco_report_until(age, *(const uint64_t *)at);
		else
			jaco_report_age(age, *(const uint64_t *)at);
		jaco_buf_add_str(out, age);
		break;
	case JACO_KIND_I64:
		cell_add_number(out, field->name, *(const int64_t *)at);
		break;
	case JACO_KIND_BOOL:
		jaco_buf_add_str(out, *(const bool *)at ? "yes" : "no");
		break;
	case JACO_KIND_ENUM:
		cell_add_upper(out, jaco_enum_word(field->words, *(const int *)at));
		break;
	case JACO_KIND_STRS:
		cell_add_strs(out, at);
		break;
	case JACO_KIND_DICT:
		cell_add_dict(out, at);
		break;
	case JACO_KIND_LIST:
		if (field == table_find_field(&wire_member_desc, "disks"))
			cell_add_disks(out, row);
		break;
	case JACO_KIND_BIN:
	case JACO_KIND_SUB:
		break;
	}
}

static void cell_add_range_end(struct jaco_buf *out, const struct jaco_field *field,
			       const void *row)
{
	uint32_t last = *(const uint32_t *)(const void *)((const char *)row + field->offset);

	if (last)
		jaco_buf_printf(out, "-%u", last);
}

static void cell_add_date(struct jaco_buf *out, const struct jaco_field *field, const void *row)
{
	char text[WHEN_BYTES];

	when_render(text, *(const uint64_t *)(const void *)((const char *)row + field->offset));
	jaco_buf_add_str(out, text);
}

static const char *cell_color(const char *cell)
{
	static const struct {
		const char *word;
		const char *color;
	} colors[] = {
		{"RUNNING", "32"},  {"ACTIVE", "32"},  {"READY", "32"},   {"COMPLETED", "32"},
		{"ok", "32"},       {"FAILED", "31"},  {"failed", "31"},  {"UNREACHABLE", "31"},
		{"DEGRADED", "33"}, {"PENDING", "33"}, {"PULLING", "33"}, {"STARTING", "33"},
		{"UPDATING", "33"}, {"warning", "33"},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(colors); i++)
		if (strcmp(colors[i].word, cell) == 0)
			return colors[i].color;
	return NULL;
}

struct grid {
	const char **cells;
	size_t widths[COLUMNS_MAX]; /* 0: hidden */
	size_t n_columns;
	size_t n_rows;
	bool is_text_below; /* the last column is printed below its row, at full width */
};

/* Shorten "sha256:4e94d76e6666f336..." to "4e94d76e6666". */
static const char *grid_short_id(struct jaco_arena *arena, const char *cell)
{
	static const char prefix[] = "sha256:";

	if (!jaco_str_starts(cell, prefix) || strlen(cell) != strlen(prefix) + 64)
		return cell;
	return jaco_arena_strndup(arena, cell + strlen(prefix), IMAGE_ID_BYTES);
}

/* Most absent numbers mean 0.  These are absent until a member has been heard, or for what has no
 * size. */
static bool cell_is_unknown(const struct jaco_desc *desc, const struct jaco_field *field,
			    const void *row)
{
	return (jaco_str_eq(field->name, "skew_ms") || jaco_str_eq(field->name, "lag") ||
		jaco_str_eq(field->name, "bytes") || jaco_str_eq(field->name, "inodes_permille") ||
		(desc == &wire_volume_row_desc && jaco_str_eq(field->name, "size_bytes"))) &&
	       !jaco_field_is_set(desc, (size_t)(field - desc->fields), row);
}

static void grid_fill(struct grid *grid, struct jaco_arena *arena, const struct jaco_desc *desc,
		      const void *rows, size_t n, const struct out_column *columns, bool is_short)
{
	while (grid->n_columns < COLUMNS_MAX && columns[grid->n_columns].title) {
		grid->widths[grid->n_columns] = strlen(columns[grid->n_columns].title);
		grid->n_columns++;
	}
	grid->n_rows = n;
	grid->cells = jaco_arena_alloc_n(arena, n * grid->n_columns, sizeof(*grid->cells));
	for (size_t r = 0; r < n; r++) {
		for (size_t c = 0; c < grid->n_columns; c++) {
			jaco_auto(jaco_buf) struct jaco_buf cell = JACO_BUF_INIT;
			const struct jaco_field *field = table_find_field(desc, columns[c].field);
			const char *row = (const char *)rows + r * desc->size, *text;

			if (field && columns[c].is_date)
				cell_add_date(&cell, field, row);
			else if (field && !cell_is_unknown(desc, field, row))
				table_add_cell(&cell, field, row);
			if (columns[c].last)
				cell_add_range_end(&cell, table_find_field(desc, columns[c].last),
						   row);
			text = out_printable(arena, cell.n ? jaco_buf_str(&cell) : "-");
			text = is_short ? grid_short_id(arena, text) : text;
			grid->cells[r * grid->n_columns + c] = text;
			grid->widths[c] = JACO_MAX(grid->widths[c], text_width(text));
		}
	}
}

static size_t grid_width(const struct grid *grid, size_t n_columns)
{
	size_t width = 0;

	for (size_t c = 0; c < n_columns; c++)
		width += grid->widths[c] ? grid->widths[c] + 2 : 0;
	return width;
}

/* @width 0: not a terminal. */
static bool grid_fits(const struct grid *grid, size_t width)
{
	return !width || grid_width(grid, grid->n_columns) <= width + 2;
}

static bool grid_is_empty(const struct grid *grid, size_t column)
{
	for (size_t r = 0; r < grid->n_rows; r++)
		if (strcmp(grid->cells[r * grid->n_columns + column], "-") != 0)
			return false;
	return true;
}

/* Shorten the widest cells, then hide the rightmost columns. */
static void grid_shorten(struct grid *grid, size_t width)
{
	size_t last = grid->n_columns - 1, widest;

	while (grid_width(grid, last + 1) > width + 2 && last > 0) {
		widest = 1; /* never truncate the first column, the name */
		for (size_t c = 2; c <= last; c++)
			widest = grid->widths[c] > grid->widths[widest] ? c : widest;
		if (grid->widths[widest] > SHORT_MIN)
			grid->widths[widest]--;
		else
			grid->widths[last--] = 0;
	}
}

/* Make the table fit in @width: hide columns without values, then wrap a long last column, which
 * explains the others. */
static void grid_fit(struct grid *grid, size_t width)
{
	size_t last = grid->n_columns - 1, before;

	for (size_t c = 1; c <= last && grid_width(grid, last + 1) > width + 2; c++)
		if (grid_is_empty(grid, c))
			grid->widths[c] = 0;
	before = grid_width(grid, last);
	if (before + grid->widths[last] > width && grid->widths[last] > TEXT_MIN) {
		grid->is_text_below = before + TEXT_MIN > width;
		grid->widths[last] = grid->is_text_below ? 0 : width - before;
	}
	grid_shorten(grid, width);
	if (grid->is_text_below)
		grid->widths[last] = JACO_MAX(width, TEXT_INDENT + 1) - TEXT_INDENT;
}

static void grid_add_row(struct jaco_buf *out, const struct grid *grid, const char *const *cells,
			 bool has_color)
{
	size_t last = grid->n_columns - 1, pad = 0, indent = 0;

	for (size_t c = 0; c <= last; c++) {
		const char *color = has_color ? cell_color(cells[c]) : NULL;
		size_t width = grid->widths[c];

		if (!width || (c == last && grid->is_text_below))
			continue;
		jaco_buf_printf(out, "%*s%s%s%s", (int)pad, "", color ? "\033[" : "",
				color ? color : "", color ? "m" : "");
		text_add(out, cells[c], width, c == last ? TEXT_LINES : 1, indent);
		jaco_buf_add_str(out, color ? "\033[0m" : "");
		pad = width - JACO_MIN(text_width(cells[c]), width) + 2;
		indent += width + 2;
	}
	jaco_buf_add_char(out, '\n');
}

/* Print the last column below its row; its title is not printed. */
static void grid_add_text_below(struct jaco_buf *out, const struct grid *grid, const char *text)
{
	if (strcmp(text, "-") == 0)
		return;
	jaco_buf_printf(out, "%*s", TEXT_INDENT, "");
	text_add(out, text, grid->widths[grid->n_columns - 1], TEXT_LINES, TEXT_INDENT);
	jaco_buf_add_char(out, '\n');
}

void out_table(struct jaco_buf *out, const struct cli *cli, const struct jaco_desc *desc,
	       const void *rows, size_t n, const struct out_column *columns)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct grid grid = {0};
	const char *titles[COLUMNS_MAX] = {NULL};

	grid_fill(&grid, &arena, desc, rows, n, columns, cli->width > 0);
	for (size_t c = 0; c < grid.n_columns; c++)
		titles[c] = columns[c].title;
	for (size_t c = 0; c < grid.n_columns; c++)
		if (columns[c].is_extra &&
		    (grid_is_empty(&grid, c) || !grid_fits(&grid, cli->width)))
			grid.widths[c] = 0;
	if (!grid_fits(&grid, cli->width))
		grid_fit(&grid, cli->width);
	grid_add_row(out, &grid, titles, false); /* no color: READY is also a title */
	for (size_t r = 0; r < n; r++) {
		const char **cells = grid.cells + r * grid.n_columns;

		grid_add_row(out, &grid, cells, cli->has_color);
		if (grid.is_text_below)
			grid_add_text_below(out, &grid, cells[grid.n_columns - 1]);
	}
}

void table_add_section(struct jaco_buf *out, const struct cli *cli, const struct jaco_desc *desc,
		       const void *rows, size_t n, const struct out_column *columns)
{
	if (n == 0)
		return;
	if (out->n)
		jaco_buf_add_char(out, '\n');
	out_table(out, cli, desc, rows, n, columns);
}
