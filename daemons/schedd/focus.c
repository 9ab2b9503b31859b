/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/focus.h"

#include "daemons/schedd/data/operation.h"
#include "daemons/schedd/data/standby.h"
#include "daemons/schedd/fill.h"
#include "daemons/schedd/world/record.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/subview.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/archive.h"

#define SOON_MS 30000 /* a later deadline is left to a plan for all */

/* --- changes of the view --- */

/* Can this change of a node's report matter only to the active deployments? */
static bool focus_is_routine(const struct jaco_view_entry *before,
			     const struct jaco_view_entry *after)
{
	const struct jaco_desc *desc = after ? after->desc : before->desc;

	if (desc == &wire_obs_ingress_desc || desc == &wire_obs_dns_desc ||
	    desc == &wire_obs_requests_desc || desc == &wire_obs_pressure_desc)
		return true;
	if (before && after && desc == &wire_obs_standbys_desc)
		return standby_is_routine(before->msg, after->msg);
	if (desc == &wire_obs_archives_desc)
		return !after || jaco_archive_is_routine(before ? before->msg : NULL, after->msg);
	if (before && after && desc == &wire_obs_firewall_desc) {
		const struct wire_obs_firewall *a = before->msg, *b = after->msg;

		return a->ready == b->ready;
	}
	return false;
}

static bool focus_is_pending(const struct jaco_view_entry *replica)
{
	return replica && record_replica(replica->msg, 0).phase == WORLD_PENDING;
}

/* Only a plan for all counts the pending replicas, and drops the verdicts on removed ones. */
static bool focus_is_for_all(const struct jaco_view *view, const struct jaco_view_entry *before,
			     const struct jaco_view_entry *after)
{
	const struct jaco_view_entry *entry = after ? after : before;

	if (entry->desc != &wire_replica_desc)
		return entry->desc == &wire_operation_desc;
	return focus_is_pending(before) != focus_is_pending(after) ||
	       (!after &&
		jaco_keys_find_restart(view, ((const struct wire_replica *)entry->msg)->id));
}

/* Was a deployment applied, rolled back, stopped, started or deleted, or a schedule switched? */
static bool focus_is_intent(const struct jaco_view *view, const struct jaco_view_entry *before,
			    const struct jaco_view_entry *after)
{
	const struct wire_deployment *old = before ? before->msg : NULL, *now;

	if (!after || after->desc != &wire_deployment_desc)
		return false;
	now = after->msg;
	if (jaco_str_eq(now->name, JACO_BACKUP_DEPLOYMENT))
		return false;
	return old ? old->asked != now->asked || old->stopped != now->stopped ||
			       old->deleting != now->deleting || old->jobs_off != now->jobs_off ||
			       old->jobs_except.n != now->jobs_except.n
		   : view->is_current;
}

void focus_sift(struct focus *focus, struct jaco_view *view, const struct jaco_view_entry *before,
		const struct jaco_view_entry *after)
{
	if (focus_is_routine(before, after))
		return;
	if (focus_is_for_all(view, before, after))
		jaco_changes_add_all(&view->changes);
	else
		jaco_view_sift(view, before, after);
	focus->has_new_intent |= focus_is_intent(view, before, after);
	focus->has_new_desired |= !jaco_str_starts(after ? after->key : before->key, "/obs/");
}

/* --- a world of some deployments --- */

/* The key of a verdict names no deployment, so the subview has them all. */
static void focus_drop_other_restarts(struct world *world)
{
	size_t n = 0;

	for (size_t i = 0; i < world->n_restarts; i++)
		for (size_t k = 0; k < world->n_replicas; k++)
			if (jaco_str_eq(world->replicas[k].id, world->restarts[i].replica)) {
				world->restarts[n++] = world->restarts[i];
				break;
			}
	world->n_restarts = n;
}

/* Do the rules for something in @world look at other deployments, or theirs at it?  A drain counts
 * all replicas, a release may fail for lack of a neighbour, an operation chooses a node, backups
 * take turns, and the cluster's state is saved after any backup. */
static bool focus_is_entangled(const struct focus *focus, const struct world *world)
{
	for (size_t i = 0; i < world->n_nodes; i++)
		if (world->nodes[i].intent == JACO_NODE_INTENT_DRAINING)
			return true;
	if (world->needs_neighbours)
		return true;
	for (size_t i = 0; i < world->n_operations; i++)
		if (!operation_has_ended(&world->operations[i]))
			return true;
	for (size_t i = 0; i < world->n_services; i++) {
		const struct world_service *service = &world->services[i];

		if (service->job && service->job->is_backup &&
		    (focus->has_new_desired ||
		     jaco_str_eq(service->deployment, JACO_BACKUP_DEPLOYMENT)))
			return true;
	}
	return false;
}

static void focus_fill(const struct focus *focus, const struct jaco_view *view,
		       const struct focus_input *in, struct world *world, struct jaco_arena *arena)
{
	fill_world(world, view, in->self, in->now_ms, in->reschedule_after_ms, arena);
	clock_correct_world(in->clock, world);
	world->refusal = in->refusal;
	world->changed_ms = focus->changed_ms;
	world->checked_revision = focus->checked_revision;
}

static void focus_count_unplanned(const struct focus *focus, const struct jaco_view *view,
				  struct world *world)
{
	JACO_VIEW_FOREACH_RECORD(view, "/replica/", wire_replica, replica) {
		struct world_node *node = world_node(world, record_replica(replica, 0).now.host);

		if (node && !jaco_changes_has(&focus->due, replica->deployment))
			node->n_unplanned++;
	}
}

/* False: it takes a plan for all.  Times in the future are corrected for all or for none. */
static bool focus_plan_some(struct focus *focus, const struct jaco_view *view,
			    const struct focus_input *in, struct world *world, struct plan *plan,
			    struct jaco_arena *arena)
{
	if (in->clock->future_sum ||
	    !jaco_subview_select(&focus->subview, view, &focus->due, arena))
		return false;
	focus_fill(focus, &focus->subview, in, world, arena);
	world->has_storage = fill_has_storage(view);
	if (in->clock->future_sum || focus_is_entangled(focus, world))
		return false;
	focus_drop_other_restarts(world);
	plan_make(plan, world, arena);
	focus->n_services += world->n_services;
	if (plan->n_contenders > 0 && !plan->has_read_others) {
		focus_count_unplanned(focus, view, world);
		plan_make(plan, world, arena);
	}
	return !plan->has_read_others;
}

/* --- what to plan next time --- */

/* An ingress reports the first request to a container only for a minute; migration.c stores it. */
static bool focus_awaits_visit(const struct world *world, const struct world_rollout *rollout)
{
	const struct world_counter *counter;

	if (!rollout->trial.release || world->now_ms - rollout->trial.began_ms >= WORLD_TRIAL_MS)
		return false;
	counter = world_counter(world, rollout->deployment, rollout->service);
	return counter && counter->migration.ran >= rollout->trial.release &&
	       counter->migration.visited_ms < rollout->started_ms;
}

/* Every active deployment was planned, so @world shows which still are. */
static void focus_note_active(struct focus *focus, const struct world *world)
{
	struct jaco_changes *active = &focus->active;

	jaco_changes_fini(active);
	for (size_t i = 0; i < world->n_replicas; i++)
		if (world->replicas[i].phase != WORLD_SETTLED &&
		    world->replicas[i].phase != WORLD_PENDING)
			jaco_changes_add(active, world->replicas[i].deployment);
	for (size_t i = 0; i < world->n_rollouts; i++)
		if (world->rollouts[i].state != JACO_ROLLOUT_COMPLETED ||
		    focus_awaits_visit(world, &world->rollouts[i]))
			jaco_changes_add(active, world->rollouts[i].deployment);
	for (size_t i = 0; i < world->n_services; i++)
		if (world->services[i].sleep_ms || world->services[i].canary_of)
			jaco_changes_add(active, world->services[i].deployment);
	for (size_t i = 0; i < world->n_operations; i++)
		if (!operation_has_ended(&world->operations[i]))
			jaco_changes_add(active, world->operations[i].deployment);
}

/* NULL: it is about a node, or its deployment is not known. */
static const char *focus_owner_of(const struct plan_op *op)
{
	switch (op->what) {
	case PLAN_PUT_REPLICA:
	case PLAN_DROP_REPLICA:
		return op->replica.deployment;
	case PLAN_SWITCH_ROUTE:
		return op->route.deployment;
	case PLAN_PUT_COUNTER:
		return op->counter.deployment;
	case PLAN_PUT_ROLLOUT:
	case PLAN_DROP_ROLLOUT:
	case PLAN_ROLLBACK:
		return op->rollout.deployment;
	case PLAN_PUT_CRON:
	case PLAN_DROP_CRON:
		return op->cron.deployment;
	case PLAN_PUT_SLEEP:
	case PLAN_DROP_SLEEP:
		return op->sleep.deployment;
	case PLAN_FORGET:
		return op->forgotten;
	case PLAN_AUDIT:
		return jaco_str_eq(op->audit.deployment, "-") ? NULL : op->audit.deployment;
	case PLAN_PUT_RESTART:
	case PLAN_DROP_RESTART:
	case PLAN_PUT_OPERATION:
	case PLAN_DROP_OPERATION:
	case PLAN_SWITCH:
	case PLAN_PUT_NODE:
		break;
	}
	return NULL;
}

/* A plan may fail, or be written in parts.  Returns whether it changes a job's record. */
static bool focus_note_ops(struct focus *focus, const struct plan *plan)
{
	bool has_cron = false;

	for (size_t i = 0; i < plan->n; i++) {
		const char *owner = focus_owner_of(&plan->ops[i]);

		if (owner)
			jaco_changes_add(&focus->due, owner);
		else
			jaco_changes_add_all(&focus->due);
		has_cron |= plan->ops[i].what == PLAN_PUT_CRON;
	}
	return has_cron;
}

static void focus_end_some(struct focus *focus, struct plan *plan, int64_t now_ms)
{
	if (plan->next_ms - now_ms > SOON_MS) {
		jaco_changes_fini(&focus->due);
		focus->full_ms = JACO_MIN(focus->full_ms, plan->next_ms);
	}
	(void)focus_note_ops(focus, plan);
	plan->next_ms = JACO_MIN(plan->next_ms, focus->full_ms);
	if (focus->has_new_desired) /* they were planned too */
		jaco_changes_fini(&focus->contenders);
	for (size_t i = 0; i < plan->n_contenders; i++)
		jaco_changes_add(&focus->contenders, plan->contenders[i]);
}

static void focus_end_all(struct focus *focus, const struct plan *plan, uint64_t revision)
{
	jaco_changes_fini(&focus->due);
	jaco_changes_fini(&focus->contenders);
	for (size_t i = 0; i < plan->n_contenders; i++)
		jaco_changes_add(&focus->contenders, plan->contenders[i]);
	if (!focus_note_ops(focus, plan))
		focus->checked_revision = revision;
	focus->full_ms = plan->next_ms;
	focus->n_full++;
}

const struct jaco_view *focus_plan(struct focus *focus, struct jaco_view *view,
				   const struct focus_input *in, struct world *out_world,
				   struct plan *out_plan, struct jaco_arena *arena)
{
	const struct jaco_view *planned = &focus->subview;

	jaco_changes_merge(&focus->due, &view->changes);
	jaco_changes_fini(&view->changes);
	jaco_changes_merge(&focus->due, &focus->active);
	if (focus->has_new_intent && jaco_keys_find_deployment(view, JACO_BACKUP_DEPLOYMENT)) {
		focus->changed_ms = in->now_ms;
		jaco_changes_add(&focus->due, JACO_BACKUP_DEPLOYMENT);
	}
	if (focus->has_new_desired)
		jaco_changes_merge(&focus->due, &focus->contenders);
	if (in->is_clock_new || view->revision < focus->checked_revision)
		focus->checked_revision = 0;
	if (!in->is_clock_new && in->now_ms < focus->full_ms &&
	    focus_plan_some(focus, view, in, out_world, out_plan, arena)) {
		focus_end_some(focus, out_plan, in->now_ms);
	} else {
		planned = view;
		focus_fill(focus, view, in, out_world, arena);
		plan_make(out_plan, out_world, arena);
		focus->n_services += out_world->n_services;
		focus_end_all(focus, out_plan, view->revision);
	}
	focus_note_active(focus, out_world);
	focus->has_new_desired = focus->has_new_intent = false;
	return planned;
}

void focus_keep(struct focus *focus, const struct jaco_view *planned)
{
	char buffer[JACO_DEPLOYMENT_MAX + 1];

	if (planned != &focus->subview) {
		jaco_changes_add_all(&focus->due);
		return;
	}
	for (const char *const *space = jaco_view_owned_spaces; *space; space++) {
		const struct jaco_view_entry *entry;

		JACO_VIEW_FOREACH(planned, *space, entry)
			jaco_changes_add(&focus->due, jaco_view_owner(entry, buffer));
	}
}

void focus_fini(struct focus *focus)
{
	jaco_changes_fini(&focus->due);
	jaco_changes_fini(&focus->active);
	jaco_changes_fini(&focus->contenders);
}
