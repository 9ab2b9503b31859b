/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/deployment_view.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/status/report/report.h"

/* What follows the name of a deployment in the keys below @prefix; NULL: they have none. */
static const char *deployment_view_separator(const char *prefix)
{
	for (const char *const *space = jaco_view_owned_spaces; *space; space++)
		if (jaco_str_eq(*space, prefix))
			return jaco_str_eq(prefix, "/deployment/")    ? ""
			       : jaco_str_eq(prefix, "/obs/replica/") ? "-"
								      : "/";
	return NULL;
}

static const char *const *deployment_view_narrow(const char *const *prefixes,
						 const char *const *names, size_t n_names,
						 struct jaco_arena *arena)
{
	struct jaco_strings narrow = {.n = 0};

	for (; *prefixes; prefixes++) {
		const char *after = deployment_view_separator(*prefixes);

		if (!after)
			jaco_strings_add(arena, &narrow, *prefixes);
		for (size_t i = 0; after && i < n_names; i++)
			jaco_strings_add(
				arena, &narrow,
				jaco_arena_printf(arena, "%s%s%s", *prefixes, names[i], after));
	}
	jaco_strings_add(arena, &narrow, NULL);
	return narrow.items;
}

int deployment_view_select(struct cli *cli, struct jaco_view *view, const char *const *prefixes,
			   const char *const *names, size_t n_names, struct jaco_err *err)
{
	for (size_t i = 0; i < n_names; i++)
		if (!names[i] || strlen(names[i]) > JACO_DEPLOYMENT_MAX)
			return cli_view(cli, view, prefixes, err);
	return cli_view_routes_of(cli, view,
				  deployment_view_narrow(prefixes, names, n_names, &cli->arena),
				  n_names == 1 ? names[0] : NULL, err);
}

int deployment_view_load(struct cli *cli, struct jaco_view *view, const char *const *prefixes,
			 const char *deployment, struct jaco_err *err)
{
	return deployment_view_select(cli, view, prefixes, &deployment, 1, err);
}

static bool deployment_view_needs_others(const struct jaco_view *view, const char *deployment)
{
	if (jaco_view_is_shared(jaco_keys_find_deployment(view, deployment)))
		return true;
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_str_eq(route->deployment, deployment) && route->forward_auth &&
		    route->forward_auth->deployment &&
		    !jaco_str_eq(route->forward_auth->deployment, deployment))
			return true;
	return false;
}

/* A report also tells whether the cluster has a storage for backups. */
static const char *const *deployment_view_list_prefixes(const char *deployment,
							struct jaco_arena *arena)
{
	struct jaco_strings all = {.n = 0};

	if (!deployment || jaco_str_starts(JACO_BACKUP_DEPLOYMENT, deployment))
		return jaco_report_prefixes;
	for (const char *const *prefix = jaco_report_prefixes; *prefix; prefix++)
		jaco_strings_add(arena, &all, *prefix);
	jaco_strings_add(arena, &all, jaco_keys_deployment(arena, JACO_BACKUP_DEPLOYMENT));
	jaco_strings_add(arena, &all, NULL);
	return all.items;
}

int deployment_view_open(struct cli *cli, struct jaco_view *view, const char *deployment,
			 struct jaco_err *err)
{
	int rc = deployment_view_load(
		cli, view, deployment_view_list_prefixes(deployment, &cli->arena), deployment, err);

	if (rc < 0 || !deployment || !deployment_view_needs_others(view, deployment))
		return rc;
	jaco_view_close(view);
	return cli_view_report(cli, view, err);
}
