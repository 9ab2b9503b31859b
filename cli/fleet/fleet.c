/* SPDX-License-Identifier: Apache-2.0
 *
 * fleet.c - finds, updates and saves the context that lists the servers. */
#include "cli/fleet/fleet.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/connect/ssh.h"
#include "cli/connect/target.h"
#include "cli/fleet/member.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"

/* A context that does not use SSH is an error, so that it is not mistaken for having no cluster. */
static int fleet_use_context(struct fleet *fleet, const char *name, struct jaco_err *err)
{
	const struct context *found = contexts_find(&fleet->contexts, name);

	if (!found)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "no context %.64s: see jaco context list", name);
	if (context_is_ssh(found)) {
		fleet->context = *found;
		return 0;
	}
	jaco_err_set(err, JACO_VALIDATION_FAILED, "the current cluster %s is not reached over SSH",
		     name);
	jaco_err_detail(err, "hint",
			"to change that, run jaco context add %s --force --server ssh://HOST; for "
			"a new cluster, add --context local",
			name);
	return -JACO_VALIDATION_FAILED;
}

int fleet_load(struct cli *cli, struct fleet *fleet, struct jaco_err *err)
{
	const char *name = cli_opt_of(cli, "context", false);

	*fleet = (struct fleet){.context.name = NULL};
	if (target_refuse_token(cli, "SSH", err) < 0 ||
	    contexts_load(cli, &fleet->contexts, err) < 0)
		return -(int)err->code;
	if (!name)
		name = getenv("JACO_CONTEXT") ? getenv("JACO_CONTEXT") : fleet->contexts.current;
	return name && strcmp(name, CONTEXT_LOCAL) != 0 ? fleet_use_context(fleet, name, err) : 0;
}

int fleet_require(struct cli *cli, struct fleet *fleet, struct jaco_err *err)
{
	if (fleet_load(cli, fleet, err) < 0)
		return -(int)err->code;
	if (fleet->context.name)
		return 0;
	jaco_err_set(err, JACO_VALIDATION_FAILED, "no cluster is selected");
	jaco_err_detail(
		err, "hint",
		"run jaco server add with all servers: it creates a cluster, or only saves the one "
		"that they form. To select a saved one, run jaco context use NAME");
	return -JACO_VALIDATION_FAILED;
}

const char *fleet_host(const struct fleet *fleet, size_t i)
{
	return fleet->context.servers[i] + strlen(SSH_SCHEME);
}

size_t fleet_find(const struct fleet *fleet, const char *host)
{
	size_t i = 0;

	while (i < fleet->context.n_servers && !ssh_is_same(fleet_host(fleet, i), host))
		i++;
	return i;
}

/* True if the cluster of the server @via has the node @name, which is a valid name. */
static bool fleet_has_node(struct cli *cli, const char *via, const char *name)
{
	struct jaco_err ignored = JACO_ERR_INIT;

	return ssh_run(via,
		       jaco_arena_printf(&cli->arena, "jaco get nodes -o name | grep -qxF %s",
					 name),
		       -1, NULL, &ignored) >= 0;
}

/* A server that does not respond cannot report its name.  It is the node @name if it is the only
 * such server, and the context lists every member.  Fails if no server responds. */
static int fleet_find_node(struct cli *cli, const struct fleet *fleet, const char *name,
			   struct jaco_err *err)
{
	size_t n = fleet->context.n_servers, silent = n, n_silent = 0, n_others = 0;
	const char *via = NULL;

	for (size_t i = 0; i < n; i++) {
		const struct fanout_host server = {.host = fleet_host(fleet, i)};
		struct jaco_err why = JACO_ERR_INIT;
		struct member member = {.host = NULL};

		fleet_open(&server, 1);
		if (member_peek(server.host, &cli->arena, &member, &why) < 0) {
			silent = i;
			if (++n_silent == n) {
				*err = why;
				return jaco_err_wrap(err, "cannot find the server of %s", name);
			}
		} else if (jaco_str_eq(member.host, name)) {
			return (int)i;
		} else if (member.cluster && member.n_members == n) {
			via = server.host;
			n_others++;
		}
	}
	return (int)(via && n_others + 1 == n && fleet_has_node(cli, via, name) ? silent : n);
}

static size_t fleet_find_without_user(const struct fleet *fleet, const char *address)
{
	for (size_t i = 0; i < fleet->context.n_servers; i++) {
		const char *user_end = strrchr(fleet_host(fleet, i), '@');

		if (user_end && ssh_is_same(user_end + 1, address))
			return i;
	}
	return fleet->context.n_servers;
}

int fleet_resolve(struct cli *cli, const struct fleet *fleet, const char *name,
		  struct jaco_err *err)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	int n = (int)fleet->context.n_servers, at = (int)fleet_find(fleet, name);

	if (at == n)
		at = (int)fleet_find_without_user(fleet, name);
	if (at == n && jaco_name_check_host(name, &ignored) == 0)
		at = fleet_find_node(cli, fleet, name, err);
	return at < n
		       ? at
		       : jaco_err_set(err, JACO_VALIDATION_FAILED,
				      "there is no server %.64s. To list the servers, run: jaco "
				      "server list",
				      name);
}

int fleet_members(struct cli *cli, struct fanout_host *members, struct jaco_err *err)
{
	bool is_chosen[CONTEXT_SERVERS_MAX] = {false};
	struct fleet fleet;
	int n = 0;

	if (fleet_require(cli, &fleet, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; !cli_opt(cli, "on") && i < fleet.context.n_servers; i++)
		members[n++] = (struct fanout_host){.host = fleet_host(&fleet, i)};
	for (size_t i = 0; cli_opt_nth(cli, "on", i); i++) {
		int at = fleet_resolve(cli, &fleet, cli_opt_nth(cli, "on", i), err);

		if (at < 0)
			return at;
		if (!is_chosen[at])
			members[n++] = (struct fanout_host){.host = fleet_host(&fleet, (size_t)at)};
		is_chosen[at] = true;
	}
	return n;
}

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
	struct contexts now;

	if (contexts_open(cli, &now, err) < 0)
		return -(int)err->code;
	if (!fleet->is_new && contexts_find(&now, name))
		fleet_merge(&fleet->context, before, contexts_find(&now, name));
	/* do not overwrite another cluster's context */
	for (unsigned i = 2; fleet->is_new && contexts_find(&now, fleet->context.name); i++)
		fleet->context.name = jaco_arena_printf(&cli->arena, "%s-%u", name, i);
	if (!fleet->context.n_servers)
		contexts_remove(&now, name);
	else if (context_check(&fleet->context, err) < 0 ||
		 contexts_put(&now, &fleet->context, err) < 0)
		return -(int)err->code;
	if (!now.current && fleet->context.n_servers)
		now.current = fleet->context.name;
	fleet->contexts = now;
	return contexts_save(cli, &now, err);
}

void fleet_open(const struct fanout_host *members, size_t n)
{
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < n && isatty(STDIN_FILENO); i++)
		if (ssh_open(members[i].host, false, &err) < 0)
			(void)ssh_open(members[i].host, true, &err);
}
