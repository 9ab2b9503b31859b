/* SPDX-License-Identifier: Apache-2.0
 *
 * The cluster restores the database as an operation.  For --output, the command downloads the dump
 * and extracts the database itself. */
#include "cli/backup/restore_database.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/backup/restore_choose.h"
#include "cli/backup/spans.h"
#include "cli/connect/pick.h"
#include "cli/connect/ssh.h"
#include "cli/stream/stream.h"
#include "cli/terminal/out.h"
#include "cli/terminal/text.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/recipe/section.h"
#include "libjaco/rules/operation.h"

#define CHUNK_BYTES 32768
#define LIST_MAX    (1u << 20) /* bytes */
#define PLAIN_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./"

struct database {
	struct cli *cli;
	const char *name, *ref, *output;
	struct backup_parts parts;
	struct restore restore;
	bool is_undo;
	const char *id;     /* of the backup or copy; NULL: the copy of the last restore */
	const char *source; /* describes a backup */
};

/* --- what is restored --- */

static int database_check_options(struct database *database, struct jaco_err *err)
{
	static const char *const pairs[][2] = {
		{"database", "as"},   {"database", "path"}, {"database", "missing"},
		{"database", "node"}, {"id", "at"},         {"undo", "id"},
		{"undo", "at"},       {"undo", "output"},   {"detach", "output"}};
	struct cli *cli = database->cli;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(pairs); i++)
		if (cli_opt_of(cli, pairs[i][0], true) && cli_opt_of(cli, pairs[i][1], true))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "--%s and --%s cannot be used together", pairs[i][0],
					    pairs[i][1]);
	if (!database->ref || !strchr(database->ref, '/'))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--database needs one database server, such as shop/db");
	return 0;
}

static int database_hint_manual(const struct database *database, struct jaco_err *err)
{
	return backups_add_advice(
		err, "Run `jaco backup restore %s --as NAME`, and copy the data from there",
		database->ref);
}

static int database_choose(struct database *database, struct jaco_err *err)
{
	const struct restore *restore = &database->restore;
	struct cli *cli = database->cli;
	struct wire_saved_row row;

	if (jaco_single_check(restore->backup, restore->service, database->name, err) < 0)
		return database_hint_manual(database, err);
	database->id = cli_opt(cli, "id");
	database->is_undo =
		cli_opt(cli, "undo") || (!database->output && jaco_single_is_copy(database->id));
	if (database->is_undo)
		return 0;
	if (restore_choose_dump(cli, database->parts.node, database->restore.part, &row, err) < 0)
		return jaco_err_pass(err);
	database->id = row.id;
	database->source = jaco_arena_printf(
		&cli->arena, "backup %s of %s%s", row.id, spans_format_time(cli, row.time),
		cli_opt(cli, "at") ? ", the last dump before that time" : "");
	return 0;
}

/* --- the download --- */

/* Returns the descriptor of a private file without a name.  /tmp may be in memory. */
static int database_create_spool(struct cli *cli, struct jaco_err *err)
{
	const char *own = getenv("TMPDIR"), *directory = own && *own ? own : "/var/tmp";
	char *path = jaco_arena_printf(&cli->arena, "%s/jaco-XXXXXX", directory);
	int fd = mkostemp(path, O_CLOEXEC);

	if (fd < 0)
		return jaco_err_errno(err, "cannot create a file in %s (TMPDIR)", directory);
	(void)unlink(path);
	return fd;
}

static int database_flush(int spool, struct jaco_buf *sql, struct jaco_err *err)
{
	if (sql->n > 0 && jaco_fd_write(spool, sql->data, sql->n, -1) < 0)
		return jaco_err_errno(err, "cannot write a temporary file (TMPDIR)");
	jaco_buf_reset(sql);
	return 0;
}

static int database_explain_dump(const struct database *database,
				 const struct jaco_section *section, struct jaco_err *err)
{
	if (err->code != JACO_PATH_NOT_FOUND) {
		(void)jaco_err_wrap(err, "cannot use backup %s", database->id);
		return database_hint_manual(database, err);
	}
	fprintf(stderr, "The backup has these databases: %s\n",
		out_printable(&database->cli->arena, jaco_buf_str(&section->names)));
	return jaco_err_set(
		err, JACO_PATH_NOT_FOUND,
		"there is no database %s in %s. For older ones, run: jaco backup list %s",
		database->name, database->source, database->ref);
}

static int database_download(const struct database *database, int spool, struct jaco_err *err)
{
	const struct wire_backup_open open = {.node = database->parts.node,
					      .deployment = database->restore.part->deployment,
					      .part = database->restore.part->name,
					      .snapshot = database->id};
	jaco_auto(jaco_buf) struct jaco_buf sql = JACO_BUF_INIT;
	jaco_auto(jaco_section) struct jaco_section section = {.wanted = NULL};
	struct channel channel;
	char data[CHUNK_BYTES];
	int64_t n = channel_open_backup(&channel, database->cli, &open, err);

	jaco_section_init(&section, jaco_str_eq(database->restore.backup->recipe, "postgres"),
			  database->name);
	channel_show_progress(&channel, 0);
	while (n >= 0 && !section.is_foreign &&
	       (n = channel_read_some(&channel, data, sizeof(data), err)) > 0) {
		jaco_section_feed(&section, data, (size_t)n, &sql);
		n = database_flush(spool, &sql, err);
	}
	channel_close(&channel);
	if (n < 0)
		return jaco_err_pass(err);
	if (jaco_section_finish(&section, &sql, err) < 0)
		return database_explain_dump(database, &section, err);
	return database_flush(spool, &sql, err);
}

static int database_copy_spool(int spool, int fd, struct jaco_err *err)
{
	char data[CHUNK_BYTES];
	ssize_t n;

	for (off_t at = 0; (n = pread(spool, data, sizeof(data), at)) > 0; at += n)
		if (jaco_fd_write(fd, data, (size_t)n, -1) < 0)
			return jaco_err_errno(err, "cannot write the backup");
	return n < 0 ? jaco_err_errno(err, "cannot read a temporary file") : 0;
}

/* A reader of the output must get nothing before the whole dump has been checked. */
static int database_write_output(const struct database *database, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int spool = database_create_spool(database->cli, err);
	const char *path = database->output;
	bool is_stdout = jaco_str_eq(path, "-");
	int fd, rc;

	if (spool < 0 || database_download(database, spool, err) < 0)
		return jaco_err_pass(err);
	fd = is_stdout ? STDOUT_FILENO : stream_create_output(path, err);
	rc = fd < 0 ? fd : database_copy_spool(spool, fd, err);
	if (fd >= 0 && !is_stdout)
		rc = stream_close_output(fd, path, rc, err);
	if (rc >= 0 && !database->cli->is_quiet)
		fprintf(stderr, "%s: wrote database %s from %s\n", database->ref, database->name,
			database->source);
	return rc;
}

/* --- the copies on the server --- */

/* @text as one word of a shell. */
static const char *database_quote(struct cli *cli, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf word = JACO_BUF_INIT;

	if (!text[strspn(text, PLAIN_BYTES)])
		return text;
	ssh_add_quoted(&word, text);
	return out_printable(&cli->arena, jaco_arena_strdup(&cli->arena, jaco_buf_str(&word)));
}

/* The script is too long for a word of the request. */
static int database_list_copies(struct cli *cli, const struct wire_operation *operation,
				const char *server, struct jaco_buf *out, struct jaco_err *err)
{
	struct jaco_single single = jaco_operation_read_single(operation);
	struct jaco_strings words = jaco_single_command(&single, "copies", &cli->arena);
	const char *script = words.items[2];
	struct wire_exec_open open = {.command = {.v = words.items, .n = words.n}};
	struct wire_replica_row replica;
	struct channel channel;
	char data[256];
	int64_t n;

	if (pick_container(cli, server, false, &replica, err) < 0)
		return jaco_err_pass(err);
	words.items[2] = "eval \"$(cat)\"";
	open.node = replica.node;
	open.replica = replica.id;
	n = channel_open_separate(&channel, cli, &open, err);
	if (n >= 0)
		n = stream_write_channel(&channel, script, strlen(script), err);
	if (n >= 0)
		n = channel_finish(&channel, err);
	while (n >= 0 && (n = channel_read_some(&channel, data, sizeof(data), err)) > 0)
		jaco_buf_add(out, data, (size_t)n);
	channel_close(&channel);
	return (int)n;
}

static void database_say_return(struct cli *cli, const struct wire_operation *operation,
				const char *purpose, const char *id)
{
	fprintf(stderr, "%s, run: jaco backup restore %s/%s --database %s --id %s\n", purpose,
		operation->deployment, operation->part, database_quote(cli, operation->database),
		id);
}

/* The words of the command follow the first tab of @line. */
static void database_say_removal(struct cli *cli, const char *server, const char *what, char *line)
{
	fprintf(stderr, "To delete %s, run: jaco exec %s --", what, server);
	(void)strsep(&line, "\t");
	while (line)
		fprintf(stderr, " %s", database_quote(cli, strsep(&line, "\t")));
	fputc('\n', stderr);
}

void restore_database_explain_copies(struct cli *cli, const struct wire_operation *operation)
{
	const char *server =
		jaco_arena_printf(&cli->arena, "%s/%s", operation->deployment, operation->service);
	const char *own = jaco_operation_name_copy(operation, &cli->arena);
	jaco_auto(jaco_buf) struct jaco_buf list = JACO_BUF_BOUND(LIST_MAX);
	struct jaco_err err = JACO_ERR_INIT;
	char *rest;

	if (own)
		database_say_return(cli, operation, "To undo this restore", own);
	if (database_list_copies(cli, operation, server, &list, &err) < 0)
		fprintf(stderr, "Warning: cannot list the copies on %s: %s\n", server, err.text);
	rest = list.data;
	while (rest) {
		char *line = strsep(&rest, "\n");
		const char *id = jaco_single_read_copy(line, &cli->arena);

		if (id && jaco_str_eq(id, own)) {
			database_say_removal(cli, server, "the previous content later", line);
		} else if (id) {
			database_say_return(cli, operation,
					    "An earlier restore has kept a copy. To return to that",
					    id);
			database_say_removal(cli, server, "that copy", line);
		}
	}
}

/* --- the operation --- */

/* deployd asks about an undo. */
static int database_confirm(const struct database *database, struct jaco_err *err)
{
	struct cli *cli = database->cli;

	if (database->is_undo)
		return 0;
	if (cli_opt(cli, "yes"))
		out_say(cli, "%s: using %s", database->ref, database->source);
	return restore_confirm(cli,
			       jaco_arena_printf(&cli->arena,
						 "Replace database %s of %s with %s? Its current "
						 "content is kept, and its clients must reconnect.",
						 database->name, database->ref, database->source),
			       err);
}

static int database_submit(const struct database *database, struct wire_operation *out,
			   struct jaco_err *err)
{
	const struct backup_part *part = database->restore.part;
	struct wire_operation_submit req = {.deployment = part->deployment,
					    .kind = database->is_undo ? JACO_OPERATION_UNDO
								      : JACO_OPERATION_RESTORE,
					    .part = part->name,
					    .database = database->name,
					    .snapshot = database->id};
	int rc = operation_submit(database->cli, &req, out, err);

	if (rc != -JACO_UNKNOWN_METHOD)
		return rc;
	jaco_err_clear(err);
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "--database needs JACO " JACO_VERSION " on all nodes. Run: jaco server "
			    "upgrade");
}

static int database_restore(const struct database *database, struct jaco_err *err)
{
	struct cli *cli = database->cli;
	struct wire_operation done;

	if (database_confirm(database, err) < 0 || database_submit(database, &done, err) < 0)
		return jaco_err_pass(err);
	if (cli_opt(cli, "detach"))
		operation_say_detached(cli, &done);
	else if (operation_finish(cli, &done, err) < 0)
		return jaco_err_pass(err);
	else
		restore_database_explain_copies(cli, &done);
	if (cli->format == CLI_JSON || cli->format == CLI_YAML)
		out_json(cli,
			 json_pack("{s:s, s:s, s:s*, s:s*}", "part", database->ref, "database",
				   database->name, "backup",
				   done.snapshot ? done.snapshot : database->id, "previous",
				   jaco_operation_name_copy(&done, &cli->arena)),
			 false);
	return 0;
}

int restore_database_run(struct cli *cli, struct jaco_err *err)
{
	struct database database = {.cli = cli,
				    .name = cli_opt(cli, "database"),
				    .ref = cli_arg(cli, 0),
				    .output = cli_opt_of(cli, "output", true)};

	if (database_check_options(&database, err) < 0 ||
	    backups_find_parts(cli, database.ref, &database.parts, err) < 0)
		return jaco_err_pass(err);
	database.restore.part = database.parts.items;
	if (restore_read(cli, &database.restore, err) < 0 || database_choose(&database, err) < 0)
		return jaco_err_pass(err);
	return database.output ? database_write_output(&database, err)
			       : database_restore(&database, err);
}
