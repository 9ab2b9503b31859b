/* SPDX-License-Identifier: Apache-2.0
 *
 * backup.c - jaco backup, jaco backup verify, jaco restore.  What needs the store's code is done by
 * jaco-raftd. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/backup/storage.h"
#include "cli/commands.h"
#include "cli/fleet/server.h"
#include "cli/terminal/out.h"
#include "libjaco/io/archive.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/print.h"
#include "libjaco/wire/state_file.h"

#define RESULT_MAX 65536

static void on_chunk(void *ctx, const void *event)
{
	jaco_state_file_add(ctx, event);
}

/* Encrypted with --passphrase-file. */
static int save(struct cli *cli, struct jaco_state_file *file, const char *path,
		struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf passphrase = JACO_BUF_SECRET(0);
	int rc = jaco_archive_passphrase(cli_opt(cli, "passphrase-file"), &passphrase, err);

	if (rc < 0)
		return rc;
	if (rc == 0)
		fprintf(stderr, "Warning: this backup is not encrypted and contains the key of the "
				"cluster's CA. Use --passphrase-file FILE to encrypt it\n");
	return jaco_state_file_save(file, path, rc ? jaco_buf_str(&passphrase) : NULL, err);
}

int backup_take(struct cli *cli, struct jaco_err *err)
{
	const char *path = cli_opt_of(cli, "output", true);
	struct jaco_state_file file;
	struct wire_backup_result result = {.meta = &file.meta, .file = path};
	int rc;

	if (!path)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--output FILE is required");
	rc = jaco_state_file_begin(&file, &cli->arena, path, err);
	if (rc >= 0)
		rc = cli_stream(cli, &wire_raftd_backup_take, NULL, on_chunk, &file, err);
	if (rc >= 0)
		rc = save(cli, &file, path, err);
	jaco_state_file_fini(&file);
	if (rc < 0)
		return rc;
	result.bytes = file.bytes;
	result.sealed = cli_opt(cli, "passphrase-file") != NULL;
	if (!out_message(cli, &wire_backup_result_desc, &result))
		out_say(cli, "cluster %s at revision %llu is in %s", file.meta.cluster_id,
			(unsigned long long)file.meta.revision, path);
	return 0;
}

/* --- by way of raftd --- */

static int take_result(struct cli *cli, const char *text, size_t n, struct wire_backup_result *out,
		       struct jaco_err *err)
{
	json_auto_t *json = json_loadb(text, n, 0, NULL);
	json_t *error = json_object_get(json, "error");
	const char *code = json_string_value(json_object_get(error, "code"));
	const char *message = json_string_value(json_object_get(error, "message"));

	if (code && message)
		return jaco_err_set(err, jaco_code_find(code), "%s", message);
	if (!json)
		return jaco_err_set(err, JACO_UNAVAILABLE, "jaco-raftd failed");
	return jaco_json_to_msg(&wire_backup_result_desc, json, &cli->arena, out, err);
}

static int run_raftd(struct cli *cli, const char **argv, struct wire_backup_result *out,
		     struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf said = JACO_BUF_BOUND(RESULT_MAX);
	const struct jaco_proc_options options = {
		.argv = argv, .err_fd = STDERR_FILENO, .keeps_fds = true};
	char path[4096];

	if (supervise_find_binary(cli_opt(cli, "libexec"), "raftd", path, err) < 0)
		return -(int)err->code;
	argv[0] = path;
	if (jaco_proc_run(&options, &said, err) < 0)
		return -(int)err->code;
	return take_result(cli, jaco_buf_str(&said), said.n, out, err);
}

/* --option value, when the caller has it. */
static size_t pass_on(struct cli *cli, const char **argv, size_t n, const char *option,
		      const char *value)
{
	if (!value)
		return n;
	argv[n++] = jaco_arena_printf(&cli->arena, "--%s", option);
	argv[n++] = value;
	return n;
}

static size_t pass_common(struct cli *cli, const char **argv, size_t n)
{
	const char *root = cli_opt(cli, "root") ? cli_opt(cli, "root") : getenv("JACO_ROOT");

	n = pass_on(cli, argv, n, "passphrase-file", cli_opt(cli, "passphrase-file"));
	n = pass_on(cli, argv, n, "root", root);
	return pass_on(cli, argv, n, "log-level", "error");
}

int backup_verify(struct cli *cli, struct jaco_err *err)
{
	const char *argv[20] = {NULL};
	struct wire_backup_result result;
	size_t n = pass_on(cli, argv, 1, "verify", cli_arg(cli, 0));

	(void)pass_common(cli, argv, n);
	if (run_raftd(cli, argv, &result, err) < 0)
		return -(int)err->code;
	if (!out_message(cli, &wire_backup_result_desc, &result))
		out_say(cli, "%s is complete: cluster %s at revision %llu, state hash %s",
			cli_arg(cli, 0), result.meta->cluster_id,
			(unsigned long long)result.meta->revision, result.meta->state_hash);
	return 0;
}

/* From the file @input. */
static int restore(struct cli *cli, const char *input, const char *name, struct jaco_err *err)
{
	const char *argv[20] = {NULL};
	struct wire_backup_result result;
	size_t n = pass_on(cli, argv, 1, "restore", input);

	n = pass_on(cli, argv, n, "name", name);
	n = pass_on(cli, argv, n, "data-dir", cli_opt(cli, "data-dir"));
	n = pass_on(cli, argv, n, "config", cli_opt(cli, "config"));
	(void)pass_common(cli, argv, n);
	if (run_raftd(cli, argv, &result, err) < 0)
		return -(int)err->code;
	cluster_set_up_host(cli);
	if (!out_message(cli, &wire_backup_result_desc, &result))
		out_say(cli,
			"%s becomes cluster %s at revision %llu, epoch %llu, when JACO starts. On "
			"the other nodes, run: jaco node join",
			name, result.meta->cluster_id, (unsigned long long)result.meta->revision,
			(unsigned long long)result.cluster_epoch);
	return 0;
}

/* From the latest state in the storage of @recovery. */
static int restore_saved(struct cli *cli, const char *recovery, const char *name,
			 struct jaco_err *err)
{
	char path[] = "/tmp/jaco-state-XXXXXX";
	jaco_auto(jaco_fd) int fd = mkostemp(path, O_CLOEXEC);
	int rc;

	if (fd < 0)
		return jaco_err_errno(err, "%s", path);
	rc = storage_fetch_state(cli, recovery, fd, err);
	if (rc >= 0)
		rc = restore(cli, path, name, err);
	(void)unlink(path);
	return rc;
}

int backup_restore(struct cli *cli, struct jaco_err *err)
{
	const char *input = cli_opt(cli, "input"), *name = cli_opt(cli, "name");
	const char *recovery = cli_opt(cli, "recovery");

	if (cli->n_args > 0 && recovery && !input && !name)
		return server_rebuild(cli, recovery, err);
	if (cli->n_args > 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "servers need --recovery FILE, without --input and --name");
	if (!name || !input == !recovery)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"name new servers and --recovery FILE. On a node itself, --name HOST and "
			"either --recovery FILE or --input FILE are required");
	return input ? restore(cli, input, name, err) : restore_saved(cli, recovery, name, err);
}
