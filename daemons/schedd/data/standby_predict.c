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
