/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/init_scripts.h"

#include "cli/command/deployment_view.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/status/report/report.h"

static int init_scripts_check_service(struct cli *cli, const char *deployment, const char *service,
				      struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_replica_row *rows;
	size_t n;

	if (deployment_view_open(cli, &view, deployment, &JACO_ERR_INIT) < 0)
		return 0;
	rows = jaco_report_replicas(&view, deployment, service, &cli->arena, &n);
	for (size_t i = 0; i < n; i++)
		if (rows[i].restarts > 0)
			return jaco_err_set(
				err, JACO_CONTAINER_EXITED,
				"%s/%s runs, but exited during its first start. If its data was "
				"new, its init scripts may be incomplete, and they do not run "
				"again. To see whether one has failed, run: jaco logs %s/%s",
				deployment, service, deployment, service);
	return 0;
}

int init_scripts_check(struct cli *cli, const struct jaco_manifest *manifest,
		       const struct wire_applied *applied, struct jaco_err *err)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const char *object = jaco_arena_printf(&cli->arena, "service %s", service->name);
		const struct wire_change *change =
			JACO_FIND(applied->changes.v, applied->changes.n, .object, object);

		if (change && change->kind == JACO_DIFF_ADDED &&
		    jaco_protect_has_init_scripts(service) &&
		    init_scripts_check_service(cli, applied->deployment, service->name, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}
