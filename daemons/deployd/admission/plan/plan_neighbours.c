/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_neighbours.c - says in the plan what an apply changes for other deployments: the names in
 * shared networks, and the login services of their routes. */
#include "daemons/deployd/admission/plan/plan_rows.h"
#include "libjaco/rules/neighbours.h"
#include "libjaco/wire/records.h"

struct name_plan {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	const struct wire_deployment *old, *now; /* @old may be NULL */
	struct jaco_neighbours others;           /* those in some shared network */
	struct plan_rows *rows;
};

static void neighbours_read(struct name_plan *plan)
{
	struct jaco_neighbours *others = &plan->others;

	JACO_VIEW_FOREACH_RECORD(plan->view, "/deployment/", wire_deployment, one)
		if (!one->deleting && !jaco_str_eq(one->name, plan->now->name) &&
		    jaco_view_is_shared(one))
			*JACO_ARENA_APPEND(plan->arena, others->v, others->n) = one;
}

/* @had and @has: some service of the deployment has that name, before and after. */
static void neighbours_add_name(const struct name_plan *plan, const char *network,
				const char *users, const char *name, bool had, bool has)
{
	const char *before = jaco_neighbours_find_owner(&plan->others, plan->old, network, name);
	const char *after = jaco_neighbours_find_owner(&plan->others, plan->now, network, name);
	const char *own = plan->now->name;
	struct jaco_arena *arena = plan->arena;
	const char *object = jaco_arena_printf(arena, "name %.200s", name);

	if (before && after && !jaco_str_eq(before, after))
		plan_rows_add(plan->rows, arena, JACO_DIFF_CHANGED, object,
			      jaco_arena_printf(arena,
						"in network %s it moves from %s to %s; used by %s",
						network, before, after, users));
	else if (had && !has)
		plan_rows_add(plan->rows, arena, JACO_DIFF_REMOVED, object,
			      jaco_arena_printf(arena,
						"%s can no longer reach %.100s.%s in network %s",
						users, name, own, network));
	else if (has && !had && after && !jaco_str_eq(after, own))
		plan_rows_add(
			plan->rows, arena, JACO_DIFF_ADDED, object,
			jaco_arena_printf(arena,
					  "in network %s it stays with %s; this one is %.100s.%s",
					  network, after, name, own));
}

static void neighbours_add_network(const struct name_plan *plan, const char *network)
{
	struct wire_strs members =
		jaco_neighbours_list_members(&plan->others, network, plan->arena);
	struct wire_strs old = jaco_neighbours_list_names(plan->old, network, plan->arena);
	struct wire_strs now = jaco_neighbours_list_names(plan->now, network, plan->arena);
	const char *users = jaco_neighbours_join(&members, plan->arena);

	for (size_t i = 0; members.n > 0 && i < old.n; i++)
		if (!wire_strs_has(&now, old.v[i]))
			neighbours_add_name(plan, network, users, old.v[i], true, false);
	for (size_t i = 0; members.n > 0 && i < now.n; i++)
		neighbours_add_name(plan, network, users, now.v[i], wire_strs_has(&old, now.v[i]),
				    true);
}

static void neighbours_add_login(const struct name_plan *plan, const char *service)
{
	struct wire_strs users = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(plan->view, "/route/", wire_route, route)
		if (jaco_str_eq(jaco_neighbours_find_login(route, plan->now->name), service))
			wire_strs_add(&users, route->deployment, plan->arena);
	if (users.n > 0)
		plan_rows_add(plan->rows, plan->arena, JACO_DIFF_REMOVED,
			      jaco_arena_printf(plan->arena, "login service %s", service),
			      jaco_arena_printf(plan->arena,
						"the routes of %s that use it refuse all requests",
						jaco_neighbours_join(&users, plan->arena)));
}

void plan_neighbours_list(const struct apply *apply, struct plan_rows *rows)
{
	struct name_plan plan = {.view = apply->facts->view,
				 .arena = apply->arena,
				 .old = apply->sharing.old,
				 .now = apply->after,
				 .rows = rows};

	if (jaco_view_is_shared(plan.old) || jaco_view_is_shared(plan.now))
		neighbours_read(&plan);
	for (size_t i = 0; i < plan.now->networks.n; i++)
		if (plan.now->networks.v[i].shared)
			neighbours_add_network(&plan, plan.now->networks.v[i].shared);
	for (size_t i = 0; plan.old && i < plan.old->networks.n; i++) {
		const char *network = plan.old->networks.v[i].shared;

		if (network && !jaco_neighbours_find_membership(plan.now, network))
			neighbours_add_network(&plan, network);
	}
	for (size_t i = 0; plan.old && i < plan.old->services.n; i++) {
		const struct wire_service *service = &plan.old->services.v[i];

		if (!service->job && !jaco_records_service(plan.now, service->name))
			neighbours_add_login(&plan, service->name);
	}
}
