/* SPDX-License-Identifier: Apache-2.0
 *
 * push.c - jaco server push: runs jaco image push for each server. */
#include "cli/commands.h"
#include "cli/fleet/fleet.h"
#include "cli/image/ship.h"

/* A fanout_fn; @ctx is a struct ship_image. */
static int push_to_server(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	const struct ship_image *image = ctx;
	int rc;

	cli->ssh_hosts = &host;
	cli->n_ssh_hosts = 1;
	cli->is_remote = cli->is_chosen = cli->is_quiet = true;
	rc = ship_send(cli, image, err);
	if (rc >= 0)
		fanout_print("%s %s", rc > 0 ? "got" : "has", image->name);
	cli_fini(cli);
	return rc;
}

int server_push(struct cli *cli, struct jaco_err *err)
{
	struct fanout_host members[CONTEXT_SERVERS_MAX] = {{.host = NULL}};
	int n = fleet_members(cli, members, err), n_failed = 0, rc;

	if (n < 0)
		return n;
	fleet_open(members, (size_t)n);
	for (size_t i = 0; i < cli->n_args; i++) {
		struct ship_image image = {.name = cli->args[i], .what = cli->args[i]};

		if (ship_find(&image, err) < 0)
			return -(int)err->code;
		rc = fanout_run(cli, members, (size_t)n, push_to_server, &image, err);
		if (rc < 0)
			return rc;
		n_failed += rc;
	}
	return n_failed ? 1 : 0;
}
