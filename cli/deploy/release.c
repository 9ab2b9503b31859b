/* SPDX-License-Identifier: Apache-2.0
 *
 * release.c - requests a revision and waits for its rollout, for the commands that create one. */
#include "cli/deploy/release.h"

#include "cli/deploy/init_scripts.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/questions.h"
#include "cli/deploy/warnings.h"
#include "cli/follow/traffic.h"
#include "cli/follow/wait.h"
#include "cli/terminal/out.h"

int release_request(struct cli *cli, const struct jaco_method *method, const void *req,
		    const char *deployment, struct wire_applied *got, struct traffic *traffic,
		    struct jaco_err *err)
{
	if (traffic)
		traffic_begin(cli, traffic, deployment);
	if (cli_call(cli, method, req, got, err) < 0) {
		if (traffic)
			traffic_fini(traffic);
		return -(int)err->code;
	}
	(void)warnings_print_databases(cli, got);
	questions_warn(cli, NULL, *got);
	plan_print(cli, got);
	return 0;
}

int release_finish(struct cli *cli, const struct wire_applied *got,
		   const struct jaco_manifest *manifest, int64_t wait_ms, struct traffic *traffic,
		   struct jaco_err *err)
{
	int rc = wait_applied(cli, got, wait_ms, err);

	if (rc >= 0 && manifest && wait_ms >= 0)
		init_scripts_warn(cli, manifest, got);
	return release_conclude(cli, got, rc, wait_ms, traffic);
}

/* Programs get one document: the answer, or the error of the wait. */
int release_conclude(struct cli *cli, const struct wire_applied *got, int rc, int64_t wait_ms,
		     struct traffic *traffic)
{
	if (rc >= 0) {
		traffic_report(cli, traffic, got);
		if ((got->changed && got->changes.n > 0) || got->resumed)
			wait_say_skipped(cli, got->deployment, wait_ms);
		(void)out_message(cli, &wire_applied_desc, got);
	}
	warnings_print_overrides(cli, got);
	traffic_fini(traffic);
	return rc;
}
