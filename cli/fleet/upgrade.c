/* SPDX-License-Identifier: Apache-2.0
 *
 * upgrade.c - jaco server upgrade and jaco self-upgrade: decide which servers are upgraded, and
 * when.  prepare.c chooses the package, and upgrade.sh keeps or undoes it on the server. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/git.h"
#include "cli/fleet/package.h"
#include "cli/fleet/prepare.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"

#define DOWNLOADS        "/var/cache/jaco-packages/download"
#define HEALTHY_BEFORE_S 10
#define HEALTHY_AFTER_S  120

/* Wait until all members are ready and all daemons respond; a failed query counts as not ready. */
static const char healthy_script[] =
	"well() { n=$(jaco get nodes -o json) && "
	"! echo \"$n\" | grep '\"state\":' | grep -qvE '\"(ready|cordoned)\"' && "
	"jaco daemons >/dev/null; }\n"
	"end=$(($(date +%%s) + %d)); until well 2>/dev/null; do [ $(date +%%s) -lt $end ] || "
	"{ echo 'after %d s not every member and daemon is ready: jaco get nodes and jaco daemons "
	"say which' >&2; exit 1; }; sleep 0.5; done";

static int upgrade_wait_healthy(struct cli *cli, const char *host, int seconds,
				struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;

	return ssh_run(host, jaco_arena_printf(&cli->arena, healthy_script, seconds, seconds), -1,
		       &output, err);
}

/* A warning, so it is also shown with --quiet. */
static void upgrade_warn_unverified(const struct trust *trust, const char *who, const char *remedy)
{
	if (!trust->has_key)
		fprintf(stderr,
			"Warning: %s has no trusted key, so packages are not verified. %s\n", who,
			remedy);
}

/* --- all servers --- */

/* Its result is "INSTALLED PACKAGE", or "-" if it keeps its version. */
static int upgrade_check_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	struct notes_change change;
	int rc = prepare_check_upgrade(cli, host, ctx, &change, err);

	if (rc > 0)
		fanout_set_result("%s %s", change.installed, change.package);
	else
		fanout_set_result("-");
	return JACO_MIN(rc, 0);
}

static int upgrade_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	const struct prepare *prepare = ctx;

	if (trust_share(&prepare->trust, host, err) < 0 ||
	    prepare_upgrade(host, prepare, err) < 0 ||
	    upgrade_wait_healthy(cli, host, HEALTHY_AFTER_S, err) < 0)
		return -(int)err->code;
	fanout_print("is healthy");
	return git_upgrade_hooks(host, err) < 0
		       ? jaco_err_wrap(err, "cannot upgrade its Git repositories")
		       : 0;
}

/* The key may be on any server, so all of them must respond. */
static int upgrade_find_key(struct cli *cli, struct fanout_host *members, size_t n,
			    struct trust *out_trust, struct jaco_err *err)
{
	if (trust_gather(cli, members, n, out_trust, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n; i++) {
		if (members[i].result)
			continue;
		if (ssh_run(members[i].host, "true", -1, NULL, err) >= 0)
			jaco_err_set(err, JACO_UNAVAILABLE, "the SSH connection is unstable");
		return jaco_err_wrap(err, "nothing was changed: %s", members[i].host);
	}
	upgrade_warn_unverified(out_trust, "this cluster",
				"To set one, run: jaco server trust KEY");
	return 0;
}

/* Servers may need different packages, so verify all of them before the first one changes. */
static int upgrade_check_all(struct cli *cli, struct fanout_host *members, size_t n,
			     struct prepare *prepare, struct jaco_err *err)
{
	if (fanout_run(cli, members, n, upgrade_check_one, prepare, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n; i++)
		if (members[i].has_failed)
			return jaco_err_set(err,
					    members[i].code == JACO_UPGRADE_VERIFICATION_FAILED
						    ? JACO_UPGRADE_VERIFICATION_FAILED
						    : JACO_UPGRADE_FAILED,
					    "nothing was changed: %s cannot be upgraded",
					    members[i].host);
	if (upgrade_wait_healthy(cli, members[0].host, HEALTHY_BEFORE_S, err) >= 0)
		return 0;
	jaco_err_detail(err, "hint",
			"jaco status shows what to repair first. To upgrade one server anyway, run "
			"jaco self-upgrade FILE "
			"on it");
	return jaco_err_wrap(err, "nothing was changed: %s", members[0].host);
}

static int upgrade_confirm(struct cli *cli, const struct fanout_host *members, size_t n,
			   const struct trust *trust, struct jaco_err *err)
{
	struct notes_change changes[CONTEXT_SERVERS_MAX];
	size_t n_changes = 0;

	for (size_t i = 0; i < n; i++) {
		const char *result = members[i].result, *gap = strchr(result, ' ');

		if (gap)
			changes[n_changes++] = (struct notes_change){
				members[i].host,
				jaco_arena_strndup(&cli->arena, result, (size_t)(gap - result)),
				gap + 1};
	}
	return notes_confirm(cli, changes, n_changes, trust, err);
}

int server_upgrade(struct cli *cli, struct jaco_err *err)
{
	struct fanout_host members[CONTEXT_SERVERS_MAX] = {{.host = NULL}};
	struct prepare prepare = {.named_by = "jaco server upgrade"};
	int n = fleet_members(cli, members, err);

	if (n < 0 || prepare_find_packages(cli, cli_arg(cli, 0), &prepare, err) < 0)
		return -(int)err->code;
	if (upgrade_find_key(cli, members, (size_t)n, &prepare.trust, err) < 0)
		return -(int)err->code;
	prepare.may_downgrade = cli_opt(cli, "allow-downgrade") != NULL;
	if (upgrade_check_all(cli, members, (size_t)n, &prepare, err) < 0 ||
	    upgrade_confirm(cli, members, (size_t)n, &prepare.trust, err) < 0)
		return -(int)err->code;
	for (int i = 0; i < n; i++) {
		if (fanout_run(cli, &members[i], 1, upgrade_one, &prepare, err) < 0)
			return -(int)err->code;
		if (members[i].has_failed)
			return jaco_err_set(
				err, JACO_UPGRADE_FAILED,
				"the upgrade stopped at %s, server %d of %d%s", members[i].host,
				i + 1, n, i + 1 < n ? ". The servers after it are unchanged" : "");
	}
	return 0;
}

/* --- this machine --- */

/* The static client cannot link libcurl.  ulimit(1) bounds a file to 512 MiB. */
static const char download_script[] =
	"set -e; rm -rf " DOWNLOADS "; mkdir -p " DOWNLOADS "; cd " DOWNLOADS "\n"
	"ulimit -f 1048576\n"
	"get() { if command -v curl >/dev/null; then "
	"curl -fsSLg --connect-timeout 30 --speed-limit 1 --speed-time 60 -o \"$2\" \"$1\"; "
	"elif command -v wget >/dev/null; then wget -q -T 60 -t 1 -O \"$2\" \"$1\"; "
	"else echo 'install curl or wget' >&2; false; fi || "
	"{ echo \"cannot download $1\" >&2; exit 1; }; }\n";

static void upgrade_add_download(struct jaco_buf *script, const char *url, const char *name)
{
	jaco_buf_add_str(script, "get ");
	ssh_add_quoted(script, url);
	jaco_buf_printf(script, " %s\n", name);
}

/* The last part of @url.  Web servers encode the + and ~ of a version. */
static void upgrade_decode_name(const char *url, struct jaco_buf *out)
{
	for (const char *at = jaco_path_name(url); *at; at++) {
		uint8_t byte = (uint8_t)*at;

		if (*at == '%' && at[1] && at[2] &&
		    jaco_hex_decode((const char[]){at[1], at[2], '\0'}, &byte, 1))
			at += 2;
		jaco_buf_add_char(out, byte ? (char)byte : '?');
	}
}

/* Download the package @url, and with @is_signed the files that verify it.  Returns its path. */
static const char *upgrade_download(struct cli *cli, const char *url, bool is_signed,
				    struct jaco_err *err)
{
	static const char *const proofs[] = {"SHA256SUMS.minisig", "SHA256SUMS"};
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, name = JACO_BUF_INIT;

	upgrade_decode_name(url, &name);
	if (!package_name_is_valid(jaco_buf_str(&name))) {
		jaco_err_set(err, JACO_VALIDATION_FAILED,
			     "the URL must end with the name of a package, such as "
			     "jaco_VERSION~deb12_amd64.deb");
		return NULL;
	}
	jaco_buf_add_str(&script, download_script);
	for (size_t i = 0; is_signed && i < JACO_ARRAY_SIZE(proofs); i++)
		upgrade_add_download(&script,
				     jaco_arena_printf(&cli->arena, "%.*s%s",
						       (int)(jaco_path_name(url) - url), url,
						       proofs[i]),
				     proofs[i]);
	upgrade_add_download(&script, url, name.data);
	if (ssh_run(NULL, jaco_buf_str(&script), -1, NULL, err) >= 0)
		return jaco_arena_printf(&cli->arena, DOWNLOADS "/%s", name.data);
	err->code = JACO_UNAVAILABLE;
	return NULL;
}

static int upgrade_this_machine(struct cli *cli, const char *path, struct prepare *prepare,
				struct jaco_err *err)
{
	struct notes_change change;
	int n;

	if (!path || prepare_find_packages(cli, path, prepare, err) < 0)
		return jaco_err_pass(err);
	n = prepare_check_upgrade(cli, NULL, prepare, &change, err);
	if (n < 0 || notes_confirm(cli, &change, (size_t)n, &prepare->trust, err) < 0 ||
	    prepare_upgrade(NULL, prepare, err) < 0)
		return jaco_err_pass(err);
	fanout_print("done");
	return 0;
}

int self_upgrade(struct cli *cli, struct jaco_err *err)
{
	struct prepare prepare = {.named_by = "jaco self-upgrade",
				  .may_downgrade = cli_opt(cli, "allow-downgrade") != NULL};
	const char *source = cli_arg(cli, 0);
	int rc;

	if (geteuid() != 0)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "only root can upgrade this machine. Run it with sudo");
	if (trust_read_local(&prepare.trust, err) < 0)
		return -(int)err->code;
	upgrade_warn_unverified(&prepare.trust, "this node",
				"To set one, copy it to " TRUST_KEY_PATH);
	if (!jaco_str_starts(source, "https://") && !jaco_str_starts(source, "http://"))
		return upgrade_this_machine(cli, source, &prepare, err);
	rc = upgrade_this_machine(cli, upgrade_download(cli, source, prepare.trust.has_key, err),
				  &prepare, err);
	(void)ssh_run(NULL, "rm -rf " DOWNLOADS, -1, NULL, NULL);
	return rc;
}
