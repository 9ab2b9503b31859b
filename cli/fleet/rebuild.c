/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/fleet/rebuild.h"

#include "cli/backup/storage.h"
#include "cli/command/program.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/member.h"
#include "cli/fleet/server.h"
#include "cli/terminal/out.h"
#include "libjaco/io/sock.h"

/* Put the recovery file, which is the standard input, where only root can read it. */
#define TAKE_RECOVERY                                                                              \
	"dir=$(mktemp -d -p /run) || exit; trap 'rm -rf \"$dir\"' EXIT; cat >\"$dir/recovery\"\n"

static const char restore_script[] = TAKE_RECOVERY
	"systemctl stop jaco.target 'jaco-*.service'\n"
	"jaco restore --recovery \"$dir/recovery\" --name %s >/dev/null; status=$?\n"
	"systemctl start jaco.target; [ $status = 0 ] || exit $status\n"
	"i=0; until jaco get nodes -o name 2>/dev/null | grep -qxF %s; do\n"
	"i=$((i + 1)); [ $i -lt 120 ] || { jaco get nodes; exit; }; sleep 0.5; done\n";

static const char check_script[] = TAKE_RECOVERY
	"address() { grep ^RESTIC_REPOSITORY= \"$1\" | tr -d \"'\\\"\"; }\n"
	"jaco backup key \"$dir/own\" >/dev/null 2>&1 &&\n"
	"[ \"$(address \"$dir/own\")\" = \"$(address \"$dir/recovery\")\" ] && exit\n"
	"echo 'it belongs to a cluster with other backups. Name new servers' >&2\n"
	"exit 1\n";

/* The first server has started all replicas alone.  Data is placed before they are spread. */
static const char data_script[] = "jaco backup restore --missing --yes --wait; status=$?\n"
				  "jaco rebalance >/dev/null; exit $status\n";

static int rebuild_run_script(const char *host, const char *script, const struct jaco_buf *recovery,
			      struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = program_make_input(recovery, err);

	return fd < 0 ? fd : ssh_run(host, script, fd, NULL, err);
}

static int rebuild_restore_state(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	struct member member = {.host = NULL};

	out_say(cli, "%s restores the state of the cluster", host);
	if (member_query(host, &cli->arena, &member, err) < 0)
		return -(int)err->code;
	return rebuild_run_script(
		host, jaco_arena_printf(&cli->arena, restore_script, member.host, member.host), ctx,
		err);
}

static int rebuild_check_cluster(const char *host, void *ctx, struct jaco_err *err)
{
	if (rebuild_run_script(host, check_script, ctx, err) >= 0)
		return 0;
	if (err->code == JACO_INTERNAL)
		err->code = JACO_CONFLICT;
	return -(int)err->code;
}

int rebuild_run(struct cli *cli, const char *recovery, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	const struct server_origin origin = {rebuild_restore_state, rebuild_check_cluster, &text};
	struct fleet fleet = {.context.name = NULL}; /* not the context of the lost servers */
	const char *repository;

	if (storage_read_recovery(cli, recovery, &text, &repository, err) < 0 ||
	    contexts_load(cli, &fleet.contexts, err) < 0 ||
	    server_gather(cli, &fleet, &origin, err) < 0)
		return -(int)err->code;
	out_say(cli, "\nrestoring images and data");
	if (ssh_run(cli_arg(cli, 0), data_script, -1, NULL, err) < 0) {
		err->code = JACO_UNAVAILABLE;
		return jaco_err_wrap(err, "not all data is back. To continue, run this again");
	}
	out_say(cli,
		"the cluster is back. Point your domains to the new servers, then run: jaco "
		"--context %s status",
		fleet.context.name);
	return 0;
}
