/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/conditions/kinship.h"

#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/takeover.h"
#include "libjaco/status/report/report.h"

#define OUTAGE 1 /* the group of all lost nodes, and of what follows from them */

enum depth { MAJORITY, NODE_LOST, NODE_STOPS, NODE, DATA, PROGRAM, TRAFFIC, PROTECTION, ALONE };

/* A condition of a node needs no row.  Any other one without a row has no kin. */
static const struct kinship_row {
	enum jaco_conditions_id id;
	enum depth depth;
	const char *kind; /* joins those of different subjects */
} rows[] = {
	{JACO_CONDITIONS_NO_MAJORITY, MAJORITY, "network"},
	{JACO_CONDITIONS_NODE_TOO_OLD, NODE_LOST, "network"},
	{JACO_CONDITIONS_NODE_UNREACHABLE, NODE_LOST, "network"},
	{JACO_CONDITIONS_MESH_DOWN, NODE_STOPS, "network"},
	{JACO_CONDITIONS_MESH_LOST, NODE, "network"},
	{JACO_CONDITIONS_MESH_RELAYED, NODE, "network"},
	{JACO_CONDITIONS_MESH_LOSSY, NODE, "network"},
	{JACO_CONDITIONS_STANDBY_NEEDED, DATA},
	{JACO_CONDITIONS_STANDBY_DETACHED, DATA},
	{JACO_CONDITIONS_DATA_MISSING, DATA},
	{JACO_CONDITIONS_OPERATION_BROKE, DATA},
	{JACO_CONDITIONS_OPERATION_STUCK, DATA},
	{JACO_CONDITIONS_WRITES_LOST, DATA},
	{JACO_CONDITIONS_DEPLOYMENT, PROGRAM},
	{JACO_CONDITIONS_CRASHES, PROGRAM},
	{JACO_CONDITIONS_OUT_OF_MEMORY, PROGRAM},
	{JACO_CONDITIONS_REQUESTS, TRAFFIC},
	{JACO_CONDITIONS_PORT_SILENT, TRAFFIC},
	{JACO_CONDITIONS_NAME_LOST, TRAFFIC},
	{JACO_CONDITIONS_STANDBY_MISSING, PROTECTION, "standby"},
	{JACO_CONDITIONS_STANDBY_BEHIND, PROTECTION, "standby"},
	{JACO_CONDITIONS_BACKUP_MISSING, PROTECTION, "storage"},
	{JACO_CONDITIONS_LOG_NOT_SAVED, PROTECTION, "storage"},
};

static uint64_t kinship_hash(const char *what, const char *name)
{
	return name ? jaco_hash_text(jaco_hash_text(JACO_HASH_START, what), name) : 0;
}

static bool kinship_is_of_node(const struct jaco_conditions_item *one)
{
	return one->host && !one->deployment && !one->domain;
}

static struct kinship_row kinship_get_row(const struct jaco_conditions_item *one)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		if (rows[i].id == one->id)
			return rows[i];
	if (!kinship_is_of_node(one))
		return (struct kinship_row){one->id, ALONE};
	return (struct kinship_row){one->id, one->stops == JACO_STOPS_OTHER ? NODE : NODE_STOPS,
				    one->code};
}

bool jaco_kinship_is_of_outage(const struct jaco_view *view, const struct wire_operation *operation)
{
	const struct wire_obs_liveness *live =
		operation->abandons && operation->switched && operation->from_node
			? jaco_view_getf(view, "/obs/node/%s/liveness", operation->from_node)
			: NULL;

	return live && live->state == JACO_LIVENESS_UNREACHABLE &&
	       JACO_MAX(operation->since, operation->rewound) >= live->since;
}

/* The primary has not written since its node was last heard, unless it was only cut off. */
int64_t jaco_kinship_estimate_loss_ms(const struct jaco_view *view,
				      const struct wire_operation *operation)
{
	const struct wire_obs_liveness *live;

	if (!jaco_kinship_is_of_outage(view, operation))
		return 0;
	live = jaco_view_getf(view, "/obs/node/%s/liveness", operation->from_node);
	if (!operation->copied || live->heard >= operation->copied + UINT32_MAX)
		return 0;
	return (int64_t)(live->heard > operation->copied ? live->heard - operation->copied : 0) +
	       JACO_TAKEOVER_PAUSE_MS;
}

static bool kinship_has_left(const struct jaco_conditions *list, const char *host,
			     const char *deployment)
{
	const char *prefix =
		jaco_keys_operation(list->arena, jaco_arena_printf(list->arena, "%s/", deployment));

	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_operation, operation)
		if (jaco_str_eq(operation->from_node, host) &&
		    jaco_kinship_is_of_outage(list->view, operation))
			return true;
	return false;
}

/* The fault of a node that can explain @one, which belongs to a deployment; or NULL. */
static const struct jaco_conditions_item *kinship_find_node(const struct jaco_conditions *list,
							    const struct jaco_conditions_item *one)
{
	for (size_t i = 0; i < list->n; i++) {
		const struct jaco_conditions_item *fault = &list->v[i];

		if (kinship_is_of_node(fault) && jaco_conditions_item_needs_action(fault) &&
		    (kinship_get_row(fault).depth <= NODE_STOPS ||
		     fault->id == JACO_CONDITIONS_MESH_LOST ||
		     fault->id == JACO_CONDITIONS_ENGINE_MUTE) &&
		    (jaco_str_eq(fault->host, one->host) ||
		     jaco_conditions_item_has_replicas(list->view, fault->host, one->deployment) ||
		     kinship_has_left(list, fault->host, one->deployment)))
			return fault;
	}
	return NULL;
}

static bool kinship_lacks_majority(const struct jaco_conditions *list)
{
	for (size_t i = 0; i < list->n && list->v[i].id <= JACO_CONDITIONS_NO_MAJORITY; i++)
		if (list->v[i].id == JACO_CONDITIONS_NO_MAJORITY)
			return true;
	return false;
}

static bool kinship_is_stranded(const struct jaco_conditions *list, const char *deployment)
{
	size_t n;
	const struct wire_replica_row *replicas =
		jaco_report_replicas(list->view, deployment, NULL, list->arena, &n);

	for (size_t i = 0; i < n; i++)
		if (jaco_kinship_is_away(list->view, &replicas[i]))
			return true;
	return false;
}

bool jaco_kinship_is_away(const struct jaco_view *view, const struct wire_replica_row *row)
{
	return jaco_liveness_is_lost(view, row->node) || jaco_str_eq(row->code, "home_unreachable");
}

/* Without a majority, anything may fail. */
struct jaco_kinship jaco_kinship_of(const struct jaco_conditions *list,
				    const struct jaco_conditions_item *one)
{
	struct kinship_row row = kinship_get_row(one);
	const struct jaco_conditions_item *node =
		one->deployment ? kinship_find_node(list, one) : one;
	bool is_of_outage = kinship_lacks_majority(list) ||
			    (node && node->id == JACO_CONDITIONS_NODE_UNREACHABLE);
	bool is_apart = is_of_outage && one->deployment && !kinship_lacks_majority(list) &&
			(row.depth == PROGRAM || row.depth == TRAFFIC || row.depth == ALONE) &&
			!kinship_is_stranded(list, one->deployment);

	if (row.depth == ALONE)
		return (struct jaco_kinship){{is_of_outage ? OUTAGE : 0}, ALONE, false, is_apart};
	return (struct jaco_kinship){
		{is_of_outage ? OUTAGE : 0, kinship_hash("node", node ? node->host : NULL),
		 kinship_hash("deployment", one->deployment), kinship_hash("kind", row.kind)},
		row.depth,
		row.depth == DATA || row.depth == NODE_LOST,
		is_apart};
}

struct jaco_kinship jaco_kinship_of_switch(const struct jaco_view *view,
					   const struct wire_operation *operation)
{
	return (struct jaco_kinship){
		{jaco_kinship_is_of_outage(view, operation) ? OUTAGE : 0}, DATA, true};
}

bool jaco_kinship_is_twin(const struct jaco_conditions_item *a,
			  const struct jaco_conditions_item *b)
{
	return a->id == b->id && kinship_is_of_node(a) && kinship_is_of_node(b) &&
	       a->is_note == b->is_note && a->is_passing == b->is_passing &&
	       !jaco_str_eq(a->host, b->host) && jaco_str_eq(a->name, b->name) &&
	       jaco_str_eq(a->cause, b->cause) && *a->cause &&
	       a->remedy.n_commands == b->remedy.n_commands;
}
