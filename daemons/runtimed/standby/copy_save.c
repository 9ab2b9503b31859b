/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/copy_save.h"

#include <string.h>

#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/writers.h"
#include "libjaco/base/str.h"
#include "libjaco/model/recipe/recipe.h"

static bool copy_save_is_due(const struct copy_save *save, const struct slot *slot)
{
	const struct wire_standby *record = save->standby->record;

	return slot->service && !slot->service->job && !slot->is_once && slot->has_container &&
	       slot->c.state == ENGINE_RUNNING && strcmp(slot->c.id, save->container) > 0 &&
	       writers_includes(slot, record->deployment, record->volumes.v, record->volumes.n);
}

/* Containers take their turns by id, since slots come and go meanwhile. */
static void copy_save_next(void *ctx, const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct db_script_spec spec = {
		.action = "save", .mounts = "", .name = "", .on_end = copy_save_next, .ctx = ctx};
	struct copy_save *save = ctx;
	struct standby *standby = save->standby;
	const struct slot *slot;

	if (err && save->is_needed) {
		save->has_failed = true;
		(void)jaco_str_format(
			standby->problem, sizeof(standby->problem),
			"the copy lacks what the server has only in memory, unless it "
			"runs with --appendonly yes: %.300s",
			err->text);
	}
	TAILQ_FOREACH(slot, &standby->rt->slots, entry) {
		const char *text = copy_save_is_due(save, slot)
					   ? jaco_recipe_save(slot->service, &arena)
					   : NULL;

		if (text && (!spec.text || strcmp(slot->c.id, spec.container) < 0)) {
			spec.text = text;
			spec.container = slot->c.id;
			save->is_needed = !jaco_recipe_needs_no_save(slot->service);
		}
	}
	if (!spec.text) {
		save->on_end(save->ctx);
		return;
	}
	(void)jaco_str_copy(save->container, sizeof(save->container), spec.container);
	db_script_begin(&save->script, standby->rt->engine, &spec);
}

void copy_save_begin(struct copy_save *save, struct standby *standby, void (*on_end)(void *ctx),
		     void *ctx)
{
	*save = (struct copy_save){.standby = standby, .on_end = on_end, .ctx = ctx};
	standby->problem[0] = '\0';
	copy_save_next(save, NULL);
}

void copy_save_stop(struct copy_save *save)
{
	db_script_stop(&save->script);
}
