/* SPDX-License-Identifier: Apache-2.0
 *
 * handover.c - jaco node handover: announces that this node goes down, and waits until the others
 * have taken over; with --end, until it serves again.  systemd and jaco server reboot run it. */
#include <stdio.h>

#include "cli/cluster/domain.h"
#include "cli/commands.h"
#include "cli/follow/await.h"
#include "cli/volume/pauses.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/conditions/planned.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/standby.h"

#define FORCED_MS     90000   /* with --turn, less than TimeoutStopSec of the unit */
#define NO_QUORUM_MS  5000    /* longer than an election */
#define REQUESTS_MS   10000   /* for those of replicas that stay */
#define SETTLE_MS     2000    /* until every node has acted on the last change */
#define REFUSED_MS    30000   /* for a turn that no absent node explains */
#define DOUBTFUL_MS   60000   /* for a state that may never come */
#define PROTECTION_MS 3600000 /* for replicas that start, and standbys that are copied */

struct handover {
	struct cli *cli;
	const char *host;
	bool is_forced;
	struct jaco_time had_quorum, drained, busy;
	char said[JACO_TEXT_MAX];
};

static int64_t handover_age_ms(struct jaco_time then)
{
	return jaco_time_diff_ms(jaco_time_now(), then);
}

/* To standard output, which jaco server reboot passes on. */
static void handover_say(struct handover *handover, const char *line)
{
	if (handover->cli->is_quiet || jaco_str_eq(handover->said, line))
		return;
	(void)jaco_str_copy(handover->said, sizeof(handover->said), line);
	puts(line);
	fflush(stdout);
}

/* --- what it costs --- */

static bool handover_runs_elsewhere(const struct jaco_view *view,
				    const struct wire_without_row *row, const char *host,
				    struct jaco_arena *arena)
{
	size_t n;
	const struct wire_replica_row *all =
		jaco_report_replicas(view, row->deployment, row->service, arena, &n);

	for (size_t i = 0; i < n; i++)
		if (all[i].state == JACO_REPLICA_RUNNING && !jaco_str_eq(all[i].node, host))
			return true;
	return false;
}

static bool handover_keeps_majority(const struct wire_cluster_info *info)
{
	size_t n_voters = 0, n_others = 0;

	for (size_t i = 0; i < info->members.n; i++) {
		n_voters += info->members.v[i].voter;
		n_others += info->members.v[i].voter &&
			    !jaco_str_eq(info->members.v[i].host, info->host);
	}
	return info->members.n == 1 || 2 * n_others > n_voters;
}

/* jaco server reboot asks all servers before the first one goes down, with --force.  A service may
 * therefore have switched to @host when its turn comes.  True if it has printed anything. */
static bool handover_print_pauses(struct cli *cli, const struct jaco_view *view, const char *host)
{
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/standby/", wire_standby, standby) {
		struct wire_strs names;

		if (jaco_str_eq(standby->from_node, host))
			n += pauses_print(cli, view, standby);
		if (!jaco_str_eq(standby->node, host) || !cli_opt(cli, "force"))
			continue;
		names = pauses_list(view, standby, &cli->arena);
		for (size_t i = 0; i < names.n; i++, n++)
			printf("%s/%s pauses again if %s reboots after %s\n", standby->deployment,
			       names.v[i], host, standby->from_node);
	}
	return n > 0;
}

static int handover_print_cost(struct cli *cli, const struct wire_cluster_info *info,
			       struct jaco_err *err)
{
	struct wire_without_query query = {.host = info->host, .planned = true};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_without_answer answer;
	const char *last = NULL;
	bool has_pauses;

	if (cli_call(cli, &wire_schedd_without, &query, &answer, err) < 0 ||
	    cli_view_report(cli, &view, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < answer.replicas.n; i++) {
		const struct wire_without_row *row = &answer.replicas.v[i];
		const char *name =
			jaco_arena_printf(&cli->arena, "%s/%s", row->deployment, row->service);

		if (!jaco_str_eq(name, last) &&
		    !handover_runs_elsewhere(&view, row, info->host, &cli->arena)) {
			printf("%s will be down while %s reboots: %s\n", name, info->host,
			       row->message);
			last = name;
		}
	}
	has_pauses = handover_print_pauses(cli, &view, info->host);
	if (!handover_keeps_majority(info))
		printf("the cluster will have no majority while %s reboots: it accepts no changes, "
		       "and services with standby or single stop\n",
		       info->host);
	else if (!last && !has_pauses)
		printf("no service will be down while %s reboots\n", info->host);
	return 0;
}

/* --- the cluster is ready for the next absence --- */

/* What the standbys still lack, or NULL.  @out_is_doubtful: that may never change. */
static const char *handover_find_standby(const struct jaco_view *view, struct jaco_arena *arena,
					 bool *out_is_doubtful)
{
	size_t n;
	const struct wire_standby_row *rows = jaco_standby_rows(view, NULL, arena, &n);
	const char *found = NULL;

	for (size_t i = 0; i < n; i++) {
		const struct wire_standby_row *row = &rows[i];
		const struct wire_deployment *deployment =
			jaco_keys_find_deployment(view, row->deployment);
		const struct wire_node *node =
			row->node ? jaco_keys_find_node(view, row->node) : NULL;
		struct jaco_standby_seen seen = jaco_standby_find(view, deployment, row->service);

		if (node && node->absent)
			continue; /* it catches up only when its node is back */
		if (jaco_str_eq(row->state, "synchronous") || deployment->stopped ||
		    jaco_report_asleep(view, row->deployment, row->service) ||
		    (jaco_str_eq(row->state, "current") && !jaco_standby_will_wait(&seen)))
			continue;
		found = jaco_arena_printf(arena, "the standby of %s/%s (%s)", row->deployment,
					  row->service, row->state);
		*out_is_doubtful = row->problem ||
				   !(jaco_str_eq(row->state, "copying") ||
				     jaco_str_eq(row->state, "promoting") || row->lag_bytes > 0);
		if (!*out_is_doubtful)
			break;
	}
	return found;
}

/* A replica that has yet to run on @host, or NULL.  @out_is_doubtful: it may never run, because it
 * reports an obstacle, or because it has not begun to move back and the node may have no room. */
static const char *handover_find_replica(const struct jaco_view *view, const char *host,
					 struct jaco_arena *arena, bool *out_is_doubtful)
{
	size_t n;
	const struct wire_replica_row *rows = jaco_report_replicas(view, NULL, NULL, arena, &n);
	const char *away = NULL;

	for (size_t i = 0; i < n; i++) {
		const struct wire_replica_row *row = &rows[i];

		if (!jaco_str_eq(row->node, host) ||
		    jaco_str_eq(row->code, JACO_REPLICA_DATA_MISSING))
			continue; /* the latter waits for the user */
		if (row->state == JACO_REPLICA_PENDING && row->code && *row->code)
			away = row->id;
		else if (row->state == JACO_REPLICA_PENDING || row->state == JACO_REPLICA_PULLING ||
			 row->state == JACO_REPLICA_STARTING || row->state == JACO_REPLICA_UPDATING)
			return row->id;
	}
	JACO_VIEW_FOREACH_RECORD(view, "/replica/", wire_replica, replica) {
		size_t n_gens = replica->generations.n;

		if (n_gens > 1 && jaco_str_eq(replica->generations.v[n_gens - 1].host, host))
			return replica->id;
		if (jaco_str_eq(replica->returns_to, host))
			away = replica->id;
	}
	*out_is_doubtful = away != NULL;
	return away;
}

static int handover_check_protection(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct handover *handover = ctx;
	bool is_doubtful = false;
	const char *what = handover_find_standby(view, &arena, &is_doubtful);

	if (!what)
		return 1;
	if (!is_doubtful)
		handover->busy = jaco_time_now();
	if (handover_age_ms(handover->busy) > DOUBTFUL_MS) {
		handover_say(handover, jaco_arena_printf(&arena, "continuing without %s", what));
		return 1;
	}
	handover_say(handover, jaco_arena_printf(&arena, "waiting for %s", what));
	return 0;
}

static int handover_await_protection(struct handover *handover, struct await *await,
				     struct jaco_err *err)
{
	int rc;

	handover->busy = jaco_time_now();
	rc = await_until(await, PROTECTION_MS, handover_check_protection, handover, err);
	return rc ? rc
		  : jaco_err_set(err, JACO_TIMEOUT, "still %s after an hour. See: jaco status",
				 handover->said);
}

/* --- coming back --- */

static int handover_check_return(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct handover *handover = ctx;
	const char *host = handover->host, *replica;
	const struct wire_node *node = jaco_keys_find_node(view, host);
	const struct wire_obs_engine *engine = jaco_liveness_topic(view, host, "engine");
	bool is_back = node && !node->absent && jaco_liveness_topic(view, host, "ingress") &&
		       engine && jaco_str_eq(engine->state, "ready");
	bool is_doubtful = false;

	replica = is_back ? handover_find_replica(view, host, &arena, &is_doubtful) : host;
	if (!replica)
		return handover_age_ms(handover->busy) >= SETTLE_MS;
	if (!is_doubtful)
		handover->busy = jaco_time_now();
	if (handover_age_ms(handover->busy) > DOUBTFUL_MS) {
		handover_say(handover,
			     jaco_arena_printf(&arena,
					       "continuing without %s, which cannot run there yet",
					       replica));
		return 1;
	}
	handover_say(handover, jaco_arena_printf(&arena, "waiting for %s", replica));
	return 0;
}

static int handover_end(struct handover *handover, struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = handover->cli};
	struct wire_handover req = {.end = true};
	int rc;

	if (cli_call(handover->cli, &wire_raftd_node_handover, &req, NULL, err) < 0)
		return jaco_err_pass(err);
	if (cli_opt(handover->cli, "no-wait"))
		return 0;
	handover->busy = jaco_time_now();
	rc = await_until(&await, JACO_ABSENCE_MS, handover_check_return, handover, err);
	if (rc == 0)
		return jaco_err_set(err, JACO_TIMEOUT,
				    "%s does not serve again: still %s. See: jaco status",
				    handover->host, handover->said);
	if (rc < 0 || handover_await_protection(handover, &await, err) < 0)
		return jaco_err_pass(err);
	handover_say(handover,
		     jaco_arena_printf(&handover->cli->arena, "%s serves again", handover->host));
	return 0;
}

/* --- going down --- */

static int handover_check_others(const struct jaco_view *view, const char *host,
				 struct jaco_err *err)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (!jaco_str_eq(node->host, host) &&
		    (node->absent || jaco_liveness_is_lost(view, node->host)))
			return jaco_err_set(err, JACO_CONFLICT,
					    "%s cannot go down while %s is %s. See: jaco status",
					    host, node->host,
					    node->absent ? "absent too" : "unreachable");
	return 0;
}

/* A failure costs only an election later, so it is not an error. */
static void handover_pass_leadership(struct cli *cli, const struct wire_cluster_info *info)
{
	for (size_t i = 0; info->is_leader && i < info->members.n; i++) {
		const struct wire_member *member = &info->members.v[i];
		struct wire_leader_transfer req = {.to = member->host};

		if (member->voter && !member->leader && member->state == JACO_NODE_READY &&
		    cli_call(cli, &wire_raftd_cluster_leader_transfer, &req, NULL, NULL) >= 0)
			return;
	}
}

/* Does a primary that is up still wait for a standby on @host? */
static bool handover_has_synchronous(const struct jaco_view *view, const char *host)
{
	JACO_VIEW_FOREACH_RECORD(view, "/standby/", wire_standby, standby)
		if (standby->synchronous && jaco_str_eq(standby->node, host) &&
		    !jaco_liveness_is_lost(view, standby->from_node))
			return true;
	return false;
}

static bool handover_is_in_use(const struct jaco_view *view, const char *replica)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_ingress *ingress =
			jaco_liveness_topic(view, node->host, "ingress");

		for (size_t i = 0; ingress && i < ingress->draining.n; i++)
			if (ingress->draining.v[i].in_flight &&
			    jaco_str_eq(ingress->draining.v[i].replica, replica))
				return true;
	}
	return false;
}

static bool handover_has_requests(const struct jaco_view *view)
{
	JACO_VIEW_FOREACH_RECORD(view, "/replica/", wire_replica, replica)
		if (replica->withheld && handover_is_in_use(view, replica->id))
			return true;
	return false;
}

static int handover_check_done(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	struct handover *handover = ctx;
	const char *host = handover->host;
	const struct wire_node *node;
	struct wire_cluster_info info;

	if (cli_call(handover->cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return jaco_err_pass(err);
	if (info.quorum)
		handover->had_quorum = jaco_time_now();
	if (handover->is_forced && handover_age_ms(handover->had_quorum) > NO_QUORUM_MS)
		return jaco_err_set(err, JACO_CONFLICT, "the cluster has no majority");
	node = jaco_keys_find_node(view, host); /* the call may have changed the view */
	if (!node || !node->absent)
		return jaco_err_set(err, JACO_CONFLICT, "the handover of %s was cancelled", host);
	/* a second reboot may have passed its first check at the same time */
	if (!handover->is_forced && handover_check_others(view, host, err) < 0)
		return jaco_err_pass(err);
	if (node->drain_code)
		return jaco_err_set(err, JACO_CONFLICT, "%s cannot hand over in time; %s", host,
				    node->drain_message ? node->drain_message : "");
	if (node->intent == JACO_NODE_INTENT_DRAINING)
		handover->busy = handover->drained = jaco_time_now();
	else if (handover_age_ms(handover->drained) < REQUESTS_MS &&
		 (handover_has_synchronous(view, host) || handover_has_requests(view)))
		handover->busy = jaco_time_now();
	if (handover_age_ms(handover->busy) < SETTLE_MS)
		return 0;
	handover_pass_leadership(handover->cli, &info); /* it may have come back */
	return 1;
}

/* Returns 1 once this node has announced its absence as the only one.  After the reboot of another
 * node, the standbys catch up first. */
static int handover_check_turn(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct handover *handover = ctx;
	const struct wire_node *self = jaco_keys_find_node(view, handover->host);
	struct wire_handover req = {.alone = true};
	struct wire_cluster_info info;
	bool is_next = false;

	if (!self || self->absent)
		return 1;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		if (jaco_planned_is_absent(node)) {
			handover->busy = jaco_time_now();
			handover_say(handover, jaco_arena_printf(&arena, "waiting for %s to return",
								 node->host));
			return 0;
		}
		is_next |= node != self && jaco_planned_is_rebooting(view, node->host);
	}
	if (is_next && (!handover_check_protection(view, ctx, err) ||
			handover_age_ms(handover->busy) < SETTLE_MS))
		return 0;
	if (cli_call(handover->cli, &wire_raftd_cluster_status, NULL, &info, err) < 0 ||
	    !info.quorum)
		return handover_age_ms(handover->busy) > NO_QUORUM_MS;
	return cli_call(handover->cli, &wire_raftd_node_handover, &req, NULL, err) >= 0 ||
	       handover_age_ms(handover->busy) > REFUSED_MS;
}

/* The node goes down whatever happens here. */
static int handover_await_turn(struct handover *handover, struct await *await,
			       struct wire_cluster_info *info, struct jaco_err *err)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	uint64_t turn_ms = 0;

	if (cli_duration(handover->cli, "turn", "8m", &turn_ms, err) < 0)
		return jaco_err_pass(err);
	if (!turn_ms)
		return 0;
	(void)await_until(await, (int64_t)turn_ms, handover_check_turn, handover, &ignored);
	return cli_call(handover->cli, &wire_raftd_cluster_status, NULL, info, err);
}

static int handover_announce(struct handover *handover, struct await *await,
			     const struct wire_cluster_info *info, struct jaco_err *err)
{
	struct cli *cli = handover->cli;
	struct wire_handover req = {.end = false};
	struct jaco_err ignored = JACO_ERR_INIT;
	int rc;

	handover_say(handover, jaco_arena_printf(&cli->arena, "%s hands over", info->host));
	handover_pass_leadership(cli, info);
	if (cli_call(cli, &wire_raftd_node_handover, &req, NULL, err) < 0)
		return jaco_err_pass(err);
	handover->busy = handover->drained = handover->had_quorum = jaco_time_now();
	await->what = "the handover";
	rc = await_until(await, handover->is_forced ? FORCED_MS : AWAIT_FOREVER,
			 handover_check_done, handover, err);
	if (rc > 0)
		return 0;
	if (rc == 0)
		jaco_err_set(err, JACO_TIMEOUT, "%s cannot hand over in time", info->host);
	req.end = true;
	if (!handover->is_forced)
		(void)cli_call(cli, &wire_raftd_node_handover, &req, NULL, &ignored);
	else if (handover_age_ms(handover->had_quorum) <= NO_QUORUM_MS) /* it goes down anyway */
		(void)domain_await_release(await, info->host, &ignored);
	return jaco_err_pass(err);
}

/* The refusals of a handover, and of its dry run.  Returns 1 if it has to wait for the standbys. */
static int handover_check_begin(const struct handover *handover,
				const struct wire_cluster_info *info, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (!info->quorum)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "%s cannot hand over: the cluster has no majority", info->host);
	if (handover->is_forced)
		return 0;
	if (cli_view_report(handover->cli, &view, err) < 0 ||
	    handover_check_others(&view, info->host, err) < 0)
		return jaco_err_pass(err);
	return !jaco_keys_find_node(&view, info->host)->absent;
}

static int handover_begin(struct handover *handover, struct wire_cluster_info *info,
			  struct jaco_err *err)
{
	struct cli *cli = handover->cli;
	jaco_auto(await) struct await await = {.cli = cli};
	int must_wait;

	if (handover_await_turn(handover, &await, info, err) < 0 ||
	    (must_wait = handover_check_begin(handover, info, err)) < 0)
		return jaco_err_pass(err);
	if (must_wait && (handover_await_protection(handover, &await, err) < 0 ||
			  cli_call(cli, &wire_raftd_cluster_status, NULL, info, err) < 0))
		return jaco_err_pass(err);
	if (handover_announce(handover, &await, info, err) < 0 ||
	    domain_await_release(&await, info->host, err) < 0)
		return jaco_err_pass(err);
	handover_say(handover, jaco_arena_printf(&cli->arena, "%s can go down", info->host));
	return 0;
}

int node_handover(struct cli *cli, struct jaco_err *err)
{
	struct handover handover = {
		.cli = cli, .is_forced = cli_opt(cli, "force") != NULL, .busy = jaco_time_now()};
	struct wire_cluster_info info;

	if (cli_opt(cli, "end") ? handover.is_forced || cli_opt(cli, "dry-run")
				: cli_opt(cli, "no-wait") != NULL)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--no-wait needs --end, which takes no other option");
	if (cli_opt(cli, "turn") && !handover.is_forced)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--turn needs --force");
	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return jaco_err_pass(err);
	handover.host = info.host;
	if (!info.initialised || info.removed)
		return 0;
	if (cli_opt(cli, "dry-run") && !handover.is_forced && info.members.n > 1 &&
	    handover_check_begin(&handover, &info, err) < 0)
		return jaco_err_pass(err);
	if (cli_opt(cli, "dry-run"))
		return handover_print_cost(cli, &info, err);
	if (cli_opt(cli, "end"))
		return handover_end(&handover, err);
	return info.members.n > 1 ? handover_begin(&handover, &info, err) : 0;
}
