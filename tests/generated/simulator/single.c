/* SPDX-License-Identifier: Apache-2.0
 *
 * single.c - models the databases inside a server, and the steps of recipe/single.sh on them.
 *
 * They are in the entry of the server's volume, by name, so they follow its copies.  The content of
 * a database is one word. */
#include "daemons/runtimed/backup/single.h"

#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/rules/operation.h"
#include "tests/generated/simulator/simulator.h"

#define LOAD_MS 8000 /* longer than the interval of a standby */
#define STEP_MS 500

struct single_step {
	struct jaco_life life;
	struct jaco_timer timer;
	struct jaco_arena arena;
	struct fill *fill;
	const char *aside, *copy, *source;
	void (*run)(struct single_step *step, json_t *databases);
};

json_t *single_find_databases(const struct sim_node *node, const char *deployment)
{
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container)
	{
		const json_t *mounts = json_object_get(container, "mounts");
		const json_t *mount = json_object_get(mounts, "/data/sql")
					      ?: json_object_get(mounts, "/var/lib/mysql");
		json_t *entry = disk_find(node, sim_text(mount, "source"));

		if (!entry || sim_number(container, "state") != ENGINE_RUNNING ||
		    !jaco_str_eq(sim_text(json_object_get(container, "labels"), "jaco.deployment"),
				 deployment))
			continue;
		if (!json_object_get(entry, "databases"))
			json_object_set_new(entry, "databases", json_object());
		return json_object_get(entry, "databases");
	}
	return NULL;
}

int single_query(const char *deployment, const json_t *changes)
{
	for (size_t i = 0; i < SIM_NODES; i++) {
		json_t *databases = single_find_databases(&sim_nodes[i], deployment);

		if (!databases)
			continue;
		json_object_update(databases, (json_t *)changes);
		if (json_object_size(changes) > 0 && !standby_commit(&sim_nodes[i], deployment))
			return 1;
		return json_dumpfd(databases, STDOUT_FILENO, 0) < 0;
	}
	return 1;
}

static void single_fail(const struct single_step *step, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONTAINER_EXITED, "%s", text);
	step->fill->done(step->fill, &err);
}

static void single_load(struct single_step *step, json_t *databases)
{
	struct fill *fill = step->fill;
	const struct wire_operation *record = fill->record;
	const json_t *backup = storage_find(
		jaco_arena_printf(&step->arena, "%s/%s", record->deployment, record->part),
		record->snapshot ? record->snapshot : "latest");
	json_t *content = json_object_get(json_object_get(backup, "databases"), record->database);

	fill->copied = (uint64_t)sim_number(backup, "ms");
	if (content && !json_object_get(databases, step->copy))
		json_object_set(databases, step->aside, content);
	if (json_object_get(databases, step->source) || json_object_get(databases, step->copy))
		fill->done(fill, NULL);
	else
		single_fail(step, "there is no such database or copy");
}

static void single_swap(struct single_step *step, json_t *databases)
{
	const char *name = step->fill->record->database;
	json_t *content = json_object_get(databases, step->source);

	if (content) {
		json_object_set(databases, step->copy, json_object_get(databases, name));
		json_object_set(databases, name, content);
		json_object_del(databases, step->source);
	}
	step->fill->keeps = json_object_get(databases, step->copy) != NULL;
	if (content || step->fill->keeps || step->fill->is_inherited)
		step->fill->done(step->fill, NULL);
	else
		single_fail(step, "the new content was deleted");
}

static void single_drop(struct single_step *step, json_t *databases)
{
	json_object_del(databases, step->aside);
	step->fill->done(step->fill, NULL);
}

static void single_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct single_step *step = ctx;
	json_t *databases =
		single_find_databases(node_of(step->fill->rt), step->fill->record->deployment);

	if (databases)
		step->run(step, databases);
	else
		jaco_timer_arm(timer, STEP_MS);
}

static void single_on_over(struct jaco_life *life)
{
	struct single_step *step = JACO_CONTAINER_OF(life, struct single_step, life);

	jaco_arena_fini(&step->arena);
	jaco_free(step);
}

static void single_begin(struct fill *fill, void (*run)(struct single_step *, json_t *), int64_t ms)
{
	struct jaco_single names = jaco_operation_read_single(fill->record);
	struct single_step *step = fill->state = jaco_alloc(sizeof(*step));

	*step = (struct single_step){.fill = fill, .run = run};
	step->aside = jaco_single_name_aside(&names, &step->arena);
	step->copy = jaco_single_name_copy(&names, &step->arena);
	step->source = names.earlier ? names.earlier : step->aside;
	jaco_life_begin(&step->life, fill->rt->loop, single_on_over);
	jaco_life_timer(&step->life, &step->timer, single_on_timer, step);
	jaco_timer_arm(&step->timer, ms);
}

static void single_fill(struct fill *fill)
{
	single_begin(fill, single_load, LOAD_MS);
}

static void single_exchange(struct fill *fill)
{
	single_begin(fill, single_swap, STEP_MS);
}

static void single_discard(struct fill *fill)
{
	single_begin(fill, single_drop, STEP_MS);
}

static void single_end(struct fill *fill)
{
	if (fill->state)
		jaco_life_end(&((struct single_step *)fill->state)->life);
}

const struct fill_source single_source = {.has_data = true,
					  .fill = single_fill,
					  .exchange = single_exchange,
					  .discard = single_discard,
					  .end = single_end};
