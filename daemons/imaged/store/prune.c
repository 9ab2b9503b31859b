/* SPDX-License-Identifier: Apache-2.0
 *
 * prune.c - keeps the image list in a file, and prunes it hourly and on image.prune.
 * image.prune_all also removes the images of earlier revisions that their registry still has. */
#include "daemons/imaged/store/prune.h"

#include <string.h>

#include <jansson.h>

#include "daemons/imaged/registry/tag.h"
#include "daemons/imaged/state.h"
#include "daemons/imaged/store/room.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/life.h"
#include "libjaco/model/imageref.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

#define ITEMS_MAX   4096
#define FILE_MAX    (4u << 20)
#define WEEK_MS     (7 * 24 * 3600 * 1000ll)
#define EXPECT_MS   (3600 * 1000) /* time allowed between sending an image and its apply */
#define INTERVAL_MS (3600 * 1000)
#define LOW_DISK_MS (60 * 1000) /* while the disk is full */

struct prune_item {
	char name[JACO_IMAGE_MAX + 1]; /* name or id by which it was requested */
	char id[ENGINE_ID_BYTES]; /* the image we added, even if the tag has moved; "": unknown */
	int64_t idle_ms;          /* wall: unused since; 0: in use */
	int64_t expected_ms;      /* wall: when a user sent it for an apply; 0: in use since then */
	int64_t named_ms;         /* wall: when @id was last set; 0: unknown */
	bool is_sent;             /* by a user */
	bool is_pulled;           /* @id came from a registry */
};

/* A call of image.make_room that waits for the end of the job; in the arena of that call. */
struct prune_waiter {
	LIST_ENTRY(prune_waiter) entry;
	struct jaco_call *call;
};

struct prune {
	LIST_HEAD(, prune_hold) holds;
	LIST_HEAD(, prune_waiter) waiters;
	char path[512];
	struct prune_item *items;
	size_t n, cap;
	struct jaco_timer timer;
	struct prune_job *job; /* NULL: none is running */
	bool lacks_room;       /* a pull ran out of space, or the disk is full */
};

/* The revisions whose images stay. */
enum prune_keep { PRUNE_KEEP_ALL, PRUNE_KEEP_PREVIOUS, PRUNE_KEEP_CURRENT };

/* An image that only earlier revisions use. */
struct prune_old {
	struct engine_listed_image image;
	char content[JACO_IMAGE_MAX + 1]; /* the repository@digest that a rollback pulls */
	bool is_irreplaceable;            /* a rollback would not pull it */
};

/* Removes images one at a time, on request or on schedule. */
struct prune_job {
	struct jaco_life life;
	struct imaged *im;
	struct jaco_call *call; /* image.prune, or NULL */
	struct engine_call *engine;
	char (*names)[JACO_IMAGE_MAX + 1];
	size_t n, at;
	uint64_t bytes;   /* size of the current image */
	bool is_removing; /* its removal was requested from the engine */
	bool has_made_room;
	bool must_list;        /* for image.prune_all: @old is yet to be filled */
	struct prune_old *old; /* removed after @names */
	size_t n_old, cap_old, at_old;
	struct tag_query *query;
};

bool prune_is_due(int64_t idle_ms, int64_t now_ms, bool is_room_wanted)
{
	return idle_ms > 0 && (is_room_wanted || now_ms - idle_ms >= WEEK_MS);
}

/* --- the list --- */

static void prune_save(struct imaged *im)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	json_auto_t *root = json_array();

	for (size_t i = 0; i < im->prune->n; i++) {
		const struct prune_item *item = &im->prune->items[i];

		json_array_append_new(root, json_pack("{s:s, s:s, s:I, s:I, s:b, s:b}", "image",
						      item->name, "id", item->id, "idle_ms",
						      (json_int_t)item->idle_ms, "named_ms",
						      (json_int_t)item->named_ms, "sent",
						      item->is_sent, "pulled", item->is_pulled));
	}
	json_out_dump(root, false, &text);
	if (jaco_fs_replace_cache(im->prune->path, text.data, text.n, 0600, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save the list of images", &err);
}

static struct prune_item *prune_find(const struct imaged *im, const char *image)
{
	return JACO_FIND(im->prune->items, im->prune->n, .name, image);
}

static void prune_append(struct prune *prune, const char *image, int64_t idle_ms)
{
	struct prune_item item = {.idle_ms = idle_ms};

	if (prune->n >= ITEMS_MAX || !jaco_str_copy(item.name, sizeof(item.name), image))
		return;
	*JACO_APPEND(prune->items, prune->n, prune->cap) = item;
}

void prune_track(struct imaged *im, const char *image)
{
	if (prune_find(im, image))
		return;
	prune_append(im->prune, image, 0);
	prune_save(im);
}

void prune_set_id(struct imaged *im, const char *image, const char *id, bool is_sent)
{
	struct prune_item *item = prune_find(im, image);
	char before[ENGINE_ID_BYTES];
	bool was_pulled;

	if (!item)
		return;
	was_pulled = item->is_pulled;
	item->is_pulled &= jaco_str_eq(item->id, id);
	item->named_ms = jaco_time_wall_ms();
	item->is_sent = is_sent;
	(void)jaco_str_copy(before, sizeof(before), item->id);
	(void)jaco_str_copy(item->id, sizeof(item->id), id);
	if (before[0] && !jaco_str_eq(before, id) &&
	    !prune_find(im, before)) { /* the old image is untagged now: track it by id */
		prune_append(im->prune, before, 0);
		if (was_pulled)
			prune_set_pulled(im, before);
	}
	prune_save(im);
}

void prune_set_pulled(struct imaged *im, const char *image)
{
	struct prune_item *item = prune_find(im, image);

	if (!item)
		return;
	item->is_pulled = true;
	prune_save(im);
}

bool prune_is_pulled(const struct imaged *im, const struct engine_image *info)
{
	for (size_t i = 0; info->digest[0] && i < im->prune->n; i++) {
		const struct prune_item *item = &im->prune->items[i];

		if (item->is_pulled &&
		    (jaco_str_eq(item->id, info->id) || jaco_str_eq(item->name, info->id)))
			return true;
	}
	return info->is_from_registry;
}

int64_t prune_find_given_ms(const struct imaged *im, const char *image,
			    const struct engine_image *info)
{
	for (size_t i = 0; i < im->prune->n; i++) {
		const struct prune_item *item = &im->prune->items[i];
		bool is_tagged_since = item->named_ms && info->named_ms > item->named_ms;

		if (jaco_str_eq(item->id, info->id) && !is_tagged_since &&
		    !strchr(item->name, '@') && jaco_imageref_is_same_tag(item->name, image))
			return item->is_sent ? item->named_ms : -1;
	}
	return info->named_ms;
}

struct wire_pin prune_describe_pin(const struct imaged *im, const char *image,
				   const struct engine_image *info)
{
	return engine_pin_describe(im->daemon->host, image, info,
				   prune_find_given_ms(im, image, info));
}

const char *prune_local_name(const struct imaged *im, const char *image)
{
	const struct prune_item *item = prune_find(im, image);

	if (!item || !item->id[0] || jaco_imageref_is_tag(image))
		return image;
	return jaco_str_starts(image, "sha256:") || item->is_sent ? item->id : image;
}

void prune_expect(struct imaged *im, const char *image)
{
	struct prune_item *item = prune_find(im, image);

	if (item)
		item->expected_ms = jaco_time_wall_ms();
}

bool prune_is_tracked(const struct imaged *im, const char *image)
{
	return prune_find(im, image) != NULL;
}

static void prune_forget(struct imaged *im, const char *image)
{
	struct prune_item *item = prune_find(im, image);

	if (item)
		*item = im->prune->items[--im->prune->n];
	prune_save(im);
}

static void prune_load(struct prune *prune)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *root, *entry;
	size_t i;

	if (jaco_fs_read(prune->path, FILE_MAX, &text, NULL) < 0)
		return; /* first start, or the cache was cleared: no image is tracked */
	root = json_loadb(text.data, text.n, 0, NULL);
	json_array_foreach(root, i, entry)
	{
		const char *image = json_string_value(json_object_get(entry, "image"));

		const char *id = json_string_value(json_object_get(entry, "id"));
		size_t n = prune->n;

		if (image)
			prune_append(prune, image,
				     json_integer_value(json_object_get(entry, "idle_ms")));
		if (!id || prune->n == n)
			continue;
		(void)jaco_str_copy(prune->items[n].id, sizeof(prune->items[n].id), id);
		prune->items[n].named_ms = json_integer_value(json_object_get(entry, "named_ms"));
		prune->items[n].is_sent = json_is_true(json_object_get(entry, "sent"));
		prune->items[n].is_pulled = json_is_true(json_object_get(entry, "pulled"));
	}
	json_decref(root);
}

/* --- references --- */

void prune_hold(struct imaged *im, struct prune_hold *hold)
{
	LIST_INSERT_HEAD(&im->prune->holds, hold, entry);
}

void prune_release(struct prune_hold *hold)
{
	LIST_REMOVE(hold, entry);
}

static bool prune_is_held(const struct imaged *im, const char *image)
{
	const struct prune_hold *hold;

	LIST_FOREACH(hold, &im->prune->holds, entry)
		for (size_t i = 0; i < JACO_ARRAY_SIZE(hold->names); i++)
			if (jaco_str_eq(hold->names[i], image))
				return true;
	return false;
}

static bool prune_is_used_by_replica(const struct imaged *im, const char *image)
{
	JACO_VIEW_FOREACH_RECORD(im->view, "/replica/", wire_replica, replica) {
		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_str_eq(replica->generations.v[i].image, image) ||
			    jaco_str_eq(replica->generations.v[i].content, image))
				return true;
		if (replica->previous && (jaco_str_eq(replica->previous->image, image) ||
					  jaco_str_eq(replica->previous->content, image)))
			return true;
	}
	return false;
}

static bool prune_keeps_revision(const struct imaged *im, const struct wire_revision *revision,
				 enum prune_keep keep)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(im->view, revision->deployment);

	return keep == PRUNE_KEEP_ALL || !deployment || revision->number == deployment->revision ||
	       (keep == PRUNE_KEEP_PREVIOUS && revision->number == deployment->previous);
}

/* Match @image in a pin, anywhere in a compose document, or as "<deployment>-<service>", which no
 * document contains.  A false match only keeps an image longer. */
static bool prune_is_used_by_revision(const struct imaged *im, const char *image,
				      enum prune_keep keep)
{
	JACO_VIEW_FOREACH_RECORD(im->view, "/revision/", wire_revision, revision) {
		size_t n = strlen(revision->deployment);

		if (!prune_keeps_revision(im, revision, keep))
			continue;
		if (JACO_FIND(revision->images.v, revision->images.n, .content, image) ||
		    JACO_FIND(revision->images.v, revision->images.n, .id, image) ||
		    memmem(revision->compose.data, revision->compose.n, image, strlen(image)) ||
		    (jaco_str_starts(image, revision->deployment) && image[n] == '-'))
			return true;
	}
	return false;
}

static bool prune_is_referenced(const struct imaged *im, const char *image, enum prune_keep keep)
{
	return prune_is_held(im, image) || prune_is_used_by_replica(im, image) ||
	       prune_is_used_by_revision(im, image, keep);
}

/* A compose file may leave out the registry and :latest. */
static bool prune_is_listed_used(const struct imaged *im, const struct engine_listed_image *image,
				 enum prune_keep keep)
{
	for (size_t i = 0; i < image->n_names; i++) {
		const char *name = image->names[i], *slash = strrchr(name, '/');
		char brief[JACO_IMAGE_MAX + 1];

		(void)jaco_str_copy(brief, sizeof(brief), slash ? slash + 1 : name);
		if (jaco_str_ends(brief, ":latest"))
			*strrchr(brief, ':') = '\0';
		if (jaco_str_ends(name, ENGINE_EMPTY_IMAGE) ||
		    prune_is_referenced(im, name, keep) || prune_is_referenced(im, brief, keep))
			return true;
	}
	return !im->view->is_current || prune_is_referenced(im, image->id, keep) ||
	       (image->digest[0] && prune_is_referenced(im, image->digest, keep));
}

bool prune_is_spare(const struct imaged *im, const struct engine_listed_image *image)
{
	return !prune_is_listed_used(im, image, PRUNE_KEEP_ALL);
}

bool prune_is_for_rollbacks(const struct imaged *im, const struct engine_listed_image *image)
{
	return !prune_is_spare(im, image) && !prune_is_listed_used(im, image, PRUNE_KEEP_CURRENT);
}

/* The repository@digest of @image, if @service of @revision runs it; else NULL.  An image with a
 * tag that the service does not use belongs to a user too. */
static const char *prune_match_service(const struct wire_revision *revision,
				       const struct jaco_service *service,
				       const struct engine_listed_image *image)
{
	const struct wire_pin *pin = jaco_pins_find(revision, service);
	const char *content = pin ? pin->content : service->image;
	const char *digest = content ? strchr(content, '@') : NULL;

	if (!digest ||
	    !(jaco_str_ends(image->digest, digest) || (pin && jaco_str_eq(pin->id, image->id))))
		return NULL;
	for (size_t i = 0; i < image->n_names; i++)
		if (!strchr(image->names[i], '@') &&
		    !jaco_imageref_is_same_tag(image->names[i], service->image))
			return NULL;
	return content;
}

static void prune_match_revision(struct prune_old *old, const struct wire_revision *revision,
				 const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		const char *content = prune_match_service(revision, service, &old->image);

		if (!content)
			continue;
		(void)jaco_str_copy(old->content, sizeof(old->content), content);
		old->is_irreplaceable |= service->pull_policy == JACO_PULL_NEVER;
	}
}

/* Keep those of @job->old that every rollback could pull again. */
static void prune_match_old(struct prune_job *job)
{
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(job->im->view, "/revision/", wire_revision, revision) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
		const struct jaco_manifest *manifest;

		if (job->n_old == 0 ||
		    jaco_records_manifest(revision, &findings, &manifest, &JACO_ERR_INIT) < 0)
			continue;
		for (size_t i = 0; i < job->n_old; i++)
			prune_match_revision(&job->old[i], revision, manifest);
	}
	for (size_t i = 0; i < job->n_old; i++)
		if (job->old[i].content[0] && !job->old[i].is_irreplaceable)
			job->old[n++] = job->old[i];
	job->n_old = n;
}

static const char *prune_name_old(const struct prune_old *old)
{
	return old->image.n_names ? old->image.names[0] : old->content;
}

/* --- removal --- */

static void prune_next(struct prune_job *job);

static void prune_on_job_over(struct jaco_life *life)
{
	struct prune_job *job = JACO_CONTAINER_OF(life, struct prune_job, life);

	jaco_free(job->names);
	jaco_free(job->old);
	jaco_free(job);
}

static void prune_end_job(struct prune_job *job)
{
	struct wire_image_room answer = {.removed = job->has_made_room};
	struct prune_waiter *waiter;

	while ((waiter = LIST_FIRST(&job->im->prune->waiters))) {
		LIST_REMOVE(waiter, entry);
		jaco_call_reply(waiter->call, imaged_image_make_room, &answer);
	}
	engine_cancel(job->engine);
	tag_cancel(job->query);
	job->im->prune->job = NULL;
	jaco_life_end(&job->life);
}

static void prune_note_removal(struct prune_job *job, const char *name, const struct jaco_err *err)
{
	struct wire_image_row row = {
		.node = job->im->daemon->host, .names = {&name, 1}, .bytes = job->bytes};

	job->engine = NULL;
	job->is_removing = false;
	job->has_made_room |= !err;
	if (!err) { /* on error, a container probably uses it */
		jaco_log_info("image removed", KV_STR(image, name),
			      KV_INT(bytes, (int64_t)job->bytes));
		prune_forget(job->im, name);
		if (job->call)
			(void)jaco_call_event(job->call, imaged_image_prune, &row, NULL);
	}
}

static void prune_on_removed(void *ctx, const struct jaco_err *err)
{
	struct prune_job *job = ctx;

	prune_note_removal(job, job->names[job->at++], err);
	prune_next(job);
}

static bool prune_is_expected(const struct prune_item *item, int64_t now_ms)
{
	return item && now_ms - item->expected_ms < EXPECT_MS;
}

bool prune_is_removing(const struct imaged *im, const char *image)
{
	const struct prune_job *job = im->prune->job;

	if (!job || !job->is_removing)
		return false;
	return jaco_str_eq(job->at < job->n ? job->names[job->at]
					    : prune_name_old(&job->old[job->at_old]),
			   image);
}

/* True unless another party has since tagged the image or moved its tag to another image. */
static bool prune_is_unchanged(const struct imaged *im, const char *name,
			       const struct engine_image *image)
{
	const struct prune_item *item = prune_find(im, name);

	if (jaco_str_starts(name, "sha256:"))
		return !image->is_named;
	return !item || !item->id[0] || jaco_str_eq(item->id, image->id);
}

static void prune_on_inspected(void *ctx, const struct engine_image *image,
			       const struct jaco_err *err)
{
	struct prune_job *job = ctx;
	const char *name = job->names[job->at];

	job->engine = NULL;
	/* sent after it was selected */
	if (prune_is_expected(prune_find(job->im, name), jaco_time_wall_ms())) {
		job->at++;
		prune_next(job);
		return;
	}
	if (!err && prune_is_unchanged(job->im, name, image)) {
		job->bytes = image->bytes;
		job->is_removing = true;
		job->engine = engine_image_remove(job->im->engine, prune_local_name(job->im, name),
						  prune_on_removed, job);
		return;
	}
	/* stop tracking it: it is gone, or another party has tagged or replaced it */
	if (!err || err->code == JACO_IMAGE_NOT_FOUND)
		prune_forget(job->im, name);
	job->at++;
	prune_next(job);
}

static void prune_on_listed_image(void *ctx, const struct engine_listed_image *image)
{
	struct prune_job *job = ctx;

	if (prune_is_for_rollbacks(job->im, image))
		*JACO_APPEND(job->old, job->n_old, job->cap_old) =
			(struct prune_old){.image = *image};
}

static void prune_on_listed(void *ctx, const struct jaco_err *err)
{
	struct prune_job *job = ctx;

	job->engine = NULL;
	if (err && job->call) {
		jaco_call_fail(job->call, err);
		job->call = NULL;
	}
	prune_match_old(job);
	prune_next(job);
}

static void prune_on_old_removed(void *ctx, const struct jaco_err *err)
{
	struct prune_job *job = ctx;

	prune_note_removal(job, prune_name_old(&job->old[job->at_old++]), err);
	prune_next(job);
}

/* A rollback or an apply may have started while the registry was queried. */
static bool prune_is_old_needed(const struct imaged *im, const struct prune_old *old)
{
	return !im->view->is_current ||
	       prune_is_referenced(im, old->image.id, PRUNE_KEEP_CURRENT) ||
	       prune_is_referenced(im, prune_name_old(old), PRUNE_KEEP_CURRENT) ||
	       prune_is_referenced(im, old->content, PRUNE_KEEP_CURRENT) ||
	       prune_is_expected(prune_find(im, prune_name_old(old)), jaco_time_wall_ms());
}

static void prune_on_registry(void *ctx, const char *digest, const char *id,
			      const struct jaco_err *err)
{
	struct prune_job *job = ctx;
	const struct prune_old *old = &job->old[job->at_old];

	job->query = NULL;
	if (err || prune_is_old_needed(job->im, old)) {
		job->at_old++;
		prune_next(job);
		return;
	}
	job->bytes = old->image.bytes;
	job->is_removing = true;
	job->engine =
		engine_image_remove(job->im->engine, old->image.id, prune_on_old_removed, job);
}

static void prune_notify_holds(struct imaged *im)
{
	for (struct prune_hold *hold = LIST_FIRST(&im->prune->holds), *next; hold; hold = next) {
		next = LIST_NEXT(hold, entry);
		if (hold->on_room)
			hold->on_room(hold->ctx);
	}
}

static void prune_next(struct prune_job *job)
{
	if (job->at < job->n) {
		job->engine = engine_image_inspect(job->im->engine,
						   prune_local_name(job->im, job->names[job->at]),
						   prune_on_inspected, job);
		return;
	}
	if (job->must_list) {
		job->must_list = false;
		job->engine = engine_image_list(job->im->engine, prune_on_listed_image,
						prune_on_listed, job);
		return;
	}
	if (job->at_old < job->n_old) {
		job->query =
			tag_resolve(job->im, job->old[job->at_old].content, prune_on_registry, job);
		return;
	}
	if (job->call)
		jaco_call_end(job->call);
	prune_end_job(job);
	if (job->has_made_room)
		prune_notify_holds(job->im);
}

static void prune_on_cancel(struct jaco_call *call, void *ctx)
{
	struct prune_job *job = ctx;

	job->call = NULL; /* the job continues */
}

static bool prune_is_needed(const struct imaged *im, struct prune_item *item, enum prune_keep keep,
			    int64_t now_ms)
{
	if (prune_is_referenced(im, item->name, keep))
		item->expected_ms = 0;
	else if (!prune_is_expected(item, now_ms))
		return false;
	return true;
}

/* Update the idle times, and select the images that are due, or all unused ones if @is_now. */
static void prune_select(struct prune_job *job, enum prune_keep keep, bool is_now)
{
	struct imaged *im = job->im;
	int64_t now_ms = jaco_time_wall_ms();
	bool is_wanted = room_is_tight(im) || im->prune->lacks_room;

	for (size_t i = 0; i < im->prune->n; i++) {
		struct prune_item *item = &im->prune->items[i];

		item->expected_ms = JACO_MIN(item->expected_ms, now_ms); /* after a clock step */
		if (prune_is_needed(im, item, keep, now_ms))
			item->idle_ms = 0;
		else if (item->idle_ms == 0 || item->idle_ms > now_ms)
			item->idle_ms = now_ms;
		if (item->idle_ms && (is_now || prune_is_due(item->idle_ms, now_ms, is_wanted)))
			jaco_str_copy(job->names[job->n++], sizeof(job->names[0]), item->name);
	}
	prune_save(im);
}

static void prune_begin_job(struct imaged *im, struct jaco_call *call, bool is_all)
{
	struct prune_job *job = jaco_alloc(sizeof(*job));

	job->im = im;
	job->names = jaco_alloc((im->prune->n + 1) * sizeof(*job->names));
	job->must_list = is_all;
	prune_select(job, PRUNE_KEEP_ALL, call != NULL);
	if (!call && job->n == 0 && im->prune->lacks_room)
		prune_select(job, PRUNE_KEEP_PREVIOUS, false);
	jaco_life_begin(&job->life, im->loop, prune_on_job_over);
	im->prune->job = job;
	job->call = call;
	if (call)
		jaco_call_on_cancel(call, prune_on_cancel, job);
	prune_next(job);
}

static void prune_check(struct imaged *im, bool lacks_room)
{
	im->prune->lacks_room = lacks_room;
	if (im->view->is_current && im->is_engine_up && !im->prune->job)
		prune_begin_job(im, NULL, false);
	jaco_timer_arm(&im->prune->timer, room_is_tight(im) ? LOW_DISK_MS : INTERVAL_MS);
}

static void prune_on_timer(struct jaco_timer *timer, void *ctx)
{
	prune_check(ctx, room_find_full(ctx) != NULL);
}

void prune_make_room(struct imaged *im)
{
	prune_check(im, true);
}

static void prune_on_waiter_cancel(struct jaco_call *call, void *ctx)
{
	LIST_REMOVE((struct prune_waiter *)ctx, entry);
}

int imaged_on_image_make_room(struct imaged *im, struct jaco_call *call,
			      const struct wire_nothing *req, struct jaco_err *err)
{
	struct prune_waiter *waiter = jaco_arena_alloc(call->arena, sizeof(*waiter));

	prune_make_room(im);
	if (!im->prune->job) {
		jaco_call_reply(call, imaged_image_make_room, &(struct wire_image_room){.has = 0});
		return 0;
	}
	waiter->call = call;
	LIST_INSERT_HEAD(&im->prune->waiters, waiter, entry);
	jaco_call_on_cancel(call, prune_on_waiter_cancel, waiter);
	return 0;
}

static int prune_serve(struct imaged *im, struct jaco_call *call, bool is_all, struct jaco_err *err)
{
	if (!im->view->is_current || !im->is_engine_up)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "node %s does not know yet which images are in use",
				    im->daemon->host);
	if (im->prune->job)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
				    "images are being removed on node %s", im->daemon->host);
	prune_begin_job(im, call, is_all);
	return 0;
}

int imaged_on_image_prune(struct imaged *im, struct jaco_call *call, const struct wire_nothing *req,
			  struct jaco_err *err)
{
	return prune_serve(im, call, false, err);
}

int imaged_on_image_prune_all(struct imaged *im, struct jaco_call *call,
			      const struct wire_nothing *req, struct jaco_err *err)
{
	return prune_serve(im, call, true, err);
}

void prune_open(struct imaged *im)
{
	im->prune = jaco_alloc(sizeof(*im->prune));
	jaco_str_format(im->prune->path, sizeof(im->prune->path), "%.490s/" PRUNE_LIST,
			im->daemon->cache_dir);
	jaco_timer_init(im->loop, &im->prune->timer, prune_on_timer, im);
	jaco_timer_arm(&im->prune->timer, INTERVAL_MS);
	prune_load(im->prune);
}

void prune_close(struct imaged *im)
{
	struct prune_job *job = im->prune->job;
	struct jaco_err err = JACO_ERR_INIT;

	if (job && job->call) {
		(void)imaged_shutdown_error(im, &err);
		jaco_call_fail(job->call, &err);
	}
	if (job)
		prune_end_job(job);
	jaco_timer_fini(&im->prune->timer);
	jaco_free(im->prune->items);
	jaco_free(im->prune);
	im->prune = NULL;
}
