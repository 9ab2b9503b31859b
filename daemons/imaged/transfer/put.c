/* SPDX-License-Identifier: Apache-2.0
 *
 * put.c - serves image.put and image.send, which upload an image from a user's engine.
 *
 * The pieces arrive in order on one connection and go to the loader.  While the loader
 * lags, their replies are delayed, and a sender has only a few pieces in flight. */
#include "daemons/imaged/transfer/put.h"

#include <string.h>

#include "daemons/imaged/state.h"
#include "daemons/imaged/store/layers.h"
#include "daemons/imaged/store/loader.h"
#include "daemons/imaged/store/prune.h"
#include "daemons/imaged/store/room.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/life.h"
#include "libjaco/model/imageref.h"
#include "libjaco/rules/keepers.h"

#define UPLOADS_MAX 4     /* concurrent, per node */
#define PIECES_MAX  16    /* unanswered pieces per upload */
#define SECOND_MS   20000 /* for a second node to copy the image; then it continues alone */

struct image_piece { /* in the arena of its call */
	TAILQ_ENTRY(image_piece) entry;
	struct image_upload *upload;
	struct jaco_call *call;
};

struct image_upload {
	struct jaco_life life;
	TAILQ_ENTRY(image_upload) entry;
	struct imaged *im;
	struct jaco_call *call; /* image.put */
	char session[65];
	char identity[JACO_IDENTITY_MAX];
	char image[JACO_IMAGE_MAX + 1];
	char id[ENGINE_ID_BYTES]; /* in the sender's engine, then in ours */
	struct engine_call *engine;
	struct layers_scan *scan;
	struct loader *loader;
	struct jaco_client client; /* to the second node, while @is_copying */
	struct jaco_pending *copy;
	struct jaco_timer deadline;
	bool is_copying;
	struct wire_strs layers; /* owned by the call; the lowest @n_here are present */
	size_t n_here;
	bool is_loading;  /* more pieces are accepted */
	bool is_confined; /* the sender may upload only this image */
	uint64_t bytes;
	size_t n_pieces;
	TAILQ_HEAD(, image_piece) pieces;
};

static void upload_on_over(struct jaco_life *life)
{
	struct image_upload *upload = JACO_CONTAINER_OF(life, struct image_upload, life);

	if (upload->is_copying)
		jaco_client_close(&upload->client);
	jaco_free(upload);
}

static void upload_drop_piece(struct image_piece *piece)
{
	TAILQ_REMOVE(&piece->upload->pieces, piece, entry);
	piece->upload->n_pieces--;
}

static void upload_on_piece_cancel(struct jaco_call *call, void *ctx)
{
	upload_drop_piece(ctx);
}

static void upload_reply_pieces(struct image_upload *upload, const struct jaco_err *err)
{
	struct image_piece *piece;

	while ((piece = TAILQ_FIRST(&upload->pieces))) {
		upload_drop_piece(piece);
		if (err)
			jaco_call_fail(piece->call, err);
		else
			jaco_call_end(piece->call);
	}
}

/* The caller has been answered or has disconnected. */
static void upload_end(struct image_upload *upload)
{
	struct jaco_err over = JACO_ERR_INIT;

	jaco_err_set(&over, JACO_UNAVAILABLE, "the image upload is no longer active");
	upload_reply_pieces(upload, &over);
	layers_scan_cancel(upload->scan);
	loader_cancel(upload->loader);
	engine_cancel(upload->engine);
	jaco_client_cancel(upload->copy);
	TAILQ_REMOVE(&upload->im->uploads, upload, entry);
	jaco_life_end(&upload->life);
}

static void upload_on_cancel(struct jaco_call *call, void *ctx)
{
	upload_end(ctx);
}

static void upload_fail(struct image_upload *upload, const struct jaco_err *err)
{
	jaco_call_fail(upload->call, err);
	upload_end(upload);
}

/* --- after the load --- */

static void upload_succeed(struct image_upload *upload)
{
	struct wire_image_row row = {.node = upload->im->daemon->host, .id = upload->id};

	(void)jaco_call_event(upload->call, imaged_image_put, &row, NULL);
	jaco_call_end(upload->call);
	upload_end(upload);
}

static void upload_on_copy_row(void *ctx, const void *event)
{
}

/* A second node that is slow or full must not prevent a release. */
static void upload_on_copied(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image_upload *upload = ctx;

	upload->copy = NULL;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "no second node has the image yet", err,
				 KV_STR(image, upload->image));
	upload_succeed(upload);
}

static void upload_on_deadline(struct jaco_timer *timer, void *ctx)
{
	upload_succeed(ctx);
}

static void upload_copy(struct image_upload *upload, const char *node)
{
	struct wire_image_pull req = {.node = node, .image = upload->image};
	struct imaged *im = upload->im;

	upload->is_copying = true;
	jaco_life_timer(&upload->life, &upload->deadline, upload_on_deadline, upload);
	jaco_timer_arm(&upload->deadline, SECOND_MS);
	jaco_client_open(&upload->client, im->loop, im->daemon->raftd.path, NULL, NULL);
	upload->copy = jaco_client_stream(&upload->client, &wire_imaged_image_pull, &req,
					  upload_on_copy_row, upload_on_copied, upload);
}

static void upload_on_complete(void *ctx, const struct engine_image *image,
			       const struct jaco_err *err)
{
	struct image_upload *upload = ctx;
	const char *second = jaco_keepers_choose_second(upload->im->view, upload->image,
							upload->im->daemon->host);

	upload->engine = NULL;
	if (err) {
		upload_fail(upload, err);
		return;
	}
	jaco_log_notice("image received from a user", KV_STR(image, upload->image),
			KV_STR(identity, upload->identity), KV_INT(bytes, (int64_t)upload->bytes));
	/* track images that are new here, were built by JACO, or have only that record */
	if (upload->bytes || !jaco_imageref_is_tag(upload->image) ||
	    jaco_str_starts(upload->image, JACO_BUILT))
		prune_track(upload->im, upload->image);
	prune_set_id(upload->im, upload->image, image->id, true);
	prune_expect(upload->im, upload->image);
	upload->im->report.came = (uint64_t)jaco_time_wall_ms(); /* all nodes retry their pulls */
	imaged_report_move(upload->im);
	if (second)
		upload_copy(upload, second);
	else
		upload_succeed(upload);
}

/* Inspect the image to learn its local id. */
static void upload_on_flushed(void *ctx, const struct jaco_err *err)
{
	struct image_upload *upload = ctx;

	upload->engine = NULL;
	if (err)
		upload_fail(upload, err);
	else
		upload->engine = engine_image_inspect(
			upload->im->engine,
			jaco_imageref_is_tag(upload->image) ? upload->image : upload->id,
			upload_on_complete, upload);
}

/* The tag is new even if the image is not, and other nodes find the image only by it. */
static void upload_on_tagged(void *ctx, const struct jaco_err *err)
{
	struct image_upload *upload = ctx;

	upload->engine = NULL;
	if (err)
		upload_fail(upload, err);
	else
		upload->engine = engine_flush_images(upload->im->engine, upload_on_flushed, upload);
}

/* No engine can give an image a digest or an id as its name, so prune.h records that. */
static void upload_tag(struct image_upload *upload)
{
	if (!jaco_imageref_is_tag(upload->image))
		upload_on_tagged(upload, NULL);
	else
		upload->engine = engine_image_tag(upload->im->engine, upload->id, upload->image,
						  upload_on_tagged, upload);
}

/* --- receiving --- */

static void upload_on_room(void *ctx)
{
	upload_reply_pieces(ctx, NULL);
}

static void upload_on_loaded(void *ctx, const char *id, const struct jaco_err *err)
{
	struct image_upload *upload = ctx;
	struct jaco_err unnamed = JACO_ERR_INIT;

	upload->loader = NULL;
	upload->is_loading = false;
	if (err && upload->n_here) /* the engine may need all layers: request them next time */
		layers_note_refusal(upload->im, upload->layers.v, upload->layers.n);
	if (err) {
		upload_fail(upload, err);
		return;
	}
	if (!*id && upload->is_confined) { /* the sender's id is not to be trusted */
		jaco_err_set(&unnamed, JACO_DOCKER_ERROR,
			     "the engine did not report the id of the loaded image");
		upload_fail(upload, &unnamed);
		return;
	}
	/* an engine with another image store reports a different id */
	if (*id)
		jaco_str_copy(upload->id, sizeof(upload->id), id);
	upload_tag(upload);
}

static void upload_on_layers(void *ctx, size_t n, const char *base)
{
	struct image_upload *upload = ctx;
	struct wire_image_row row = {.node = upload->im->daemon->host,
				     .layers = {upload->layers.v, n}};
	struct loader_spec spec = {.only_id = upload->is_confined ? upload->id : NULL,
				   .offered = upload->layers.v,
				   .n_offered = n,
				   .base = base};

	upload->scan = NULL;
	upload->n_here = n;
	upload->loader = loader_begin(upload->im, &spec, upload_on_room, upload_on_loaded, upload);
	upload->is_loading = true;
	/* client may send */
	(void)jaco_call_event(upload->call, imaged_image_put, &row, NULL);
}

static void upload_on_inspected(void *ctx, const struct engine_image *image,
				const struct jaco_err *err)
{
	struct image_upload *upload = ctx;

	upload->engine = NULL;
	if (!err)
		upload_tag(upload);
	else if (err->code != JACO_IMAGE_NOT_FOUND)
		upload_fail(upload, err);
	else
		upload->scan = layers_scan_begin(upload->im, upload->layers.v, upload->layers.n,
						 NULL, upload_on_layers, upload);
}

static struct image_upload *upload_find(struct imaged *im, const struct jaco_call *call,
					const char *session)
{
	struct image_upload *upload;

	TAILQ_FOREACH(upload, &im->uploads, entry)
		if (jaco_str_eq(upload->session, session) &&
		    jaco_str_eq(upload->identity, call->identity))
			return upload;
	return NULL;
}

int imaged_on_image_send(struct imaged *im, struct jaco_call *call,
			 const struct wire_image_send *req, struct jaco_err *err)
{
	struct image_upload *upload = upload_find(im, call, req->session);
	struct image_piece *piece;

	if (!upload || !upload->is_loading)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the image upload is no longer active");
	if (upload->n_pieces >= PIECES_MAX)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "%d chunks are already waiting",
				    PIECES_MAX);
	upload->bytes += req->data.n;
	loader_feed(upload->loader, req->data.data, req->data.n);
	if (req->end) {
		upload->is_loading = false;
		loader_feed_end(upload->loader);
	}
	if (req->end || !loader_is_full(upload->loader)) {
		jaco_call_end(call);
		return 0;
	}
	piece = jaco_arena_alloc(call->arena, sizeof(*piece));
	*piece = (struct image_piece){.upload = upload, .call = call};
	TAILQ_INSERT_TAIL(&upload->pieces, piece, entry);
	upload->n_pieces++;
	jaco_call_on_cancel(call, upload_on_piece_cancel, piece);
	return 0;
}

/* The name of a built image ends with the first digits of its id. */
static int upload_check_name(const struct wire_image_put *req, struct jaco_err *err)
{
	const char *digits = strrchr(req->image, ':');

	if (digits && strlen(digits + 1) >= JACO_BUILT_DIGITS &&
	    jaco_str_starts(req->id, "sha256:") &&
	    jaco_str_starts(req->id + strlen("sha256:"), digits + 1))
		return 0;
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "this token can only send images from jaco apply --build: %s is not "
			    "named after image %s",
			    req->image, req->id);
}

int imaged_on_image_put(struct imaged *im, struct jaco_call *call, const struct wire_image_put *req,
			struct jaco_err *err)
{
	const char *full = room_find_full(im);
	struct image_upload *upload;
	size_t n = 0;

	TAILQ_FOREACH(upload, &im->uploads, entry)
		n++;
	if (n >= UPLOADS_MAX || upload_find(im, call, req->session))
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
				    "%d images are already being sent to node %s", UPLOADS_MAX,
				    im->daemon->host);
	if (full)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "%s", full);
	if (req->verify && upload_check_name(req, err) < 0)
		return -(int)err->code;
	upload = jaco_alloc(sizeof(*upload));
	upload->im = im;
	upload->call = call;
	jaco_str_copy(upload->session, sizeof(upload->session), req->session);
	jaco_str_copy(upload->identity, sizeof(upload->identity), call->identity);
	jaco_str_copy(upload->image, sizeof(upload->image), req->image);
	jaco_str_copy(upload->id, sizeof(upload->id), req->id);
	upload->layers = req->layers;
	upload->is_confined = req->verify;
	TAILQ_INIT(&upload->pieces);
	TAILQ_INSERT_TAIL(&im->uploads, upload, entry);
	jaco_life_begin(&upload->life, im->loop, upload_on_over);
	jaco_call_on_cancel(call, upload_on_cancel, upload);
	if (upload->is_confined) /* it must not get an existing image just by naming its id */
		upload->scan = layers_scan_begin(im, req->layers.v, req->layers.n,
						 &req->deployments, upload_on_layers, upload);
	else
		upload->engine =
			engine_image_inspect(im->engine, req->id, upload_on_inspected, upload);
	return 0;
}

void image_put_stop_all(struct imaged *im, const struct jaco_err *why)
{
	struct image_upload *upload;

	while ((upload = TAILQ_FIRST(&im->uploads)))
		upload_fail(upload, why);
}
