/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_node.c - detects problems with a node: liveness, daemons, engine, disk and drain. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/release.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/shortage.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/conditions/conditions_replacement.h"
#include "libjaco/status/conditions/planned.h"

#define RESTART_MS (5 * 60 * 1000)
#define HOUR_MS    (3600 * 1000)

static const struct {
	const char *name;
	enum jaco_conditions_id id;
} daemons[] = {
#define CONDITION(...)
#define DAEMON(id, stops, name, effect) {name, JACO_CONDITIONS_DAEMON_##id},
#include "libjaco/status/conditions.def"
};

/* A rebooting server is unreachable too, so do not suggest removing it at first. */
static void node_add_unreachable(struct jaco_conditions *list, const char *host, uint64_t since)
{
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_NODE_UNREACHABLE, host, NULL, NULL, since);

	if (jaco_liveness_is_blocked(list->view, host, jaco_time_wall_ms())) {
		one->cause = "it runs, but its cluster port does not answer";
		one->remedy =
			jaco_conditions_item_unblock(list, jaco_keys_find_node(list->view, host));
	} else if (jaco_conditions_item_no_majority(list)) { /* no node can be removed then */
		one->remedy = (struct jaco_remedy){.text = "start it or fix its network"};
	} else if (since && jaco_time_wall_ms() - (int64_t)since < RESTART_MS) {
		one->effect = jaco_arena_printf(list->arena, "%s may be restarting", host);
		one->remedy = (struct jaco_remedy){
			.text = "if it is not back within 5 minutes, start it or fix its network"};
	}
}

/* False: the node is removed or unreachable, so all its other reports are stale. */
static bool node_check_liveness(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_liveness *live =
		jaco_view_getf(list->view, "/obs/node/%s/liveness", host);

	if (!jaco_keys_find_node(list->view, host))
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_NODE_REMOVED, host, NULL, NULL,
					       0);
	else if (live && live->too_old)
		(void)jaco_conditions_item_add(
			list, JACO_CONDITIONS_NODE_TOO_OLD, host, JACO_RELEASE_PREVIOUS,
			jaco_arena_printf(list->arena, "it runs JACO %s, which is too old",
					  live->version ? live->version : "of an unknown version"),
			0);
	else if (!live || live->state != JACO_LIVENESS_UNREACHABLE)
		return true;
	else if (jaco_planned_is_absent(jaco_keys_find_node(list->view, host)))
		jaco_conditions_item_add(list, JACO_CONDITIONS_NODE_ABSENT, host, NULL, NULL,
					 live->since)
			->is_note = true;
	else
		node_add_unreachable(list, host, live->since);
	return false;
}

/* The last report of a daemon that exited looks healthy.  Its raftd notices the exit within
 * seconds; a direct query of the node shows it at once. */
static void node_check_daemons(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_daemons *report = jaco_liveness_topic(list->view, host, "daemons");
	const struct wire_top_report *top = list->facts ? list->facts->top : NULL;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(daemons); i++) {
		uint64_t since = jaco_conditions_node_silent(list->view, host, daemons[i].name);
		bool is_silent = since > 0;

		for (size_t k = 0; top && k < top->nodes.n; k++)
			is_silent |= jaco_str_eq(top->nodes.v[k].node, host) &&
				     wire_strs_has(&top->nodes.v[k].silent, daemons[i].name);
		if (is_silent)
			(void)jaco_conditions_item_add(list, daemons[i].id, host, NULL, NULL,
						       since);
	}
	for (size_t i = 0; report && i < report->faults.n; i++)
		(void)jaco_conditions_item_report(
			list, JACO_CONDITIONS_DAEMON_FAULT, host, report->faults.v[i].name,
			report->faults.v[i].message, report->faults.v[i].fault);
	if (report && report->config)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_CONFIG_INVALID, host, NULL,
					       report->config, 0);
	if (report && report->trouble)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_NODE_UNFIT, host, NULL,
						  report->trouble, report->trouble_fault);
	if (report && report->duplicate)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_NODE_DUPLICATE, host,
					       report->duplicate, NULL, 0);
	if (report && report->behind)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_NODE_BEHIND, host, NULL,
						  report->behind, report->behind_fault);
}

/* What the node that answers has noticed on its connection to @host. */
static void node_check_link(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_liveness *live = jaco_liveness_topic(list->view, host, "liveness");

	if (!live)
		return;
	if (live->outages)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_NODE_FLAPS, host, NULL,
					       jaco_arena_printf(list->arena,
								 "it was unreachable %u times",
								 live->outages),
					       0);
	if (live->indirect)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_NODE_INDIRECT, host, NULL,
					       NULL, live->since);
	if (llabs(live->skew_ms) > JACO_SKEW_NOTICED_MS)
		jaco_conditions_item_add(
			list, JACO_CONDITIONS_CLOCK, host, NULL,
			jaco_arena_printf(list->arena, "its clock is %lld s %s this node's",
					  llabs(live->skew_ms) / 1000,
					  live->skew_ms > 0 ? "ahead of" : "behind"),
			0)
			->is_note = llabs(live->skew_ms) <= JACO_SKEW_MS;
}

static void node_check_engine(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_engine *engine = jaco_liveness_topic(list->view, host, "engine");
	enum jaco_conditions_id id = JACO_CONDITIONS_ENGINE_MUTE;
	struct jaco_conditions_item *one;

	if (engine && engine->logs)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_LOGS_FAILING, host, NULL,
						  engine->logs, engine->logs_fault);
	if (!engine || (jaco_str_eq(engine->state, "ready") && !engine->message))
		return;
	if (jaco_str_eq(engine->state, "disk_full"))
		id = JACO_CONDITIONS_DISK_FULL;
	else if (!jaco_str_eq(engine->state, "ready"))
		id = JACO_CONDITIONS_ENGINE_DOWN;
	one = id == JACO_CONDITIONS_ENGINE_MUTE || engine->fault
		      ? jaco_conditions_item_report(list, id, host, NULL, engine->message,
						    engine->fault)
		      : jaco_conditions_item_add(list, id, host, NULL, engine->message,
						 engine->since);
	/* a node may be a member only to vote */
	if (id != JACO_CONDITIONS_ENGINE_DOWN ||
	    jaco_conditions_item_has_replicas(list->view, host, ""))
		return;
	one->is_note = true;
	one->effect = jaco_arena_printf(list->arena, "%s cannot run containers", host);
}

static const char *node_describe_low(const struct wire_node_disk *disk, struct jaco_arena *arena)
{
	double mib = (double)disk->free_bytes / (1 << 20);
	const char *left = mib < 1024 ? jaco_arena_printf(arena, "%.0f MiB", mib)
				      : jaco_arena_printf(arena, "%.1f GiB", mib / 1024);

	if (jaco_str_eq(disk->low, "inodes"))
		return jaco_arena_printf(arena,
					 "%s has used %u %% of its inodes, one for each file",
					 disk->path, disk->inodes_permille / 10);
	if (jaco_str_eq(disk->low, "growth"))
		return jaco_arena_printf(arena, "at its current growth, %s is full within %llu h",
					 disk->path,
					 (unsigned long long)disk->full_in_ms / HOUR_MS + 1);
	return jaco_arena_printf(arena, "%s is %u %% full, with %s free", disk->path,
				 disk->used_permille / 10, left);
}

/* A full disk has a key of its own, so that hooks report it too.  This alarm has not ended then. */
static void node_check_disks(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_engine *engine = jaco_liveness_topic(list->view, host, "engine");
	const struct wire_obs_pressure *load = jaco_liveness_topic(list->view, host, "pressure");

	for (size_t i = 0; load && i < load->disks.n; i++) {
		struct jaco_conditions_item *one;

		if (!load->disks.v[i].low)
			continue;
		one = jaco_conditions_item_add(list, JACO_CONDITIONS_DISK_LOW, host, NULL,
					       node_describe_low(&load->disks.v[i], list->arena),
					       0);
		one->is_note = one->is_excused = engine && jaco_str_eq(engine->state, "disk_full");
		return;
	}
}

static void node_check_intent(struct jaco_conditions *list, const char *host)
{
	const struct wire_node *node = jaco_keys_find_node(list->view, host);

	if (node->absent)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_ABSENCE_UNUSED, host, NULL,
					       NULL, node->drain_started);
	else if (node->drain_code)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_DRAIN_FAILED, host, NULL,
					       node->drain_message, node->drain_started);
	else if (node->intent == JACO_NODE_INTENT_DRAINING)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_DRAINING, host, NULL, NULL,
					       node->drain_started);
	else if (node->intent == JACO_NODE_INTENT_CORDONED)
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_CORDONED, host, NULL, NULL, 0);
}

void jaco_conditions_overload_add(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_pressure *shortage = jaco_shortage_diverts(list->view, host);

	if (shortage)
		(void)jaco_conditions_item_add(
			list, JACO_CONDITIONS_OVERLOADED, host, NULL,
			jaco_arena_printf(
				list->arena,
				"it is overloaded (processes waited for %s %u %% of the time)",
				shortage->short_of, shortage->waited_percent),
			shortage->since);
}

static void node_check_hooks(struct jaco_conditions *list, const char *host)
{
	const struct wire_obs_hooks *hooks = jaco_liveness_topic(list->view, host, "hooks");

	if (hooks && hooks->message)
		(void)jaco_conditions_item_report(list, JACO_CONDITIONS_HOOKS_FAILING, host, NULL,
						  hooks->message, hooks->fault);
}

uint64_t jaco_conditions_node_silent(const struct jaco_view *view, const char *host,
				     const char *daemon)
{
	const struct wire_obs_daemons *report = jaco_liveness_topic(view, host, "daemons");

	for (size_t i = 0; report && i < report->silent.n; i++)
		if (jaco_str_eq(report->silent.v[i].name, daemon))
			return report->silent.v[i].since;
	return 0;
}

void jaco_conditions_node_add(struct jaco_conditions *list, const char *host)
{
	jaco_conditions_item_alarms(list, host);
	if (!node_check_liveness(list, host))
		return;
	if (jaco_planned_is_absent(jaco_keys_find_node(list->view, host))) {
		/* its daemons stop or start */
		(void)jaco_conditions_item_add(list, JACO_CONDITIONS_HANDING_OVER, host, NULL, NULL,
					       0);
		return;
	}
	node_check_daemons(list, host);
	node_check_link(list, host);
	node_check_engine(list, host);
	node_check_intent(list, host);
	jaco_conditions_overload_add(list, host);
	node_check_hooks(list, host);
	jaco_conditions_replacement_add(list, jaco_keys_find_node(list->view, host));
	jaco_conditions_network_add(list, host);
	node_check_disks(list, host); /* last, since some commands show only the first fault */
}
