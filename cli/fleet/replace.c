/* SPDX-License-Identifier: Apache-2.0
 *
 * replace.c - jaco server replace: puts a new server in the place of a dead one.
 *
 * The cluster forgets the labels and settings of a node when it removes it.  So the new server gets
 * them first, and keeps the labels in a file until the end.  That file marks an unfinished run. */
#include <string.h>

#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/install.h"
#include "cli/fleet/server.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/settings.h"
#include "libjaco/status/conditions/conditions_replacement.h"

#define CONFIG "/etc/jaco/jacod.yaml"

struct replace {
	struct cli *cli;
	const char *host;              /* the new server */
	const char *mark;              /* the path of that file */
	const struct member_node *old; /* NULL: an earlier run has removed it */
	const struct member *cluster;
};

/* A key that the file already sets stays as it is. */
static const char configure_script[] =
	" | while read -r line; do grep -q \"^${line%%:*}:\" " CONFIG " || "
	"{ [ -z \"$(tail -c 1 " CONFIG ")\" ] || echo; printf '%s\\n' \"$line\"; } >>" CONFIG
	"; done\n"
	"sync -f /etc/jaco /var/lib/jaco\n"
	"systemctl try-restart 'jaco-*.service'";

static const char connect_script[] =
	"! command -v bash >/dev/null || timeout 10 bash -c ': <\"/dev/tcp/$0/$1\"' \"$(echo '%s' "
	"| tr -d '[]')\" '%s' 2>/dev/null";

static void replace_add_variables(struct jaco_buf *text, const struct member_node *old,
				  const char *was)
{
	jaco_buf_printf(text, "pending=" JACO_REPLACEMENT_LABEL "%s was=", old->name);
	ssh_add_quoted(text, was);
	jaco_buf_add_str(text, "\nset --");
	for (size_t i = 0; i < old->n_labels; i++) {
		jaco_buf_add_char(text, ' ');
		ssh_add_quoted(text, old->labels[i]);
	}
}

/* Decide what the new server takes over from @replace->old, whose server was @old_host. */
static void replace_inherit(const struct replace *replace, const char *old_host,
			    struct server_origin *origin)
{
	jaco_auto(jaco_buf) struct jaco_buf variables = JACO_BUF_INIT, script = JACO_BUF_INIT;
	const struct member_node *old = replace->old;
	struct cli *cli = replace->cli;
	const char *before = ssh_name(ssh_resolve(old_host, &cli->arena), &cli->arena);
	bool is_same =
		jaco_str_eq(before, ssh_name(ssh_resolve(replace->host, &cli->arena), &cli->arena));
	struct jaco_settings_parts settings =
		jaco_settings_split(old->settings, is_same, &cli->arena);

	if (*settings.portable)
		out_say(cli, "The new server gets these settings of %s:\n%s", old->name,
			settings.portable);
	if (*settings.bound)
		out_say(cli,
			"These settings are not copied, because they are secret or specific to "
			"the old machine:\n%s",
			settings.bound);
	replace_add_variables(
		&variables, old,
		is_same ? "" : jaco_arena_printf(&cli->arena, "%s %s", before, old->address));
	jaco_buf_add_str(&script, "set -e; mkdir -p /var/lib/jaco; printf '%s\\n' ");
	ssh_add_quoted(&script, variables.data);
	jaco_buf_printf(&script, " >'%s'\nprintf %%s ", replace->mark);
	ssh_add_quoted(&script, settings.portable);
	jaco_buf_add_str(&script, configure_script);
	origin->configure = jaco_arena_strdup(&cli->arena, script.data);
	origin->is_public =
		strstr(old->settings, "cluster_addr:") && jaco_str_eq(before, old->address);
}

/* Fail if the new server reaches the cluster port of no member. */
static int replace_check_port(const struct replace *replace, struct jaco_err *err)
{
	struct jaco_arena *arena = &replace->cli->arena;
	const char *closed = NULL;

	for (size_t i = 0; i < replace->cluster->n_nodes; i++) {
		const struct member_node *node = &replace->cluster->nodes[i];

		if (node->is_lost || !node->peer)
			continue;
		if (ssh_run(replace->host,
			    jaco_arena_printf(arena, connect_script, node->address,
					      strrchr(node->peer, ':') + 1),
			    -1, NULL, NULL) >= 0)
			return 0;
		closed = node->peer;
	}
	return closed ? jaco_err_set(err, JACO_UNAVAILABLE,
				     "%s cannot reach the cluster at %s. Open that TCP port for it "
				     "in the firewalls",
				     replace->host, closed)
		      : 0;
}

/* What a join would refuse.  prepare.c has checked the system, its clock and its addresses. */
static int replace_check_new(const struct replace *replace, struct jaco_err *err)
{
	struct member new = {.host = NULL};
	const struct member_node *same;
	bool is_oldest;

	if (member_query(replace->host, &replace->cli->arena, &new, err) < 0)
		return jaco_err_pass(err);
	same = member_find_node(replace->cluster, new.host);
	if (same && !jaco_str_eq(same->name, replace->old->name))
		return jaco_err_set(
			err, JACO_CONFLICT,
			"%s has the name of the member %s. Set node_name in its " CONFIG,
			replace->host, same->name);
	is_oldest = new.version != NULL;
	for (size_t i = 0; is_oldest && i < replace->cluster->n_nodes; i++) {
		const char *version = replace->cluster->nodes[i].version;

		is_oldest = version && strverscmp(new.version, version) < 0;
	}
	if (is_oldest)
		return jaco_err_set(
			err, JACO_CONFLICT,
			"%s runs an older JACO than all members. Name their version with --package",
			replace->host);
	return replace_check_port(replace, err);
}

/* The new server is ready to join through @via.  A label shows the replacement in jaco status. */
static int replace_remove_old(const char *via, void *ctx, struct jaco_err *err)
{
	const struct replace *replace = ctx;
	struct cli *cli = replace->cli;

	if (!replace->old)
		return 0;
	if (replace_check_new(replace, err) < 0 ||
	    ssh_run(via,
		    jaco_arena_printf(&cli->arena,
				      "jaco node label -q -- %s '" JACO_REPLACEMENT_LABEL
				      "%s=%s %s'",
				      replace->cluster->host, replace->old->name, cli_arg(cli, 0),
				      replace->host),
		    -1, NULL, err) < 0)
		return jaco_err_wrap(err, "%s was not removed", replace->old->name);
	out_say(cli, "removing %s from the cluster", replace->old->name);
	return server_remove_lost(via, replace->old->name, true, err);
}

static int replace_refuse(const char *name, const char *why, struct jaco_err *err)
{
	jaco_err_set(err, JACO_CONFLICT, "nothing was changed: %s %s", name, why);
	jaco_err_detail(
		err, "hint",
		"to retire a server that works, run jaco server add, then jaco server remove");
	return -JACO_CONFLICT;
}

/* Sets @replace->old.  Returns the index of its server, or n_servers. */
static int replace_find_old(struct replace *replace, const struct fleet *fleet,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf mark = JACO_BUF_INIT;
	struct cli *cli = replace->cli;
	size_t at = fleet_find(fleet, cli_arg(cli, 0));
	const struct member_node *old =
		at < fleet->context.n_servers ? fleet->nodes[at]
					      : member_find_node(&fleet->cluster, cli_arg(cli, 0));
	struct jaco_err ignored = JACO_ERR_INIT;
	struct member new = {.host = NULL};

	if (!fleet->cluster.has_quorum)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "no server that responds has a majority. If most are gone for "
				    "good, first run on another one: jaco cluster recover");
	fleet_open(&(struct fanout_host){.host = replace->host}, 1);
	if (ssh_run(replace->host,
		    jaco_arena_printf(&cli->arena, "cat '%s' 2>/dev/null; true", replace->mark), -1,
		    &mark, err) < 0)
		return jaco_err_wrap(err, "%s", replace->host);
	(void)member_query(replace->host, &cli->arena, &new, &ignored);
	if (mark.n && (new.cluster ? jaco_str_eq(new.cluster, fleet->cluster.cluster) : !old))
		return (int)fleet->context.n_servers;
	if (!old)
		return fleet_refuse_name(cli_arg(cli, 0), err);
	if (!old->is_lost)
		return replace_refuse(old->name, "still runs, or has died only seconds ago", err);
	if (new.cluster)
		return replace_refuse(replace->host, "is already a member of a cluster", err);
	replace->old = old;
	replace->cluster = &fleet->cluster;
	return (int)at;
}

static int replace_finish(const struct replace *replace, struct jaco_err *err)
{
	struct cli *cli = replace->cli;
	struct member member = {.host = NULL};

	if (member_query(replace->host, &cli->arena, &member, err) < 0 ||
	    ssh_run(replace->host,
		    jaco_arena_printf(&cli->arena, "set -- '%s' %s\n%s", replace->mark, member.host,
				      install_replace_sh),
		    -1, NULL, err) < 0)
		return jaco_err_wrap(err, "%s has joined. To continue, run this again",
				     replace->host);
	return 0;
}

int server_replace(struct cli *cli, struct jaco_err *err)
{
	struct replace replace = {.cli = cli, .host = cli_arg(cli, 1)};
	struct server_origin origin = {.make_room = replace_remove_old, .ctx = &replace};
	struct fleet fleet;
	int at, yes;

	if (!ssh_is_host(cli_arg(cli, 0)))
		return fleet_refuse_name(cli_arg(cli, 0), err);
	replace.mark = jaco_arena_printf(&cli->arena, "/var/lib/jaco/replaces-%s", cli_arg(cli, 0));
	if (fleet_require(cli, &fleet, err) < 0 ||
	    (at = replace_find_old(&replace, &fleet, err)) < 0)
		return jaco_err_pass(err);
	if (replace.old) {
		bool is_listed = (size_t)at < fleet.context.n_servers;

		replace_inherit(&replace,
				is_listed ? fleet_host(&fleet, (size_t)at) : replace.old->address,
				&origin);
		yes = cli_confirm(cli,
				  jaco_arena_printf(&cli->arena,
						    "is %s gone for good? Data without a standby "
						    "must then be restored from a backup.",
						    replace.old->name),
				  "yes", err);
		if (yes <= 0)
			return yes < 0 ? yes : 1;
		if (is_listed)
			fleet_drop(&fleet, (size_t)at);
	}
	if (server_gather(cli, &fleet, &replace.host, 1, &origin, err) < 0)
		return jaco_err_pass(err);
	return replace_finish(&replace, err);
}
