/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_helper.h"

#include <string.h>

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/standby/db_script.h"
#include "libjaco/base/str.h"
#include "libjaco/model/standby_kind.h"

#define PAUSE_MAX_MS 10000

static void db_helper_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
}

static void db_helper_on_start(void *ctx)
{
}

static void db_helper_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct db_container *container = ctx;
	struct db_helper *helper = container->helper;

	container->once = NULL;
	(void)jaco_str_copy(helper->problem, sizeof(helper->problem), err ? err->text : "");
	backoff_fail(&helper->backoff, runtimed_now(helper->standby->rt), PAUSE_MAX_MS);
	standby_changed(helper->standby);
}

/* The primary's container, if it is healthy: the image of a failing rollout is not followed. */
static const struct wire_obs_gen *db_helper_find_primary(const struct standby *standby)
{
	const struct wire_standby *record = standby->record;
	const struct jaco_view_entry *entry;
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/obs/replica/%s-%s-", record->deployment,
			      record->service);
	JACO_VIEW_FOREACH(standby->rt->view, prefix, entry) {
		const struct wire_obs_replica *seen = entry->msg;

		if (!jaco_str_eq(seen->host, record->from_node) ||
		    !jaco_str_eq(seen->deployment, record->deployment) ||
		    !jaco_str_eq(seen->service, record->service))
			continue;
		for (size_t i = 0; i < seen->generations.n; i++)
			if (seen->generations.v[i].state == JACO_REPLICA_RUNNING &&
			    seen->generations.v[i].spec_hash)
				return &seen->generations.v[i];
	}
	return NULL;
}

/* Find the data in the revision of @of, and give it the place that this helper uses. */
static bool db_helper_place_data(struct db_container *container, const struct slot *of,
				 struct jaco_arena *arena, struct jaco_pair *out)
{
	const struct wire_standby *record = container->helper->standby->record;
	const struct spec *spec =
		spec_get(&of->rt->specs, of->rt->view, of->deployment, of->revision);
	const struct jaco_mount *mount = db_script_find_mount(
		spec && spec->manifest ? jaco_manifest_service(spec->manifest, record->service)
				       : NULL,
		record);
	const struct wire_operation_volume *volume = record->volumes.v;

	if (!mount || (mount->directory && !jaco_str_starts(mount->source, volume->from)))
		return false;
	out->key = mount->source;
	out->value = jaco_arena_printf(
		arena, "%s%s", container->helper->has_original ? volume->from : volume->to,
		mount->directory ? mount->source + strlen(volume->from) : "");
	return jaco_str_copy(container->mount, sizeof(container->mount), mount->target);
}

static bool db_helper_is_left(const struct slot *slot)
{
	return !slot->is_once && slot->intent == PLAN_REMOVE && slot->busy == PLAN_NOTHING &&
	       slot_is_standby(slot) && (slot->is_listed || slot_may_run(slot));
}

/* The container in which a previous runtimed ran the server of @standby; NULL: none.  The engine
 * lists it after a newer one that was about to replace it. */
static struct slot *db_helper_find_left(const struct standby *standby)
{
	const struct wire_standby *record = standby->record;
	struct slot *slot, *left = NULL;

	if (standby->has_helper || standby->report.broken || !record->complete || record->retired ||
	    !JACO_STANDBY_WAITS(record) || record->operation ||
	    !jaco_str_eq(record->node, standby->rt->daemon->host))
		return NULL;
	TAILQ_FOREACH(slot, &standby->rt->slots, entry)
		if (db_helper_is_left(slot) && jaco_str_eq(slot->deployment, record->deployment) &&
		    jaco_str_eq(slot->service_name, record->service))
			left = slot;
	return left;
}

bool db_helper_spares(const struct slot *slot)
{
	const struct standby *standby;

	if (!db_helper_is_left(slot))
		return false;
	TAILQ_FOREACH(standby, &slot->rt->parts.standby->list, entry)
		if (db_helper_find_left(standby) == slot)
			return true;
	return !slot->rt->parts.standby->is_swept; /* the list is not complete yet */
}

/* Without @primary, it gets the service as it is in the current revision. */
static void db_helper_begin(struct db_helper *helper, struct db_container *container,
			    const struct wire_obs_gen *primary)
{
	static const struct engine_attach_ops ops = {.on_output = db_helper_on_output,
						     .on_start = db_helper_on_start,
						     .on_end = db_helper_on_end};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_standby *record = helper->standby->record;
	const struct slot *found =
		once_find_service(helper->standby->rt, record->deployment, record->service, &arena);
	struct slot *of = found ? jaco_arena_memdup(&arena, found, sizeof(*found)) : NULL;
	struct slot *left = db_helper_find_left(helper->standby);
	struct engine_attach_spec copy = {.command = NULL};
	struct jaco_pair place;

	if (!of || (left && left->is_listed) ||
	    !backoff_is_due(&helper->backoff, runtimed_now(of->rt)))
		return;
	if (primary && !jaco_str_eq(primary->spec_hash, of->spec_hash)) {
		of->revision = primary->revision;
		(void)jaco_str_copy(of->spec_hash, sizeof(of->spec_hash), primary->spec_hash);
		(void)jaco_str_copy(of->image, sizeof(of->image),
				    primary->image ? primary->image : "");
	}
	(void)jaco_str_copy(of->content, sizeof(of->content),
			    primary && primary->content ? primary->content : "");
	(void)jaco_str_format(of->id, sizeof(of->id), "%s-%s-standby", record->deployment,
			      record->service);
	left = left && jaco_str_eq(left->spec_hash, of->spec_hash) ? left : NULL;
	container->helper = helper;
	if (!db_helper_place_data(container, of, &arena, &place))
		return;
	(void)jaco_str_copy(container->spec_hash, sizeof(container->spec_hash), of->spec_hash);
	(void)jaco_str_copy(container->content, sizeof(container->content),
			    left ? left->c.image_id : of->content);
	container->once = left ? once_adopt(left, of, &ops, container)
			       : once_begin(of, &copy, &ops, container);
	helper->is_adopted |= left != NULL;
	helper->standby->has_helper = true;
	once_replace_mounts(container->once, &(struct jaco_pairs){.items = &place, .n = 1});
	once_be_idle(container->once);
	once_be_patient(container->once);
}

static void db_helper_remove(struct db_container *container)
{
	once_end(container->once);
	container->once = NULL;
}

static bool db_helper_is_like(const struct db_container *container,
			      const struct wire_obs_gen *primary)
{
	return jaco_str_eq(container->spec_hash, primary->spec_hash) &&
	       (!primary->content || jaco_str_eq(container->content, primary->content));
}

/* The id of its image once it runs; else NULL. */
static const char *db_helper_find_image(struct db_container *container)
{
	struct jaco_err err = JACO_ERR_INIT;
	const char *image;

	if (!container->once)
		return NULL;
	if (once_is_stuck(container->once, &err))
		(void)jaco_str_copy(container->helper->problem, sizeof(container->helper->problem),
				    err.text);
	image = once_slot(container->once)->c.image_id;
	return once_container(container->once) && *image ? image : NULL;
}

static void db_helper_update(struct db_helper *helper, const struct wire_obs_gen *primary)
{
	struct db_container *now = &helper->containers[helper->current];
	struct db_container *next = &helper->containers[!helper->current];
	const char *image;

	if (!primary || db_helper_is_like(now, primary) || !db_helper_is_like(next, primary))
		db_helper_remove(next);
	if (primary && !db_helper_is_like(now, primary) && !next->once)
		db_helper_begin(helper, next, primary);
	image = db_helper_find_image(next);
	if (!image)
		return;
	helper->problem[0] = '\0';
	if (jaco_str_eq(image, db_helper_find_image(now)) &&
	    jaco_str_eq(next->spec_hash, now->spec_hash)) { /* another name for the same image */
		(void)jaco_str_copy(now->content, sizeof(now->content), next->content);
		db_helper_remove(next);
		return;
	}
	db_helper_remove(now);
	helper->current = !helper->current;
	helper->is_alone = helper->is_adopted = false;
}

const char *db_helper_keep(struct db_helper *helper, bool may_update)
{
	const struct wire_obs_gen *primary = db_helper_find_primary(helper->standby);
	struct db_container *now = &helper->containers[helper->current];

	if (now->once) {
		db_helper_update(helper, may_update ? primary : NULL);
		now = &helper->containers[helper->current];
	} else {
		db_helper_stop(helper);
		db_helper_begin(helper, now, primary);
	}
	if (!db_helper_find_image(now))
		return NULL;
	if (!helper->is_alone && !db_helper_has_leftovers(helper->standby)) {
		helper->is_alone = true;
		helper->problem[0] = '\0';
		helper->backoff = BACKOFF_INIT;
	}
	return helper->is_alone ? once_container(now->once) : NULL;
}

const char *db_helper_mount(const struct db_helper *helper)
{
	return helper->containers[helper->current].mount;
}

const struct jaco_service *db_helper_service(const struct db_helper *helper)
{
	const struct slot *slot = once_slot(helper->containers[helper->current].once);
	const struct spec *spec =
		spec_get(&slot->rt->specs, slot->rt->view, slot->deployment, slot->revision);

	return spec && spec->manifest ? jaco_manifest_service(spec->manifest, slot->service_name)
				      : NULL;
}

void db_helper_stop(struct db_helper *helper)
{
	db_helper_remove(&helper->containers[0]);
	db_helper_remove(&helper->containers[1]);
	helper->is_alone = helper->is_adopted = false;
}

bool db_helper_has_leftovers(const struct standby *standby)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &standby->rt->slots, entry)
		if (slot->is_listed ||
		    (!slot->once && slot_may_run(slot) && strstr(slot->id, "-run-") &&
		     slot->intent == PLAN_REMOVE &&
		     jaco_str_eq(slot->deployment, standby->record->deployment) &&
		     jaco_str_eq(slot->service_name, standby->record->service)))
			return true;
	return !standby->rt->is_engine_up;
}
