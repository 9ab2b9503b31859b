/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/profiles.h"

#include "cli/deploy/pushed.h"
#include "cli/follow/revision.h"
#include "libjaco/wire/records.h"

int profiles_confirm(struct cli *cli, const struct jaco_resolved *files, struct jaco_err *err)
{
	struct wire_deployment deployed;

	if (files->unchosen.n == 0 || files->manifest->preview_of || pushed_checkout(cli) ||
	    cli_opt(cli, "plan") ||
	    !revision_current(cli, files->manifest->deployment, true, &deployed))
		return 0;
	for (size_t i = 0; i < files->unchosen.n; i++) {
		const char *name = files->unchosen.items[i];
		const struct wire_service *service = jaco_records_service(&deployed, name);
		int rc;

		if (!service || service->job || jaco_manifest_service(files->manifest, name))
			continue;
		rc = cli_confirm(
			cli,
			jaco_arena_printf(
				&cli->arena,
				"%s is deployed, but its profile is not chosen. To keep it, add "
				"--profile, or set COMPOSE_PROFILES in .env. Remove it?",
				name),
			"yes", err);
		if (rc <= 0)
			return rc ? rc : jaco_err_set(err, JACO_VALIDATION_FAILED, "not applied");
	}
	return 0;
}
