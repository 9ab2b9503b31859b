/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/follow.h"

#include <string.h>

#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/slot/stopped.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/wire/records.h"

#define FOLLOW_CALL_MS  10000
#define FOLLOW_AGAIN_MS 30000 /* after a new image, and while a rollout is in progress */
#define FOLLOW_FAILURES 3     /* in a row, before status reports them */
#define FOLLOW_SHA256   "sha256:"

/* True if this node checks the tag for @slot's service. */
static bool follow_is_responsible(const struct slot *slot)
{
	const struct jaco_view *view = slot->rt->view;
	char prefix[JACO_KEY_MAX];

	if (!slot->service || !slot->service->follow_ms || slot->intent != PLAN_RUN ||
	    slot->is_once || !slot->c.image_id[0] || !view->is_current || stopped_blocks(slot))
		return false;
	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/%s/", slot->deployment,
			      slot->service_name);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
		return jaco_str_eq(replica->id, slot->id);
	return false;
}

/* The image record of the tag that @slot follows. */
static struct image *follow_image(const struct slot *slot)
{
	const char *written = slot->service->image;
	const char *platform = slot->service->platform;
	char tag[JACO_IMAGE_MAX + 1];

	(void)jaco_str_format(tag, sizeof(tag), "%.*s", (int)strcspn(written, "@"), written);
	return image_get(slot->rt, tag, platform ? platform : "");
}

static void follow_record_result(struct image_follow *follow, const struct jaco_err *err)
{
	follow->n_failed = err ? follow->n_failed + 1 : 0;
	(void)jaco_str_copy(follow->error, sizeof(follow->error), err ? err->text : "");
}

static void on_follow_reported(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image *image = ctx;

	image->follow.rpc = NULL;
	image->follow.due_ms = runtimed_now(image->rt) + CHAOS_NUMBER(follow_ms, FOLLOW_AGAIN_MS);
	if (!err || err->code != JACO_CONFLICT)
		follow_record_result(&image->follow, err);
	runtimed_poke(image->rt);
}

static void follow_report(const struct slot *slot, struct image *image, const char *digest)
{
	const char *from = strstr(slot->made_of, "@" FOLLOW_SHA256);
	struct wire_follow req = {.deployment = slot->deployment,
				  .service = slot->service_name,
				  .image = image->name,
				  .digest = digest + strlen(FOLLOW_SHA256),
				  .from = from ? from + strlen("@" FOLLOW_SHA256) : NULL};

	image->follow.rpc = jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_deploy_follow,
					     &req, FOLLOW_CALL_MS, on_follow_reported, image);
}

/* The digest that a new one is compared with: the last that was tried, even if it was rolled back,
 * or else the running one.  "": the image did not come from a registry. */
static void follow_baseline(const struct slot *slot, char out[static ENGINE_ID_BYTES])
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(slot->rt->view, slot->deployment), slot->service_name);
	const char *at = strchr(slot->made_of, '@');

	if (service && service->followed)
		(void)jaco_str_format(out, ENGINE_ID_BYTES, FOLLOW_SHA256 "%s", service->followed);
	else
		(void)jaco_str_copy(out, ENGINE_ID_BYTES, at ? at + 1 : "");
}

/* A service without replicas, such as a job between its runs, may start on any node. */
static bool follow_uses_node(const struct slot *slot, const char *service, const char *host,
			     struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/%s/", slot->deployment, service);
	bool is_placed = false;

	JACO_VIEW_FOREACH_RECORD(slot->rt->view, prefix, wire_replica, replica) {
		if (JACO_FIND(replica->generations.v, replica->generations.n, .host, host))
			return true;
		is_placed |= replica->generations.n > 0;
	}
	return !is_placed;
}

static const char *follow_add_platform(const char *list, const char *platform,
				       struct jaco_arena *arena)
{
	const char *word =
		jaco_arena_printf(arena, " %s%s ", strchr(platform, '/') ? "" : "linux/", platform);

	return strstr(list, word) ? list : jaco_arena_printf(arena, "%s%s", list, word);
}

/* The platforms on which the deployment of @slot runs its tag, separated by spaces. */
static const char *follow_platforms(const struct slot *slot, struct jaco_arena *arena)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	const char *list = "";

	for (size_t i = 0; deployment && i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];

		if (!service->image ||
		    !jaco_imageref_is_same_tag(service->image, slot->service->image))
			continue;
		JACO_VIEW_FOREACH_RECORD(slot->rt->view, "/node/", wire_node, node) {
			const char *platform = service->platform ? service->platform : node->arch;

			if (platform && follow_uses_node(slot, service->name, node->host, arena))
				list = follow_add_platform(list, platform, arena);
		}
	}
	return list;
}

/* Identifies a comparison, so that the manifests are downloaded once, and not at every check. */
static uint64_t follow_comparison(const struct slot *slot, const struct image_follow *follow)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	uint64_t hash = jaco_hash_text(JACO_HASH_START, follow->digest);

	hash = jaco_hash_text(hash, follow->baseline);
	return jaco_hash_text(hash, follow_platforms(slot, &arena));
}

/* The first slot for which the last check of @image may have found an update; NULL: none.  Sets the
 * baseline to that slot's. */
static struct slot *follow_find_outdated(struct image *image)
{
	struct image_follow *follow = &image->follow;
	struct slot *slot;

	TAILQ_FOREACH(slot, &image->rt->slots, entry) {
		if (!follow_is_responsible(slot) || follow_image(slot) != image ||
		    jaco_str_eq(slot->c.image_id, follow->id))
			continue;
		follow_baseline(slot, follow->baseline);
		if (!jaco_str_eq(follow->baseline, follow->digest) &&
		    slot->follow_skipped != follow_comparison(slot, follow))
			return slot;
	}
	return NULL;
}

static void on_follow_compared(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_image_resolved *resolved = reply;
	struct image *image = ctx;
	struct image_follow *follow = &image->follow;
	struct slot *slot = follow_find_outdated(image);

	follow->query = NULL;
	if (slot && follow->comparison == follow_comparison(slot, follow)) {
		if (err || resolved->update)
			follow_report(slot, image, follow->digest);
		else
			slot->follow_skipped = follow->comparison;
	}
	if (!follow->rpc)
		follow_record_result(follow, NULL);
	runtimed_poke(image->rt);
}

static void follow_compare(const struct slot *slot, struct image *image)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct image_follow *follow = &image->follow;
	struct wire_image_resolve req = {.image = image->name,
					 .now = follow->baseline,
					 .next = follow->digest,
					 .platforms = follow_platforms(slot, &arena)};

	follow->comparison = follow_comparison(slot, follow);
	follow->query = image_resolve(image->rt, &req, on_follow_compared, image);
}

static void on_follow_tag(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_image_resolved *resolved = reply;
	struct image *image = ctx;
	struct image_follow *follow = &image->follow;
	const struct slot *slot = NULL;

	follow->query = NULL;
	if (!err && resolved->digest) {
		(void)jaco_str_copy(follow->digest, sizeof(follow->digest), resolved->digest);
		(void)jaco_str_copy(follow->id, sizeof(follow->id),
				    resolved->id ? resolved->id : "");
		slot = follow_find_outdated(image);
	}
	if (!slot)
		follow_record_result(follow, err);
	else if (follow->baseline[0])
		follow_compare(slot, image);
	else
		follow_report(slot, image, follow->digest);
	runtimed_poke(image->rt);
}

/* Start a check if one is due.  Returns when to call again, monotonic. */
static int64_t follow_check(struct slot *slot, int64_t now_ms)
{
	struct image *image;
	int64_t pause_ms;

	if (!follow_is_responsible(slot))
		return INT64_MAX;
	image = follow_image(slot);
	if (!image_is_imaged_up(slot->rt)) /* its return wakes all slots */
		return INT64_MAX;
	pause_ms = CHAOS_NUMBER(follow_ms, slot->service->follow_ms);
	if (image->follow.query || image->follow.rpc)
		return INT64_MAX;
	if (image->follow.asked < slot->asked)
		image->follow.due_ms = now_ms;
	image->follow.asked = JACO_MAX(image->follow.asked, slot->asked);
	image->follow.due_ms = JACO_MIN(image->follow.due_ms, now_ms + pause_ms);
	if (now_ms < image->follow.due_ms)
		return image->follow.due_ms;
	image->follow.due_ms = now_ms + pause_ms;
	image->follow.query = image_resolve(
		slot->rt, &(struct wire_image_resolve){.image = image->name}, on_follow_tag, image);
	return INT64_MAX;
}

void follow_fill(const struct slot *slot, struct wire_obs_gen *gen)
{
	const struct image *image = follow_is_responsible(slot) ? follow_image(slot) : NULL;

	if (image && image->follow.n_failed >= FOLLOW_FAILURES)
		gen->not_followed = image->follow.error;
}

const struct part follow_part = {.visit = follow_check};
