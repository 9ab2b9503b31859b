/* SPDX-License-Identifier: Apache-2.0
 *
 * server.c - jaco server add, and jaco restore with servers: decides which server creates the
 * cluster and which ones join it.  prepare.c sets up each server. */
#include "cli/fleet/server.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "cli/backup/ages.h"
#include "cli/backup/storage.h"
#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/keys.h"
#include "cli/fleet/member.h"
#include "cli/fleet/prepare.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

static int server_parse_hosts(const char *const *hosts, size_t n, struct fanout_host *members,
			      struct jaco_err *err)
{
	for (size_t i = 0; i < n; i++) {
		if (!ssh_is_host(hosts[i]))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "\"%.64s\" is not [USER@]HOST[:PORT]", hosts[i]);
		for (size_t j = 0; j < i; j++)
			if (ssh_is_same(hosts[i], hosts[j]))
				return jaco_err_set(err, JACO_VALIDATION_FAILED,
						    "%s is named twice", hosts[i]);
		members[i] = (struct fanout_host){.host = hosts[i]};
	}
	return 0;
}

static const char *server_cluster_id(const struct fanout_host *member)
{
	return member->has_failed || !member->result || *member->result == '-' ? NULL
									       : member->result;
}

static bool server_is_listed(const struct fleet *fleet, const char *host)
{
	size_t at = fleet_find(fleet, host);

	return at < fleet->context.n_servers && ssh_is_same(fleet_host(fleet, at), host);
}

/* Append the context's other servers, which are queried too: the new servers join their cluster. */
static size_t server_append_known(const struct fleet *fleet, struct fanout_host *members, size_t n)
{
	size_t n_all = n;

	for (size_t i = 0; i < fleet->context.n_servers; i++) {
		size_t at = 0;

		while (at < n && !ssh_is_same(members[at].host, fleet_host(fleet, i)))
			at++;
		if (at == n)
			members[n_all++] = (struct fanout_host){.host = fleet_host(fleet, i)};
	}
	return n_all;
}

/* A host that is already a cluster member, or NULL. */
static const char *server_find_member(const struct fanout_host *members, size_t n_all)
{
	for (size_t i = 0; i < n_all; i++)
		if (server_cluster_id(&members[i]))
			return members[i].host;
	return NULL;
}

static int server_refuse_unreachable(const struct fleet *fleet, struct jaco_err *err)
{
	jaco_err_set(err, JACO_UNAVAILABLE,
		     "no server of cluster %s is responding, so none can be added",
		     fleet->context.name);
	jaco_err_detail(err, "hint", "to create another cluster, add --context local");
	return -JACO_UNAVAILABLE;
}

/* Nothing is installed until a server of the cluster has shown whether it has a trusted key.  One
 * that does not respond may be the only one with the key.  That is a warning and not an error,
 * because the new server may be its replacement. */
static int server_find_key(struct cli *cli, const struct fleet *fleet,
			   const struct fanout_host *members, size_t n_all, struct trust *out_trust,
			   struct jaco_err *err)
{
	struct fanout_host *asked = jaco_arena_alloc(&cli->arena, n_all * sizeof(*asked));
	const char *silent = NULL;
	bool has_answer = false;

	memcpy(asked, members, n_all * sizeof(*asked));
	if (trust_gather(cli, asked, n_all, out_trust, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n_all; i++) {
		if (!server_is_listed(fleet, asked[i].host))
			continue;
		if (asked[i].result)
			has_answer = true;
		else
			silent = asked[i].host;
	}
	if (silent && !has_answer)
		return server_refuse_unreachable(fleet, err);
	if (silent && !out_trust->has_key)
		fprintf(stderr,
			"Warning: packages are not verified: %s is not responding, and the other "
			"servers have no trusted key. To set one, run: jaco server trust KEY\n",
			silent);
	return 0;
}

static int server_check_one_cluster(const struct fanout_host *members, size_t n,
				    struct jaco_err *err)
{
	const struct fanout_host *first = NULL;

	for (size_t i = 0; i < n; i++) {
		if (!server_cluster_id(&members[i]))
			continue;
		if (first &&
		    strncmp(first->result, members[i].result, strcspn(first->result, " ")) != 0)
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s and %s already belong to different clusters",
					    first->host, members[i].host);
		first = &members[i];
	}
	return 0;
}

static int server_create_cluster(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, output = JACO_BUF_INIT;
	const char *name = cli_opt(cli, "name");

	out_say(cli, "%s creates the cluster", host);
	if (name && (!*name || *name == '-' ||
		     strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != strlen(name)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--name %.64s: use lowercase letters, digits and -", name);
	jaco_buf_printf(&script, "jaco cluster init %s%s -o name", name ? "--name " : "",
			name ? name : "");
	return ssh_run(host, jaco_buf_str(&script), -1, &output, err);
}

/* A fanout_fn; @ctx is a host in the cluster.  The token is passed on stdin, so that it does not
 * appear in a process list. */
static int server_join(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf token = JACO_BUF_SECRET(0), output = JACO_BUF_INIT;
	jaco_auto(jaco_fd) int fd = -1;
	struct member member = {.host = NULL};

	/* it may have just joined under another host name */
	if (member_query(host, &cli->arena, &member, err) < 0)
		return -(int)err->code;
	if (member.cluster)
		return 0;
	if (ssh_run(ctx, "jaco node issue-join-token -o name", -1, &token, err) < 0)
		return jaco_err_wrap(err, "%s did not issue a join token", (const char *)ctx);
	fd = program_make_input(&token, err);
	if (fd < 0 || ssh_run(host, "jaco node join -", fd, &output, err) < 0)
		return -(int)err->code;
	fanout_print("has joined");
	return 0;
}

static int server_join_all(struct cli *cli, const char *seed, struct fanout_host *members, size_t n,
			   struct jaco_err *err)
{
	int rc, n_failed = 0;

	/* one at a time: each join changes the set of voters */
	for (size_t i = 0; i < n; i++) {
		if (members[i].has_failed || server_cluster_id(&members[i]) ||
		    members[i].host == seed)
			continue;
		rc = fanout_run(cli, &members[i], 1, server_join, (void *)(uintptr_t)seed, err);
		if (rc < 0)
			return rc;
		n_failed += rc;
	}
	return n_failed;
}

/* Fails with the first path of the mesh that the status on @seed reports as broken. */
static int server_check_mesh(const char *seed, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	json_auto_t *status = NULL;
	json_t *row;
	size_t i;

	(void)ssh_run(seed, "jaco status -o json", -1, &output, NULL); /* they have joined anyway */
	status = json_loads(jaco_buf_str(&output), 0, NULL);
	json_array_foreach(json_object_get(status, "conditions"), i, row) {
		const char *code, *effect, *cause = "", *remedy = "";
		int is_fault;

		if (json_unpack(row, "{s:s, s:b, s:s, s?s, s?s}", "code", &code, "is_fault",
				&is_fault, "effect", &effect, "cause", &cause, "remedy",
				&remedy) == 0 &&
		    is_fault &&
		    (jaco_str_eq(code, "mesh_lost") || jaco_str_eq(code, "mesh_unavailable")))
			return jaco_err_set(err, JACO_UNAVAILABLE, "%s: %s; %s", effect, cause,
					    remedy);
	}
	return 0;
}

/* Wait up to a minute until all members are ready, can reach each other, and have their votes:
 * those are given in pairs, up to seven.  Members that are not ready only appear in the table: they
 * may be gone for good, and `jaco status` reports no network fault for them.
 * Errors: nodes cannot reach each other, or ready members get no vote. */
static int server_show_members(const char *seed, struct jaco_err *err)
{
	static const char script[] =
		"unready() { jaco get nodes -o json | grep '\"state\":' | grep -qvE "
		"'\"(ready|cordoned)\"'; }\n"
		"unlinked() { jaco mesh -o json | grep '\"verdict\":' | grep -qvE "
		"'\"(ok|lossy)\"'; }\n"
		"count() { jaco get nodes -o json | grep -c \"\\\"voter\\\": $1\"; }\n"
		"unelected() { yes=$(count true) no=$(count false); "
		"[ $yes -lt 7 ] && [ $no -gt $((yes % 2)) ]; }\n"
		"i=0\nwhile { unready || unlinked || unelected; } && [ $i -lt 120 ]; do "
		"i=$((i + 1)); sleep 0.5; done\n"
		"jaco get nodes\n"
		"if ! unelected && [ $no -gt 0 ]; then echo \"Not every server votes. This is "
		"normal: a cluster has 1, 3, 5 or 7 voters. All servers run replicas.\"; fi\n"
		"unready || ! unelected || { echo \"only $yes of $((yes + no)) servers vote. For "
		"the cause, run: jaco cluster status\" >&2; exit 1; }";
	int rc = ssh_run(seed, script, -1, NULL, err);

	if (server_check_mesh(seed, err) >= 0 && rc >= 0)
		return 0;
	err->code = JACO_UNAVAILABLE;
	return jaco_err_wrap(err, "the servers have joined, with these problems");
}

/* Reuse an existing context for the cluster, if there is one. */
static int server_choose_context(struct cli *cli, struct fleet *fleet, const char *seed,
				 struct jaco_err *err)
{
	const struct contexts *contexts = &fleet->contexts;
	struct member member = {.host = NULL};

	if (fleet->context.name)
		return 0;
	for (size_t i = 0; i < contexts->n; i++) {
		fleet->context = contexts->items[i];
		if (context_is_ssh(&fleet->context) && server_is_listed(fleet, seed))
			return 0;
	}
	if (member_query(seed, &cli->arena, &member, err) < 0)
		return -(int)err->code;
	fleet->context = (struct context){.name = member.name ? member.name : ""};
	fleet->is_new = true;
	return 0;
}

/* Find another entry for the same machine, or NULL.  A machine may be given by address, by name or
 * with another user, so compare node names. */
static const char *server_find_duplicate(const struct fanout_host *members, size_t n, size_t n_all,
					 size_t at)
{
	const char *node = strchr(members[at].result, ' ');

	for (size_t i = 0; i < n_all; i++)
		if ((i < at || i >= n) && !members[i].has_failed && members[i].result &&
		    (i < n || server_cluster_id(&members[i])) &&
		    jaco_str_eq(strchr(members[i].result, ' '), node))
			return members[i].host;
	return NULL;
}

/* Add the @n named hosts to the context.  Moves distinct servers first and returns their number. */
static size_t server_add_to_context(struct cli *cli, struct fleet *fleet,
				    struct fanout_host *members, size_t n, size_t n_all)
{
	size_t n_own = 0;

	for (size_t i = 0; i < n; i++) {
		const char *same =
			members[i].has_failed ? NULL : server_find_duplicate(members, n, n_all, i);

		if (same) {
			out_say(cli, "%s is the same server as %s", members[i].host, same);
			continue;
		}
		members[n_own++] = members[i];
		if (members[i].has_failed)
			continue;
		fleet_publish(cli, members[i].host);
		if (!server_is_listed(fleet, members[i].host))
			fleet_add(cli, fleet, members[i].host, NULL);
	}
	return n_own;
}

static const char *server_address_family(const struct fanout_host *member)
{
	return member->has_failed || !member->result ? "-" : strrchr(member->result, ' ') + 1;
}

/* Make all servers use one address family: that of the existing cluster, or for a new one IPv6 if
 * any server has only IPv6.  Returns how many failed. */
static int server_unify_family(struct cli *cli, struct fanout_host *members, size_t n, size_t n_all,
			       struct jaco_err *err)
{
	const char *family = NULL;
	int rc, n_failed = 0;

	for (size_t i = 0; i < n_all && !family; i++)
		if (server_cluster_id(&members[i]))
			family = server_address_family(&members[i]);
	for (size_t i = 0; i < n && !family; i++)
		if (jaco_str_eq(server_address_family(&members[i]), "ipv6"))
			family = "ipv6";
	for (size_t i = 0; i < n && family && *family != '-'; i++) {
		const char *own = server_address_family(&members[i]);

		if (server_cluster_id(&members[i]) || *own == '-' || jaco_str_eq(own, family))
			continue;
		rc = fanout_run(cli, &members[i], 1, prepare_switch_family,
				(void *)(uintptr_t)family, err);
		if (rc < 0)
			return rc;
		n_failed += rc;
	}
	return n_failed;
}

/* This precedes the join, after which a repeated command cannot tell which servers are new. */
static void server_copy_keys(struct cli *cli, const struct fanout_host *members, size_t n_all,
			     size_t n)
{
	struct fanout_host *old = jaco_arena_alloc_n(&cli->arena, n_all, sizeof(*old));
	size_t n_old = 0;
	const char *keys = NULL;

	for (size_t i = 0; i < n_all; i++)
		if (server_cluster_id(&members[i]))
			old[n_old++] = (struct fanout_host){.host = members[i].host};
	for (size_t i = 0; n_old && i < n; i++) {
		if (members[i].has_failed || server_cluster_id(&members[i]))
			continue;
		keys = keys ? keys : keys_find_common(cli, old, n_old);
		keys_copy(cli, keys, members[i].host);
	}
}

/* @members: the @n hosts on the command line, then the context's other servers. */
static int server_form_cluster(struct cli *cli, struct fleet *fleet, struct fanout_host *members,
			       size_t n, size_t n_all, const struct server_origin *origin,
			       size_t *out_n_own, struct jaco_err *err)
{
	const char *seed = server_find_member(members, n_all);
	bool is_silent = false;
	int rc, n_unfit;

	/* no second cluster just because the existing servers are not responding */
	for (size_t i = n; !seed && i < n_all; i++)
		is_silent |= members[i].has_failed;
	if (!seed && (is_silent || !origin->create))
		return server_refuse_unreachable(fleet, err);
	if (server_check_one_cluster(members, n_all, err) < 0)
		return -(int)err->code;
	if (seed && origin->check && origin->check(seed, origin->ctx, err) < 0)
		return jaco_err_wrap(err, "%s", seed);
	n_unfit = server_unify_family(cli, members, n, n_all, err);
	if (n_unfit < 0)
		return n_unfit;
	if (origin->make_room && (n_unfit || origin->make_room(seed, origin->ctx, err) < 0))
		return n_unfit ? n_unfit : jaco_err_pass(err);
	for (size_t i = 0; i < n && !seed; i++) {
		if (members[i].has_failed)
			continue;
		seed = members[i].host;
		if (origin->create(cli, seed, origin->ctx, err) < 0)
			return jaco_err_wrap(err, "%s", seed);
	}
	server_copy_keys(cli, members, n_all, n);
	rc = server_join_all(cli, seed, members, n, err);
	if (rc < 0 || server_choose_context(cli, fleet, seed, err) < 0)
		return -(int)err->code;
	*out_n_own = server_add_to_context(cli, fleet, members, n, n_all);
	if (fleet_store(cli, fleet, err) < 0 || server_show_members(seed, err) < 0)
		return -(int)err->code;
	return rc + n_unfit;
}

static int server_check_name(struct cli *cli, struct fleet *fleet, struct jaco_err *err)
{
	const char *name = cli_opt(cli, "name");

	if (!name || !fleet->context.name || strcmp(name, fleet->context.name) == 0)
		return 0;
	if (fleet->is_unsaved && !contexts_find(&fleet->contexts, fleet->context.name)) {
		*fleet = (struct fleet){.contexts =
						fleet->contexts}; /* not this machine's cluster */
		return 0;
	}
	jaco_err_set(err, JACO_VALIDATION_FAILED,
		     "--name %.64s: the current cluster already has the name %s", name,
		     fleet->context.name);
	jaco_err_detail(err, "hint", "to create another cluster, add --context local");
	return -JACO_VALIDATION_FAILED;
}

static void server_print_ready(struct cli *cli, const struct fleet *fleet, size_t n)
{
	const char *name = fleet->context.name;
	const char *ready =
		jaco_arena_printf(&cli->arena, "%zu server%s ready", n, n == 1 ? " is" : "s are");

	if (fleet->context.n_servers > n)
		ready = jaco_arena_printf(&cli->arena, "%s; the cluster now has %zu", ready,
					  fleet->context.n_servers);
	if (fleet->is_unsaved)
		out_say(cli, "\n%s", ready);
	else if (jaco_str_eq(fleet->contexts.current, name))
		out_say(cli, "\n%s. On this machine, jaco commands now use cluster %s", ready,
			name);
	else
		out_say(cli, "\n%s. To use them from this machine, run: jaco context use %s", ready,
			name);
	out_say(cli, "Firewalls must allow TCP 80, TCP 443 and published ports from everyone, and "
		     "TCP 7001 and UDP 51820 from the other servers. TCP 7000 is only for command "
		     "lines that use a token.");
}

int server_gather(struct cli *cli, struct fleet *fleet, const char *const *hosts, size_t n,
		  const struct server_origin *origin, struct jaco_err *err)
{
	struct fanout_host members[CLI_ARGS_MAX + CONTEXT_SERVERS_MAX] = {{.host = NULL}};
	struct prepare prepare = {.named_by = "--package",
				  .configure = origin->configure,
				  .is_public = origin->is_public || cli_opt(cli, "public"),
				  .may_open = cli_opt(cli, "open-firewall") != NULL};
	bool may_have_proxy = origin->create == server_create_cluster;
	size_t n_all, n_own = n;
	int n_failed, rc = 0;

	fleet->may_select = true;
	if (server_parse_hosts(hosts, n, members, err) < 0 ||
	    prepare_find_packages(cli, cli_opt(cli, "package"), &prepare, err) < 0)
		return -(int)err->code;
	n_all = server_append_known(fleet, members, n);
	fleet_open(members, n_all);
	if (server_find_key(cli, fleet, members, n_all, &prepare.trust, err) < 0)
		return -(int)err->code;
	n_failed = fanout_run(cli, members, n, prepare_host, &prepare, err);
	if (n_failed < 0 || fanout_run(cli, members + n, n_all - n, member_inspect, NULL, err) < 0)
		return -(int)err->code;
	if ((size_t)n_failed < n)
		rc = server_form_cluster(cli, fleet, members, n, n_all, origin, &n_own, err);
	if (rc < 0)
		return rc;
	n_failed += rc;
	if (!n_failed)
		n_failed = fanout_run(cli, members, n_own, prepare_check_serving, &may_have_proxy,
				      err);
	if (!n_failed && prepare.may_open) /* only a member knows whether it needs port 53 */
		n_failed = fanout_run(cli, members, n, prepare_open_firewall, NULL, err);
	if (n_failed < 0)
		return n_failed;
	if (n_failed)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "%d of %zu servers failed: fix the errors above and run the "
				    "same command again",
				    n_failed, n_own);
	server_print_ready(cli, fleet, n_own ? n_own : fleet->context.n_servers);
	return 0;
}

/* Prints nothing without deployments.  deployd looks for more data to protect every 3 seconds.  The
 * first copy of a standby may take hours, so this waits only for its node. */
static const char protection_script[] =
	"[ -n \"$(jaco get deployments -o name)\" ] || exit 0\n"
	"[ $(jaco get nodes -o name | wc -l) != 3 ] || sleep 4\n"
	"i=0; while status=$(jaco status -o json) && [ $i -lt 20 ] && "
	"printf %s \"$status\" | grep -q '\"state\": \"missing\"'; do i=$((i + 1)); sleep 1; done\n"
	"printf %s \"$status\"";

static void server_print_standby(struct cli *cli, json_t *row)
{
	const char *deployment, *service, *state, *primary, *node;

	if (json_unpack(row, "{s:s, s:s, s:s, s:s, s:s}", "deployment", &deployment, "service",
			&service, "state", &state, "primary", &primary, "node", &node) == 0)
		out_say(cli, "%s/%s on %s has a standby on %s (%s)", deployment, service, primary,
			node, state);
}

static void server_print_gap(struct cli *cli, json_t *row)
{
	static const char *const codes[] = {"standby_missing", "standby_unfit", "standby_fragile",
					    "data_unprotected", "no_storage"};
	const char *code, *effect, *cause = NULL, *remedy = NULL;

	if (json_unpack(row, "{s:s, s:s, s?s, s?s}", "code", &code, "effect", &effect, "cause",
			&cause, "remedy", &remedy) == 0 &&
	    jaco_str_is_in(code, codes, JACO_ARRAY_SIZE(codes)))
		out_say(cli, "%s%s%s%s%s", effect, cause ? ": " : "", cause ? cause : "",
			remedy ? "; " : "", remedy ? remedy : "");
}

/* Say which data survives the loss of its server now, and which does not. */
static void server_print_protection(struct cli *cli, const char *host)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	json_auto_t *status = NULL;
	json_t *row;
	size_t i;

	if (cli->is_quiet || ssh_run(host, protection_script, -1, &output, NULL) < 0)
		return;
	status = json_loads(jaco_buf_str(&output), 0, NULL);
	if (!status)
		return;
	out_say(cli, "\n%s",
		json_array_size(json_object_get(status, "standbys"))
			? "Protection against the loss of a server:"
			: "No service has a standby. With three servers, protect: true in "
			  "jaco.yaml gives one to all data.");
	json_array_foreach(json_object_get(status, "standbys"), i, row)
		server_print_standby(cli, row);
	json_array_foreach(json_object_get(status, "conditions"), i, row)
		server_print_gap(cli, row);
}

int server_add(struct cli *cli, struct jaco_err *err)
{
	struct fleet fleet;

	if (fleet_load(cli, true, &fleet, err) < 0 || server_check_name(cli, &fleet, err) < 0)
		return -(int)err->code;
	if (fleet.is_unsaved)
		out_say(cli, "adding to cluster %s; to create another one, add --context local",
			fleet.context.name);
	if (server_gather(cli, &fleet, cli->args, cli->n_args,
			  &(struct server_origin){.create = server_create_cluster}, err) < 0)
		return jaco_err_pass(err);
	server_print_protection(cli, cli_arg(cli, 0));
	return 0;
}

/* If it has only just died, the others need unreachable_after to notice, by default 10 s. */
static const char remove_lost_script[] =
	"n=%s; i=0; until jaco get node $n -o json | grep -q '\"state\": \"unreachable'; do "
	"[ $i != 0 ] || "
	"echo \"waiting up to 30 s until the other members count $n as unreachable\"; "
	"[ $i -lt 30 ] || "
	"{ echo \"$n answers the other members: jaco node remove $n\" >&2; exit 1; }; "
	"i=$((i + 1)); sleep 1; done; "
	"exec jaco node remove $n --force %s";

int server_remove_lost(const char *via, const char *node, bool is_quiet, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT;

	jaco_buf_printf(&script, remove_lost_script, node, is_quiet ? "--quiet" : "");
	return ssh_run(via, script.data, -1, NULL, err);
}

/* --- bringing a lost cluster back --- */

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

static int rebuild_restore_data(const char *host, const char *context, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT;

	jaco_buf_add_str(&script, "export " AGES_CONTEXT "=");
	ssh_add_quoted(&script, context);
	jaco_buf_printf(&script, "\n%s", data_script);
	return ssh_run(host, jaco_buf_str(&script), -1, NULL, err);
}

int server_rebuild(struct cli *cli, const char *recovery, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	const struct server_origin origin = {
		.create = rebuild_restore_state, .check = rebuild_check_cluster, .ctx = &text};
	struct fleet fleet = {.context.name = NULL}; /* not the context of the lost servers */
	const char *repository;

	if (storage_read_recovery(cli, recovery, &text, &repository, err) < 0 ||
	    contexts_load(cli, &fleet.contexts, err) < 0 ||
	    server_gather(cli, &fleet, cli->args, cli->n_args, &origin, err) < 0)
		return -(int)err->code;
	out_say(cli, "\nrestoring images and data");
	if (rebuild_restore_data(cli_arg(cli, 0), fleet.context.name, err) < 0) {
		err->code = JACO_UNAVAILABLE;
		return jaco_err_wrap(err, "not all data is back. To continue, run this again");
	}
	out_say(cli,
		"the cluster is back. Point your domains to the new servers, then run: jaco "
		"--context %s status",
		fleet.context.name);
	return 0;
}
