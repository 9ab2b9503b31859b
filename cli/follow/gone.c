/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/gone.h"

#include "cli/follow/absent.h"
#include "cli/follow/await.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/report_operation.h"

struct gone {
	struct cli *cli;
	const char *deployment;
	const char *prefix; /* of its desired replicas */
	bool skips_absent;  /* it is enough if only unreachable nodes have replicas */
	bool has_skipped;
	struct wire_strs absent;
};

/* The standby of a deleted deployment has containers until its reachable nodes have removed it. */
static bool gone_has_standby(const struct jaco_view *view, const char *deployment)
{
	JACO_VIEW_FOREACH_RECORD(view, "/standby/", wire_standby, standby) {
		struct jaco_standby_seen seen = jaco_standby_see(view, standby);

		if (jaco_str_eq(seen.record->deployment, deployment) &&
		    ((!seen.is_primary_away && !seen.primary.cleaned) ||
		     (seen.record->retired && !seen.is_copy_away && !seen.copy.cleaned)))
			return true;
	}
	return false;
}

struct gone_rest {
	bool is_reachable, is_absent; /* a node of that kind has containers */
};

static void gone_add_node(const struct jaco_view *view, const char *host, struct gone_rest *rest)
{
	bool is_lost = jaco_liveness_is_lost(view, host);

	rest->is_absent |= is_lost;
	rest->is_reachable |= !is_lost;
}

static struct gone_rest gone_find_rest(const struct jaco_view *view, const struct gone *gone)
{
	struct gone_rest rest = {.is_reachable = false};

	JACO_VIEW_FOREACH_RECORD(view, gone->prefix, wire_replica, replica) {
		rest.is_reachable |= replica->generations.n == 0;
		for (size_t i = 0; i < replica->generations.n; i++)
			gone_add_node(view, replica->generations.v[i].host, &rest);
	}
	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, seen)
		if (jaco_str_eq(seen->deployment, gone->deployment))
			gone_add_node(view, seen->host, &rest);
	JACO_VIEW_FOREACH_RECORD(view, "/operation/", wire_operation, operation)
		rest.is_reachable |= jaco_str_eq(operation->deployment, gone->deployment) &&
				     jaco_report_operation_work(view, operation);
	return rest;
}

static int gone_check(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct gone *gone = ctx;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, gone->deployment);
	struct gone_rest rest = gone_find_rest(view, gone);

	absent_tell(gone->cli, view, &(struct wire_deployment_ref){.deployment = gone->deployment},
		    gone->skips_absent
			    ? "Its volumes are removed if it returns while this command waits. "
			      "Otherwise, repeat the command then"
			    : "Its replicas stop when it returns, even if you stop waiting",
		    &gone->absent);
	if (rest.is_reachable || (!deployment && gone_has_standby(view, gone->deployment)))
		return 0;
	if (!rest.is_absent)
		return !deployment || !deployment->deleting;
	gone->has_skipped = gone->skips_absent;
	return gone->has_skipped;
}

int gone_wait(struct cli *cli, const char *deployment, int64_t timeout_ms,
	      gone_remove_fn *remove_volumes, struct jaco_err *err)
{
	struct gone gone = {.cli = cli,
			    .deployment = deployment,
			    .prefix = jaco_arena_printf(&cli->arena, "/replica/%s/", deployment),
			    .skips_absent = remove_volumes != NULL};
	jaco_auto(await) struct await await = {
		.cli = cli, .what = "the removal of the replicas", .deployment = deployment};
	int rc = await_until(&await, timeout_ms, gone_check, &gone, err);

	if (rc > 0 && remove_volumes && gone.has_skipped) {
		(void)remove_volumes(cli, deployment,
				     &JACO_ERR_INIT); /* fails for the absent nodes */
		gone.skips_absent = false;
		rc = await_until(&await, timeout_ms, gone_check, &gone, err);
	}
	if (rc != 0)
		return JACO_MIN(rc, 0);
	return jaco_err_set(err, JACO_TIMEOUT, "some replicas of %s have not stopped yet",
			    deployment);
}
