/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/content.h"

#include "daemons/runtimed/image/pull.h"
#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/memory.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"

static struct image *content_get_image(const struct slot *slot, const char *name)
{
	const char *platform = slot->service->platform;

	return image_get(slot->rt, name, platform ? platform : "");
}

static const char *content_exact_name(const struct engine_image *info)
{
	return info->digest[0] ? info->digest : info->id;
}

struct image *content_choose(const struct slot *slot)
{
	struct image *named = content_get_image(slot, slot->service->image), *exact;

	if (!slot->content[0] || slot->has_container || named->presence == PLAN_IMAGE_UNKNOWN ||
	    jaco_str_eq(named->info.id, slot->content) ||
	    jaco_str_eq(named->info.digest, slot->content))
		return named;
	exact = content_get_image(slot, slot->content);
	if (exact->presence != PLAN_IMAGE_ABSENT)
		return exact;
	return exact->error[0] && !exact->lacks_room ? named : exact;
}

struct image *content_next_needed(const struct slot *slot)
{
	const struct jaco_service *service = slot->service;

	for (size_t i = 0; i < service->n_mounts; i++) {
		struct image *image;

		if (service->mounts[i].type != JACO_MOUNT_IMAGE || service->mounts[i].is_sent)
			continue;
		image = content_get_image(slot, service->mounts[i].source);
		if (image->presence != PLAN_IMAGE_PRESENT)
			return image;
	}
	return content_choose(slot);
}

const char *content_named_id(const struct slot *slot)
{
	const struct image *named = content_get_image(slot, slot->service->image);

	return named->presence == PLAN_IMAGE_PRESENT &&
			       !jaco_str_eq(named->info.id, content_choose(slot)->info.id)
		       ? named->info.id
		       : NULL;
}

/* True if the name was moved to another image after the container was created. */
static bool content_is_newer(const struct slot *slot, const struct image *image)
{
	return image->presence == PLAN_IMAGE_PRESENT &&
	       !jaco_str_eq(image->info.id, slot->c.image_id) &&
	       !jaco_str_eq(image->info.id, slot->c.labels.image_named);
}

/* Inspect or pull once per apply for all local replicas; a result for a later apply also counts. */
static bool content_refresh(const struct slot *slot, struct image *image)
{
	if (image->asked < slot->asked) {
		image->asked = slot->asked;
		image->missed[0] = '\0';
		image->has_moved = false;
		image->is_tag_due = slot->service->pull_policy == JACO_PULL_MISSING &&
				    !slot->service->follow_ms;
		if (slot->service->pull_policy == JACO_PULL_ALWAYS)
			image_pull(image, JACO_PULL_ALWAYS);
		else
			image->presence = PLAN_IMAGE_UNKNOWN;
	}
	if (image->presence == PLAN_IMAGE_UNKNOWN)
		image_inspect(image);
	return !image_is_busy(image) && image->presence != PLAN_IMAGE_UNKNOWN;
}

/* The image for a new container as of the last apply; "": unchanged.  An image that could not be
 * fetched counts as newer, so that the rollout reports the error. */
static const char *content_find_newer(const struct slot *slot, const struct image *image)
{
	bool has_failed = slot->service->pull_policy == JACO_PULL_ALWAYS && image->error[0];

	if (image->missed[0])
		return image->missed;
	return content_is_newer(slot, image) || has_failed ? content_exact_name(&image->info) : "";
}

/* Applies are ordered by their wall times.  One made while the clock was ahead must not count as
 * later than the new apply @asked, or no image would be checked until that time. */
static void content_forget_later_applies(struct runtimed *rt, uint64_t asked)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->images, entry) {
		if (jaco_skew_is_future((int64_t)image->asked, (int64_t)asked))
			image->asked = 0;
		if (jaco_skew_is_future((int64_t)image->follow.asked, (int64_t)asked))
			image->follow.asked = 0;
		if (jaco_skew_is_future((int64_t)image->compared, (int64_t)asked))
			image->compared = 0;
	}
}

void content_set_apply(struct slot *slot, uint64_t asked)
{
	if (slot->asked && slot->asked != asked)
		content_forget_later_applies(slot->rt, asked);
	slot->asked = asked;
	if (slot->answered == MEMORY_UNKNOWN)
		slot->answered = asked;
}

/* This answers an apply.  A container that it will replace must not run again meanwhile. */
static void content_set_newer(struct slot *slot, const char *newer)
{
	if (slot->answered != slot->asked && !*newer && slot->may_retry)
		budget_renew(slot);
	if (slot->answered != slot->asked || !jaco_str_eq(slot->newer, newer))
		memory_note(slot);
	slot->answered = slot->asked;
	jaco_str_copy(slot->newer, sizeof(slot->newer), newer);
}

/* Wait for a current view: a saved one may have an older apply than the last one handled.  Also
 * wait for the applied revision, whose pull policy decides whether a registry is queried.  The
 * apply ends with this answer, so a changed health check must have its first result. */
static bool content_is_check_due(const struct slot *slot)
{
	if (slot->r.health.is_unproven && slot->r.health.verdict == HEALTH_GOOD)
		return false;
	return slot->answered != slot->asked && slot->rt->view->is_current && !slot->is_behind;
}

void content_check(struct slot *slot)
{
	struct image *image;

	if (!slot->service || slot->is_once || slot->intent != PLAN_RUN)
		return;
	if (!slot->rt->is_engine_up || slot->is_listed)
		return; /* a container from a previous runtimed may exist */
	if (!slot->has_container || !slot->c.image_id[0]) { /* not created yet */
		content_set_newer(slot, "");
		slot->made_of[0] = '\0';
		return;
	}
	image = content_get_image(slot, slot->service->image);
	if (jaco_str_eq(image->info.id, slot->c.image_id))
		jaco_str_copy(slot->made_of, sizeof(slot->made_of),
			      content_exact_name(&image->info));
	else if (!slot->made_of[0])
		jaco_str_copy(slot->made_of, sizeof(slot->made_of), slot->c.image_id);
	if (content_is_check_due(slot) && content_refresh(slot, image))
		content_set_newer(slot, content_find_newer(slot, image));
}

void content_fill(const struct slot *slot, struct wire_obs_gen *gen)
{
	const struct image *image =
		slot->service ? content_get_image(slot, slot->service->image) : NULL;
	/* a running container has its image, so any pull was for the last apply */
	bool is_asked_for = image && slot->service->pull_policy == JACO_PULL_ALWAYS;

	/* do not pin other nodes to this image if they may need another architecture */
	bool is_for_others = !slot->service || slot->service->images.n == 0;

	gen->content = slot->made_of[0] && is_for_others ? slot->made_of : NULL;
	gen->newer = slot->newer[0] ? slot->newer : NULL;
	gen->tag_moved = image && image->has_moved;
	gen->not_pulled = is_asked_for && image->error[0] ? image->error : NULL;
	JACO_SET(gen, obs_gen, asked, slot->answered);
}
