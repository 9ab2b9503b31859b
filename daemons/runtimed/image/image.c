/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/image.h"

#include <string.h>

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/pin.h"
#include "libjaco/rules/liveness.h"

#define REST_MS     250
#define PROGRESS_MS 200
#define RESOLVE_MS  120000 /* imaged ends each of its requests much earlier */

struct images {
	TAILQ_HEAD(, image) list;
	struct jaco_strmap by_key;
	struct jaco_client imaged;
	struct jaco_pending *room; /* image.make_room */
	uint64_t came, moves;      /* of this node's obs_images */
	uint64_t heard;            /* sum of all upload and liveness times, to detect changes */
	uint64_t n_pulls;
};

/* A pull has its own connection, since only the end of that cancels it in imaged. */
struct image_need {
	struct jaco_life life;
	struct jaco_client client;
	struct jaco_pending *stream;
};

const char *image_reference(const struct image *image)
{
	return image->here[0] ? image->here : image->name;
}

struct wire_pin image_describe(const struct image *image, const char *name)
{
	return engine_pin_describe(image->rt->daemon->host, name, &image->info, image->given_ms);
}

/* The fields that content_check() and content_fill() read for a running container. */
static uint64_t image_hash_reported(const struct image *image)
{
	uint64_t hash = jaco_hash_text(JACO_HASH_START, image->tag.digest);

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
	return image->look || image->is_pulling || image->tag.query || image->rest.is_armed;
}

bool image_is_imaged_up(const struct runtimed *rt)
{
	return rt->parts.image->imaged.is_up;
}

/* --- the answers of image.need --- */

static void image_copy(char *out, size_t size, const char *text)
{
	(void)jaco_str_copy(out, size, text ? text : "");
}

static void image_read_found(struct image *image, const struct wire_image_found *found)
{
	struct engine_image *info = &image->info;

	*info = (struct engine_image){.is_from_registry = found->registry,
				      .created_ms = (int64_t)found->created,
				      .postgres.major = found->pg_major,
				      .n_digests = JACO_MIN(found->digests.n, ENGINE_DIGESTS_MAX),
				      .n_volumes = JACO_MIN(found->volumes.n, ENGINE_VOLUMES_MAX)};
	image_copy(info->id, sizeof(info->id), found->id);
	image_copy(info->digest, sizeof(info->digest), found->digest);
	image_copy(info->sum, sizeof(info->sum), found->sum);
	image_copy(info->version, sizeof(info->version), found->version);
	image_copy(info->postgres.data, sizeof(info->postgres.data), found->pg_data);
	image_copy(info->mysql, sizeof(info->mysql), found->mysql);
	for (size_t i = 0; i < info->n_digests; i++)
		image_copy(info->digests[i], sizeof(info->digests[i]), found->digests.v[i]);
	for (size_t i = 0; i < info->n_volumes; i++)
		image_copy(info->volumes[i], sizeof(info->volumes[i]), found->volumes.v[i]);
	image_copy(image->here, sizeof(image->here), found->local);
	image_copy(image->foreign, sizeof(image->foreign), found->foreign);
	image->given_ms = found->given ? (int64_t)found->named : -1;
	image->is_moving = found->moving;
}

static void image_on_need_over(struct jaco_life *life)
{
	struct image_need *need = JACO_CONTAINER_OF(life, struct image_need, life);

	jaco_client_close(&need->client);
	jaco_free(need);
}

static void image_end_need(struct image *image)
{
	if (image->need) {
		jaco_client_cancel(image->need->stream);
		jaco_life_end(&image->need->life);
	}
	image->need = NULL;
	image->is_pulling = false;
	image->progress[0] = '\0';
}

static void image_set_present(struct image *image, const struct wire_image_found *found)
{
	image_read_found(image, found);
	image->presence = PLAN_IMAGE_PRESENT;
	image->error[0] = '\0';
	image_end_need(image);
}

static void image_set_absent(struct image *image)
{
	image_read_found(image, &(struct wire_image_found){.has = 0});
	image->presence = PLAN_IMAGE_ABSENT;
}

static void image_set_error(struct image *image, const struct wire_image_failure *failure)
{
	image_copy(image->error, sizeof(image->error), failure->message);
	quote_mask(image->rt, NULL, image->error);
	image->error_code = jaco_code_find(failure->code);
	image->error_fault = jaco_faults_find(failure->fault);
}

static struct wire_image_need image_make_request(const struct image *image)
{
	return (struct wire_image_need){.image = image->name,
					.platform = image->platform[0] ? image->platform : NULL,
					.id = image->id[0] ? image->id : NULL,
					.local = image->here[0] ? image->here : NULL};
}

/* --- inspections --- */

static void image_on_look_news(void *ctx, const void *event)
{
	const struct wire_image_news *news = event;
	struct image *image = ctx;

	image->is_answered = true;
	if (news->found) {
		image_set_present(image, news->found);
	} else if (news->failure) {
		image_set_error(image, news->failure);
		jaco_timer_arm(&image->rest, REST_MS);
	}
}

static void image_on_look_end(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image *image = ctx;

	image->look = NULL;
	if (err)
		jaco_timer_arm(&image->rest, REST_MS);
	else if (!image->is_answered)
		image_set_absent(image);
	image_poke(image);
}

void image_inspect(struct image *image)
{
	struct wire_image_need req = image_make_request(image);

	if (image_is_busy(image) || !image_is_imaged_up(image->rt))
		return;
	image->is_answered = false;
	image->look = jaco_client_stream(&image->rt->parts.image->imaged, &wire_imaged_image_need,
					 &req, image_on_look_news, image_on_look_end, image);
}

/* --- pulls --- */

static void image_on_pulled(struct image *image, const struct wire_image_found *found)
{
	image_set_present(image, found);
	image->backoff = BACKOFF_INIT;
	image->lacks_room = false;
	image->tag.digest[0] = '\0';
	image->pulled_ms = runtimed_now(image->rt);
}

static void image_on_pull_failed(struct image *image, const struct wire_image_failure *failure)
{
	image->is_pulling = false;
	image->progress[0] = '\0';
	image->lacks_room = failure->lacks_room;
	image_set_error(image, failure);
	if (failure->missing)
		image_set_absent(image);
	backoff_fail(&image->backoff, runtimed_now(image->rt), BACKOFF_PULL_MAX_MS);
	if (image->is_retry_wanted)
		image->backoff = BACKOFF_INIT;
	disk_check(image->rt); /* a full disk may be the cause */
	if (image->lacks_room)
		image_make_room(image->rt);
}

static void image_on_pull_news(void *ctx, const void *event)
{
	const struct wire_image_news *news = event;
	struct image *image = ctx;

	if (news->progress) {
		image_copy(image->progress, sizeof(image->progress), news->progress);
		jaco_timer_arm_if_idle(&image->rt->later, PROGRESS_MS);
		return;
	}
	image->rt->parts.image->n_pulls += !news->retry;
	if (news->found)
		image_on_pulled(image, news->found);
	else if (news->failure)
		image_on_pull_failed(image, news->failure);
	else
		image->backoff = BACKOFF_INIT;
	image_poke(image);
}

/* A new imaged must watch for a login again, which takes a new pull. */
static void image_on_pull_end(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image *image = ctx;

	image->need->stream = NULL;
	image_end_need(image);
	if (!err)
		return;
	image->backoff = BACKOFF_INIT;
	jaco_timer_arm(&image->rest, REST_MS);
}

void image_pull(struct image *image, enum jaco_pull_policy policy)
{
	struct wire_image_need req = image_make_request(image);
	struct runtimed *rt = image->rt;
	struct image_need *need;

	if (image_is_busy(image) || !image_is_imaged_up(rt))
		return;
	image_end_need(image);
	need = image->need = jaco_alloc(sizeof(*need));
	image->is_pulling = true;
	image->is_retry_wanted = false;
	req.obtain = true;
	req.no_registry = policy == JACO_PULL_NEVER;
	req.always = policy == JACO_PULL_ALWAYS;
	jaco_life_begin(&need->life, rt->loop, image_on_need_over);
	jaco_client_open(&need->client, rt->loop, rt->parts.image->imaged.path, NULL, NULL);
	need->stream = jaco_client_stream(&need->client, &wire_imaged_image_need, &req,
					  image_on_pull_news, image_on_pull_end, image);
}

uint64_t image_count_pulls(const struct runtimed *rt)
{
	return rt->parts.image->n_pulls;
}

/* --- the other calls --- */

struct jaco_pending *image_resolve(struct runtimed *rt, const struct wire_image_resolve *req,
				   jaco_reply_fn *done, void *ctx)
{
	return jaco_client_call(&rt->parts.image->imaged, &wire_imaged_image_resolve, req,
				RESOLVE_MS, done, ctx);
}

static void image_on_room(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_image_room *room = reply;
	struct runtimed *rt = ctx;
	struct image *image;

	rt->parts.image->room = NULL;
	runtimed_poke_awake(rt);
	if (err || !room->removed)
		return;
	TAILQ_FOREACH(image, &rt->parts.image->list, entry)
		if (image->lacks_room)
			image->backoff = BACKOFF_INIT;
	disk_check(rt);
	runtimed_poke(rt);
}

void image_make_room(struct runtimed *rt)
{
	if (!rt->parts.image->room)
		rt->parts.image->room =
			jaco_client_call(&rt->parts.image->imaged, &wire_imaged_image_make_room,
					 NULL, 0, image_on_room, rt);
}

bool image_is_making_room(const struct runtimed *rt)
{
	return rt->parts.image->room != NULL;
}

/* --- reasons to look again --- */

void image_set_id(struct image *image, const char *id)
{
	if (!id || image->id[0] || image_is_busy(image))
		return;
	(void)jaco_str_copy(image->id, sizeof(image->id), id);
	if (image->presence != PLAN_IMAGE_PRESENT && !jaco_str_eq(image->name, id))
		image->presence = PLAN_IMAGE_UNKNOWN;
}

/* The answer to an earlier question may be out of date. */
static void image_look_again(struct image *image)
{
	jaco_client_cancel(image->look);
	image->look = NULL;
	image->presence = PLAN_IMAGE_UNKNOWN;
}

void image_retry_now(struct runtimed *rt, const char *name)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->parts.image->list, entry) {
		/* the name of a recorded image does not show its tag */
		if (!jaco_str_eq(image->name, name) && !(image->id[0] && image->error[0]))
			continue;
		image->is_retry_wanted = image->is_pulling;
		if (image->is_pulling)
			continue;
		image->backoff = BACKOFF_INIT;
		image->presence = PLAN_IMAGE_UNKNOWN;
	}
}

void image_is_gone(struct runtimed *rt, const char *name)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->parts.image->list, entry)
		if (jaco_str_eq(image->name, name) || jaco_str_eq(image->here, name))
			image->presence = PLAN_IMAGE_UNKNOWN;
}

void image_recheck_missing(struct runtimed *rt)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->parts.image->list, entry)
		if ((image->presence == PLAN_IMAGE_ABSENT || image->foreign[0]) &&
		    !image->is_pulling)
			image->presence = PLAN_IMAGE_UNKNOWN;
	runtimed_poke_awake(rt);
}

/* Only the next containers depend on what a tag refers to now. */
static void image_recheck_tags(struct runtimed *rt)
{
	const struct slot *slot;
	struct image *image;

	TAILQ_FOREACH(slot, &rt->slots, entry) {
		if (slot->has_container || slot->intent != PLAN_RUN || !slot->image[0])
			continue;
		TAILQ_FOREACH(image, &rt->parts.image->list, entry)
			if (!image->is_pulling && jaco_str_eq(image->name, slot->image))
				image_look_again(image);
	}
	image_recheck_missing(rt);
}

static void image_read_own_report(struct runtimed *rt)
{
	const struct wire_obs_images *report =
		jaco_liveness_topic(rt->view, rt->daemon->host, "images");

	if (!report || report->moves == rt->parts.image->moves)
		return;
	rt->parts.image->moves = report->moves;
	rt->is_engine_dirty |= report->came && report->came != rt->parts.image->came;
	rt->parts.image->came = report->came ? report->came : rt->parts.image->came;
	image_recheck_tags(rt);
}

void image_check_uploads(struct runtimed *rt)
{
	const struct jaco_view_entry *entry;
	struct image *image;
	uint64_t heard = 0;

	image_read_own_report(rt);
	JACO_VIEW_FOREACH(rt->view, "/obs/node/", entry)
		if (entry->desc == &wire_obs_engine_desc)
			heard += ((const struct wire_obs_engine *)entry->msg)->image_came;
		else if (entry->desc == &wire_obs_liveness_desc) /* it may be back with an image */
			heard += ((const struct wire_obs_liveness *)entry->msg)->since;
	if (heard == rt->parts.image->heard)
		return;
	rt->parts.image->heard = heard;
	TAILQ_FOREACH(image, &rt->parts.image->list, entry) {
		if (image->is_pulling)
			image->is_retry_wanted = true;
		else if (image->error[0])
			image->backoff = BACKOFF_INIT;
	}
}

uint64_t image_get_upload_time(const struct runtimed *rt)
{
	return rt->parts.image->came;
}

void image_forget_later_applies(struct runtimed *rt, uint64_t asked)
{
	struct image *image;

	TAILQ_FOREACH(image, &rt->parts.image->list, entry) {
		if (jaco_skew_is_future((int64_t)image->asked, (int64_t)asked))
			image->asked = 0;
		if (jaco_skew_is_future((int64_t)image->follow.asked, (int64_t)asked))
			image->follow.asked = 0;
	}
}

/* --- the list --- */

static void image_on_rested(struct jaco_timer *timer, void *ctx)
{
	image_poke(ctx);
}

struct image *image_get(struct runtimed *rt, const char *name, const char *platform)
{
	struct image *image;
	char key[sizeof(image->key)];

	(void)jaco_str_format(key, sizeof(key), "%s %s", name, platform);
	image = jaco_strmap_find(&rt->parts.image->by_key, key);
	if (image) {
		image->is_used = true;
		return image;
	}
	image = jaco_alloc(sizeof(*image));
	jaco_life_begin(&image->life, rt->loop, jaco_life_free);
	jaco_life_timer(&image->life, &image->rest, image_on_rested, image);
	image->rt = rt;
	image->is_used = true;
	jaco_str_copy(image->name, sizeof(image->name), name);
	jaco_str_copy(image->platform, sizeof(image->platform), platform);
	memcpy(image->key, key, sizeof(key));
	jaco_strmap_put(&rt->parts.image->by_key, image->key, image);
	TAILQ_INSERT_TAIL(&rt->parts.image->list, image, entry);
	return image;
}

static void image_drop(struct image *image)
{
	struct images *images = image->rt->parts.image;

	image_end_need(image);
	jaco_client_cancel(image->look);
	jaco_client_cancel(image->tag.query);
	jaco_client_cancel(image->follow.query);
	jaco_client_cancel(image->follow.rpc);
	(void)jaco_strmap_remove(&images->by_key, image->key);
	TAILQ_REMOVE(&images->list, image, entry);
	jaco_life_end(&image->life);
}

static void image_sweep(struct runtimed *rt)
{
	for (struct image *image = TAILQ_FIRST(&rt->parts.image->list), *next; image;
	     image = next) {
		next = TAILQ_NEXT(image, entry);
		if (!image->is_used)
			image_drop(image); /* also cancels a pull that is no longer needed */
		else
			image->is_used = false;
	}
}

static void image_on_imaged(struct jaco_client *client, bool is_up, void *ctx)
{
	struct runtimed *rt = ctx;

	if (is_up)
		image_recheck_tags(rt);
	rt->is_engine_dirty = true; /* a full disk needs image_make_room() again */
	runtimed_poke(rt);
}

static void image_open(struct runtimed *rt)
{
	char path[108];

	rt->parts.image = jaco_alloc(sizeof(*rt->parts.image));
	TAILQ_INIT(&rt->parts.image->list);
	jaco_daemon_peer_path(rt->daemon, "imaged", path);
	jaco_client_open(&rt->parts.image->imaged, rt->loop, path, image_on_imaged, rt);
}

static void image_close(struct runtimed *rt)
{
	struct images *images = rt->parts.image;

	while (!TAILQ_EMPTY(&images->list))
		image_drop(TAILQ_FIRST(&images->list));
	jaco_client_cancel(images->room);
	jaco_client_close(&images->imaged);
	jaco_strmap_fini(&images->by_key);
	jaco_free(images);
	rt->parts.image = NULL;
}

const struct part image_part = {.open = image_open, .release = image_sweep, .close = image_close};
