/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_script.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/recipe/recipe.h"

#define LINE_BYTES (256 << 10) /* a longer line is dropped */

/* PostgreSQL's programs follow an error with details, hints and their own last words. */
static void db_script_note_error(struct db_script *script, const char *line)
{
	static const char *const marks[] = {"FATAL:  ", "ERROR:  ", "PANIC:  ", "error: "};
	const char *text = NULL;

	for (size_t i = 0; !text && i < JACO_ARRAY_SIZE(marks); i++) {
		text = strstr(line, marks[i]);
		text = text ? text + strlen(marks[i]) : NULL;
	}
	if (text || !script->is_error_marked)
		(void)jaco_str_copy(script->error, sizeof(script->error), text ? text : line);
	script->is_error_marked |= text != NULL;
}

static void db_script_end_line(struct db_script *script, bool is_stderr)
{
	struct jaco_buf *line = &script->lines[is_stderr];

	if (line->n > 0 && !line->overflow) {
		if (is_stderr)
			db_script_note_error(script, line->data);
		if (script->spec.on_line)
			script->spec.on_line(script->spec.ctx, is_stderr, line->data);
	}
	jaco_buf_reset(line);
}

static void db_script_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct db_script *script = ctx;
	const char *text = data;

	for (size_t i = 0; i < n; i++) {
		char c = text[i];

		if (c == '\n' || c == '\r')
			db_script_end_line(script, is_stderr);
		else
			jaco_buf_add(&script->lines[is_stderr], (unsigned char)c < ' ' ? " " : &c,
				     1);
	}
}

static void db_script_on_start(void *ctx)
{
	struct db_script *script = ctx;

	script->has_started = true;
	if (script->input.n > 0)
		engine_attach_write(script->attach, script->input.data, script->input.n);
	jaco_buf_fini(&script->input);
	if (!script->spec.is_session)
		engine_attach_finish(script->attach);
}

static void db_script_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct db_script *script = ctx;
	struct jaco_err why = JACO_ERR_INIT;

	script->attach = NULL;
	db_script_end_line(script, true);
	if (err)
		jaco_err_set(&why, JACO_UNAVAILABLE, "%s", err->text);
	else if (script->error[0])
		jaco_err_set(&why, JACO_CONTAINER_EXITED, "%s", script->error);
	else
		jaco_err_set(&why, JACO_CONTAINER_EXITED, "a command exited with status %d",
			     status);
	jaco_str_make_utf8(why.text);
	db_script_stop(script);
	if (script->spec.on_end)
		script->spec.on_end(script->spec.ctx, err || status != 0 ? &why : NULL);
}

const char *db_script_for_primary(const struct jaco_service *service, struct jaco_arena *arena)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);

	if (recipe && recipe->script == recipe_mysql_sh)
		return jaco_arena_printf(arena, "action=$1 %s", jaco_recipe_tail(service, arena));
	return jaco_arena_printf(arena, "%s%s%s", recipe_common_sh, recipe_postgres_sh,
				 db_script_pg_primary_sh);
}

void db_script_begin(struct db_script *script, struct engine *engine,
		     const struct db_script_spec *spec)
{
	static const struct engine_attach_ops ops = {.on_output = db_script_on_output,
						     .on_start = db_script_on_start,
						     .on_end = db_script_on_end};
	const char *words[] = {"/bin/sh",    "-c",         spec->text, "sh",
			       spec->action, spec->mounts, spec->name, spec->argument};
	struct jaco_strings env = {.n = 0};
	struct jaco_strings argv = {.items = words, .n = JACO_ARRAY_SIZE(words) - !spec->argument};

	*script = (struct db_script){
		.spec = *spec,
		.input = JACO_BUF_SECRET(0),
		.lines = {JACO_BUF_BOUND(LINE_BYTES), JACO_BUF_BOUND(LINE_BYTES)}};
	if (spec->input && spec->input->n > 0)
		jaco_buf_add(&script->input, spec->input->data, spec->input->n);
	script->attach = engine_attach(
		engine, spec->container,
		&(struct engine_attach_spec){.command = &argv, .env = &env, .user = spec->user},
		&ops, script);
}

void db_script_send(struct db_script *script, const char *line)
{
	jaco_buf_printf(&script->input, "%s\n", line);
	if (script->has_started)
		db_script_on_start(script);
}

void db_script_stop(struct db_script *script)
{
	engine_attach_cancel(script->attach);
	script->attach = NULL;
	jaco_buf_fini(&script->input);
	jaco_buf_fini(&script->lines[0]);
	jaco_buf_fini(&script->lines[1]);
}

bool db_script_find_line(const struct jaco_buf *offer, const char *key, char *out, size_t size)
{
	char start[32];
	const char *line;

	(void)jaco_str_format(start, sizeof(start), "\n%s ", key);
	line = strstr(jaco_buf_str(offer), start);
	line = line ? line + strlen(start) : "";
	(void)jaco_str_format(out, size, "%.*s", (int)strcspn(line, "\n"), line);
	return *out;
}

void db_script_name(const struct wire_standby *record, char out[static DB_NAME_BYTES])
{
	(void)jaco_str_format(out, DB_NAME_BYTES, "jaco_%" PRIu64 "_%" PRIu64, record->id,
			      record->started);
}

const struct jaco_mount *db_script_find_mount(const struct jaco_service *service,
					      const struct wire_standby *record)
{
	for (size_t i = 0; service && record->volumes.n > 0 && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (jaco_mounts_role(service, mount) == JACO_MOUNTS_DATA &&
		    jaco_str_eq(mount->directory ? mount->directory->path : mount->engine_name,
				record->volumes.v[0].from))
			return mount;
	}
	return NULL;
}
