/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/content.h"

#include <string.h>

#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/stopped.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/pin.h"
#include "libjaco/wire/pins.h"

#define PIN_MS 10000 /* for raftd's answer, and until a later pass tries again */

/* --- the next container --- */

static struct image *content_get_image(struct runtimed *rt, const struct jaco_service *service,
				       const char *name)
{
	return image_get(rt, name, service->platform ? service->platform : "");
}

static const struct wire_pin *content_find_pin(const struct slot *slot)
{
	return jaco_pins_find(&slot->spec->pins, slot->service);
}

/* A user who builds an image on each node has released all of these builds. */
static bool content_is_own_build(const struct wire_pin *pin, const struct image *named)
{
	struct wire_pin own = image_describe(named, named->name);

	return pin->given && named->presence == PLAN_IMAGE_PRESENT &&
	       !named->info.is_from_registry && own.given && own.time <= pin->time;
}

static struct image *content_find_pinned(struct runtimed *rt, const struct jaco_service *service,
					 const struct wire_pin *pin)
{
	struct image *named = content_get_image(rt, service, service->image), *exact;

	if (!pin || named->presence == PLAN_IMAGE_UNKNOWN)
		return named;
	if (named->presence == PLAN_IMAGE_PRESENT && engine_pin_matches(pin, &named->info) &&
	    !named->is_pulling && !named->is_moving)
		return named;
	exact = content_get_image(rt, service, pin->content);
	image_set_id(exact, pin->id);
	if (exact->foreign[0] ||
	    (exact->error[0] && exact->error_fault == JACO_FAULTS_OTHER_PLATFORM))
		return named;
	if (exact->presence != PLAN_IMAGE_ABSENT)
		return exact;
	/* a copy by name keeps its tag, and is usually the right one */
	if (named->presence == PLAN_IMAGE_ABSENT && !named->error[0] &&
	    (pin->given || named->is_pulling))
		return named;
	return exact->error[0] && !exact->lacks_room && content_is_own_build(pin, named) ? named
											 : exact;
}

struct image *content_find(struct runtimed *rt, const struct spec *spec,
			   const struct jaco_service *service)
{
	return content_find_pinned(rt, service, jaco_pins_find(&spec->pins, service));
}

/* Until the revision has a pin, a replica gets the image of its peers, if that is available. */
struct image *content_choose(const struct slot *slot)
{
	const struct wire_pin *pin = content_find_pin(slot);
	struct image *named = content_get_image(slot->rt, slot->service, slot->service->image);
	struct image *peers;

	if (slot->has_container)
		return named;
	if (pin || !slot->content[0])
		return content_find_pinned(slot->rt, slot->service, pin);
	peers = content_find_pinned(slot->rt, slot->service,
				    &(struct wire_pin){.content = slot->content});
	return peers->presence == PLAN_IMAGE_ABSENT && peers->error[0] && !peers->lacks_room
		       ? named
		       : peers;
}

struct image *content_next_needed(const struct slot *slot)
{
	const struct jaco_service *service = slot->service;

	for (size_t i = 0; i < service->n_mounts; i++) {
		struct image *image;

		if (service->mounts[i].type != JACO_MOUNT_IMAGE || service->mounts[i].is_sent)
			continue;
		image = content_get_image(slot->rt, service, service->mounts[i].source);
		if (image->presence != PLAN_IMAGE_PRESENT)
			return image;
	}
	return content_choose(slot);
}

enum jaco_pull_policy content_get_policy(const struct slot *slot)
{
	enum jaco_pull_policy policy = slot->service->pull_policy;

	return policy == JACO_PULL_ALWAYS && content_find_pin(slot) ? JACO_PULL_MISSING : policy;
}

bool content_needs_recorded(const struct slot *slot)
{
	const struct wire_pin *pin = content_find_pin(slot);

	return pin && !pin->given && jaco_str_eq(content_next_needed(slot)->name, pin->content);
}

/* --- the present container --- */

static void content_on_pinned(void *ctx, const void *reply, const struct jaco_err *err)
{
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_INFO, "cannot record an image yet", err);
}

static void content_send_pin(struct slot *slot, const struct image *named, const struct image *own)
{
	struct wire_pin pin = image_describe(own, named->name);
	struct wire_deploy_pin req = {.deployment = slot->deployment,
				      .revision = slot->revision,
				      .time = (uint64_t)slot->spec->time_ms,
				      .pin = &pin};

	if (!slot->rt->view->is_current || runtimed_now(slot->rt) < slot->pin_due_ms)
		return;
	slot->pin_due_ms = runtimed_now(slot->rt) + PIN_MS;
	pin.service = slot->service_name;
	pin.platform = slot->service->platform;
	pin.time = JACO_MAX(pin.time, (uint64_t)JACO_MAX(slot->c.started_ms, 0));
	if (!jaco_str_eq(named->info.id, own->info.id)) {
		pin.node = NULL;
		pin.given = !strchr(pin.content, '@');
	}
	(void)jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_deploy_pin, &req, PIN_MS,
			       content_on_pinned, NULL);
}

/* The container's image; NULL until the engine has described it, and what its tag refers to. */
static const struct image *content_inspect(const struct slot *slot, struct image *named)
{
	struct image *image = named;

	if (named->presence != PLAN_IMAGE_UNKNOWN && !jaco_str_eq(named->info.id, slot->c.image_id))
		image = content_get_image(slot->rt, slot->service, slot->c.image_id);
	if (image->presence != PLAN_IMAGE_UNKNOWN)
		return image;
	if (image->error[0]) /* the engine has failed, and a pass follows each failure */
		return image;
	image_inspect(image);
	return NULL;
}

/* Replicas with the recorded image report the same name for it, whatever their engines call it. */
static void content_identify(struct slot *slot, const struct image *named, const struct image *own)
{
	const struct wire_pin *pin = content_find_pin(slot);
	const char *content = slot->c.image_id;

	if (own->presence == PLAN_IMAGE_PRESENT && own->info.id[0]) {
		content = pin && engine_pin_matches(pin, &own->info)
				  ? pin->content
				  : image_describe(own, named->name).content;
		if (jaco_pins_applies(slot->service) &&
		    !jaco_pins_find_own(&slot->spec->pins, slot->service_name))
			content_send_pin(slot, named, own);
	} else if (slot->made_of[0]) {
		return;
	}
	(void)jaco_str_copy(slot->made_of, sizeof(slot->made_of), content);
}

/* --- applies --- */

void content_set_apply(struct slot *slot, uint64_t asked)
{
	if (slot->asked && slot->asked != asked)
		image_forget_later_applies(slot->rt, asked);
	slot->asked = asked;
	if (slot->answered == MEMORY_UNKNOWN)
		slot->answered = asked;
}

static void content_answer(struct slot *slot)
{
	if (slot->answered == slot->asked)
		return;
	if (slot->may_retry)
		budget_renew(slot);
	if (slot->may_retry && slot->is_asked_by_user) /* as docker compose up would */
		stopped_forget(slot);
	slot->answered = slot->asked;
	memory_note(slot);
}

/* Wait for a current view: a saved one may have an older apply than the last one handled.  Also
 * wait for the applied revision, whose pull policy decides whether a registry is queried.  The
 * apply ends with this answer, so a changed health check must have its first result. */
static bool content_is_answer_due(const struct slot *slot)
{
	if (slot->r.health.is_unproven && slot->r.health.verdict == HEALTH_GOOD)
		return false;
	return slot->answered != slot->asked && slot->rt->view->is_current && !slot->is_behind;
}

static bool content_may_fall_behind(const struct jaco_service *service)
{
	return jaco_pins_applies(service) && service->pull_policy == JACO_PULL_MISSING &&
	       !service->follow_ms;
}

static void content_on_compared(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_image_resolved *resolved = reply;
	struct image *image = ctx;

	image->tag.query = NULL;
	image->tag.is_update = err || resolved->update;
	(void)jaco_str_copy(image->tag.digest, sizeof(image->tag.digest), image->tag.compared);
	image_poke(image);
}

/* A tag gets a new index whenever any of its platforms is rebuilt.  Docker Hub counts the download
 * of a manifest as a pull, so each digest is compared once. */
static bool content_compare_tag(struct image *image, const char *digest)
{
	struct image_tag *tag = &image->tag;
	struct wire_image_resolve req = {
		.image = image->name,
		.now = tag->baseline,
		.next = digest,
		.platforms = image->platform[0] ? image->platform
						: engine_info(image->rt->engine)->platform};

	if (!tag->baseline[0] || jaco_str_eq(digest, tag->baseline) ||
	    jaco_str_eq(digest, tag->compared))
		return false;
	(void)jaco_str_copy(tag->compared, sizeof(tag->compared), digest);
	tag->query = image_resolve(image->rt, &req, content_on_compared, image);
	return true;
}

static void content_on_tag(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_image_resolved *resolved = reply;
	const char *digest = err || !resolved->digest ? "" : resolved->digest;
	struct image *image = ctx;

	image->tag.query = NULL;
	(void)jaco_str_copy(image->tag.id, sizeof(image->tag.id),
			    err || !resolved->id ? "" : resolved->id);
	if (*digest && content_compare_tag(image, digest))
		return;
	(void)jaco_str_copy(image->tag.digest, sizeof(image->tag.digest), digest);
	image_poke(image);
}

/* @content: the id or the repository@digest that runs. */
static void content_query_tag(struct image *image, const char *content)
{
	const char *baseline = strchr(content, '@') ? strchr(content, '@') + 1 : "";
	struct image_tag *tag = &image->tag;

	if (!jaco_str_eq(baseline, tag->baseline))
		tag->compared[0] = '\0';
	(void)jaco_str_copy(tag->baseline, sizeof(tag->baseline), baseline);
	tag->digest[0] = '\0';
	tag->query = image_resolve(image->rt, &(struct wire_image_resolve){.image = image->name},
				   content_on_tag, image);
}

/* Has that query found another image than @content for this node's platform? */
static bool content_differs_from_tag(const struct image_tag *tag, const char *content)
{
	bool is_compared =
		jaco_str_eq(tag->digest, tag->compared) && jaco_str_ends(content, tag->baseline);

	return tag->digest[0] && !jaco_str_ends(content, tag->digest) &&
	       (!is_compared || tag->is_update);
}

/* Query the registry once per apply for all local replicas.  True when it has answered. */
static bool content_check_tag(const struct slot *slot, struct image *named, const struct image *own)
{
	if (!own->info.is_from_registry || !content_may_fall_behind(slot->service))
		return true;
	if (named->asked < slot->asked && !image_is_imaged_up(slot->rt))
		return false;
	if (named->asked < slot->asked && !image_is_busy(named)) {
		named->asked = slot->asked;
		content_query_tag(named, slot->made_of);
	}
	return !image_is_busy(named) || named->is_pulling;
}

/* Identify the container's image, add it to a revision that lacks one, and answer an apply. */
static void content_check(struct slot *slot)
{
	const struct image *own;
	struct image *named;

	if (slot->service)
		(void)content_choose(slot); /* in use, whatever step is under way */
	if (!slot->service || slot->intent != PLAN_RUN)
		return;
	if (!slot->rt->is_engine_up || slot->is_listed)
		return; /* a container from a previous runtimed may exist */
	named = content_get_image(slot->rt, slot->service, slot->service->image);
	/* a container is created by name, which a user may have moved since the last look */
	if (!slot->has_container && !slot->is_tag_fresh && named->presence == PLAN_IMAGE_PRESENT &&
	    !named->is_pulling && content_find_pin(slot))
		named->presence = PLAN_IMAGE_UNKNOWN;
	slot->is_tag_fresh = !slot->has_container;
	if (slot->is_once)
		return;
	if (!slot->has_container || !slot->c.image_id[0]) { /* not created yet */
		content_answer(slot);
		slot->made_of[0] = '\0';
		return;
	}
	own = content_inspect(slot, named);
	slot->is_image_pending = !own;
	if (!own)
		return;
	content_identify(slot, named, own);
	if (content_is_answer_due(slot) && content_check_tag(slot, named, own))
		content_answer(slot);
}

static bool content_has_tag_moved(const struct slot *slot)
{
	const struct image *named =
		content_get_image(slot->rt, slot->service, slot->service->image);

	return content_may_fall_behind(slot->service) && named->asked >= slot->asked &&
	       slot->made_of[0] && content_differs_from_tag(&named->tag, slot->made_of) &&
	       !jaco_str_eq(slot->c.image_id, named->tag.id);
}

void content_fill(const struct slot *slot, struct wire_obs_gen *gen)
{
	/* do not pin other nodes to this image if they may need another architecture */
	bool is_for_others = !slot->service || slot->service->images.n == 0;

	gen->content = slot->made_of[0] && is_for_others ? slot->made_of : NULL;
	gen->tag_moved = slot->service && content_has_tag_moved(slot);
	JACO_SET(gen, obs_gen, asked, slot->answered);
}

const struct part content_part = {.check = content_check};
