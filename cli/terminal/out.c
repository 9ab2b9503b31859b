/* SPDX-License-Identifier: Apache-2.0
 *
 * out.c - everything jaco(1) writes but the layout of tables (table.c). */
#include "cli/terminal/out.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/wire/print.h"
#include "libjaco/wire/wire.h"

void out_json(const struct cli *cli, json_t *take_json, bool stream)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (cli->format == CLI_YAML) {
		if (stream)
			jaco_buf_add_str(&text, "---\n");
		jaco_yaml_from_json(&text, take_json);
	} else if (stream) {
		jaco_json_print_compact(&text, take_json);
		jaco_buf_add_char(&text, '\n');
	} else {
		jaco_json_print(&text, take_json);
	}
	fwrite(text.data, 1, text.n, stdout);
	fflush(stdout);
	json_decref(take_json);
}

/* One name for one thing in all objects; the released names stay as well. */
static void add_names(json_t *json, const struct jaco_desc *desc)
{
	static const struct {
		const struct jaco_desc *of;
		const char *released, *name;
	} names[] = {
		{&wire_replica_row_desc, "id", "replica"},
		{&wire_replica_row_desc, "message", "reason"},
		{&wire_deployment_row_desc, "name", "deployment"},
		{&wire_member_desc, "host", "node"},
		{&wire_member_desc, "message", "reason"},
		{&wire_subnet_desc, "host", "node"},
		{&wire_cert_row_desc, "message", "reason"},
		{&wire_job_row_desc, "message", "reason"},
		{&wire_run_row_desc, "host", "node"},
		{&wire_run_row_desc, "message", "reason"},
		{&wire_revision_desc, "number", "revision"},
		{&wire_log_line_desc, "host", "node"},
	};
	json_t *value, *item;
	size_t k;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++) {
		value = json_object_get(json, names[i].released);
		if (names[i].of == desc && value)
			json_object_set(json, names[i].name, value);
	}
	for (size_t i = 0; i < desc->n_fields; i++) {
		if (desc->fields[i].kind != JACO_KIND_LIST)
			continue;
		value = json_object_get(json, desc->fields[i].name);
		json_array_foreach(value, k, item) add_names(item, desc->fields[i].item);
	}
}

json_t *out_to_json(const struct jaco_desc *desc, const void *msg)
{
	json_t *json = jaco_json_from_msg(desc, msg);

	add_names(json, desc);
	return json;
}

static void print_names(const struct jaco_desc *desc, const char *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		jaco_auto(jaco_buf) struct jaco_buf name = JACO_BUF_INIT;

		table_add_cell(&name, &desc->fields[0],
			       rows + i * desc->size); /* a port's is a number */
		puts(jaco_buf_str(&name));
	}
}

void out_rows(const struct cli *cli, const struct jaco_desc *desc, const void *rows, size_t n,
	      const struct out_column *columns)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *list;

	switch (cli->format) {
	case CLI_TABLE:
		if (n == 0) {
			out_say(cli, "none");
			return;
		}
		out_table(&text, cli, desc, rows, n, columns);
		fwrite(text.data, 1, text.n, stdout);
		return;
	case CLI_NAME:
		print_names(desc, rows, n);
		return;
	case CLI_JSON:
	case CLI_YAML:
		break;
	}
	list = json_array();
	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, out_to_json(desc, (const char *)rows + i * desc->size));
	out_json(cli, list, false);
}

bool out_message(const struct cli *cli, const struct jaco_desc *desc, const void *msg)
{
	if (cli->format != CLI_JSON && cli->format != CLI_YAML)
		return false;
	out_json(cli, out_to_json(desc, msg), false);
	return true;
}

void out_say(const struct cli *cli, const char *fmt, ...)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	char *text;
	size_t size;
	va_list ap;

	if (cli->is_quiet || cli->format == CLI_JSON || cli->format == CLI_YAML ||
	    cli->format == CLI_NAME)
		return;
	va_start(ap, fmt);
	size = (size_t)vsnprintf(NULL, 0, fmt, ap) + 1;
	va_end(ap);
	text = jaco_arena_alloc(&arena, size);
	va_start(ap, fmt);
	(void)vsnprintf(text, size, fmt, ap);
	va_end(ap);
	puts(text_lines(&arena, text));
	fflush(stdout);
}

/* NULL if its text is not UTF-8. */
static json_t *out_error_object(const struct jaco_err *err)
{
	json_t *details = json_object();

	for (size_t i = 0; i < err->n_details; i++)
		json_object_set_new(details, err->details[i].key,
				    json_string(err->details[i].value));
	return json_pack("{s:s, s:s, s:o}", "code", jaco_code_name(err->code), "message", err->text,
			 "details", details);
}

void out_add_message(struct jaco_buf *out, size_t width, const char *kind, const char *text)
{
	size_t indent = strlen(kind);

	width = width > 2 * indent ? width - indent : 0;
	jaco_buf_add_str(out, kind);
	text_add(out, text, width ? width : SIZE_MAX, SIZE_MAX, width ? indent : 0);
	jaco_buf_add_char(out, '\n');
}

size_t out_error_width(const struct cli *cli)
{
	return isatty(STDERR_FILENO) ? cli->width : 0;
}

void out_error(const struct cli *cli, const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	size_t width = out_error_width(cli);
	const char *hint = jaco_err_get_detail(err, "hint"), *file = getenv("JACO_ERROR_FILE");
	json_auto_t *object = out_error_object(err);

	fflush(stdout);
	if (object && file && json_dump_file(object, file, JSON_COMPACT) == 0)
		return;
	out_add_message(&out, width, "Error: ",
			jaco_arena_printf(&arena, "%s: %s", jaco_code_name(err->code),
					  out_printable(&arena, err->text)));
	for (size_t i = 0; i < err->n_details; i++)
		if (strncmp(err->details[i].key, "finding", 7) == 0)
			out_add_message(&out, width, "  ",
					out_printable(&arena, err->details[i].value));
	if (hint)
		out_add_message(&out, width, "Hint: ", out_printable(&arena, hint));
	fwrite(jaco_buf_str(&out), 1, out.n, stderr);
	if (object && (cli->format == CLI_JSON || cli->format == CLI_YAML))
		out_json(cli, json_incref(object), false);
}

int out_status(const struct jaco_err *err)
{
	bool is_asked_for = err->code == JACO_UNKNOWN_SERVICE && !jaco_err_get_detail(err, "file");

	return jaco_code_exit(is_asked_for ? JACO_DEPLOYMENT_NOT_FOUND : err->code);
}
