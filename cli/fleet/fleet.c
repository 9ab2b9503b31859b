/* SPDX-License-Identifier: Apache-2.0
 *
 * fleet.c - finds the servers of the current cluster, and saves them in its context. */
#include "cli/fleet/fleet.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/connect/ssh.h"
#include "cli/connect/target.h"
#include "libjaco/base/str.h"

#define ASK_MS      5000 /* for a server whose node is unknown */
#define ASK_LOST_MS 1500 /* the same, if it may be one that the cluster has lost */

/* --- the list --- */

const char *fleet_host(const struct fleet *fleet, size_t i)
{
	return fleet->context.servers[i] + strlen(SSH_SCHEME);
}

bool fleet_is_lost(const struct fleet *fleet, size_t i)
{
	return fleet->nodes[i] && fleet->nodes[i]->is_lost;
}

size_t fleet_find(const struct fleet *fleet, const char *name)
{
	size_t n = fleet->context.n_servers, found = n;

	for (size_t i = 0; i < n; i++) {
		if (ssh_is_same(fleet_host(fleet, i), name))
			return i;
		if ((fleet->nodes[i] && jaco_str_eq(fleet->nodes[i]->name, name)) ||
		    (found == n && ssh_is_same(ssh_strip_user(fleet_host(fleet, i)), name)))
			found = i;
	}
	return found;
}

int fleet_refuse_name(const char *name, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "there is no server %.64s. To list the servers, run: jaco server list",
			    name);
}

void fleet_add(struct cli *cli, struct fleet *fleet, const char *host,
	       const struct member_node *node)
{
	struct context *context = &fleet->context;

	if (context->n_servers == CONTEXT_SERVERS_MAX)
		return;
	fleet->nodes[context->n_servers] = node;
	context->servers[context->n_servers++] =
		jaco_arena_printf(&cli->arena, SSH_SCHEME "%s", host);
}

void fleet_drop(struct fleet *fleet, size_t i)
{
	for (fleet->context.n_servers--; i < fleet->context.n_servers; i++) {
		fleet->context.servers[i] = fleet->context.servers[i + 1];
		fleet->nodes[i] = fleet->nodes[i + 1];
	}
}

/* --- what the cluster says --- */

void fleet_publish(struct cli *cli, const char *host)
{
	const char *address = ssh_resolve(host, &cli->arena),
		   *name = ssh_name(address, &cli->arena);

	if (jaco_str_eq(name, "localhost") || jaco_str_eq(name, "::1") ||
	    jaco_str_starts(name, "127."))
		return; /* a tunnel of this machine */
	(void)ssh_run(host,
		      jaco_arena_printf(&cli->arena,
					"jaco --context local rpc node.address '{\"ssh\": \"%s\"}' "
					">/dev/null",
					address),
		      -1, NULL, NULL);
}

/* The index of the last server of @node, or n_servers. */
static size_t fleet_find_node(const struct fleet *fleet, const struct member_node *node)
{
	for (size_t i = fleet->context.n_servers; i-- > 0;)
		if (fleet->nodes[i] == node)
			return i;
	return fleet->context.n_servers;
}

/* False: JACO does not respond on @host, or it is in no cluster. */
static bool fleet_ask(struct cli *cli, const struct fleet *fleet, const char *host,
		      struct member *out_member)
{
	int64_t limit_ms = ASK_MS;

	for (size_t i = 0; i < fleet->cluster.n_nodes; i++)
		if (fleet->cluster.nodes[i].is_lost)
			limit_ms = ASK_LOST_MS;
	return member_ask_first(&host, 1, limit_ms, &cli->arena, out_member);
}

/* Find the node of server @i by its address, or else ask the server.  @out_user: the user of this
 * machine, if the cluster has another one for that node. */
static int fleet_identify(struct cli *cli, struct fleet *fleet, size_t i, const char **out_user,
			  struct jaco_err *err)
{
	const char *host = fleet_host(fleet, i), *address = ssh_resolve(host, &cli->arena);
	const struct member_node *node = member_match_node(&fleet->cluster, address);
	struct member member;

	if (!node && fleet_ask(cli, fleet, host, &member)) {
		if (!jaco_str_eq(member.cluster, fleet->cluster.cluster)) {
			jaco_err_set(err, JACO_CONFLICT,
				     "%s and node %s belong to different clusters", host,
				     fleet->cluster.host);
			jaco_err_detail(
				err, "hint",
				"name a server of the right one: jaco context add %s --force "
				"--server ssh://HOST",
				fleet->context.name);
			return -JACO_CONFLICT;
		}
		node = member_find_node(&fleet->cluster, member.host);
	}
	fleet->nodes[i] = node;
	if (node && !node->ssh && !node->is_lost && fleet->cluster.has_quorum)
		fleet_publish(cli, host);
	if (node && node->ssh && strncmp(node->ssh, address, strcspn(address, "@") + 1) != 0)
		*out_user = jaco_arena_strndup(&cli->arena, address,
					       (size_t)(ssh_strip_user(address) - address));
	return 0;
}

/* The address of @node for this machine, or NULL.  Only a machine without a list guesses one: a
 * node that joined by hand may be behind NAT.  With @needs_proof, the node must answer there. */
static const char *fleet_find_address(struct cli *cli, const struct fleet *fleet,
				      const struct member_node *node, const char *user,
				      bool needs_proof)
{
	const char *host = node->ssh;
	struct member member;

	if (!host && fleet->is_unsaved)
		host = jaco_arena_printf(&cli->arena, "root@%s", node->address);
	if (host && user)
		host = jaco_arena_printf(&cli->arena, "%s%s", user, ssh_strip_user(host));
	if (!host || !ssh_is_host(host))
		return NULL;
	fleet_open(&(struct fanout_host){.host = host}, !node->is_lost);
	if (node->is_lost || !fleet_ask(cli, fleet, host, &member))
		return needs_proof ? NULL : host;
	/* from here, a private address may lead to another machine */
	return jaco_str_eq(member.cluster, fleet->cluster.cluster) &&
			       jaco_str_eq(member.host, node->name)
		       ? host
		       : NULL;
}

/* Make the list that of the members.  A stranger, which is a server without a node, may be that of
 * a member without an address, or one that a minority does not know yet; otherwise it has left.  If
 * half are strangers, the server that answered may have joined another cluster. */
static int fleet_correct(struct cli *cli, struct fleet *fleet, struct jaco_err *err)
{
	const struct member_node *unlisted = NULL;
	size_t n_unlisted = 0, n_strangers = 0;
	const char *user = NULL, *host;
	bool is_trusted;

	for (size_t i = 0; i < fleet->context.n_servers; i++) {
		if (fleet_identify(cli, fleet, i, &user, err) < 0)
			return jaco_err_pass(err);
		n_strangers += !fleet->nodes[i];
	}
	is_trusted = !n_strangers || 2 * n_strangers < fleet->context.n_servers;
	for (size_t i = 0; i < fleet->cluster.n_nodes; i++) {
		const struct member_node *node = &fleet->cluster.nodes[i];

		if (fleet_find_node(fleet, node) < fleet->context.n_servers)
			continue;
		host = is_trusted ? fleet_find_address(cli, fleet, node, user, n_strangers) : NULL;
		if (host)
			fleet_add(cli, fleet, host, node);
		unlisted = host ? unlisted : node;
		n_unlisted += !host;
	}
	if (n_unlisted == 1 && n_strangers == 1 && unlisted->is_lost && !unlisted->ssh)
		fleet->nodes[fleet_find_node(fleet, NULL)] = unlisted;
	for (size_t i = fleet->context.n_servers; i-- > 0;)
		if (fleet->nodes[i] ? fleet_find_node(fleet, fleet->nodes[i]) != i
				    : !n_unlisted && fleet->cluster.has_quorum)
			fleet_drop(fleet, i);
	return 0;
}

static bool fleet_ask_servers(struct cli *cli, struct fleet *fleet)
{
	const char *hosts[CONTEXT_SERVERS_MAX] = {NULL};
	size_t n = fleet->context.n_servers;

	for (size_t i = 0; i < n; i++)
		hosts[i] = fleet_host(fleet, i);
	if (member_ask_first(hosts, n, 0, &cli->arena, &fleet->cluster))
		return true;
	for (size_t i = 0; i < n && isatty(STDIN_FILENO); i++) { /* ssh may need to prompt */
		fleet_open(&(struct fanout_host){.host = hosts[i]}, 1);
		if (member_ask_first(&hosts[i], 1, ASK_MS, &cli->arena, &fleet->cluster))
			return true;
	}
	return false;
}

int fleet_load(struct cli *cli, bool may_create, struct fleet *fleet, struct jaco_err *err)
{
	const char *name = cli_opt_of(cli, "context", false);
	const struct context *found;

	*fleet = (struct fleet){.context.name = NULL};
	if (target_refuse_token(cli, "SSH", err) < 0 ||
	    contexts_load(cli, &fleet->contexts, err) < 0)
		return jaco_err_pass(err);
	if (!name)
		name = getenv("JACO_CONTEXT") ? getenv("JACO_CONTEXT") : fleet->contexts.current;
	if (may_create && jaco_str_eq(name, CONTEXT_LOCAL))
		return 0;
	found = name ? contexts_find(&fleet->contexts, name) : NULL;
	if (name && !found && !jaco_str_eq(name, CONTEXT_LOCAL))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "no context %.64s: see jaco context list", name);
	if (found && context_is_ssh(found)) {
		fleet->context = *found;
		return fleet_ask_servers(cli, fleet) ? fleet_correct(cli, fleet, err) : 0;
	}
	if (!member_ask_here(found ? name : CONTEXT_LOCAL, &cli->arena, &fleet->cluster))
		return found ? jaco_err_set(err, JACO_UNAVAILABLE,
					    "cluster %s does not name its servers. For the cause, "
					    "run: jaco cluster status",
					    name)
			     : 0;
	fleet->context.name = found ? name : fleet->cluster.name;
	fleet->is_unsaved = true;
	return fleet_correct(cli, fleet, err);
}

int fleet_require(struct cli *cli, struct fleet *fleet, struct jaco_err *err)
{
	if (fleet_load(cli, false, fleet, err) < 0)
		return jaco_err_pass(err);
	if (fleet->context.name)
		return 0;
	jaco_err_set(err, JACO_VALIDATION_FAILED,
		     "no cluster is selected, and none responds on this machine");
	jaco_err_detail(err, "hint",
			"to use an existing one, run: jaco context add NAME --server "
			"ssh://root@HOST. To create one, run: jaco server add");
	return -JACO_VALIDATION_FAILED;
}

static bool fleet_is_stored(struct fleet *fleet)
{
	const struct context *stored = contexts_find(&fleet->contexts, fleet->context.name);

	return stored && stored->n_servers == fleet->context.n_servers &&
	       memcmp(stored->servers, fleet->context.servers,
		      stored->n_servers * sizeof(*stored->servers)) == 0;
}

static struct fanout_host fleet_member(const struct fleet *fleet, size_t i)
{
	return (struct fanout_host){.host = fleet_host(fleet, i),
				    .node = fleet->nodes[i] ? fleet->nodes[i]->name : NULL,
				    .probe_ms = fleet_is_lost(fleet, i) ? ASK_MS : 0};
}

int fleet_choose(struct cli *cli, struct fleet *fleet, struct fanout_host *members,
		 struct jaco_err *err)
{
	struct jaco_strings on = cli_opts(cli, "on");
	bool is_chosen[CONTEXT_SERVERS_MAX] = {false};
	struct jaco_err ignored = JACO_ERR_INIT; /* the next command corrects the list again */
	int n = 0;

	for (size_t i = 0; !cli_opt(cli, "on") && i < fleet->context.n_servers; i++)
		members[n++] = fleet_member(fleet, i);
	for (size_t i = 0; !cli_opt(cli, "on") && i < fleet->cluster.n_nodes; i++)
		if (fleet_find_node(fleet, &fleet->cluster.nodes[i]) == fleet->context.n_servers)
			fprintf(stderr,
				"Warning: %s is left out, because this machine has no address for "
				"it. To "
				"set it, run: jaco server add root@HOST\n",
				fleet->cluster.nodes[i].name);
	for (size_t i = 0; i < on.n; i++) {
		size_t at = fleet_find(fleet, on.items[i]);

		if (at == fleet->context.n_servers && !fleet->cluster.n_nodes)
			return jaco_err_set(err, JACO_UNAVAILABLE,
					    "cannot find %.64s: JACO responds on no server. Use an "
					    "address that jaco server list shows",
					    on.items[i]);
		if (at == fleet->context.n_servers)
			return fleet_refuse_name(on.items[i], err);
		if (!is_chosen[at])
			members[n++] = fleet_member(fleet, at);
		is_chosen[at] = true;
	}
	if (!fleet_is_stored(fleet))
		(void)fleet_store(cli, fleet, &ignored);
	fleet_open(members, (size_t)n);
	return n;
}

int fleet_members(struct cli *cli, struct fanout_host *members, struct jaco_err *err)
{
	struct fleet fleet;

	return fleet_require(cli, &fleet, err) < 0 ? jaco_err_pass(err)
						   : fleet_choose(cli, &fleet, members, err);
}

int fleet_run(struct cli *cli, fanout_fn *fn, void *ctx, struct jaco_err *err)
{
	struct fanout_host members[CONTEXT_SERVERS_MAX];
	int n = fleet_members(cli, members, err);

	n = n < 0 ? n : fanout_run(cli, members, (size_t)n, fn, ctx, err);
	return JACO_MIN(n, 1);
}

/* --- the context --- */

static bool fleet_has(const struct context *context, const char *server)
{
	return context && jaco_str_is_in(server, context->servers, context->n_servers);
}

/* Keep the changes in @theirs, which another command has stored since @before was read. */
static void fleet_merge(struct context *ours, const struct context *before,
			const struct context *theirs)
{
	struct context merged = *ours;

	merged.n_servers = 0;
	for (size_t i = 0; i < theirs->n_servers; i++)
		if (fleet_has(ours, theirs->servers[i]) || !fleet_has(before, theirs->servers[i]))
			merged.servers[merged.n_servers++] = theirs->servers[i];
	for (size_t i = 0; i < ours->n_servers && merged.n_servers < CONTEXT_SERVERS_MAX; i++)
		if (!fleet_has(before, ours->servers[i]) && !fleet_has(&merged, ours->servers[i]))
			merged.servers[merged.n_servers++] = ours->servers[i];
	*ours = merged;
}

int fleet_store(struct cli *cli, struct fleet *fleet, struct jaco_err *err)
{
	const char *name = fleet->context.name;
	const struct context *before = contexts_find(&fleet->contexts, name);
	struct context merged;
	struct contexts now;

	if (fleet->is_unsaved)
		return 0;
	if (contexts_open(cli, &now, err) < 0)
		return -(int)err->code;
	/* do not overwrite another cluster's context */
	for (unsigned i = 2; fleet->is_new && contexts_find(&now, fleet->context.name); i++)
		fleet->context.name = jaco_arena_printf(&cli->arena, "%s-%u", name, i);
	merged = fleet->context;
	if (!fleet->is_new && contexts_find(&now, name))
		fleet_merge(&merged, before, contexts_find(&now, name));
	if (!merged.n_servers)
		contexts_remove(&now, name);
	else if (context_check(&merged, err) < 0 || contexts_put(&now, &merged, err) < 0)
		return -(int)err->code;
	if (!now.current && merged.n_servers && fleet->may_select)
		now.current = fleet->context.name;
	fleet->contexts = now;
	return contexts_save(cli, &now, err);
}

void fleet_open(const struct fanout_host *members, size_t n)
{
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < n && isatty(STDIN_FILENO); i++)
		if (!members[i].probe_ms && (ssh_open(members[i].host, false, &err) >= 0 ||
					     ssh_open(members[i].host, true, &err) >= 0))
			(void)ssh_learn_password(members[i].host);
}
