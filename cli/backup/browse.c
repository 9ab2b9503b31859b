/* SPDX-License-Identifier: Apache-2.0
 *
 * browse.c - implements jaco backup files and jaco backup list --path.  The node's side is
 * daemons/runtimed/backup/browse.sh. */
#include "cli/backup/browse.h"

#include "cli/backup/part_path.h"
#include "cli/backup/restore_choose.h"
#include "cli/backup/spans.h"
#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define BROWSE_NO_PATH 66 /* exit status of the script */
#define LINE_BYTES     (1u << 20)
#define BARE           "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789./_-"

/* --- opening --- */

static int browse_find_part(struct cli *cli, struct browse *browse, struct jaco_err *err)
{
	const char *ref = cli_arg(cli, 0);
	struct backup_parts parts = {.n = 0};

	if (ref &&
	    (backups_await_engine(cli, err) < 0 || backups_find_parts(cli, ref, &parts, err) < 0))
		return jaco_err_pass(err);
	if (parts.n != 1)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name one volume or directory, as DEPLOYMENT/PART. To see "
				    "them, run: jaco backup list%s%s",
				    ref ? " " : "", ref ? ref : "");
	browse->restore.part = parts.items;
	browse->open = (struct wire_backup_open){.node = parts.node,
						 .deployment = parts.items->deployment,
						 .part = parts.items->name};
	ref = jaco_arena_printf(&cli->arena, "%s/%s", parts.items->deployment, parts.items->name);
	browse->ref = ref;
	if (restore_read(cli, &browse->restore, err) < 0)
		return jaco_err_pass(err);
	if (browse->restore.backup->kind == JACO_BACKUP_VOLUME)
		return 0;
	return jaco_err_set(
		err, JACO_VALIDATION_FAILED,
		"the backup of %s is a dump, which has no files. To download it, run: "
		"jaco backup restore %s --output FILE. To restore one of its databases, "
		"add --as NAME instead, and dump that database from the copy",
		ref, ref);
}

static const char *browse_quote(struct cli *cli, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf quoted = JACO_BUF_INIT;

	if (!text[strspn(text, BARE)])
		return text;
	ssh_add_quoted(&quoted, text);
	return jaco_arena_strdup(&cli->arena, jaco_buf_str(&quoted));
}

int browse_begin(struct cli *cli, const char *path, struct browse *out, struct jaco_err *err)
{
	struct restore *restore = &out->restore;

	*out = (struct browse){.restore.id = cli_opt(cli, "id")};
	if (restore->id && cli_opt(cli, "at"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--id and --at cannot be used together");
	if (browse_find_part(cli, out, err) < 0)
		return jaco_err_pass(err);
	out->open.path =
		part_path_resolve(restore->manifest, restore->backup, path, &cli->arena, err);
	if (!out->open.path ||
	    (cli_opt(cli, "at") && restore_choose(cli, out->open.node, restore, err) < 0))
		return jaco_err_pass(err);
	out->open.snapshot = restore->id ? restore->id : "latest";
	out->words = jaco_arena_printf(&cli->arena, "%s --path %s%s", out->ref,
				       *out->open.path == '-' ? "./" : "",
				       browse_quote(cli, out->open.path));
	return 0;
}

json_t *browse_read_line(struct browse *browse, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_BOUND(LINE_BYTES);
	json_t *line;
	int64_t n;
	char c;

	while ((n = channel_read_some(&browse->channel, &c, 1, err)) > 0 && c != '\n')
		jaco_buf_add_char(&text, c);
	if (n <= 0)
		return NULL;
	line = json_loads(jaco_buf_str(&text), 0, NULL);
	if (!line)
		jaco_err_set(err, JACO_UNAVAILABLE, "restic on %s printed an unexpected line",
			     browse->open.node);
	return line;
}

static int browse_explain_absence(const struct browse *browse, struct jaco_err *err)
{
	err->code = JACO_PATH_NOT_FOUND;
	if (jaco_str_eq(browse->open.snapshot, "latest"))
		return backups_add_advice(err, "To see the files, run: jaco backup files %s",
					  browse->ref);
	return backups_add_advice(err, "To see which backups have it, run: jaco backup list %s",
				  browse->words);
}

int browse_open(struct cli *cli, struct browse *browse, struct jaco_err *err)
{
	json_auto_t *head = channel_open_backup(&browse->channel, cli, &browse->open, err) < 0
				    ? NULL
				    : browse_read_line(browse, err);

	if (!head && browse->channel.status == BROWSE_NO_PATH)
		return browse_explain_absence(browse, err);
	if (!head)
		return err->code ? jaco_err_pass(err)
				 : jaco_err_set(err, JACO_UNAVAILABLE,
						"restic on %s printed nothing", browse->open.node);
	browse->open.snapshot = jaco_arena_strdup(&cli->arena, browse_get_text(head, "backup"));
	browse->time = browse_get_number(head, "time");
	browse->bytes = browse_get_number(head, "total_bytes");
	browse->is_dir = jaco_str_eq(browse_get_text(head, "kind"), "dir");
	browse->channel.n_moved = 0;
	return 0;
}

const char *browse_describe(struct cli *cli, const struct browse *browse)
{
	return jaco_arena_printf(&cli->arena, "backup %s of %s", browse->open.snapshot,
				 spans_format_time(cli, browse->time));
}

/* 0 for a time before 1970, too. */
static uint64_t browse_get_mtime(const json_t *line)
{
	int64_t ms = 0;

	(void)jaco_rfc3339_parse(browse_get_text(line, "mtime"), &ms);
	return ms > 0 ? (uint64_t)ms : 0;
}

/* --- jaco backup files --- */

/* Go writes the type and the special bits as letters before the nine permissions. */
static const char *browse_format_mode(struct cli *cli, const json_t *line)
{
	const char *type = browse_get_text(line, "type");
	const char *bits = browse_get_text(line, "permissions");
	const char *letter = jaco_str_eq(type, "dir")       ? "d"
			     : jaco_str_eq(type, "symlink") ? "l"
			     : jaco_str_eq(type, "file")    ? "-"
							    : "?";

	return jaco_arena_printf(&cli->arena, "%s%s", letter,
				 bits + JACO_MAX(strlen(bits), (size_t)9) - 9);
}

static void browse_fill_file(struct cli *cli, const struct browse *browse, const json_t *line,
			     struct wire_saved_file *row)
{
	struct jaco_arena *arena = &cli->arena;
	const char *name = jaco_arena_strdup(arena, browse_get_text(line, "name"));
	const char *path = browse->open.path, *slash = strrchr(path, '/');
	int n_parent = slash ? (int)(slash + 1 - path) : 0;

	*row = (struct wire_saved_file){
		.name = name,
		.path = jaco_str_eq(path, ".") ? browse->is_dir ? name : path
			: browse->is_dir ? jaco_arena_printf(arena, "%s/%s", path, name)
					 : jaco_arena_printf(arena, "%.*s%s", n_parent, path, name),
		.type = jaco_arena_strdup(arena, browse_get_text(line, "type")),
		.mode = browse_format_mode(cli, line),
		.owner = jaco_arena_printf(arena, "%u:%u", (unsigned)browse_get_number(line, "uid"),
					   (unsigned)browse_get_number(line, "gid")),
		.modified = browse_get_mtime(line),
		.backup = browse->open.snapshot};
	if (jaco_str_eq(row->type, "file"))
		JACO_SET(row, saved_file, bytes, browse_get_number(line, "size"));
}

int browse_files(struct cli *cli, struct jaco_err *err)
{
	static const struct out_column columns[] = {{"MODE", "mode"},  {"OWNER", "owner"},
						    {"SIZE", "bytes"}, {"MODIFIED", "modified"},
						    {"NAME", "name"},  {NULL, NULL}};
	struct wire_saved_file *rows = NULL;
	struct browse browse;
	size_t n = 0, n_lines = 0;
	json_t *line;

	if (browse_begin(cli, cli_arg(cli, 1) ? cli_arg(cli, 1) : ".", &browse, err) < 0)
		return jaco_err_pass(err);
	browse.open.files = true;
	if (browse_open(cli, &browse, err) >= 0)
		for (; (line = browse_read_line(&browse, err)); json_decref(line))
			if (++n_lines > (browse.is_dir ? 2U : 1U)) /* the snapshot, the directory */
				browse_fill_file(cli, &browse, line,
						 JACO_ARENA_APPEND(&cli->arena, rows, n));
	channel_close(&browse.channel);
	if (err->code != JACO_OK)
		return jaco_err_pass(err);
	if (cli->format == CLI_TABLE)
		out_say(cli, "%s: %s", browse.ref, browse_describe(cli, &browse));
	out_rows(cli, &wire_saved_file_desc, rows, n, columns);
	return 0;
}

/* --- jaco backup list --path --- */

/* Append the one of @all that @line is about, with the size and time of the file. */
static void browse_add_version(struct cli *cli, const struct backup_rows *all, const json_t *line,
			       struct backup_rows *out)
{
	const struct wire_saved_row *backup =
		JACO_FIND(all->items, all->n, .id, browse_get_text(line, "backup"));
	struct wire_saved_row *row;

	if (!backup)
		return;
	row = JACO_ARENA_APPEND(&cli->arena, out->items, out->n);
	*row = (struct wire_saved_row){.part = backup->part,
				       .id = backup->id,
				       .time = backup->time,
				       .hourly = backup->hourly,
				       .modified = browse_get_mtime(line)};
	JACO_SET(row, saved_row, bytes, browse_get_number(line, "bytes"));
}

int browse_list_versions(struct cli *cli, struct jaco_err *err)
{
	static const struct out_column columns[] = {
		{"PART", "part"},
		{"ID", "id"},
		{"AGE", "time"},
		{"SIZE", "bytes"},
		{"MODIFIED", "modified"},
		{"TAKEN", "time", .is_extra = true, .is_date = true},
		{NULL, NULL}};
	struct backup_rows all = {.n = 0}, rows = {.n = 0};
	struct browse browse;
	json_t *line;

	if (browse_begin(cli, cli_opt(cli, "path"), &browse, err) < 0 ||
	    backups_read_rows(cli, browse.open.node, browse.restore.part, &all, err) < 0)
		return jaco_err_pass(err);
	browse.open.snapshot = NULL;
	if (channel_open_backup(&browse.channel, cli, &browse.open, err) >= 0)
		for (; (line = browse_read_line(&browse, err)); json_decref(line))
			browse_add_version(cli, &all, line, &rows);
	channel_close(&browse.channel);
	if (err->code != JACO_OK)
		return jaco_err_pass(err);
	out_rows(cli, &wire_saved_row_desc, rows.items, rows.n, columns);
	return 0;
}
