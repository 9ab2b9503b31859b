/* SPDX-License-Identifier: Apache-2.0
 *
 * restart.c - follows a restart until the last replica is new.
 *
 * It changes no spec, so wait.c, which compares specs, would take the old containers for the new
 * ones.  Here counts which restart the scheduler has written into each replica's record, and that
 * it has settled since. */
#include "cli/follow/restart.h"

#include "cli/follow/absent.h"
#include "cli/follow/await.h"
#include "cli/follow/set_aside.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"

/* One that has no node is not: it does not run. */
static bool is_new(const struct wire_replica *replica, const struct wire_service *service)
{
	bool is_settled = !replica->phase || jaco_str_eq(replica->phase, "settled");

	return replica->generations.n > 0 && is_settled &&
	       replica->restart_nonce == service->restart_nonce;
}

/* A rollout of @revision or later that was given up, or is over with failures (on_failure:
 * continue). */
static bool is_stopped(const struct jaco_view_entry *entry, uint64_t revision, bool is_over)
{
	const struct wire_rollout *rollout = entry ? entry->msg : NULL;

	if (!rollout || entry->revision <= revision)
		return false;
	switch (rollout->state) {
	case JACO_ROLLOUT_PAUSED:
	case JACO_ROLLOUT_ABORTED:
	case JACO_ROLLOUT_ROLLED_BACK:
		return true;
	case JACO_ROLLOUT_COMPLETED:
	case JACO_ROLLOUT_IN_PROGRESS:
	case JACO_ROLLOUT_END:
		break;
	}
	return is_over && rollout->failed > 0;
}

/* A paused rollout records no further failure, but the replica is back at an older generation. */
static bool restart_has_failed(const struct wire_rollout *rollout,
			       const struct wire_replica *replica)
{
	return rollout->state == JACO_ROLLOUT_PAUSED &&
	       replica->generations.v[0].generation < replica->last_generation;
}

static void look_at(const struct jaco_view *view, const char *deployment,
		    const struct wire_service *service, uint64_t revision,
		    struct restart_progress *progress)
{
	const struct jaco_view_entry *rollout;
	char key[JACO_KEY_MAX];
	size_t n = 0, n_new = 0, n_wanted;

	(void)jaco_str_format(key, sizeof(key), "/rollout/%s/%s", deployment, service->name);
	rollout = jaco_view_entry(view, key);
	(void)jaco_str_format(key, sizeof(key), "/replica/%s/%s/", deployment, service->name);
	JACO_VIEW_FOREACH_RECORD(view, key, wire_replica, replica) {
		n++;
		if (!is_new(replica, service))
			progress->next = replica;
		else if (rollout && restart_has_failed(rollout->msg, replica))
			progress->kept = replica;
		else
			n_new++;
	}
	n_wanted = service->placement == JACO_PLACE_GLOBAL ? n : service->replicas;
	progress->n_left += n_wanted > n_new ? n_wanted - n_new : 0;
	if (is_stopped(rollout, revision, n_new >= n_wanted))
		progress->stopped = rollout->msg;
}

struct restart_progress restart_look(const struct jaco_view *view,
				     const struct wire_deployment_ref *what, uint64_t revision)
{
	struct restart_progress progress = {0};
	const struct jaco_view_entry *entry;
	const struct wire_deployment *deployment;
	char key[JACO_KEY_MAX];

	(void)jaco_str_format(key, sizeof(key), "/deployment/%s", what->deployment);
	entry = jaco_view_entry(view, key);
	progress.is_gone = !entry;
	if (!entry || entry->revision < revision)
		return progress;
	progress.is_known = true;
	deployment = entry->msg;
	for (size_t i = 0; i < deployment->services.n; i++)
		if (!what->service || jaco_str_eq(deployment->services.v[i].name, what->service))
			look_at(view, deployment->name, &deployment->services.v[i], revision,
				&progress);
	return progress;
}

static int timed_out(const char *deployment, const struct restart_progress *progress,
		     struct jaco_err *err)
{
	const struct wire_replica *next = progress->next;

	(void)jaco_err_set(err, JACO_TIMEOUT, "%zu replica%s left", progress->n_left,
			   OUT_S(progress->n_left));
	if (next)
		(void)jaco_err_wrap(err, "%s%s%s", next->id, next->message ? ": " : "",
				    next->message ? next->message : "");
	return jaco_err_wrap(err, "%s has not restarted yet", deployment);
}

struct restart {
	struct cli *cli;
	struct wire_strs absent;
	const struct wire_deployment_ref *what;
	uint64_t revision;
	struct restart_progress progress;
	struct set_aside aside;
};

static int restart_check(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct restart *restart = ctx;
	struct restart_progress now = restart_look(view, restart->what, restart->revision);
	const struct wire_rollout *stopped = now.stopped;
	const char *deployment = restart->what->deployment;

	if (now.n_left && now.n_left != restart->progress.n_left)
		out_say(restart->cli, "%s: %zu replica%s to replace", deployment, now.n_left,
			OUT_S(now.n_left));
	if (now.n_left)
		absent_tell(restart->cli, view, restart->what,
			    "Replicas that cannot move restart when it returns, even if you stop "
			    "waiting",
			    &restart->absent);
	restart->progress = now;
	set_aside_watch(&restart->aside, restart->cli, view, restart->what);
	if (stopped)
		return jaco_err_set(
			err, jaco_code_find(stopped->code ? stopped->code : "health_gate_failed"),
			"%s/%s: %s", deployment, stopped->service,
			stopped->reason ? stopped->reason : "a replica did not become healthy");
	if (now.kept)
		return jaco_err_set(err, JACO_HEALTH_GATE_FAILED,
				    "%s did not start again, so its container keeps running. To "
				    "see why, run: jaco logs %s/%s",
				    now.kept->id, deployment, now.kept->service);
	if (now.is_gone)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND,
				    "%s was deleted during the restart", deployment);
	return now.is_known && now.n_left == 0;
}

int restart_wait(struct cli *cli, const struct wire_deployment_ref *what, uint64_t revision,
		 int64_t timeout_ms, struct jaco_err *err)
{
	struct restart restart = {.cli = cli, .what = what, .revision = revision};
	jaco_auto(await) struct await await = {
		.cli = cli, .what = "the restart", .deployment = what->deployment};
	int rc = await_until(&await, timeout_ms, restart_check, &restart, err);

	if (rc <= 0)
		return rc < 0 ? rc : timed_out(what->deployment, &restart.progress, err);
	out_say(cli, "%s: all replicas replaced", what->deployment);
	set_aside_tell(&restart.aside, &await, what);
	return 0;
}
