/* SPDX-License-Identifier: Apache-2.0
 *
 * member.c - collects the facts for member_plan() and executes its plan; also keeps this node's
 * address, version, settings and absence in /node/ up to date. */
#include "daemons/raftd/member/member.h"

#include <string.h>

#include "daemons/raftd/forward/daemon_health.h"
#include "daemons/raftd/member/absence.h"
#include "daemons/raftd/member/member_plan.h"
#include "daemons/raftd/member/selfcheck.h"
#include "daemons/raftd/raftd.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/api/draft.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/base/version.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/settings.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/release.h"

#define CAUGHT_UP_LAG    64   /* a peer that lags by at most this many entries ... */
#define CAUGHT_UP_FOR_MS 3000 /* ... for this long is caught up */
#define SETTINGS_MS      60000 /* raftd may get no signal after an edit of jacod.yaml */
#define SILENCE_MS       2500 /* heartbeats arrive every second */

static void member_note_lag(struct raftd *raftd, struct link_peer *peer, struct member_fact *fact)
{
	struct core_status status = store_status(&raftd->node.store);
	struct jaco_time now = jaco_loop_now(&raftd->node.daemon->loop);
	struct core_peer_status progress;

	if (!core_peer(raftd->node.store.core, peer->raft_id, &progress) ||
	    progress.state != CORE_REPLICATE ||
	    progress.match + CAUGHT_UP_LAG < status.last_index) {
		peer->close_since.ns = 0;
		return;
	}
	if (peer->close_since.ns == 0) {
		peer->close_since = now;
		peer->close_commit = status.commit;
	}
	/* in a quiet cluster, a member that receives nothing stays close for a long time */
	fact->is_caught_up = jaco_time_diff_ms(now, peer->close_since) >= CAUGHT_UP_FOR_MS &&
			     progress.match >= peer->close_commit &&
			     !daemon_health_is_behind(&raftd->node, peer->host);
	fact->is_reachable = link_is_up(peer) && link_is_heard(peer, SILENCE_MS);
}

static size_t member_gather_facts(struct raftd *raftd, struct jaco_arena *arena,
				  struct member_fact *facts)
{
	struct core_status status = store_status(&raftd->node.store);
	char key[JACO_KEY_MAX + 1] = "";
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_node node;
	size_t n = 0, n_wanted;

	while (n < JACO_NODES_MAX && store_next(&raftd->node.store, "/node/", key, &wire_node_desc,
						arena, &node, NULL, &err) > 0) {
		const struct core_member *member = core_conf_find(status.conf, node.raft_id);
		struct link_peer *peer = link_find(&raftd->link, node.host);

		facts[n] = (struct member_fact){.host = node.host, .raft_id = node.raft_id,
						.is_wanted = true, .is_in = member != NULL,
						.is_voter = member && member->is_voter};
		if (peer)
			member_note_lag(raftd, peer, &facts[n]);
		n++;
	}
	n_wanted = err.code == JACO_OK ? n : 0;
	for (size_t i = 0; n_wanted > 0 && i < status.conf->n; i++) {
		const struct core_member *member = &status.conf->members[i];
		bool is_known = false;

		for (size_t k = 0; k < n_wanted; k++)
			is_known |= facts[k].raft_id == member->id;
		if (!is_known)
			facts[n++] = (struct member_fact){.host = "", .raft_id = member->id,
							  .is_in = true,
							  .is_voter = member->is_voter};
	}
	return n_wanted > 0 ? n : 0;
}

static void member_run_step(struct raftd *raftd, enum member_step step, uint64_t id)
{
	static const struct {
		const char *what;
		enum core_change change;
	} steps[] = {
		[MEMBER_ADD] = {"a member joins as a learner", CORE_SET_LEARNER},
		[MEMBER_PROMOTE] = {"a member becomes a voter", CORE_SET_VOTER},
		[MEMBER_DEMOTE] = {"a voter becomes a learner", CORE_SET_LEARNER},
		[MEMBER_REMOVE] = {"a member is removed", CORE_REMOVE},
		[MEMBER_HAND_OVER] = {.what = "leadership is handed over"},
	};
	struct jaco_err err = JACO_ERR_INIT;
	struct link_peer *peer = link_find_id(&raftd->link, id);
	int rc;

	if (step == MEMBER_NONE)
		return;
	if (step == MEMBER_HAND_OVER)
		rc = store_transfer(&raftd->node.store, id, &err);
	else
		rc = store_change(&raftd->node.store, steps[step].change, id, &err);
	if (rc >= 0)
		jaco_log_notice(steps[step].what, KV_STR(peer, peer ? peer->host : "-"));
	else if (err.code != JACO_CONFLICT && err.code != JACO_UNAVAILABLE)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "membership cannot change", &err);
}

/* --- this node's own record --- */

static void member_on_published(void *ctx, const struct machine_result *result,
				const struct jaco_err *err)
{
	struct raftd *raftd = ctx;

	(void)err; /* the next check retries */
	raftd->is_publishing = false;
}

/* Replace the record at @key with @node, unless it has changed since @revision. */
static void member_publish(struct draft *txn, const char *key, uint64_t revision,
			   const struct wire_node *node)
{
	struct raftd *raftd = txn->raftd;
	struct jaco_err err = JACO_ERR_INIT;

	draft_replace(txn, key, revision, &wire_node_desc, node);
	raftd->is_publishing = txn->err.code == JACO_OK;
	if (raftd->is_publishing &&
	    submit_txn(&raftd->submits, &txn->txn, member_on_published, raftd, &err) < 0)
		raftd->is_publishing = false;
}

uint32_t member_get_level(void)
{
	return (uint32_t)CHAOS_NUMBER(level, JACO_RELEASE_LEVEL);
}

const char *member_read_settings(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	const char *settings = NULL;

	if (jaco_fs_read(raftd->node.daemon->config_path, JACO_CONFIG_FILE_MAX, &text, NULL) >= 0)
		settings = jaco_settings_list(jaco_buf_str(&text), text.n, &arena);
	if (settings)
		(void)jaco_str_copy(raftd->settings, sizeof(raftd->settings), settings);
	return *raftd->settings ? raftd->settings : NULL;
}

static bool member_is_record_current(struct raftd *raftd, const struct wire_node *node)
{
	return jaco_str_eq(node->version, jaco_version) && node->knows == raftd->node.knows &&
	       jaco_str_eq(node->settings ? node->settings : "", raftd->settings) &&
	       (!raftd->node.peer_addr[0] || jaco_str_eq(node->peer_addr, raftd->node.peer_addr)) &&
	       (!raftd->api_addr[0] || jaco_str_eq(node->api_addr, raftd->api_addr)) &&
	       (!raftd->cert_not_after || node->cert_not_after == raftd->cert_not_after);
}

/* Returns false while this node's record is out of date. */
static bool member_publish_self(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct draft txn = {.raftd = raftd, .arena = &arena};
	const char *key = jaco_keys_node(&arena, raftd->node.host);
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_node node;
	char when[JACO_RFC3339_BYTES];
	const char *settings;
	uint64_t revision;

	if (raftd->is_publishing)
		return false;
	settings = member_read_settings(raftd);
	if (store_get(&raftd->node.store, key, &wire_node_desc, &arena, &node, &revision, &err) <=
		    0 ||
	    member_is_record_current(raftd, &node))
		return true;
	if (selfcheck_awaits_address(raftd, node.peer_addr))
		return false;
	node.version = jaco_version;
	node.settings = settings;
	JACO_SET(&node, node, knows, raftd->node.knows);
	if (raftd->node.peer_addr[0])
		node.peer_addr = raftd->node.peer_addr;
	if (raftd->api_addr[0])
		node.api_addr = raftd->api_addr;
	if (raftd->cert_not_after && node.cert_not_after != raftd->cert_not_after) {
		JACO_SET(&node, node, cert_not_after, raftd->cert_not_after);
		jaco_rfc3339_render(when, (int64_t)raftd->cert_not_after);
		draft_audit(
			&txn, JACO_AUDIT_CERTIFICATE_RENEWED,
			jaco_arena_printf(&arena, "system:raftd@%s", raftd->node.host),
			(const char *const[]){"host", raftd->node.host, "not_after", when, NULL});
	}
	member_publish(&txn, key, revision, &node);
	return false;
}

/* Returns false while this node is back, but its record does not say so. */
static bool member_publish_return(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct draft txn = {.raftd = raftd, .arena = &arena};
	const char *key = jaco_keys_node(&arena, raftd->node.host);
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_node node;
	uint64_t revision;

	if (raftd->is_going_down ||
	    store_get(&raftd->node.store, key, &wire_node_desc, &arena, &node, &revision, &err) <=
		    0 ||
	    !node.absent)
		return true;
	if (raftd->is_publishing || !absence_end(raftd, &arena, &node))
		return false;
	draft_audit(&txn, JACO_AUDIT_NODE_CORDON,
		    jaco_arena_printf(&arena, "system:raftd@%s", raftd->node.host),
		    (const char *const[]){"host", raftd->node.host, "intent",
					  jaco_enum_word(&jaco_node_intent_enum, (int)node.intent),
					  NULL});
	member_publish(&txn, key, revision, &node);
	return false;
}

/* Update records on behalf of connected peers.  A peer cannot do so if both it and the leader
 * changed address.  False: a record is out of date. */
static bool member_publish_peers(struct raftd *raftd)
{
	struct link_peer *peer;

	TAILQ_FOREACH(peer, &raftd->link.peers, next) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct draft txn = {.raftd = raftd, .arena = &arena};
		const char *key = jaco_keys_node(&arena, peer->host);
		struct jaco_err err = JACO_ERR_INIT;
		struct wire_node node;
		uint64_t revision;

		if (raftd->is_publishing || !link_is_up(peer) ||
		    store_get(&raftd->node.store, key, &wire_node_desc, &arena, &node, &revision,
			      &err) <= 0 ||
		    jaco_str_eq(node.peer_addr, peer->addr) ||
		    !jaco_str_eq(node.peer_addr, peer->recorded)) /* link has not seen it yet */
			continue;
		node.peer_addr = peer->addr;
		member_publish(&txn, key, revision, &node);
		return false;
	}
	return true;
}

/* Returns false if the membership has not settled and needs another check later.  A step that waits
 * for its commit returns true, since member_applied() continues from there. */
static bool member_reconcile(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct member_fact facts[2 * JACO_NODES_MAX];
	enum member_step step;
	uint64_t id = 0;
	size_t n;

	raftd->is_stepping = !store_status(&raftd->node.store).conf_committed;
	if (raftd->is_stepping)
		return true;
	n = member_gather_facts(raftd, &arena, facts);
	step = member_plan(facts, n, raftd->node.store.raft_id, &id);
	member_run_step(raftd, step, id);
	return member_is_settled(facts, n);
}

static void member_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	bool is_settled;

	if (!raftd->node.is_initialised || store_status(&raftd->node.store).leader == 0)
		return;
	is_settled = member_publish_self(raftd) && member_publish_peers(raftd);
	is_settled &= member_publish_return(raftd);
	if (store_is_leader(&raftd->node.store))
		is_settled &= member_reconcile(raftd);
	jaco_timer_arm(timer, is_settled ? SETTINGS_MS : MEMBER_MS);
}

void member_poke(struct raftd *raftd)
{
	jaco_timer_arm(&raftd->member, 0);
}

void member_applied(struct raftd *raftd)
{
	if (raftd->is_stepping && store_status(&raftd->node.store).conf_committed)
		member_poke(raftd);
}

void member_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->member, member_on_timer, raftd);
}
