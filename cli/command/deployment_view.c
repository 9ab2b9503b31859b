/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/deployment_view.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report.h"

/* Keyspaces whose keys continue with the name of a deployment, and what follows that name. */
static const struct {
	const char *prefix, *after;
} owned[] = {
	{"/deployment/", ""}, {"/replica/", "/"}, {"/rollout/", "/"},   {"/obs/replica/", "-"},
	{"/subnet/", "/"},    {"/cron/", "/"},    {"/operation/", "/"}, {"/expected/", "/"},
	{"/standby/", "/"},
};

static const char *const *deployment_view_prefixes(const char *deployment, struct jaco_arena *arena)
{
	const char **prefixes;
	size_t n = 0;

	while (jaco_report_prefixes[n])
		n++;
	prefixes = jaco_arena_alloc_n(arena, n + 1, sizeof(*prefixes));
	for (size_t i = 0; i < n; i++) {
		prefixes[i] = jaco_report_prefixes[i];
		for (size_t k = 0; k < JACO_ARRAY_SIZE(owned); k++)
			if (jaco_str_eq(jaco_report_prefixes[i], owned[k].prefix))
				prefixes[i] = jaco_arena_printf(arena, "%s%s%s", owned[k].prefix,
								deployment, owned[k].after);
	}
	return prefixes;
}

static bool deployment_view_needs_others(const struct jaco_view *view, const char *deployment)
{
	const struct jaco_view_entry *entry;

	if (jaco_view_is_shared(jaco_keys_find_deployment(view, deployment)))
		return true;
	JACO_VIEW_FOREACH(view, "/route/", entry) {
		const struct wire_route *route = entry->msg;

		if (jaco_str_eq(route->deployment, deployment) && route->forward_auth &&
		    route->forward_auth->deployment &&
		    !jaco_str_eq(route->forward_auth->deployment, deployment))
			return true;
	}
	return false;
}

int deployment_view_open(struct cli *cli, struct jaco_view *view, const char *deployment,
			 jaco_view_fn *on_change, void *ctx, struct jaco_err *err)
{
	if (!deployment || strlen(deployment) > JACO_DEPLOYMENT_MAX)
		return cli_view(cli, view, jaco_report_prefixes, on_change, ctx, err);
	/* @on_change must not see a view that lacks something */
	if (cli_view(cli, view, deployment_view_prefixes(deployment, &cli->arena), NULL, NULL,
		     err) < 0)
		return jaco_err_pass(err);
	if (deployment_view_needs_others(view, deployment)) {
		jaco_view_close(view);
		return cli_view(cli, view, jaco_report_prefixes, on_change, ctx, err);
	}
	if (on_change) {
		view->on_change = on_change;
		view->ctx = ctx;
		jaco_view_poke(view);
	}
	return 0;
}
