/* SPDX-License-Identifier: Apache-2.0
 *
 * lag.c - compares this node with its peers once a second.  It counts checks instead of time, so a
 * paused machine does not report itself. */
#include "daemons/raftd/member/lag.h"

#include "daemons/raftd/forward/daemon_health.h"
#include "daemons/raftd/member/handover.h"
#include "daemons/raftd/member/suspect.h"
#include "daemons/raftd/raftd.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define CHECKS_MAX        10 /* failed checks until this node is reported */
#define HANDOVER_PAUSE_MS (5 * 60 * 1000) /* if no voter reaches all members, the role circles */
#define NO_ROOM_MS        10000 /* a snapshot that found no room is retried sooner than this */

/* What the connected members report. */
struct lag_survey {
	const struct link_peer *ahead;   /* has the highest commit index; NULL: none is connected */
	const struct link_peer *unheard; /* a leader that they hear and this node does not */
	const struct link_peer *via;     /* a voter that hears that leader */
};

static struct lag_survey lag_survey(struct raftd *raftd)
{
	const struct core_conf *conf = store_status(&raftd->node.store).conf;
	struct lag_survey survey = {.ahead = NULL};
	struct link_peer *peer;

	TAILQ_FOREACH(peer, &raftd->link.peers, next) {
		const struct link_peer *leader = link_find_id(&raftd->link, peer->leader);
		const struct core_member *member = core_conf_find(conf, peer->raft_id);

		if (!peer->has_beat || !link_is_heard(peer, LINK_SILENCE_MS))
			continue;
		if (!survey.ahead || peer->commit > survey.ahead->commit)
			survey.ahead = peer;
		if (!leader || link_is_heard(leader, LINK_SILENCE_MS))
			continue;
		survey.unheard = leader;
		if (!survey.via && member && member->is_voter)
			survey.via = peer;
	}
	return survey;
}

/* A busy member always trails a little, so each check measures it against an earlier revision.
 * A follower that is catching up over a slow link needs no remedy. */
static void lag_count(struct lag *lag, const struct lag_survey *survey, const struct store *store)
{
	uint64_t end = survey->ahead ? survey->ahead->commit : 0, applied = store->machine.applied;
	bool is_catching_up = !store_is_leader(store) &&
			      (applied > lag->applied || store->snapshot_received > lag->received);

	lag->applied = applied;
	lag->received = store->snapshot_received;
	lag->n_cut_off = survey->unheard ? lag->n_cut_off + 1 : 0;
	if (!is_catching_up && applied < JACO_MIN(lag->target, end)) {
		lag->n_short++;
		return;
	}
	lag->target = end;
	lag->n_short = 0;
}

static void lag_describe_cut(const struct raftd *raftd, const struct lag_survey *survey,
			     struct jaco_err *out)
{
	(void)jaco_faults_set(
		out, survey->via ? JACO_FAULTS_LEADER_INDIRECT : JACO_FAULTS_LEADER_CUT_OFF,
		JACO_VALUES("leader", survey->unheard->host, "node", raftd->node.host, "address",
			    survey->unheard->addr, "via", survey->via ? survey->via->host : NULL));
}

static void lag_describe_short(struct raftd *raftd, const struct link_peer *ahead,
			       struct jaco_err *out)
{
	const struct store *store = &raftd->node.store;
	const struct link_peer *leader = link_find_id(&raftd->link, store_status(store).leader);
	struct jaco_time now = jaco_loop_now(store->loop);

	if (store_is_leader(store))
		(void)jaco_faults_set(
			out, JACO_FAULTS_LEADER_OUTDATED,
			JACO_VALUES("stale", ahead->host, "current", raftd->node.host));
	else if (store->snapshots_from.ns != 0 &&
		 jaco_time_diff_ms(now, store->snapshots_from) < NO_ROOM_MS)
		(void)jaco_faults_set(out, JACO_FAULTS_SNAPSHOT_TOO_LARGE,
				      JACO_VALUES("path", raftd->node.daemon->config.data_dir));
	else if (leader)
		(void)jaco_faults_set(out, JACO_FAULTS_BEHIND, JACO_VALUES("leader", leader->host));
	else if (ahead->leader)
		(void)jaco_faults_set(
			out, JACO_FAULTS_LEADER_UNKNOWN,
			JACO_VALUES("stale", raftd->node.host, "current", ahead->host));
}

static void lag_publish(struct raftd *raftd, const struct jaco_err *why, const char *via)
{
	struct node *node = &raftd->node;

	if (jaco_str_eq(node->behind.text, why->text) && jaco_str_eq(node->via, via))
		return;
	if (why->code)
		jaco_log_warning("this node does not receive changes", KV_STR(reason, why->text));
	else
		jaco_log_notice("this node receives changes again");
	node->behind = *why;
	(void)jaco_str_copy(node->via, sizeof(node->via), via);
	daemon_health_publish(raftd->daemon_health);
	gossip_published(&raftd->gossip);
}

static void lag_check_self(struct raftd *raftd)
{
	struct lag_survey survey = lag_survey(raftd);
	struct jaco_err ignored = JACO_ERR_INIT, why = JACO_ERR_INIT;
	struct lag *lag = &raftd->lag;
	const char *via = "";

	lag_count(lag, &survey, &raftd->node.store);
	if (survey.unheard && lag->n_cut_off >= CHECKS_MAX) {
		lag_describe_cut(raftd, &survey, &why);
		via = survey.via ? survey.via->host : "";
	} else if (survey.ahead && !survey.unheard && lag->n_short >= CHECKS_MAX &&
		   store_has_room(&raftd->node.store, &ignored) >= 0) { /* else see selfcheck.c */
		lag_describe_short(raftd, survey.ahead, &why);
	}
	lag_publish(raftd, &why, via);
}

/* As the leader, hand over to a healthy voter that reaches a member which is cut off. */
static void lag_check_peers(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_time now = jaco_loop_now(&raftd->node.daemon->loop);
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_obs_daemons report;
	struct link_peer *peer;

	if (jaco_time_before(now, raftd->lag.handover_at))
		return;
	TAILQ_FOREACH(peer, &raftd->link.peers, next) {
		if (!peer->is_indirect ||
		    !read_observed(&raftd->node.records, peer->host, "daemons",
				   &wire_obs_daemons_desc, &arena, &report) ||
		    !report.via || daemon_health_has_trouble(&raftd->node, report.via) ||
		    suspect_reason(raftd, &arena, report.via, NULL) ||
		    handover_begin(raftd, report.via, &ignored) < 0)
			continue;
		jaco_log_notice("handing over leadership to a voter that reaches this member",
				KV_STR(peer, peer->host), KV_STR(host, report.via));
		raftd->lag.handover_at = jaco_time_add_ms(now, HANDOVER_PAUSE_MS);
		return;
	}
}

static void lag_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;

	if (!raftd->node.store.is_open || raftd->node.removed[0] ||
	    TAILQ_EMPTY(&raftd->link.peers)) {
		raftd->lag.target = 0;
		raftd->lag.n_short = raftd->lag.n_cut_off = 0;
		lag_publish(raftd, &JACO_ERR_INIT, "");
		return;
	}
	jaco_timer_arm(timer, LINK_BEAT_MS);
	lag_check_self(raftd);
	if (store_is_leader(&raftd->node.store))
		lag_check_peers(raftd);
}

void lag_poke(struct raftd *raftd)
{
	jaco_timer_arm_if_idle(&raftd->lag.timer, LINK_BEAT_MS);
}

void lag_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->lag.timer, lag_on_timer, raftd);
}
