/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/history/faults.h"

#include "libjaco/base/str.h"

struct fault {
	const char *key, *code;
	const char *object, *deployment;
	const char *effect; /* as in its last event */
};

/* Every token may read the events of nodes, but not the domains of other deployments. */
static const char *faults_name_object(const struct jaco_conditions_item *item,
				      struct jaco_arena *arena)
{
	if (item->deployment)
		return jaco_arena_printf(arena, "deployment %s fault", item->deployment);
	return item->host && !item->domain ? jaco_arena_printf(arena, "node %s fault", item->host)
					   : "cluster fault";
}

static struct fault *faults_add(struct faults *faults, const struct jaco_conditions_item *item)
{
	struct jaco_arena *arena = &faults->arena;
	struct fault *fault = &faults->v[faults->n++];

	*fault = (struct fault){
		.key = jaco_arena_strdup(arena, item->key),
		.code = jaco_arena_strdup(arena, item->code ? item->code : ""),
		.object = faults_name_object(item, arena),
		.deployment = jaco_arena_strdup(arena, item->deployment ? item->deployment : "")};
	jaco_strmap_put(&faults->by_key, fault->key, fault);
	return fault;
}

/* Texts contain counts and ages that change all the time, so only codes are compared. */
void faults_update(struct faults *faults, const struct jaco_conditions *list,
		   faults_event_fn *on_event, void *ctx)
{
	struct faults next = {.arena = JACO_ARENA_INIT};

	next.v = jaco_arena_alloc_n(&next.arena, list->n + 1, sizeof(*next.v));
	for (size_t i = 0; i < list->n; i++) {
		const struct jaco_conditions_item *item = &list->v[i];
		const struct fault *old = jaco_strmap_find(&faults->by_key, item->key);
		struct fault *fault;
		bool is_known;

		if (!(jaco_conditions_item_needs_action(item) || (old && item->is_excused)) ||
		    jaco_strmap_find(&next.by_key, item->key))
			continue;
		fault = faults_add(&next, item);
		is_known = old && jaco_str_eq(old->code, fault->code);
		fault->effect =
			jaco_arena_strdup(&next.arena, is_known ? old->effect : item->effect);
		if (!is_known)
			on_event(ctx, fault->object, jaco_conditions_item_what(item, list->arena),
				 fault->deployment);
	}
	for (size_t i = 0; i < faults->n; i++) {
		const struct fault *old = &faults->v[i];

		if (!jaco_strmap_find(&next.by_key, old->key))
			on_event(ctx, old->object,
				 jaco_arena_printf(list->arena, FAULTS_ENDED "%s", old->effect),
				 old->deployment);
	}
	faults_fini(faults);
	*faults = next;
}

void faults_fini(struct faults *faults)
{
	jaco_strmap_fini(&faults->by_key);
	jaco_arena_fini(&faults->arena);
	*faults = (struct faults){.n = 0};
}
