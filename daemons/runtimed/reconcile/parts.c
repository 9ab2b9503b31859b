/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/parts.h"

#include "libjaco/base/mem.h"
#include "libjaco/io/life.h"

#define N_PARTS JACO_ARRAY_SIZE(parts)

static const struct part *const parts[] = {
#define PART(name, type) &name##_part,
#include "daemons/runtimed/slot/parts.def"
};

static void *parts_new_state(const struct part *part)
{
	return part->size ? jaco_alloc(part->size) : NULL;
}

static void parts_free_state(const struct part *part, void *state)
{
	if (part->size)
		jaco_free(state);
}

void parts_open(struct runtimed *rt)
{
#define PART(name, type) rt->parts.name = parts_new_state(&name##_part);
#include "daemons/runtimed/slot/parts.def"
	for (size_t i = 0; i < N_PARTS; i++)
		if (parts[i]->open)
			parts[i]->open(rt);
}

void parts_check(struct slot *slot)
{
	for (size_t i = 0; i < N_PARTS; i++)
		if (parts[i]->check)
			parts[i]->check(slot);
}

int64_t parts_visit(struct slot *slot, int64_t now_ms)
{
	int64_t wake_ms = INT64_MAX;

	for (size_t i = 0; i < N_PARTS; i++) {
		int64_t due_ms = parts[i]->visit ? parts[i]->visit(slot, now_ms) : INT64_MAX;

		wake_ms = JACO_MIN(wake_ms, due_ms);
	}
	return wake_ms;
}

void parts_sweep(struct runtimed *rt, struct pass *pass)
{
	for (size_t i = 0; i < N_PARTS; i++)
		if (parts[i]->sweep)
			parts[i]->sweep(rt, pass);
}

void parts_release(struct runtimed *rt)
{
	for (size_t i = 0; i < N_PARTS; i++)
		if (parts[i]->release)
			parts[i]->release(rt);
}

void parts_stop(struct runtimed *rt, const struct jaco_err *why)
{
	for (size_t i = N_PARTS; i-- > 0;)
		if (parts[i]->stop)
			parts[i]->stop(rt, why);
}

/* What has ended is released before the parts that it uses are closed. */
void parts_close(struct runtimed *rt)
{
	for (size_t i = N_PARTS; i-- > 0;) {
		if (parts[i]->close)
			parts[i]->close(rt);
		jaco_life_settle(rt->loop);
	}
#define PART(name, type) parts_free_state(&name##_part, rt->parts.name);
#include "daemons/runtimed/slot/parts.def"
}
