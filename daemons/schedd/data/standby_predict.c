/* SPDX-License-Identifier: Apache-2.0
 *
 * standby_predict.c - tells `jaco status --without` what a standby would do. */
#include "daemons/schedd/data/standby.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/loss.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

/* The standby of @name, or of a service that it follows because they share a namespace. */
static struct jaco_standby_seen standby_find_followed(const struct jaco_view *view,
						      const struct wire_deployment *deployment,
						      const char *name)
{
	struct jaco_standby_seen seen = jaco_standby_find(view, deployment, name);

	for (size_t i = 0; deployment && !seen.record && i < deployment->services.n; i++) {
		const struct wire_service *guest = &deployment->services.v[i];
		const struct wire_service *owner = jaco_records_find_owner(deployment, guest);

		if (owner && jaco_records_fits_one_node(owner) && jaco_str_eq(owner->name, name))
			seen = jaco_standby_find(view, deployment, guest->name);
		else if (owner && jaco_str_eq(guest->name, name))
			seen = jaco_standby_find(view, deployment, owner->name);
	}
	return seen;
}

void standby_predict(struct wire_without_row *row, const struct jaco_view *view,
		     const struct world *world, struct jaco_arena *arena)
{
	const struct wire_deployment *deployment = jaco_keys_find_deployment(view, row->deployment);
	struct jaco_standby_seen seen = standby_find_followed(view, deployment, row->service);
	const struct wire_service *owner =
		seen.record ? jaco_records_service(deployment, seen.record->service) : NULL;
	struct jaco_loss cost;
	const char *loss;

	if (!owner || !owner->standby)
		return;
	seen.facts.is_behind = jaco_standby_is_behind(&seen, world->now_ms);
	seen.facts.reschedule_after_ms = world->reschedule_after_ms;
	/* The caller knows the voters, and overrules this if they lose their majority. */
	cost = jaco_loss_decide(&(struct jaco_loss_facts){.standby = &seen.facts});
	if (cost.outcome == JACO_LOSS_PLACEMENT)
		return;
	row->code = "standby";
	loss = jaco_standby_loss(!cost.loses, cost.copied, arena);
	if (seen.gap.service) {
		row->message =
			jaco_arena_printf(arena, "its standby waits: %s",
					  jaco_needs_describe(&seen.gap, seen.record->node, arena));
	} else if (cost.outcome == JACO_LOSS_TAKEOVER) {
		row->to = seen.record->node;
		row->message =
			jaco_arena_printf(arena, "its standby takes over, and loses %s", loss);
	} else {
		row->message = jaco_arena_printf(
			arena, "it needs `jaco promote %s/%s`, which starts it on %s and loses %s",
			row->deployment, owner->name, seen.record->node, loss);
	}
}

/* A dependency of @task whose replicas would all be missing; or NULL. */
static const char *standby_find_missed(const struct wire_without_answer *answer,
				       const struct world *world, const struct world_service *task)
{
	for (size_t k = 0; k < task->n_depends; k++) {
		const char *name = task->depends[k].service;
		size_t n, n_missing = 0;

		for (size_t i = 0; i < answer->replicas.n; i++) {
			const struct wire_without_row *row = &answer->replicas.v[i];

			n_missing += !row->to && jaco_str_eq(row->service, name) &&
				     jaco_str_eq(row->deployment, task->deployment);
		}
		(void)world_replicas(world, task->deployment, name, &n);
		if (n > 0 && n_missing == n)
			return name;
	}
	return NULL;
}

void standby_predict_waits(struct wire_without_answer *answer, const struct world *world,
			   const char *host, struct jaco_arena *arena)
{
	for (size_t i = 0; i < answer->replicas.n; i++) {
		struct wire_without_row *row = &answer->replicas.v[i];
		const struct world_service *service =
			jaco_str_eq(row->code, "standby")
				? world_service(world, row->deployment, row->service)
				: NULL;

		for (size_t k = 0; service && row->to && k < service->n_depends; k++) {
			const struct world_service *task =
				world_service(world, row->deployment, service->depends[k].service);
			const char *missed;

			if (!task || service->depends[k].need != JACO_DEPEND_COMPLETED ||
			    task->n_volumes == 0 ||
			    !jaco_str_is_in(host, task->holders, task->n_holders))
				continue;
			missed = standby_find_missed(answer, world, task);
			if (!missed)
				continue;
			row->to = NULL;
			row->message = jaco_arena_printf(
				arena,
				"its standby takes over, but %s must run again first, and needs %s",
				task->name, missed);
		}
	}
}
