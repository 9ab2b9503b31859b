/* SPDX-License-Identifier: Apache-2.0
 *
 * How many replicas there should be, and which.
 *
 * The lowest indices stay when there are too many; a new one takes the next number of the service's
 * counter, so a name never means two things in the logs.  Only data keeps a name in use. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/constraint.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/buf.h"
#include "libjaco/model/ids.h"

/* What ran beside it leaves with it; what was only remembered is forgotten. */
void scale_leave(struct plan_pass *pass, size_t i, const char *why)
{
	struct world_replica *replica = &pass->work[i];

	if (replica->phase == WORLD_LEAVING)
		return;
	if (replica->now.generation == 0) {
		pass->is_dropped[i] = true;
		pass->why[i] = why;
		return;
	}
	if (!world_has_old_container(replica))
		replica->old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_LEAVING, why);
}

static void stay(struct plan_pass *pass, size_t i)
{
	if (pass->work[i].phase != WORLD_LEAVING)
		return;
	pass->work[i].old = (struct world_shape){.host = ""};
	pass->work[i].is_done &= pass->service->is_one_shot; /* it was a job */
	pass_enter(pass, i, WORLD_SETTLED, "needed again");
}

static size_t add(struct plan_pass *pass)
{
	struct jaco_arena *arena = pass->plan->arena;
	size_t i = pass->n_work++, cap = pass->cap_work;

	pass->work = jaco_arena_grow(arena, pass->work, &pass->cap_work, i + 1,
				     sizeof(*pass->work));
	if (pass->cap_work != cap) {
		size_t cap_flags = cap, cap_why = cap;

		pass->is_dropped = jaco_arena_grow(arena, pass->is_dropped, &cap_flags,
						   pass->cap_work, sizeof(*pass->is_dropped));
		pass->why = jaco_arena_grow(arena, pass->why, &cap_why, pass->cap_work,
					    sizeof(*pass->why));
	}
	pass->is_dropped[i] = false;
	pass->why[i] = NULL;
	pass->work[i] = (struct world_replica){
		.deployment = pass->deployment,
		.service = pass->name,
		.now = {.host = "", .spec_hash = "", .image = ""},
		.old = {.host = ""},
		.code = "",
		.message = "",
		.near = "",
		.hurdle = "",
		.unmet = "",
	};
	return i;
}

/* A container of that name which has yet to go is another generation. */
static void give_name(struct plan_pass *pass, size_t i, const char *id)
{
	pass->work[i].id = jaco_arena_strdup(pass->plan->arena, id);
	pass->work[i].last_generation = world_last_generation(pass->world, id);
}

static const char *missing_hosts(struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;

	for (size_t i = 0; i < service->n_hosts; i++) {
		const struct world_node *node = world_node(pass->world, service->hosts[i]);

		if (node && placement_is_eligible(pass->placement,
						  (size_t)(node - pass->world->nodes)))
			continue;
		if (node && pass->placement->loads[node - pass->world->nodes].n_of_service)
			continue; /* it has its share */
		jaco_buf_printf(&buf, "%s%s", buf.n ? ", " : "", service->hosts[i]);
	}
	return jaco_arena_printf(pass->plan->arena, "hosts that cannot take it: %s",
				 buf.n ? jaco_buf_str(&buf) : "none is free");
}

/* For whoever is asked what to change.  False: that was noted before. */
static bool note_nearest(struct plan_pass *pass, struct world_replica *replica)
{
	struct world_replica before = *replica;
	enum placement_rule rule;
	const struct world_node *node = placement_nearest(pass->placement, &rule);
	const char *unmet = node && rule == PLACEMENT_CONSTRAINT
				    ? placement_unmet(pass->placement, node)
				    : NULL;

	replica->near = node ? node->name : "";
	replica->hurdle = node ? placement_rule_word(rule) : "";
	replica->unmet = unmet ? unmet : "";
	return strcmp(before.near, replica->near) != 0 ||
	       strcmp(before.hurdle, replica->hurdle) != 0 ||
	       strcmp(before.unmet, replica->unmet) != 0;
}

void scale_place(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	const char *code = "no_eligible_node", *message;
	struct placement_reasons reasons;
	size_t node = placement_choose(pass->placement, replica->index, &reasons);
	struct world_replica noted = *replica;
	int64_t since_ms;

	if (node != PLACEMENT_NONE) {
		placement_add(pass->placement, node);
		replica_place(pass, i, node);
		pass_enter(pass, i, WORLD_SETTLED, "placed");
		return;
	}
	message = placement_explain(pass->placement, &reasons);
	if (placement_find_lack(pass->placement)) {
		code = jaco_code_name(JACO_NEEDS_UNMET);
		message = jaco_arena_printf(pass->plan->arena, "no node %shas %s",
					    pass->service->n_lacks == pass->world->n_nodes ? ""
					    : placement_finds_data(pass->placement)
						    ? "with its data "
						    : "that may run it ",
					    placement_find_lack(pass->placement));
	} else if (pass->service->placement == JACO_PLACE_HOSTS) {
		code = "cannot_satisfy_host_placement";
		message = missing_hosts(pass);
	}
	message = plan_text(pass->plan, message);
	if (!note_nearest(pass, &noted) && strcmp(replica->code, code) == 0 &&
	    strcmp(replica->message, message) == 0)
		return;
	since_ms = replica->code[0] ? replica->since_ms : pass->world->now_ms;
	pass_enter(pass, i, WORLD_PENDING, "no node can take it");
	replica->since_ms = since_ms; /* whatever keeps it from a node */
	replica->code = code;
	replica->message = message;
	replica->near = noted.near;
	replica->hurdle = noted.hurdle;
	replica->unmet = noted.unmet;
}

size_t scale_add(struct plan_pass *pass)
{
	char id[JACO_REPLICA_ID_BYTES];
	size_t i = add(pass);

	pass->work[i].index =
		i == 0 && pass->service->has_index ? pass->service->index : pass->next_index;
	pass->next_index = JACO_MAX(pass->next_index, pass->work[i].index + 1);
	JACO_ASSERT(jaco_replica_id_render(id, pass->deployment, pass->name, pass->work[i].index));
	give_name(pass, i, id);
	return i;
}

static void scale_counted(struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	size_t n_wanted = service->replicas, n_kept = 0;

	if (service->placement == JACO_PLACE_HOSTS && service->per_host)
		n_wanted = service->per_host * service->n_hosts;
	for (size_t i = 0; i < pass->n_work; i++) {
		if (pass->is_dropped[i])
			continue;
		if (pass->work[i].is_global) {
			scale_leave(pass, i, "placement changed");
		} else if (n_kept < n_wanted) {
			stay(pass, i);
			n_kept++;
		} else if (n_wanted > 0 || !order_is_needed(pass)) {
			scale_leave(pass, i, "scaled down");
		}
	}
	for (; n_kept < n_wanted; n_kept++)
		(void)scale_add(pass);
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i] && pass->work[i].phase == WORLD_PENDING &&
		    pass->work[i].now.generation == 0)
			scale_place(pass, i);
}

static bool has_global_on(const struct plan_pass *pass, const char *host)
{
	for (size_t i = 0; i < pass->n_before; i++)
		if (pass->work[i].is_global && !pass->is_dropped[i] &&
		    strcmp(pass->work[i].now.host, host) == 0)
			return true;
	return false;
}

static void scale_global(struct plan_pass *pass)
{
	char id[JACO_REPLICA_ID_BYTES];

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_node *node = world_node(pass->world, pass->work[i].now.host);

		if (pass->is_dropped[i])
			continue;
		if (!pass->work[i].is_global)
			scale_leave(pass, i, "placement changed");
		else if (order_must_move_later(pass, &pass->work[i]))
			continue;
		else if (node && node->intent == JACO_NODE_INTENT_DRAINING && !node->is_absent)
			scale_leave(pass, i, "node is draining");
		else if (node && !constraint_allows(pass->service, node))
			scale_leave(pass, i, "node is no longer allowed");
		else
			stay(pass, i);
	}
	for (size_t n = 0; n < pass->world->n_nodes; n++) {
		const char *host = pass->world->nodes[n].name;
		size_t i;

		if (has_global_on(pass, host) || !placement_is_eligible(pass->placement, n))
			continue;
		i = add(pass);
		pass->work[i].is_global = true;
		JACO_ASSERT(jaco_replica_id_render_host(id, pass->deployment, pass->name, host));
		give_name(pass, i, id);
		placement_add(pass->placement, n);
		replica_place(pass, i, n);
		pass_enter(pass, i, WORLD_SETTLED, "placed");
	}
}

void scale_pass(struct plan_pass *pass)
{
	if (pass->service->placement == JACO_PLACE_GLOBAL)
		scale_global(pass);
	else
		scale_counted(pass);
}
