/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/member/suspect.h"

#include <string.h>

#include "daemons/raftd/kv/doubt.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/wire/faults.h"

static bool suspect_read_report(struct raftd *raftd, struct jaco_arena *arena, const char *host,
				struct wire_obs_state *out)
{
	return read_observed(&raftd->node.records, host, "state", &wire_obs_state_desc, arena, out);
}

/* Returns @old if this node has a hash for neither of the two reported indexes. */
static enum doubt_verdict suspect_compare_hash(const struct trail *trail,
					       const struct wire_obs_state *report,
					       enum doubt_verdict old)
{
	uint64_t own;

	if (trail_find(trail, report->applied, &own))
		return own == report->hash ? DOUBT_SAME : DOUBT_DIFFERS;
	if (report->mark && trail_find(trail, report->mark, &own))
		return own == report->mark_hash ? DOUBT_SAME : DOUBT_DIFFERS;
	return old;
}

static struct doubt_fact suspect_make_fact(struct raftd *raftd, const char *host,
					   enum doubt_verdict *verdict)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct doubt_fact fact = {.verdict = *verdict};
	struct wire_obs_state report;

	if (!suspect_read_report(raftd, &arena, host, &report))
		return fact;
	if (strcmp(host, raftd->node.host) != 0)
		*verdict = fact.verdict =
			suspect_compare_hash(&raftd->integrity.trail, &report, *verdict);
	fact.is_damaged = report.damage != NULL;
	return fact;
}

/* Fill @facts with this node first, then the peers in list order.  Returns their number. */
static size_t suspect_judge_all(struct raftd *raftd,
				struct doubt_fact facts[static JACO_NODES_MAX + 1])
{
	enum doubt_verdict own = DOUBT_SAME;
	struct link_peer *peer;
	size_t n = 0;

	facts[n++] = suspect_make_fact(raftd, raftd->node.host, &own);
	TAILQ_FOREACH(peer, &raftd->link.peers, next)
		if (n <= JACO_NODES_MAX)
			facts[n++] = suspect_make_fact(raftd, peer->host, &peer->verdict);
	doubt_judge(facts, n);
	return n;
}

const char *suspect_reason(struct raftd *raftd, struct jaco_arena *arena, const char *host,
			   struct wire_fault **out_fault)
{
	struct doubt_fact facts[JACO_NODES_MAX + 1];
	const struct doubt_fact *fact = facts;
	struct wire_obs_state report;
	struct jaco_err differs;
	struct link_peer *peer;
	size_t n = suspect_judge_all(raftd, facts), at = 1;

	if (strcmp(host, raftd->node.host) != 0) {
		fact = NULL;
		TAILQ_FOREACH(peer, &raftd->link.peers, next) {
			if (at < n && strcmp(peer->host, host) == 0)
				fact = &facts[at];
			at++;
		}
	}
	if (!fact || !fact->is_doubted)
		return NULL;
	if (!fact->is_damaged || !suspect_read_report(raftd, arena, host, &report)) {
		(void)jaco_faults_set(&differs, JACO_FAULTS_STATE_DIFFERS,
				      JACO_VALUES("node", host));
		report.damage = jaco_faults_export(&differs, &report.fault, arena);
	}
	if (out_fault)
		*out_fault = report.fault;
	return report.damage;
}
