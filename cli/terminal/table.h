/* SPDX-License-Identifier: Apache-2.0
 *
 * table.h - lays out messages as a table that fits in the terminal. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/base/buf.h"
#include "libjaco/wire/codec.h"

/* A column: header and the field it shows.  Enums are upper-cased, times become ages ("3m"). */
struct out_column {
	const char *title;
	const char *field;
	const char *last; /* field that ends the range starting at @field, unless it is 0 */
	bool is_extra;    /* shown only if it has values and fits */
	bool is_date;     /* a time is shown in full */
};

/* Append a table to @out, regardless of cli->format.  If it is wider than cli->width, empty columns
 * are hidden and the text in the last column is wrapped. */
void out_table(struct jaco_buf *out, const struct cli *cli, const struct jaco_desc *desc,
	       const void *rows, size_t n, const struct out_column *columns);

/* The same, after an empty line if @out has text.  A table without rows is omitted. */
void table_add_section(struct jaco_buf *out, const struct cli *cli, const struct jaco_desc *desc,
		       const void *rows, size_t n, const struct out_column *columns);

/* Append the value of @field, formatted as a table cell. */
void table_add_cell(struct jaco_buf *out, const struct jaco_field *field, const void *row);
