/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/agenda.h"

#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/volume/transfer.h"

/* --- changes of the cluster's state --- */

/* Reports that matter only to slots that are starting, failing or stopping. */
static bool agenda_is_for_awake(const struct jaco_view_entry *entry)
{
	static const struct jaco_desc *const descs[] = {
		&wire_obs_replica_desc,  &wire_obs_ingress_desc,  &wire_obs_dns_desc,
		&wire_obs_firewall_desc, &wire_obs_mesh_desc,     &wire_obs_engine_desc,
		&wire_obs_volumes_desc,  &wire_obs_pressure_desc, &wire_obs_state_desc,
		&wire_obs_certs_desc,    &wire_obs_hooks_desc,    &wire_obs_addresses_desc,
		&wire_obs_standbys_desc, &wire_obs_archives_desc, &wire_obs_places_desc,
		&wire_obs_images_desc,   &wire_cron_desc};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(descs); i++)
		if (entry->desc == descs[i])
			return true;
	return false;
}

/* Only containers whose requests fail are examined, slot/diagnose.h. */
enum jaco_view_need agenda_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_obs_requests *report = msg;
	size_t n_routes = 0, n_replicas = 0;

	if (desc != &wire_obs_requests_desc)
		return JACO_VIEW_WHOLE;
	for (size_t i = 0; i < report->routes.n; i++)
		if (report->routes.v[i].counts->failed)
			report->routes.v[n_routes++] = report->routes.v[i];
	for (size_t i = 0; i < report->replicas.n; i++) {
		const struct wire_replica_requests *one = &report->replicas.v[i];

		if (one->counts->failed || one->unreachable || one->hung)
			report->replicas.v[n_replicas++] = *one;
	}
	*report = (struct wire_obs_requests){.routes = {report->routes.v, n_routes},
					     .replicas = {report->replicas.v, n_replicas}};
	return JACO_VIEW_TRIMMED;
}

static void agenda_sift_requests(struct jaco_view *view, const struct wire_obs_requests *report)
{
	for (size_t i = 0; i < report->routes.n; i++)
		jaco_changes_add(&view->changes, report->routes.v[i].deployment);
	for (size_t i = 0; i < report->replicas.n; i++)
		jaco_changes_add(&view->changes, report->replicas.v[i].deployment);
}

void agenda_sift(struct jaco_view *view, const struct jaco_view_entry *before,
		 const struct jaco_view_entry *after)
{
	const struct jaco_view_entry *entry = after ? after : before;
	/* operations stop the writers of any deployment, and only a full pass removes networks */
	bool is_for_all =
		entry->desc == &wire_operation_desc || (!after && entry->desc == &wire_subnet_desc);

	if (agenda_is_for_awake(entry))
		return;
	if (entry->desc == &wire_obs_requests_desc)
		agenda_sift_requests(view, entry->msg);
	else if (is_for_all)
		jaco_changes_add_all(&view->changes);
	else
		jaco_view_sift(view, before, after);
}

/* --- passes --- */

/* A full pass keeps the order in which the slots were made. */
static void agenda_wake_all(struct runtimed *rt)
{
	struct slot *slot;

	TAILQ_INIT(&rt->awake);
	TAILQ_FOREACH(slot, &rt->slots, entry) {
		slot->is_awake = false;
		slot_wake(slot);
	}
}

struct jaco_changes agenda_begin(struct runtimed *rt, int64_t now_ms)
{
	struct jaco_changes changes = jaco_changes_take(&rt->view->changes);
	struct slot *slot;

	/* a copy of a volume stops its writers, whichever they are */
	if (rt->needs_full_pass || now_ms >= rt->parts.reconcile->sweep_ms ||
	    transfer_is_any_active(rt))
		jaco_changes_add_all(&changes);
	rt->needs_full_pass = false;
	if (changes.is_all) {
		agenda_wake_all(rt);
		return changes;
	}
	TAILQ_FOREACH(slot, &rt->awake, awake)
		if (slot->intent == PLAN_DRAIN) /* its deadline is checked against the clock */
			jaco_changes_add(&changes, slot->deployment);
	for (slot = changes.n || changes.is_all ? TAILQ_FIRST(&rt->slots) : NULL; slot;
	     slot = TAILQ_NEXT(slot, entry))
		if (jaco_changes_has(&changes, slot->deployment))
			slot_wake(slot);
	return changes;
}

static bool agenda_is_steady(const struct slot *slot)
{
	return (slot->r.state == JACO_REPLICA_RUNNING || slot->r.state == JACO_REPLICA_COMPLETED) &&
	       slot->intent == PLAN_RUN && !slot->is_held && !slot->is_once && slot->is_planned &&
	       slot->r.restart.count == 0 && slot->answered == slot->asked && !slot->diagnose &&
	       !slot->is_image_pending;
}

void agenda_try_rest(struct slot *slot)
{
	struct runtimed *rt = slot->rt;

	if (slot->is_woken || !rt->is_engine_up || !rt->view->is_current ||
	    !agenda_is_steady(slot) || !slot->service || slot->service->backup ||
	    namespace_is_guest(slot->service))
		return;
	TAILQ_REMOVE(&rt->awake, slot, awake);
	slot->is_awake = false;
}
