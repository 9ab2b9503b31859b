/* SPDX-License-Identifier: Apache-2.0
 *
 * feed_images.c - offers a backup job the images that a restored cluster could not pull.
 *
 * BACKUP_IMAGES lists them, one per line: "DEPLOYMENT NAME=ID PIPE".  Reading that pipe yields the
 * archive of the image.  Each pipe ends as in feed.c. */
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/backup/feed_inner.h"
#include "daemons/runtimed/backup/origin.h"
#include "daemons/runtimed/backup/unsaved.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

#define BUSY_MS     2000 /* before a node that sends too many images is asked again */
#define SILENCES_MAX 15   /* of this node's imaged, BUSY_MS apart */
#define REGISTRY_MS 100  /* polling interval while a registry is being asked */

struct feed_holder {
	const char *node, *id;
};

/* An image, and for the feed of the list also its position there. */
struct feed_image {
	const char *name;
	struct wire_pin pin;  /* what its revision records; without content: nothing */
	const char *names[3]; /* by which the nodes are asked for it in turn; each may be NULL */
	size_t n_asked;
	const char *silence; /* why this node has not answered the last question */
	unsigned n_silences;
	struct feed_holder *holders; /* all have the same id */
	size_t n_holders, n_failed;
	uint64_t created;
	const char *content; /* repository@digest; NULL: it has none */
	bool is_pulled, is_given;

	const char *owner; /* the deployment whose images are being listed */
	size_t n_listed;   /* of these, so far */
	unsigned n_offered;
};

static const char *feed_images_copy(struct feed *feed, const char *text)
{
	return text ? jaco_arena_strdup(&feed->arena, text) : NULL;
}

/* --- one archive --- */

static void feed_images_on_piece(void *ctx, const void *event)
{
	const struct wire_image_piece *piece = event;
	struct feed *feed = ctx;

	feed->n_bytes += piece->data.n;
	jaco_buf_add(&feed->waiting, piece->data.data, piece->data.n);
	feed_flush(feed);
}

static void feed_images_on_end(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct feed *feed = ctx;
	struct feed_image *image = feed->image;

	feed->rpc = NULL;
	if (!err)
		feed_flush(feed);
	else if (err->code == JACO_TOO_MANY_REQUESTS) /* nothing was sent */
		jaco_timer_arm(&feed->busy, BUSY_MS);
	else if (feed->n_bytes == 0 && image->n_failed + 1 < image->n_holders) {
		image->n_failed++;
		jaco_timer_arm(&feed->busy, 0);
	} else
		feed_close(feed,
			   jaco_arena_printf(&feed->arena, "%s: %s",
					     image->holders[image->n_failed].node, err->text));
}

static void feed_images_on_due(struct jaco_timer *timer, void *ctx)
{
	struct feed *feed = ctx;
	const struct feed_holder *holder = &feed->image->holders[feed->image->n_failed];

	feed->rpc = jaco_client_stream(
		&feed->client, &wire_imaged_image_get,
		&(struct wire_image_get){.node = holder->node, .image = holder->id},
		feed_images_on_piece, feed_images_on_end, feed);
}

/* Stream the image from a node that has it, which may be this one. */
static void feed_images_send(struct feed *feed)
{
	jaco_client_open(&feed->client, feed->slot->rt->loop, feed->slot->rt->daemon->raftd.path,
			 NULL, NULL);
	feed->client.once = feed->has_client = true;
	jaco_timer_disarm(&feed->client.retry);
	jaco_life_timer(&feed->life, &feed->busy, feed_images_on_due, feed);
	feed_images_on_due(&feed->busy, feed);
}

static void feed_images_name_pipe(char out[static BACKUP_PIPE_BYTES], unsigned number)
{
	(void)jaco_str_format(out, BACKUP_PIPE_BYTES, "image%u", number);
}

/* --- the list --- */

/* A restore needs exactly this image: another one of the same tag is no substitute. */
static bool feed_images_is_exact(const struct feed_image *image)
{
	return image->content && image->pin.id && !image->pin.given;
}

/* Create a pipe for the image, and add it to the list. */
static int feed_images_offer(struct feed *list, struct jaco_err *err)
{
	struct feed_image *image = list->image, *own;
	bool is_recorded = feed_images_is_exact(image) || (image->pin.id && image->n_asked == 1);
	char pipe[BACKUP_PIPE_BYTES];
	struct feed *feed;

	feed_images_name_pipe(pipe, image->n_offered++);
	if (backup_make_pipe(list->dir, pipe, err) < 0)
		return jaco_err_pass(err);
	feed = feed_begin(list->slot, pipe, feed_images_send);
	own = feed->image = jaco_arena_alloc(&feed->arena, sizeof(*own));
	for (size_t i = 0; i < image->n_holders; i++)
		*JACO_ARENA_APPEND(&feed->arena, own->holders, own->n_holders) =
			(struct feed_holder){feed_images_copy(feed, image->holders[i].node),
					     feed_images_copy(feed, image->holders[i].id)};
	jaco_buf_printf(&list->waiting, "%s %s=%s %s\n", image->owner, image->name,
			is_recorded ? image->pin.id : image->holders[0].id, pipe);
	return 0;
}

/* Combine all replies: a node that copied the image does not know that a registry has it. */
static void feed_images_on_holder(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct feed *feed = ctx;
	struct feed_image *image = feed->image;

	if (row->problem && jaco_str_eq(row->node, feed->slot->rt->daemon->host))
		image->silence = feed_images_copy(feed, row->problem);
	if (!row->id ||
	    (feed_images_is_exact(image) && row->pin && !jaco_pins_is_same(&image->pin, row->pin)))
		return;
	image->is_pulled |= row->digest != NULL;
	if (image->n_holders && !jaco_str_eq(row->id, image->holders[0].id)) {
		if (row->created <= image->created)
			return;
		image->n_holders = 0;
	}
	image->created = row->created;
	*JACO_ARENA_APPEND(&feed->arena, image->holders, image->n_holders) = (struct feed_holder){
		feed_images_copy(feed, row->node), feed_images_copy(feed, row->id)};
	if (!image->pin.content && !strchr(image->name, '@') && row->pin &&
	    strchr(row->pin->content, '@')) {
		image->content = feed_images_copy(feed, row->pin->content);
		image->is_given = row->pin->given;
	}
}

static void feed_images_next(struct feed *feed);

/* containerd's store gives a digest to every image, so that alone proves nothing.  The name of a
 * user's own image is not sent to a registry. */
static enum origin_verdict feed_images_judge(const struct feed *feed)
{
	const struct feed_image *image = feed->image;

	if (!image->content || jaco_str_starts(image->name, JACO_BUILT) ||
	    (image->is_given && !image->is_pulled))
		return ORIGIN_UNSAFE;
	return origin_check(feed->slot->rt, image->name, image->content);
}

static void feed_images_decide(struct jaco_timer *timer, void *ctx)
{
	struct feed *feed = ctx;
	enum origin_verdict verdict = feed_images_judge(feed);
	struct jaco_err err = JACO_ERR_INIT;
	bool is_needed =
		verdict == ORIGIN_UNKNOWN ? !feed->image->is_pulled : verdict == ORIGIN_UNSAFE;

	if (verdict == ORIGIN_PENDING)
		jaco_timer_arm(timer, REGISTRY_MS);
	else if (is_needed && feed_images_offer(feed, &err) < 0)
		feed_close(feed, err.text);
	else
		feed_images_next(feed);
}

/* This node may be the only one with the image, so the backup waits for a restart of imaged. */
static void feed_images_wait_for_imaged(struct feed *feed)
{
	struct feed_image *image = feed->image;

	if (++image->n_silences > SILENCES_MAX) {
		feed_close(feed, image->silence);
		return;
	}
	image->silence = NULL;
	image->n_asked = 0;
	jaco_timer_arm(&feed->busy, BUSY_MS);
}

/* Ask the nodes by each name in turn, until one has the image. */
static void feed_images_ask(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct feed *feed = ctx;
	struct feed_image *image = feed->image;
	struct wire_image_query query = {.image = NULL};

	feed->rpc = NULL;
	while (!query.image && image->n_asked < JACO_ARRAY_SIZE(image->names))
		query.image = image->names[image->n_asked++];
	if (err)
		feed_close(feed, err->text);
	else if (image->n_holders)
		feed_images_decide(&feed->busy, feed);
	else if (image->silence)
		feed_images_wait_for_imaged(feed);
	else if (!query.image)
		feed_images_next(feed);
	else
		feed->rpc =
			jaco_client_stream(&feed->slot->rt->daemon->raftd, &wire_imaged_image_list,
					   &query, feed_images_on_holder, feed_images_ask, feed);
}

static void feed_images_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct feed *feed = ctx;

	if (feed->image->n_holders)
		feed_images_decide(timer, feed);
	else
		feed_images_ask(feed, NULL, NULL);
}

static const char *feed_images_find_next(struct feed *feed)
{
	struct feed_image *image = feed->image;

	JACO_VIEW_FOREACH_RECORD(feed->slot->rt->view, "/deployment/", wire_deployment, record) {
		const char *name;

		if (strcmp(record->name, image->owner) < 0 ||
		    !unsaved_is_covered(feed->slot, record))
			continue;
		if (!jaco_str_eq(record->name, image->owner)) {
			image->n_listed = 0;
			image->owner = feed_images_copy(feed, record->name);
		}
		name = jaco_records_next_image(record, &image->n_listed);
		if (name)
			return name;
	}
	return NULL;
}

static void feed_images_next(struct feed *feed)
{
	const char *name = feed_images_copy(feed, feed_images_find_next(feed));
	struct feed_image *image = feed->image;
	struct runtimed *rt = feed->slot->rt;
	const struct wire_pin *pin;
	const struct spec *spec;

	if (!name) {
		feed_flush(feed);
		return;
	}
	spec = spec_get(&rt->specs, rt->view, image->owner,
			jaco_keys_find_deployment(rt->view, image->owner)->revision);
	pin = spec ? jaco_pins_find_tag(&spec->pins, name) : NULL;
	*image = (struct feed_image){.name = name,
				     .content = strchr(name, '@') ? name : NULL,
				     .owner = image->owner,
				     .n_listed = image->n_listed,
				     .n_offered = image->n_offered};
	if (pin) {
		image->pin = (struct wire_pin){.content = feed_images_copy(feed, pin->content),
					       .id = feed_images_copy(feed, pin->id),
					       .sum = feed_images_copy(feed, pin->sum),
					       .given = pin->given};
		image->content = strchr(pin->content, '@') ? image->pin.content : NULL;
		image->is_given = pin->given;
	}
	image->names[0] = image->pin.id;
	image->names[1] = image->content;
	image->names[2] = name;
	feed_images_ask(feed, NULL, NULL);
}

static void feed_images_list(struct feed *feed)
{
	feed->image = jaco_arena_alloc(&feed->arena, sizeof(*feed->image));
	feed->image->owner = "";
	jaco_life_timer(&feed->life, &feed->busy, feed_images_on_timer, feed);
	feed_images_next(feed);
}

/* After runtimed has restarted, tell the job that its image feeds have failed. */
static void feed_images_resume(struct slot *slot)
{
	char path[FILES_PATH_BYTES], pipe[BACKUP_PIPE_BYTES];

	for (unsigned i = 0;; i++) {
		feed_images_name_pipe(pipe, i);
		files_path(slot, pipe, path);
		if (access(path, F_OK) < 0)
			return;
		(void)feed_begin(slot, pipe, feed_images_send);
	}
}

static void feed_images_check(struct slot *slot)
{
	const struct jaco_backup *backup = slot->service ? slot->service->backup : NULL;

	if (!backup || slot->is_once || !slot->has_container || !engine_container_is_up(&slot->c) ||
	    !backup_has_images(backup) || feed_find(slot, BACKUP_IMAGES))
		return;
	(void)feed_begin(slot, BACKUP_IMAGES, feed_images_list);
	if (!slot->is_begun)
		feed_images_resume(slot);
}

const struct part feed_images_part = {.check = feed_images_check};
