/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/gone.h"

#include "cli/command/deployment_view.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report_operation.h"
#include "libjaco/status/standby.h"

struct gone {
	const char *deployment;
	const char *prefix; /* of its desired replicas */
	bool is_done;
};

/* The standby of a deleted deployment has containers until its reachable nodes have removed it. */
static bool gone_has_standby(const struct jaco_view *view, const char *deployment)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/standby/", entry) {
		struct jaco_standby_seen seen = jaco_standby_see(view, entry->msg);

		if (jaco_str_eq(seen.record->deployment, deployment) &&
		    ((!seen.is_primary_away && !seen.primary.cleaned) ||
		     (seen.record->retired && !seen.is_copy_away && !seen.copy.cleaned)))
			return true;
	}
	return false;
}

static void on_gone_change(struct jaco_view *view, void *ctx)
{
	const struct jaco_view_entry *entry;
	struct gone *gone = ctx;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, gone->deployment);
	bool found =
		(deployment ? deployment->deleting : gone_has_standby(view, gone->deployment)) ||
		jaco_view_below(view, jaco_view_lower(view, gone->prefix), gone->prefix);

	JACO_VIEW_FOREACH(view, "/obs/replica/", entry) {
		const struct wire_obs_replica *seen = entry->msg;

		found = found || jaco_str_eq(seen->deployment, gone->deployment);
	}
	JACO_VIEW_FOREACH(view, "/operation/", entry) { /* it has containers, too */
		const struct wire_operation *operation = entry->msg;

		found = found || (jaco_str_eq(operation->deployment, gone->deployment) &&
				  jaco_report_operation_work(view, operation));
	}
	gone->is_done = !found;
}

int gone_wait(struct cli *cli, const char *deployment, int64_t timeout_ms, struct jaco_err *err)
{
	struct gone gone = {.deployment = deployment,
			    .prefix = jaco_arena_printf(&cli->arena, "/replica/%s/", deployment)};
	struct jaco_time deadline;
	struct jaco_view view;

	if (deployment_view_open(cli, &view, deployment, on_gone_change, &gone, err) < 0)
		return -(int)err->code;
	deadline = jaco_time_add_ms(jaco_loop_now(&cli->loop), timeout_ms);
	on_gone_change(&view, &gone);
	while (!gone.is_done && cli->client.is_up &&
	       jaco_time_before(jaco_loop_now(&cli->loop), deadline))
		jaco_loop_once(&cli->loop, 500);
	jaco_view_close(&view);
	if (gone.is_done)
		return 0;
	return !cli->client.is_up
		       ? cli_lost(cli, err)
		       : jaco_err_set(err, JACO_TIMEOUT, "some replicas of %s have not stopped yet",
				      deployment);
}
