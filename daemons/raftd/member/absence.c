/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/member/absence.h"

#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define START_MS 60000 /* then a missing engine or firewall is a fault of its own */

void absence_reset_node(struct wire_node *node, enum jaco_node_intent intent)
{
	node->has &=
		~(UINT64_C(1) << wire_node_drain_started_ | UINT64_C(1) << wire_node_drain_force_ |
		  UINT64_C(1) << wire_node_drain_limit_ms_ | UINT64_C(1) << wire_node_drain_left_ |
		  UINT64_C(1) << wire_node_drain_progress_ | UINT64_C(1) << wire_node_absent_ |
		  UINT64_C(1) << wire_node_was_cordoned_);
	node->drain_started = node->drain_limit_ms = node->drain_progress = 0;
	node->drain_force = node->absent = node->was_cordoned = false;
	node->drain_left = 0;
	node->drain_code = node->drain_message = NULL;
	node->intent = intent;
}

void absence_begin(struct wire_node *node)
{
	bool was_cordoned =
		node->absent ? node->was_cordoned : node->intent != JACO_NODE_INTENT_ACTIVE;

	absence_reset_node(node, JACO_NODE_INTENT_DRAINING);
	node->absent = true;
	node->was_cordoned = was_cordoned;
	node->drain_started = (uint64_t)jaco_time_wall_ms();
}

static bool absence_is_node_ready(struct raftd *raftd, struct jaco_arena *arena)
{
	const struct records *records = &raftd->node.records;
	const char *host = raftd->node.host;
	struct wire_obs_firewall firewall;
	struct wire_obs_engine engine;

	return read_observed(records, host, "engine", &wire_obs_engine_desc, arena, &engine) &&
	       jaco_str_eq(engine.state, "ready") &&
	       read_observed(records, host, "firewall", &wire_obs_firewall_desc, arena,
			     &firewall) &&
	       firewall.ready;
}

bool absence_end(struct raftd *raftd, struct jaco_arena *arena, struct wire_node *node)
{
	if (!absence_is_node_ready(raftd, arena) &&
	    jaco_time_diff_ms(jaco_time_now(), raftd->selfcheck.since) < START_MS)
		return false;
	absence_reset_node(node, node->was_cordoned ? JACO_NODE_INTENT_CORDONED
						    : JACO_NODE_INTENT_ACTIVE);
	node->returned = (uint64_t)jaco_time_wall_ms();
	return true;
}
