/* SPDX-License-Identifier: Apache-2.0
 *
 * sftp.c - runs ssh-keygen and ssh-keyscan for the address of SFTP storage. */
#include "cli/backup/sftp.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

#define OUTPUT_MAX 16384
#define HOST_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:-"

struct sftp {
	struct cli *cli;
	const char *user, *host, *port;
	char dir[32]; /* temporary directory for ssh-keygen */
};

/* Parse restic's syntax: sftp:USER@HOST:/DIR or sftp://USER@HOST:PORT//DIR. */
static int sftp_parse(struct sftp *sftp, const char *repository, struct jaco_err *err)
{
	struct jaco_arena *arena = &sftp->cli->arena;
	const char *at = repository + strlen("sftp:"), *end;
	bool is_url = jaco_str_starts(at, "//");

	at += is_url ? 2 : 0;
	end = strchr(at, '@');
	sftp->user = end ? jaco_arena_strndup(arena, at, (size_t)(end - at)) : "the user";
	at = end ? end + 1 : at;
	sftp->port = "22";
	if (*at == '[') {
		end = strchr(++at, ']');
		sftp->host = jaco_arena_strndup(arena, at, end ? (size_t)(end - at) : 0);
		at = end ? end + 1 : at;
	} else {
		sftp->host = jaco_arena_strndup(arena, at, strcspn(at, ":/"));
		at += strlen(sftp->host);
	}
	if (is_url && *at == ':' && strspn(at + 1, "0123456789"))
		sftp->port = jaco_arena_strndup(arena, at + 1, strspn(at + 1, "0123456789"));
	if (*sftp->host && *sftp->host != '-' && !sftp->host[strspn(sftp->host, HOST_CHARS)] &&
	    (*at == ':' || (is_url && *at == '/')))
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s is not an address of SFTP storage. Write sftp:USER@HOST:/DIR, or "
			    "sftp://USER@HOST:PORT//DIR",
			    repository);
}

/* Returns the command's output, or NULL on failure. */
static const char *sftp_run(struct sftp *sftp, const char *const *argv, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_SECRET(OUTPUT_MAX);
	jaco_auto(jaco_fd) int quiet = open("/dev/null", O_WRONLY | O_CLOEXEC);
	int status = jaco_proc_run(
		&(struct jaco_proc_options){.argv = argv, .out_fd = -1, .err_fd = quiet}, &out,
		err);

	if (status == 0 && out.n > 0)
		return jaco_arena_strndup(&sftp->cli->arena, out.data, out.n);
	if (err->code == JACO_OK)
		jaco_err_set(err, JACO_UNAVAILABLE, "%s failed. Is openssh-client installed?",
			     argv[0]);
	return NULL;
}

static const char *sftp_read(struct sftp *sftp, const char *name, struct jaco_err *err)
{
	const char *path = jaco_arena_printf(&sftp->cli->arena, "%s/%s", sftp->dir, name);

	return cli_read_file(sftp->cli, path, OUTPUT_MAX, err);
}

static const char *sftp_make_key(struct sftp *sftp, struct jaco_err *err)
{
	const char *path = jaco_arena_printf(&sftp->cli->arena, "%s/key", sftp->dir);
	const char *argv[] = {"ssh-keygen", "-t",          "ed25519", "-N", "",
			      "-C",         "jaco-backup", "-f",      path, NULL};
	const char *public_key;

	if (!sftp_run(sftp, argv, err))
		return NULL;
	public_key = sftp_read(sftp, "key.pub", err);
	if (!public_key)
		return NULL;
	out_say(sftp->cli, "Add this line to ~/.ssh/authorized_keys of %s on %s:\n\n%s", sftp->user,
		sftp->host, public_key);
	return sftp_read(sftp, "key", err);
}

static const char *sftp_scan_host(struct sftp *sftp, struct jaco_err *err)
{
	const char *scan[] = {"ssh-keyscan", "-p", sftp->port, sftp->host, NULL};
	const char *path = jaco_arena_printf(&sftp->cli->arena, "%s/hosts", sftp->dir);
	const char *show[] = {"ssh-keygen", "-l", "-f", path, NULL};
	const char *hosts = sftp_run(sftp, scan, err), *prints;

	if (!hosts) {
		jaco_err_clear(err);
		jaco_err_set(err, JACO_UNAVAILABLE,
			     "no SSH server responds on port %s of %s. Check the address, and that "
			     "ssh-keyscan is installed",
			     sftp->port, sftp->host);
		return NULL;
	}
	if (jaco_fs_replace(path, hosts, strlen(hosts), 0600, err) < 0)
		return NULL;
	prints = sftp_run(sftp, show, err);
	if (prints)
		out_say(sftp->cli, "The host keys of %s:\n\n%s", sftp->host, prints);
	return prints ? hosts : NULL;
}

static void sftp_clean(const struct sftp *sftp)
{
	static const char *const names[] = {"key", "key.pub", "hosts"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		(void)unlink(jaco_arena_printf(&sftp->cli->arena, "%s/%s", sftp->dir, names[i]));
	(void)rmdir(sftp->dir);
}

static int sftp_confirm(struct sftp *sftp, bool has_key, struct jaco_err *err)
{
	const char *question = jaco_arena_printf(&sftp->cli->arena,
						 has_key ? "Are the host keys correct?"
							 : "Are the host keys correct, and is the "
							   "line in authorized_keys?");
	int rc = cli_confirm(sftp->cli, question, "yes", err);

	return rc != 0 ? rc : jaco_err_set(err, JACO_CONFLICT, "nothing was changed");
}

int sftp_add_keys(struct cli *cli, const char *repository, struct wire_dict *env,
		  struct jaco_err *err)
{
	struct sftp sftp = {.cli = cli, .dir = "/tmp/jaco-sftp-XXXXXX"};
	const char *key = wire_dict_get(env, SFTP_KEY), *hosts = wire_dict_get(env, SFTP_HOSTS);
	bool has_key = key, has_hosts = hosts;

	if (sftp_parse(&sftp, repository, err) < 0)
		return -(int)err->code;
	if (!has_key && cli_opt(cli, "yes"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--yes needs a key that the server accepts. Write "
				    "" SFTP_KEY "='PRIVATE KEY' into the file of --env-file");
	if (has_key && has_hosts)
		return 0;
	if (!mkdtemp(sftp.dir))
		return jaco_err_errno(err, "%s", sftp.dir);
	if (!has_key)
		key = sftp_make_key(&sftp, err);
	if (key && !has_hosts)
		hosts = sftp_scan_host(&sftp, err);
	sftp_clean(&sftp);
	if (!key || !hosts || sftp_confirm(&sftp, has_key, err) < 0)
		return -(int)err->code;
	if (!has_key)
		env->v[env->n++] = (struct wire_pair){SFTP_KEY, key};
	if (!has_hosts)
		env->v[env->n++] = (struct wire_pair){SFTP_HOSTS, hosts};
	return 0;
}
