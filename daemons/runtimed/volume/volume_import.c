/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/volume_import.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/operation.h"

#define CLAIM_MS 30000 /* for the command to begin sending its archive */

LIST_HEAD(volume_imports, volume_import);

void volume_import_cancel(struct volume_import *import)
{
	if (!import->fill)
		return;
	LIST_REMOVE(import, entry);
	jaco_timer_fini(&import->unclaimed);
	import->fill = NULL;
	if (import->on_end)
		import->on_end(import->ctx);
}

void volume_import_finish(struct volume_import *import, const struct jaco_err *err)
{
	struct fill *fill = import->fill;

	import->on_end = NULL;
	volume_import_cancel(import);
	import->done(fill, err);
}

static void volume_import_on_unclaimed(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONFLICT, "the command has sent no archive");
	volume_import_finish(ctx, &err);
}

void volume_import_expect(struct volume_import *import, struct fill *fill,
			  void (*done)(struct fill *fill, const struct jaco_err *err))
{
	*import = (struct volume_import){.fill = fill, .done = done};
	LIST_INSERT_HEAD(fill->rt->parts.volume_import, import, entry);
	jaco_timer_init(fill->rt->loop, &import->unclaimed, volume_import_on_unclaimed, import);
	jaco_timer_arm(&import->unclaimed, CLAIM_MS);
}

struct volume_import *volume_import_claim(struct runtimed *rt, const struct wire_volume_open *req,
					  const char *identity, void (*on_end)(void *ctx),
					  void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct volume_import *import;

	LIST_FOREACH(import, rt->parts.volume_import, entry) {
		const struct wire_operation *record = import->fill->record;

		if (record->id != req->operation || import->on_end || !req->into ||
		    !jaco_str_eq(identity, record->author) ||
		    !jaco_str_eq(req->volume,
				 jaco_operation_name_volume(record, record->part, &arena)))
			continue;
		jaco_timer_disarm(&import->unclaimed);
		import->on_end = on_end;
		import->ctx = ctx;
		return import;
	}
	jaco_err_set(err, JACO_CONFLICT, "no import of %s waits for this archive", identity);
	return NULL;
}

const struct part volume_import_part = {.size = sizeof(struct volume_imports)};
