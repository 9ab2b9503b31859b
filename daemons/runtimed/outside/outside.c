/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/outside/outside.h"

#include "daemons/runtimed/slot/memory.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/wire/records.h"

void outside_end_task(struct outside *outside)
{
	void *task = outside->task;

	outside->task = NULL;
	if (task)
		outside->end_task(task);
}

static void outside_free(struct slot *slot)
{
	outside_end_task(slot->outside);
	jaco_arena_fini(&slot->outside->arena);
	jaco_free(slot->outside);
	slot->outside = NULL;
	slot->end_outside = NULL;
}

static void outside_begin_container(struct outside *outside)
{
	struct slot *slot = outside->slot;
	const struct memory_item *known = memory_find(slot->rt, slot->id, slot->generation);

	jaco_arena_fini(&outside->arena);
	*outside = (struct outside){.slot = slot, .since_ms = outside->since_ms};
	(void)jaco_str_copy(outside->container, sizeof(outside->container), slot->c.id);
	slot->ready_ms = known && jaco_str_eq(known->container, slot->c.id) ? known->ready_ms : 0;
}

struct outside *outside_get(struct slot *slot)
{
	if (!slot->outside) {
		slot->outside = jaco_alloc(sizeof(*slot->outside));
		slot->outside->slot = slot;
		slot->outside->since_ms = jaco_time_wall_ms();
		slot->end_outside = outside_free;
	}
	if (slot->has_container && !slot->outside->task &&
	    !jaco_str_eq(slot->outside->container, slot->c.id))
		outside_begin_container(slot->outside);
	return slot->outside;
}

bool outside_is_service(const struct slot *slot)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	const struct wire_service *service = jaco_records_service(record, slot->service_name);

	return service && !service->job && !slot->is_once && !slot_is_standby(slot) &&
	       !record->deleting && slot->revision >= record->born &&
	       !jaco_records_is_migration(record, slot->service_name);
}

bool outside_is_protected(const struct slot *slot)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	return record && record->protect;
}

/* The engine lists the mount points that it has created. */
void outside_select(struct slot *slot, struct written *written)
{
	const struct jaco_strings *carried = &outside_get(slot)->carried;
	const struct jaco_service *service = slot->service;
	struct jaco_arena *arena = &written->arena;
	struct jaco_strings mounts = {.n = 0};

	for (size_t i = 0; service && i < service->n_mounts; i++)
		jaco_strings_add(arena, &mounts, service->mounts[i].target);
	for (size_t i = 0; service && i < service->n_tmpfs; i++)
		jaco_strings_add(arena, &mounts, service->tmpfs[i].target);
	for (size_t i = 0; service && i < service->n_files; i++)
		jaco_strings_add(arena, &mounts, service->files[i].target);
	for (size_t i = 0; i < slot->c.anonymous.n; i++)
		if (slot->c.anonymous.v[i].target[0])
			jaco_strings_add(arena, &mounts, slot->c.anonymous.v[i].target);
	for (size_t i = 0; i < carried->n; i++)
		jaco_strings_add(arena, &mounts, carried->items[i]);
	written_select(written, &mounts);
}

void outside_on_change(void *ctx, const char *path, bool is_added)
{
	written_add(ctx, path, is_added);
}
