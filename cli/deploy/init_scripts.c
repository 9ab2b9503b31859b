/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/init_scripts.h"

#include <stdio.h>

#include "cli/command/deployment_view.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/status/report/report.h"

static void init_scripts_warn_service(struct cli *cli, const char *deployment, const char *service)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_replica_row *rows;
	bool has_exited = false;
	size_t n;

	if (deployment_view_open(cli, &view, deployment, &JACO_ERR_INIT) < 0)
		return;
	rows = jaco_report_replicas(&view, deployment, service, &cli->arena, &n);
	for (size_t i = 0; i < n; i++)
		has_exited |= rows[i].restarts > 0;
	if (has_exited)
		fprintf(stderr,
			"warning: %s/%s runs, but exited during its first start. If its data was "
			"new, its init scripts may be incomplete, and they do not run again. To "
			"see whether one has failed, run: jaco logs %s/%s\n",
			deployment, service, deployment, service);
}

void init_scripts_warn(struct cli *cli, const struct jaco_manifest *manifest,
		       const struct wire_applied *applied)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const struct wire_change *change =
			jaco_changes_find_service(applied, service->name);

		if (change && change->kind == JACO_DIFF_ADDED &&
		    jaco_protect_has_init_scripts(service))
			init_scripts_warn_service(cli, applied->deployment, service->name);
	}
}
