/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/users.h"

#include <stdio.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/neighbours.h"

static void users_warn_networks(const struct jaco_view *view, const struct wire_deployment *own,
				struct jaco_arena *arena)
{
	struct jaco_neighbours others = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, other)
		if (other != own)
			*JACO_ARENA_APPEND(arena, others.v, others.n) = other;
	for (size_t i = 0; i < own->networks.n; i++) {
		const char *network = own->networks.v[i].shared;
		struct wire_strs members, names;

		if (!network)
			continue;
		members = jaco_neighbours_list_members(&others, network, arena);
		names = jaco_neighbours_list_names(own, network, arena);
		if (members.n > 0 && names.n > 0)
			fprintf(stderr, "warning: %s will no longer reach %s of %s in network %s\n",
				jaco_neighbours_join(&members, arena),
				jaco_neighbours_join(&names, arena), own->name, network);
	}
}

static void users_warn_logins(const struct jaco_view *view, const char *deployment,
			      struct jaco_arena *arena)
{
	struct wire_strs users = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_neighbours_find_login(route, deployment))
			wire_strs_add(&users, route->deployment, arena);
	if (users.n > 0)
		fprintf(stderr,
			"warning: the routes of %s that use %s for logins will refuse all "
			"requests\n",
			jaco_neighbours_join(&users, arena), deployment);
}

void users_warn(struct cli *cli, const char *deployment)
{
	static const char *const prefixes[] = {"/deployment/", "/route/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_err ignored = JACO_ERR_INIT; /* the command itself reports it */
	const struct wire_deployment *own;

	if (cli->is_quiet || cli->format != CLI_TABLE ||
	    cli_view(cli, &view, prefixes, NULL, NULL, &ignored) < 0)
		return;
	own = jaco_keys_find_deployment(&view, deployment);
	if (!own || own->deleting)
		return;
	users_warn_networks(&view, own, &cli->arena);
	users_warn_logins(&view, deployment, &cli->arena);
}
