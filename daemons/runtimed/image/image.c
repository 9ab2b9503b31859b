/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/image.h"

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"

const char *image_reference(const struct image *image)
{
	return image->here[0] ? image->here : image->name;
}

/* The fields that content_check() and content_fill() read for a running container. */
static uint64_t image_hash_reported(const struct image *image)
{
	uint64_t hash = jaco_hash_text(JACO_HASH_START, image->tag_digest);

	hash = jaco_hash_text(jaco_hash_text(hash, image->info.id), image->info.digest);
	return jaco_hash_text(hash, image->error);
}

void image_poke(struct image *image)
{
	uint64_t reported = image_hash_reported(image);
	struct slot *slot;

	runtimed_poke_awake(image->rt);
	if (reported == image->reported)
		return;
	image->reported = reported;
	TAILQ_FOREACH(slot, &image->rt->slots, entry)
		if (slot->service && jaco_str_eq(slot->service->image, image->name))
			slot_wake(slot);
}

bool image_is_busy(const struct image *image)
{
	return image->call || image->rpc || image->fetch || image->tag;
}

bool image_is_known(const struct runtimed *rt, const char *name)
{
	const struct image *image;

	TAILQ_FOREACH(image, &rt->images, entry)
		if (jaco_str_eq(image->name, name) || jaco_str_eq(image->here, name))
			return true;
	return false;
}

void image_is_gone(struct runtimed *rt, const char *name)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->images, entry)
		if (jaco_str_eq(image->name, name) || jaco_str_eq(image->here, name))
			image->presence = PLAN_IMAGE_UNKNOWN;
}

void image_has_room(struct runtimed *rt)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->images, entry)
		if (image->lacks_room)
			image->backoff = BACKOFF_INIT;
	runtimed_poke(rt);
}

void image_check_uploads(struct runtimed *rt)
{
	const struct jaco_view_entry *entry;
	struct image *image;
	uint64_t heard = 0;

	JACO_VIEW_FOREACH(rt->view, "/obs/node/", entry)
		if (entry->desc == &wire_obs_engine_desc)
			heard += ((const struct wire_obs_engine *)entry->msg)->image_came;
		else if (entry->desc == &wire_obs_liveness_desc) /* it may be back with an image */
			heard += ((const struct wire_obs_liveness *)entry->msg)->since;
	if (heard == rt->upload_times_sum)
		return;
	rt->upload_times_sum = heard;
	TAILQ_FOREACH(image, &rt->images, entry) {
		if (image->is_pulling)
			image->is_retry_wanted = true;
		else if (image->error[0])
			image->backoff = BACKOFF_INIT;
	}
}

void image_recheck_missing(struct runtimed *rt)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->images, entry)
		if ((image->presence == PLAN_IMAGE_ABSENT || image->foreign[0]) &&
		    !image->is_pulling)
			image->presence = PLAN_IMAGE_UNKNOWN;
	runtimed_poke_awake(rt);
}
