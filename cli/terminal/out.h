/* SPDX-License-Identifier: Apache-2.0
 *
 * out.h - tables for people, JSON and YAML for programs, from the same messages. */
#pragma once

#include <jansson.h>

#include "cli/command/cli.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

/* Rows (@n structs of @desc) as a table with @columns (ended by title NULL), as a JSON or YAML
 * list, or their first string field per line with -o name. */
void out_rows(const struct cli *cli, const struct jaco_desc *desc, const void *rows, size_t n,
	      const struct out_column *columns);

/* One message in json or yaml.  False when the format is a table: the caller prints text. */
bool out_message(const struct cli *cli, const struct jaco_desc *desc, const void *msg);

/* A message as scripts see it. */
json_t *out_to_json(const struct jaco_desc *desc, const void *msg);

/* One JSON value on standard output in the chosen format (compact per line when @stream). */
void out_json(const struct cli *cli, json_t *take_json, bool stream);

/* A line for people, without control characters: nothing with -q, json or yaml. */
void out_say(const struct cli *cli, const char *fmt, ...) JACO_PRINTF(2, 3);

/* "%zu error%s", n, OUT_S(n) */
#define OUT_S(n) ((n) == 1 ? "" : "s")

/* Adds @kind, then @text in as many lines as it needs, which end between words.  @width: of the
 * terminal; 0: there is none, and it stays one line. */
void out_add_message(struct jaco_buf *out, size_t width, const char *kind, const char *text);

/* That of the terminal behind standard error, or 0. */
size_t out_error_width(const struct cli *cli);

/* Print an error: text on standard error, the object on standard output with -o json.  For the
 * dashboard, which sets JACO_ERROR_FILE, only the object is written, to that file. */
void out_error(const struct cli *cli, const struct jaco_err *err);

/* What the command exits with: the status of the code.  A service that somebody asks for by name is
 * missing as a node is; only in a manifest, where the error names the file, it is a mistake. */
int out_status(const struct jaco_err *err);
