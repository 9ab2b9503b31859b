/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/notify/outage.h"

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/conditions/kinship.h"
#include "libjaco/status/report/changes.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

#define NAMES_WIDTH 40    /* of each list */
#define SHUTDOWN_MS 60000 /* a container that ended so shortly before its node went with it */
#define PLACES_MAX  4     /* nodes that are named as the new place of services */

#define DOWN     "Down"
#define BEFORE   "Already down before"
#define PAUSED   "Paused"
#define WAITING  "Down until you promote a standby"
#define RUNNING  "Still running"
#define BEYOND   "Out of reach"
#define STARTING "Starting elsewhere"

/* The services with the same fate. */
struct outage_group {
	const char *fate;
	struct wire_strs names;
};

struct outage_scan {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	bool has_majority;
	int64_t until_ms;
	uint64_t since; /* of the node that was lost last */
	struct outage_group *groups;
	size_t n_groups, n_places;
	bool is_unfolding;
};

static void outage_add_name(struct wire_strs *names, const char *name, struct jaco_arena *arena)
{
	if (!wire_strs_has(names, name))
		wire_strs_add(names, name, arena);
}

static const char *outage_list(const struct wire_strs *names, struct jaco_arena *arena)
{
	return jaco_changes_list(names->v, names->n, NAMES_WIDTH, arena);
}

static const struct wire_obs_liveness *outage_find_liveness(const struct outage_scan *scan,
							    const char *node)
{
	return jaco_view_getf(scan->view, "/obs/node/%s/liveness", node);
}

/* --- the fate of services --- */

static const char *outage_name_place(struct outage_scan *scan, const char *node)
{
	const char *fate = jaco_arena_printf(scan->arena, "Now on %s", node);

	return scan->n_places < PLACES_MAX || JACO_FIND(scan->groups, scan->n_groups, .fate, fate)
		       ? fate
		       : "Now on other nodes";
}

static bool outage_has_moved(const struct outage_scan *scan, const struct wire_replica_row *row)
{
	const char *prefix =
		jaco_keys_replica(scan->arena, jaco_arena_printf(scan->arena, "%s/%s/",
								 row->deployment, row->service));

	JACO_VIEW_FOREACH_RECORD(scan->view, prefix, wire_replica, replica)
		for (size_t i = 0; jaco_str_eq(replica->id, row->id) && i < replica->generations.n;
		     i++)
			if (replica->generations.v[i].generation == row->generation)
				return replica->generations.v[i].placed >= scan->since;
	return false;
}

/* Going by the last reports of the lost nodes.  Such a replica will hardly recover elsewhere. */
static bool outage_was_down(const struct outage_scan *scan, const struct wire_replica_row *row)
{
	const char *prefix =
		jaco_keys_obs_replica(scan->arena, jaco_arena_printf(scan->arena, "%s@", row->id));
	bool is_known = false;

	JACO_VIEW_FOREACH_RECORD(scan->view, prefix, wire_obs_replica, seen)
		for (size_t i = 0; i < seen->generations.n; i++) {
			const struct wire_obs_gen *gen = &seen->generations.v[i];

			if (!jaco_liveness_is_lost(scan->view, seen->host))
				continue;
			if (!jaco_records_is_crashing(gen) && gen->failures < 2 &&
			    (gen->healthy || gen->since + SHUTDOWN_MS > scan->since))
				return false;
			is_known = true;
		}
	return is_known;
}

/* For a service that runs nowhere, and has not been placed on another node. */
static const char *outage_find_prospect(struct outage_scan *scan,
					const struct wire_deployment *record,
					const struct wire_service *service)
{
	struct jaco_standby_seen seen = jaco_standby_find(scan->view, record, service->name);

	if (jaco_standby_find_promotion(scan->view, record->name, service->name) ||
	    (seen.record && seen.record->operation)) {
		scan->is_unfolding = true;
		return STARTING;
	}
	if (!seen.record) {
		scan->is_unfolding |= service->reschedule;
		return DOWN;
	}
	if (!seen.record->takes_over)
		return seen.takeover.refusal || !seen.is_primary_away ? DOWN : WAITING;
	scan->is_unfolding |= seen.record->takes_over < (uint64_t)scan->until_ms;
	return "Down until a standby takes over";
}

/* NULL: the outage has not stopped it. */
static const char *outage_find_fate(struct outage_scan *scan, const struct wire_deployment *record,
				    const struct wire_service *service)
{
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(scan->view, record->name, service->name, scan->arena, &n);
	const char *place = NULL;
	bool is_away = false, is_starting = false, is_failing = false, is_paused = false;
	bool was_down = true;

	for (const struct wire_replica_row *row = rows; row < rows + n; row++) {
		bool has_moved = scan->has_majority && outage_has_moved(scan, row);

		if (has_moved || jaco_kinship_is_away(scan->view, row))
			was_down &= outage_was_down(scan, row);
		if (jaco_kinship_is_away(scan->view, row))
			is_away = true;
		else if (jaco_str_eq(row->code, "quorum_lost"))
			is_paused = true;
		else if (row->state == JACO_REPLICA_FAILED ||
			 (row->state != JACO_REPLICA_RUNNING && row->failures > 2))
			is_failing |= has_moved;
		else if (row->state != JACO_REPLICA_RUNNING)
			is_starting |= has_moved;
		else if (has_moved)
			place = row->node;
		else
			return scan->has_majority ? NULL : RUNNING;
	}
	if (!scan->has_majority)
		return is_paused ? PAUSED : is_away ? BEYOND : n ? DOWN : NULL;
	if (place)
		return outage_name_place(scan, place);
	if ((is_away || is_starting || is_failing) && was_down)
		return BEFORE;
	scan->is_unfolding |= is_starting;
	if (is_starting || is_failing)
		return is_starting ? STARTING : DOWN;
	return is_away || jaco_standby_find_promotion(scan->view, record->name, service->name)
		       ? outage_find_prospect(scan, record, service)
		       : NULL;
}

static void outage_add(struct outage_scan *scan, const char *fate, const char *name)
{
	size_t i = 0;

	while (i < scan->n_groups && !jaco_str_eq(scan->groups[i].fate, fate))
		i++;
	if (i == scan->n_groups) {
		*JACO_ARENA_APPEND(scan->arena, scan->groups, scan->n_groups) =
			(struct outage_group){.fate = fate};
		scan->n_places += jaco_str_starts(fate, "Now on ");
	}
	wire_strs_add(&scan->groups[i].names, name, scan->arena);
}

/* Its name stands for all its services if they have the same fate. */
static void outage_add_deployment(struct outage_scan *scan, const struct wire_deployment *record)
{
	const char **fates =
		jaco_arena_alloc_n(scan->arena, record->services.n + 1, sizeof(*fates));
	const char **first = NULL;
	bool is_uniform = true;

	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];

		fates[i] = NULL;
		if (service->job || service->one_shot || !service->replicas ||
		    jaco_report_asleep(scan->view, record->name, service->name))
			continue;
		fates[i] = outage_find_fate(scan, record, service);
		first = first ? first : &fates[i];
		is_uniform &= fates[i] && jaco_str_eq(fates[i], *first);
	}
	if (first && is_uniform)
		outage_add(scan, *first, record->name);
	for (size_t i = 0; !is_uniform && i < record->services.n; i++)
		if (fates[i])
			outage_add(scan, fates[i],
				   jaco_arena_printf(scan->arena, "%s/%s", record->name,
						     record->services.v[i].name));
}

/* --- the sentences --- */

static const char *outage_describe_loss(const struct outage_scan *scan)
{
	struct wire_strs names = {.n = 0};
	bool has_switch = false, is_known = true;
	int64_t span_ms = 0;

	JACO_VIEW_FOREACH_RECORD(scan->view, jaco_keys_operation(scan->arena, ""), wire_operation,
				 one) {
		int64_t own_ms = jaco_kinship_estimate_loss_ms(scan->view, one);

		if (!jaco_kinship_is_of_outage(scan->view, one))
			continue;
		has_switch = true;
		if (!jaco_operation_has_open_loss(one))
			continue;
		outage_add_name(&names, one->deployment, scan->arena);
		is_known &= own_ms > 0;
		span_ms = JACO_MAX(span_ms, own_ms);
	}
	if (!names.n)
		return has_switch ? ". No writes were lost" : "";
	return jaco_arena_printf(scan->arena, ". May be lost: about the last %s%swrites of %s",
				 is_known ? jaco_standby_format_span(span_ms, scan->arena) : "",
				 is_known ? " of " : "", outage_list(&names, scan->arena));
}

static const char *outage_describe_cause(struct outage_scan *scan, const char *host)
{
	struct wire_strs lost = {.n = 0};
	const char *nodes;

	JACO_VIEW_FOREACH_RECORD(scan->view, jaco_keys_node(scan->arena, ""), wire_node, node) {
		const struct wire_obs_liveness *live = outage_find_liveness(scan, node->host);

		if (!live || live->state != JACO_LIVENESS_UNREACHABLE)
			continue;
		wire_strs_add(&lost, node->host, scan->arena);
		scan->since = JACO_MAX(scan->since, live->since);
	}
	nodes = lost.n ? jaco_arena_printf(scan->arena, "%s %s unreachable",
					   outage_list(&lost, scan->arena),
					   lost.n > 1 ? "are" : "is")
		       : NULL;
	if (scan->has_majority)
		return nodes;
	return jaco_arena_printf(scan->arena, "no majority on %s%s%s", host, nodes ? ": " : "",
				 nodes ? nodes : "");
}

struct outage outage_describe(const struct jaco_view *view, const char *host, bool has_majority,
			      int64_t until_ms, struct jaco_arena *arena)
{
	struct outage_scan scan = {view, arena, has_majority, until_ms};
	const char *text = outage_describe_cause(&scan, host), *loss;

	if (!text)
		return (struct outage){.summary = NULL};
	JACO_VIEW_FOREACH_RECORD(view, jaco_keys_deployment(arena, ""), wire_deployment, record)
		if (!record->stopped && !record->deleting)
			outage_add_deployment(&scan, record);
	for (size_t i = 0; i < scan.n_groups; i++)
		text = jaco_arena_printf(arena, "%s. %s: %s", text, scan.groups[i].fate,
					 outage_list(&scan.groups[i].names, arena));
	if (has_majority)
		loss = outage_describe_loss(&scan);
	else
		loss = JACO_FIND(scan.groups, scan.n_groups, .fate, PAUSED)
			       ? ". If the others take over, the last writes may be lost"
			       : "";
	if (has_majority && !scan.n_groups && !*loss)
		return (struct outage){.summary = NULL};
	return (struct outage){jaco_arena_printf(arena, "%s%s", text, loss), scan.is_unfolding};
}

const char *outage_describe_end(const struct jaco_view *view, const char *node,
				struct jaco_arena *arena)
{
	const char *text = jaco_arena_printf(
		arena, jaco_keys_find_node(view, node) ? "%s is back" : "%s was removed", node);
	struct wire_strs names = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(view, jaco_keys_operation(arena, ""), wire_operation, one) {
		const struct wire_deployment *record =
			jaco_keys_find_deployment(view, one->deployment);

		if (record && record->created == one->created && one->abandons &&
		    jaco_str_eq(one->from_node, node) && jaco_operation_has_open_loss(one))
			outage_add_name(&names, one->deployment, arena);
	}
	return names.n ? jaco_arena_printf(arena,
					   "%s. %s may have lost writes: `jaco status` shows what "
					   "can be recovered",
					   text, outage_list(&names, arena))
		       : text;
}
