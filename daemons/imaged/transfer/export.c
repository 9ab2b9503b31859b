/* SPDX-License-Identifier: Apache-2.0
 *
 * export.c - serves image.list and image.get, so that other nodes can copy this node's images.
 * Archives are streamed, and a slow reader pauses the engine. */
#include "daemons/imaged/transfer/export.h"

#include "daemons/imaged/archive/resume.h"
#include "daemons/imaged/lookup.h"
#include "daemons/imaged/state.h"
#include "daemons/imaged/store/prune.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/model/image_filter.h"

#define EXPORTS_MAX  4 /* concurrent exports; other nodes soon have the image too */
#define LISTS_MAX    64
#define PIECE_BYTES  (64u << 10)
#define WATER_HIGH   (512u << 10)
#define WATER_LOW    (128u << 10)
#define POLL_MS      5
#define KEEPALIVE_MS CHAOS_NUMBER(keepalive_ms, 10000)
#define STALL_MS     (30 * 60 * 1000) /* without a byte from the engine: keepalives end */

/* One image.get or image.list call in progress. */
struct image_export {
	struct jaco_life life;
	TAILQ_ENTRY(image_export) entry;
	struct imaged *im;
	struct jaco_call *call;
	struct engine_call *engine;
	struct jaco_timer poll, keepalive;
	bool is_list, is_paused;
	const char *name; /* of the single image to list; owned by the call */
	bool is_removing; /* was being removed when a caller with `expect` asked for it */
	struct jaco_image_filter *thin;   /* omits the layers that the reader has */
	struct jaco_image_archive survey; /* the first of two passes, on the containerd store */
	const struct wire_image_get *req; /* owned by the call */
	struct resume rest;               /* skips the bytes that the reader has */
	bool is_mismatch;                 /* the reader's bytes are from a different archive */
	uint64_t skipped;                 /* resume offset to report */
	int64_t read_ms;                  /* when the engine last sent something */
};

static void image_export_on_over(struct jaco_life *life)
{
	struct image_export *export = JACO_CONTAINER_OF(life, struct image_export, life);

	resume_end(&export->rest);
	jaco_image_archive_fini(&export->survey);
	jaco_free(export->thin);
	jaco_free(export);
}

/* The caller has been answered or has disconnected. */
static void image_export_end(struct image_export *export)
{
	engine_cancel(export->engine);
	TAILQ_REMOVE(&export->im->exports, export, entry);
	jaco_life_end(&export->life);
}

static void image_export_on_cancel(struct jaco_call *call, void *ctx)
{
	image_export_end(ctx);
}

static void image_export_reply(void *ctx, const struct jaco_err *err)
{
	struct image_export *export = ctx;

	export->engine = NULL;
	if (err)
		jaco_call_fail(export->call, err);
	else
		jaco_call_end(export->call);
	image_export_end(export);
}

static void image_export_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct image_export *export = ctx;

	if (jaco_call_queued(export->call) > WATER_LOW) {
		jaco_timer_arm(timer, POLL_MS);
		return;
	}
	export->is_paused = false;
	engine_pause(export->engine, false);
}

static struct image_export *image_export_begin(struct imaged *im, struct jaco_call *call,
					       bool is_list, struct jaco_err *err)
{
	struct image_export *export;
	size_t n = 0;

	TAILQ_FOREACH(export, &im->exports, entry)
		n += export->is_list == is_list;
	if (n >= (is_list ? LISTS_MAX : EXPORTS_MAX)) {
		jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "node %s is already sending %zu images",
			     im->daemon->host, n);
		return NULL;
	}
	export = jaco_alloc(sizeof(*export));
	export->im = im;
	export->call = call;
	export->is_list = is_list;
	jaco_life_begin(&export->life, im->loop, image_export_on_over);
	jaco_life_timer(&export->life, &export->poll, image_export_on_poll, export);
	TAILQ_INSERT_TAIL(&im->exports, export, entry);
	jaco_call_on_cancel(call, image_export_on_cancel, export);
	return export;
}

/* --- image.list --- */

static void image_list_on_inspected(void *ctx, const struct engine_image *image,
				    const struct jaco_err *err)
{
	struct image_export *export = ctx;
	struct wire_image_row row = {.node = export->im->daemon->host};
	const char *layers[ENGINE_LAYERS_MAX];
	struct wire_pin pin;

	if ((err && err->code == JACO_IMAGE_NOT_FOUND) || export->is_removing) {
		image_export_reply(export, NULL);
		return;
	}
	if (err) {
		row.problem = err->text;
	} else {
		for (size_t i = 0; i < image->n_layers; i++)
			layers[i] = image->layers[i];
		pin = prune_describe_pin(export->im, export->name, image);
		row.pin = &pin;
		row.brought = prune_is_tracked(export->im, export->name);
		row.id = image->id;
		row.digest = prune_is_pulled(export->im, image) ? image->digest : NULL;
		row.platform = image->platform;
		row.bytes = image->bytes;
		row.created = (uint64_t)JACO_MAX(image->created_ms, 0);
		row.layers = (struct wire_strs){layers, image->n_layers};
	}
	(void)jaco_call_event(export->call, imaged_image_list, &row, NULL);
	image_export_reply(export, NULL);
}

static void image_list_on_image(void *ctx, const struct engine_listed_image *image)
{
	struct image_export *export = ctx;
	const char *names[ENGINE_TAGS_MAX];
	struct wire_image_row row = {.node = export->im->daemon->host,
				     .id = image->id,
				     .digest = image->digest[0] ? image->digest : NULL,
				     .bytes = image->bytes,
				     .created = (uint64_t)JACO_MAX(image->created_ms, 0),
				     .brought = prune_is_tracked(export->im, image->id)};

	for (size_t i = 0; i < image->n_names; i++) {
		names[i] = image->names[i];
		row.brought |= prune_is_tracked(export->im, names[i]);
	}
	row.names = (struct wire_strs){names, image->n_names};
	row.spare = prune_is_spare(export->im, image);
	row.rollback = prune_is_for_rollbacks(export->im, image);
	(void)jaco_call_event(export->call, imaged_image_list, &row, NULL);
}

int imaged_on_image_list(struct imaged *im, struct jaco_call *call,
			 const struct wire_image_query *req, struct jaco_err *err)
{
	struct image_export *export = image_export_begin(im, call, true, err);

	if (!export)
		return -(int)err->code;
	if (req->image && req->expect) {
		export->is_removing = prune_is_removing(im, req->image);
		prune_expect(im, req->image);
	}
	export->name = req->image;
	export->engine = req->image ? lookup_image(im, prune_local_name(im, req->image),
						   image_list_on_inspected, export)
				    : engine_image_list(im->engine, image_list_on_image,
							image_export_reply, export);
	return 0;
}

/* --- image.get --- */

static void image_export_send_piece(struct image_export *export, const void *data, size_t n)
{
	struct wire_image_piece piece = {.data = {data, n}, .skipped = n ? export->skipped : 0};

	if (n)
		export->skipped = 0;
	(void)jaco_call_event(export->call, imaged_image_get, &piece,
			      NULL); /* the call's queue limit is far above ours */
}

/* An engine may prepare an archive for minutes, and skipping takes time too.  Empty pieces tell the
 * reader to wait: its next request would start that work over. */
static void image_export_on_keepalive(struct jaco_timer *timer, void *ctx)
{
	struct image_export *export = ctx;
	int64_t now_ms = imaged_now(export->im);

	jaco_timer_arm(timer, KEEPALIVE_MS);
	if (export->is_paused)
		export->read_ms = now_ms;
	if (export->im->is_engine_up && now_ms - export->read_ms < STALL_MS &&
	    jaco_call_queued(export->call) == 0)
		image_export_send_piece(export, "", 0);
}

static void image_export_send(void *ctx, const void *data, size_t n)
{
	struct image_export *export = ctx;
	size_t part;

	if (export->is_mismatch)
		return;
	export->is_mismatch = !resume_skip(&export->rest, &data, &n);
	if (export->is_mismatch)
		return;
	for (; n > 0; n -= part, data = (const char *)data + part) {
		part = JACO_MIN(n, PIECE_BYTES);
		image_export_send_piece(export, data, part);
	}
}

static void image_export_on_data(void *ctx, const void *data, size_t n);
static void image_export_on_saved(void *ctx, const struct jaco_err *err);

/* @skip: the number of bytes that the reader already has. */
static void image_export_open(struct image_export *export, uint64_t skip)
{
	const struct wire_image_get *req = export->req;

	export->is_mismatch = false;
	export->skipped = skip;
	resume_begin(&export->rest, skip, req->skip_digest ? req->skip_digest : "");
	jaco_image_filter_begin(export->thin, req->have.v, req->have.n, req->has_all,
				&export->survey, image_export_send, export);
	export->engine =
		engine_image_save(export->im->engine, prune_local_name(export->im, req->image),
				  image_export_on_data, image_export_on_saved, export);
}

static void image_export_restart(struct image_export *export)
{
	jaco_log_info("cannot resume the image transfer; starting over",
		      KV_STR(image, export->req->image), KV_STR(identity, export->call->identity));
	engine_cancel(export->engine);
	jaco_timer_disarm(&export->poll);
	export->is_paused = false;
	image_export_open(export, 0);
}

static void image_export_on_data(void *ctx, const void *data, size_t n)
{
	struct image_export *export = ctx;

	export->read_ms = imaged_now(export->im);
	jaco_image_filter_feed(export->thin, data, n);
	if (export->is_mismatch) {
		image_export_restart(export);
		return;
	}
	if (export->is_paused || jaco_call_queued(export->call) <= WATER_HIGH)
		return;
	export->is_paused = true;
	engine_pause(export->engine, true);
	jaco_timer_arm(&export->poll, POLL_MS);
}

static void image_export_on_saved(void *ctx, const struct jaco_err *err)
{
	struct image_export *export = ctx;

	if (!err && export->rest.left) { /* the reader has more bytes than this archive */
		export->engine = NULL;
		image_export_restart(export);
	} else {
		image_export_reply(export, err);
	}
}

static void image_export_on_survey_data(void *ctx, const void *data, size_t n)
{
	struct image_export *export = ctx;

	jaco_image_archive_feed(&export->survey, data, n);
	export->read_ms = imaged_now(export->im);
}

/* The containerd store does not download a layer that it has unpacked from a differently compressed
 * file.  The image runs, but its archive silently lacks all layers, not just that one. */
static void image_export_on_surveyed(void *ctx, const struct jaco_err *why)
{
	struct image_export *export = ctx;
	struct jaco_err err = why ? *why : (struct jaco_err)JACO_ERR_INIT;

	jaco_image_archive_end(&export->survey);
	if (!why && jaco_image_archive_lacks_layer(&export->survey))
		jaco_err_set(&err, JACO_IMAGE_PULL_FAILED,
			     "the engine lacks a layer of the image, and cannot export it");
	if (err.code)
		image_export_reply(export, &err);
	else
		image_export_open(export, export->req->skip);
}

int imaged_on_image_get(struct imaged *im, struct jaco_call *call, const struct wire_image_get *req,
			struct jaco_err *err)
{
	struct image_export *export = image_export_begin(im, call, false, err);

	if (!export)
		return -(int)err->code;
	jaco_log_info("image sent", KV_STR(image, req->image), KV_STR(identity, call->identity));
	export->req = req;
	export->read_ms = imaged_now(im);
	jaco_life_timer(&export->life, &export->keepalive, image_export_on_keepalive, export);
	jaco_timer_arm(&export->keepalive, KEEPALIVE_MS);
	export->thin = jaco_alloc(sizeof(*export->thin));
	if (engine_info(im->engine)->is_classic || engine_info(im->engine)->is_podman)
		image_export_open(export, req->skip);
	else
		export->engine = engine_image_save(im->engine, prune_local_name(im, req->image),
						   image_export_on_survey_data,
						   image_export_on_surveyed, export);
	return 0;
}

void image_export_stop_all(struct imaged *im, const struct jaco_err *why)
{
	struct image_export *export;

	while ((export = TAILQ_FIRST(&im->exports))) {
		engine_cancel(export->engine);
		image_export_reply(export, why);
	}
}
