/* SPDX-License-Identifier: Apache-2.0
 *
 * fetch.c - queries all nodes, chooses a source, streams the archive and verifies the result.
 *
 * When a transfer is interrupted, the engine's load request stays open.  The next source, or the
 * same one when it is back, sends the rest.
 *
 * Services of one build have the same layers under different names.  One fetch brings them; the
 * others wait for it, and then find the image or its layers here. */
#include "daemons/imaged/transfer/fetch.h"

#include <string.h>

#include "daemons/imaged/state.h"
#include "daemons/imaged/store/durable.h"
#include "daemons/imaged/store/layers.h"
#include "daemons/imaged/store/loader.h"
#include "daemons/imaged/store/room.h"
#include "daemons/imaged/transfer/holders.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/imageref.h"

#define LIST_MS         10000
#define IDLE_MS         60000  /* without data or a keepalive */
#define QUEUE_MS        250    /* between two looks at the fetch of the same layers */
#define BUSY_MS         2000   /* before busy or unreachable nodes are queried again */
#define RESUME_MS       300000 /* how long an interrupted transfer waits to resume */
#define QUICK_RESUME_MS 30000  /* the same if a registry may have the image too */

struct image_fetch {
	struct jaco_life life;
	LIST_ENTRY(image_fetch) entry;
	struct imaged *im;
	char image[JACO_IMAGE_MAX + 1];
	char platform[64];
	bool only_built;
	struct jaco_client client; /* dedicated: it is paused while the engine is slow */
	struct jaco_pending *rpc;
	struct engine_call *engine;       /* inspect */
	struct loader *load;              /* receives the archive */
	char load_id[ENGINE_ID_BYTES];    /* the image being loaded */
	char loaded[ENGINE_ID_BYTES];     /* local id of an untagged image, or "" */
	uint64_t load_bytes;              /* fed to @load so far */
	struct jaco_sha256_run *load_run; /* hash of those bytes */
	bool is_first;                    /* the next piece is the first from the current source */
	int64_t listed_ms;                /* when the nodes were last queried */
	int64_t lost_ms;                  /* when the transfer was interrupted; 0: it is not */
	struct layers_scan *scan;         /* finds the layers that are present */
	size_t n_here;                    /* number of base layers that are present */
	char base[ENGINE_ID_BYTES];       /* the image that has them */
	struct jaco_timer timer;          /* timeout, or the retry while WAITING */
	enum { LISTING, FETCHING, WAITING, QUEUED } stage;
	struct holder claim; /* the image that it brings; an empty id: none yet */
	struct holders holders;
	size_t at;               /* index of the current source in @holders */
	uint64_t received_bytes; /* received from all sources */
	struct jaco_err failure;
	void (*on_progress)(void *ctx, const char *node, uint64_t done, uint64_t total);
	image_fetch_fn *done;
	void *ctx;
};

/* Abort the load and discard the partial archive. */
static void fetch_abort_load(struct image_fetch *fetch)
{
	loader_cancel(fetch->load);
	fetch->load = NULL;
	fetch->load_bytes = 0;
	jaco_sha256_discard(&fetch->load_run);
}

static void fetch_on_over(struct jaco_life *life)
{
	struct image_fetch *fetch = JACO_CONTAINER_OF(life, struct image_fetch, life);

	engine_cancel(fetch->engine);
	fetch_abort_load(fetch);
	jaco_client_close(&fetch->client);
	holders_clear(&fetch->holders);
	jaco_free(fetch);
}

static void fetch_open_client(struct image_fetch *fetch)
{
	jaco_client_open(&fetch->client, fetch->im->loop, fetch->im->daemon->raftd.path, NULL,
			 NULL);
	fetch->client.once = true;
	jaco_timer_disarm(&fetch->client.retry);
}

void image_fetch_cancel(struct image_fetch *fetch)
{
	if (!fetch)
		return;
	jaco_client_cancel(fetch->rpc);
	fetch->rpc = NULL;
	engine_cancel(fetch->engine);
	fetch->engine = NULL;
	fetch_abort_load(fetch);
	layers_scan_cancel(fetch->scan);
	fetch->scan = NULL;
	if (!jaco_life_is_over(&fetch->life))
		LIST_REMOVE(fetch, entry);
	jaco_life_end(&fetch->life);
}

static void fetch_finish(struct image_fetch *fetch, const char *id, const struct jaco_err *err)
{
	image_fetch_cancel(fetch); /* @id and @err stay valid until the pass ends */
	fetch->done(fetch->ctx, id, err);
}

/* --- replies to image.list --- */

static void fetch_on_row(void *ctx, const void *event)
{
	const struct wire_image_row *row = event;
	struct image_fetch *fetch = ctx;

	if (!jaco_str_eq(row->node, fetch->im->daemon->host))
		holders_add(&fetch->holders, row, fetch->platform, fetch->only_built);
}

static void fetch_fail_not_found(struct image_fetch *fetch)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (fetch->holders.other_platform[0])
		(void)jaco_faults_set(&err, JACO_FAULTS_OTHER_PLATFORM,
				      JACO_VALUES("image", fetch->holders.other_platform,
						  "platform", fetch->platform));
	else
		jaco_err_set(&err, JACO_IMAGE_NOT_FOUND, "no other member has it%s",
			     fetch->holders.is_silent ? " (some are not responding)" : "");
	fetch_finish(fetch, NULL, &err);
}

/* --- verifying the result --- */

static void fetch_next(struct image_fetch *fetch);
static void fetch_failed(struct image_fetch *fetch, const struct jaco_err *err);

static void fetch_on_result(void *ctx, const struct engine_image *image, const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;
	const struct holder *holder = &fetch->holders.items[fetch->at];

	fetch->engine = NULL;
	if (durable_is_damage(err)) { /* by local layers: another source would not help */
		fetch_finish(fetch, holder->id, err);
		return;
	}
	if (!err && holder_has(holder, image)) {
		jaco_log_info("image copied from another member", KV_STR(image, fetch->image),
			      KV_STR(host, holder->node),
			      KV_INT(bytes, (int64_t)fetch->received_bytes));
		fetch_finish(fetch, image->id, NULL);
		return;
	}
	if (err && err->code == JACO_IMAGE_NOT_FOUND) /* durable.h may have removed it already */
		jaco_err_set(&fetch->failure, JACO_IMAGE_PULL_FAILED,
			     "the copy from node %s is missing after its load; see journalctl -u "
			     "jaco-imaged",
			     holder->node);
	else
		jaco_err_set(&fetch->failure, JACO_IMAGE_PULL_FAILED,
			     "node %s sent a different image than it listed", holder->node);
	fetch->at++;
	fetch_next(fetch);
}

/* Look up the requested name first, then the id: the name may exist only on the source.  Ids differ
 * between image stores. */
static void fetch_on_name_inspected(void *ctx, const struct engine_image *image,
				    const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;
	const char *id = fetch->loaded[0] ? fetch->loaded : fetch->holders.items[fetch->at].id;

	fetch->engine = NULL;
	if (err && err->code == JACO_IMAGE_NOT_FOUND && !durable_is_damage(err))
		fetch->engine = engine_image_inspect(fetch->im->engine, id, fetch_on_result, fetch);
	else
		fetch_on_result(fetch, image, err);
}

static void fetch_on_loaded(void *ctx, const char *id, const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;

	jaco_str_copy(fetch->loaded, sizeof(fetch->loaded), id ? id : "");
	fetch->load = NULL;
	fetch_abort_load(fetch);
	if (fetch->stage != FETCHING) /* no transfer is active; the retry checks locally first */
		return;
	jaco_client_cancel(fetch->rpc); /* the remaining bytes are padding */
	fetch->rpc = NULL;
	jaco_timer_disarm(&fetch->timer);
	if (err && fetch->n_here) { /* the engine may need all layers */
		layers_note_refusal(fetch->im, fetch->holders.layers, fetch->holders.n_layers);
		fetch->n_here = 0;
		fetch->base[0] = '\0';
		fetch_next(fetch);
		return;
	}
	if (err && err->code == JACO_VALIDATION_FAILED) { /* the source's copy is false */
		fetch_failed(fetch, err);
		return;
	}
	if (err) { /* a local engine error: another source would not help */
		struct jaco_err why = *err;

		(void)jaco_err_wrap(&why, "from node %s", fetch->holders.items[fetch->at].node);
		fetch_finish(fetch, fetch->holders.items[fetch->at].id, &why);
		return;
	}
	fetch->engine = engine_image_inspect(fetch->im->engine, fetch->image,
					     fetch_on_name_inspected, fetch);
}

/* --- transfer --- */

static void fetch_on_room(void *ctx)
{
	struct image_fetch *fetch = ctx;

	if (!fetch->rpc)
		return;
	jaco_client_listen(&fetch->client, true);
	jaco_timer_arm(&fetch->timer, IDLE_MS);
}

static void fetch_begin_load(struct image_fetch *fetch)
{
	struct loader_spec spec = {
		.offered = fetch->holders.layers, .n_offered = fetch->n_here, .base = fetch->base};

	fetch->load = loader_begin(fetch->im, &spec, fetch_on_room, fetch_on_loaded, fetch);
	fetch->load_run = jaco_sha256_begin();
	jaco_str_copy(fetch->load_id, sizeof(fetch->load_id), fetch->holders.items[fetch->at].id);
}

static void fetch_feed_load(struct image_fetch *fetch, const struct wire_bin *data)
{
	loader_feed(fetch->load, data->data, data->n);
	jaco_sha256_add(fetch->load_run, data->data, data->n);
	fetch->load_bytes += data->n;
	fetch->received_bytes += data->n;
	fetch->lost_ms = 0;
}

/* True while an interrupted transfer may still be resumed. */
static bool fetch_may_resume(struct image_fetch *fetch)
{
	if (!fetch->lost_ms)
		fetch->lost_ms = imaged_now(fetch->im);
	return fetch->load && imaged_now(fetch->im) - fetch->lost_ms <
				      (fetch->only_built ? QUICK_RESUME_MS : RESUME_MS);
}

static void fetch_retry_later(struct image_fetch *fetch)
{
	fetch->stage = WAITING;
	if (fetch->load)
		fetch->on_progress(fetch->ctx, NULL, fetch->load_bytes, fetch->load_bytes);
	jaco_timer_arm(&fetch->timer, BUSY_MS);
}

/* The connection to raftd can break too. */
static void fetch_reconnect(struct image_fetch *fetch)
{
	if (fetch->client.is_up)
		return;
	jaco_client_close(&fetch->client);
	fetch_open_client(fetch);
}

static void fetch_on_piece(void *ctx, const void *event)
{
	const struct wire_image_piece *piece = event;
	struct image_fetch *fetch = ctx;
	const struct holder *holder = &fetch->holders.items[fetch->at];
	struct jaco_err full = JACO_ERR_INIT;

	if (fetch->timer.is_armed) /* else the engine here is what it waits for */
		jaco_timer_arm(&fetch->timer, IDLE_MS);
	if (piece->data.n == 0) /* keepalive */
		return;
	if (room_need(fetch->im, &full) < 0) {
		fetch_finish(fetch, holder->id, &full);
		return;
	}
	if (fetch->is_first && piece->skipped != fetch->load_bytes)
		fetch_abort_load(fetch); /* a different archive, sent from the start */
	fetch->is_first = false;
	if (!fetch->load)
		fetch_begin_load(fetch);
	fetch_feed_load(fetch, &piece->data);
	fetch->on_progress(fetch->ctx, holder->node, fetch->load_bytes, holder->bytes);
	if (!loader_is_full(fetch->load))
		return;
	jaco_client_listen(&fetch->client, false);
	jaco_timer_disarm(&fetch->timer);
}

static void fetch_failed(struct image_fetch *fetch, const struct jaco_err *err)
{
	const char *node = fetch->holders.items[fetch->at].node;

	jaco_log_info("image transfer failed", KV_STR(image, fetch->image), KV_STR(host, node),
		      KV_STR(error, err->text));
	/* retry a busy node, unless another node gave a more specific error */
	if (err->code != JACO_TOO_MANY_REQUESTS || fetch->failure.code == JACO_OK)
		fetch->failure = *err;
	if (!jaco_str_starts(fetch->failure.text, node))
		(void)jaco_err_wrap(&fetch->failure, "%s", node);
	jaco_client_cancel(fetch->rpc);
	fetch->rpc = NULL;
	jaco_timer_disarm(&fetch->timer);
	fetch->at++;
	fetch_next(fetch);
}

static void fetch_on_stream_end(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;
	struct jaco_err none = JACO_ERR_INIT;

	fetch->rpc = NULL;
	jaco_timer_disarm(&fetch->timer);
	if (!err && !fetch->load)
		jaco_err_set(&none, JACO_IMAGE_NOT_FOUND, "no data received");
	if (err || none.code)
		fetch_failed(fetch, err ? err : &none);
	else
		loader_feed_end(fetch->load);
}

static void fetch_next(struct image_fetch *fetch)
{
	struct wire_image_get req = {.image = fetch->image,
				     .have = {fetch->holders.layers, fetch->n_here},
				     .has_all = fetch->n_here == fetch->holders.n_layers};
	char digest[JACO_SHA256_TEXT_BYTES];

	fetch->stage = FETCHING;
	if (fetch->at < fetch->holders.n) {
		req.node = fetch->holders.items[fetch->at].node;
		if (fetch->load) {
			jaco_sha256_so_far(fetch->load_run, digest);
			req.skip = fetch->load_bytes;
			req.skip_digest = digest;
		}
		fetch->is_first = true;
		fetch_reconnect(fetch);
		jaco_client_listen(&fetch->client, true);
		jaco_timer_arm(&fetch->timer, IDLE_MS);
		fetch->rpc = jaco_client_stream(&fetch->client, &wire_imaged_image_get, &req,
						fetch_on_piece, fetch_on_stream_end, fetch);
	} else if (fetch->failure.code == JACO_TOO_MANY_REQUESTS || fetch_may_resume(fetch)) {
		fetch_retry_later(fetch);
	} else {
		fetch_finish(fetch, NULL, &fetch->failure);
	}
}

static void fetch_on_layers(void *ctx, size_t n, const char *base)
{
	struct image_fetch *fetch = ctx;

	fetch->scan = NULL;
	fetch->n_here = n;
	(void)jaco_str_copy(fetch->base, sizeof(fetch->base), base);
	fetch_next(fetch);
}

static void fetch_on_flushed(void *ctx, const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;

	fetch->engine = NULL;
	fetch_finish(fetch, fetch->loaded, err);
}

static void fetch_on_tagged(void *ctx, const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;

	if (err)
		fetch_on_flushed(fetch, err);
	else
		fetch->engine = engine_flush_images(fetch->im->engine, fetch_on_flushed, fetch);
}

/* A load would add the tag too.  Without it, nobody finds the image once its source is lost. */
static void fetch_tag(struct image_fetch *fetch, const char *id)
{
	(void)jaco_str_copy(fetch->loaded, sizeof(fetch->loaded), id);
	fetch->engine =
		engine_image_tag(fetch->im->engine, id, fetch->image, fetch_on_tagged, fetch);
}

/* The image may be present under another name, so no transfer is needed. */
static void fetch_on_local_inspected(void *ctx, const struct engine_image *image,
				     const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;

	fetch->engine = NULL;
	if (err && fetch->load && jaco_str_eq(fetch->load_id, fetch->holders.items[0].id)) {
		fetch_next(fetch); /* resume */
		return;
	}
	fetch_abort_load(fetch);
	if (err)
		fetch->scan =
			layers_scan_begin(fetch->im, fetch->holders.layers, fetch->holders.n_layers,
					  NULL, fetch_on_layers, fetch);
	else if (jaco_imageref_is_tag(fetch->image))
		fetch_tag(fetch, image->id);
	else
		fetch_finish(fetch, image->id, NULL);
}

/* --- finding a source --- */

/* Is another fetch bringing the layers of the chosen image? */
static bool fetch_has_twin(const struct image_fetch *fetch)
{
	const struct holder *own = &fetch->holders.items[0];
	const struct image_fetch *other;

	LIST_FOREACH(other, &fetch->im->fetches, entry) {
		if (other != fetch &&
		    (jaco_str_eq(other->claim.id, own->id) ||
		     (own->layers[0] && jaco_str_eq(other->claim.layers, own->layers))))
			return true;
	}
	return false;
}

static void fetch_claim(struct image_fetch *fetch)
{
	if (!fetch->load && fetch_has_twin(fetch)) {
		fetch->stage = QUEUED;
		fetch->claim = (struct holder){.bytes = 0};
		jaco_timer_arm(&fetch->timer, QUEUE_MS);
		return;
	}
	fetch->claim = fetch->holders.items[0];
	fetch->engine = engine_image_inspect(fetch->im->engine, fetch->claim.id,
					     fetch_on_local_inspected, fetch);
}

static void fetch_on_listed(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct image_fetch *fetch = ctx;

	fetch->rpc = NULL;
	jaco_timer_disarm(&fetch->timer);
	if ((err || fetch->holders.n == 0) && fetch_may_resume(fetch)) {
		fetch_retry_later(fetch);
		return;
	}
	if (err) {
		fetch_finish(fetch, NULL, err);
		return;
	}
	if (fetch->holders.n == 0) {
		fetch_fail_not_found(fetch);
		return;
	}
	holders_choose(&fetch->holders, fetch->im->daemon->host);
	fetch_claim(fetch);
}

static void fetch_query_nodes(struct image_fetch *fetch)
{
	struct wire_image_query req = {.image = fetch->image};

	fetch->stage = LISTING;
	holders_clear(&fetch->holders);
	fetch->at = 0;
	jaco_err_clear(&fetch->failure);
	fetch_reconnect(fetch);
	jaco_client_listen(&fetch->client, true);
	fetch->listed_ms = imaged_now(fetch->im);
	jaco_timer_arm(&fetch->timer, LIST_MS);
	fetch->rpc = jaco_client_stream(&fetch->client, &wire_imaged_image_list, &req, fetch_on_row,
					fetch_on_listed, fetch);
}

static void fetch_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct image_fetch *fetch = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	switch (fetch->stage) {
	case LISTING: /* a hung node must not block the replies of the others */
		if (fetch->load && fetch->holders.n == 0 && /* but its source may be slow */
		    imaged_now(fetch->im) - fetch->listed_ms < IDLE_MS) {
			jaco_timer_arm(timer, BUSY_MS);
			return;
		}
		jaco_client_cancel(fetch->rpc);
		fetch->holders.is_silent = true;
		fetch_on_listed(fetch, NULL, NULL);
		return;
	case FETCHING:
		jaco_err_set(&err, JACO_TIMEOUT, "no data received for %d s", IDLE_MS / 1000);
		fetch_failed(fetch, &err);
		return;
	case WAITING:
		fetch_query_nodes(fetch);
		return;
	case QUEUED:
		fetch_claim(fetch);
		return;
	}
}

bool image_fetch_is_possible(const struct imaged *im)
{
	return jaco_view_count(im->view, "/node/") > 1;
}

struct image_fetch *image_fetch(struct imaged *im, const struct image_fetch_spec *spec,
				void (*on_progress)(void *ctx, const char *node, uint64_t done,
						    uint64_t total),
				image_fetch_fn *done, void *ctx)
{
	struct image_fetch *fetch = jaco_alloc(sizeof(*fetch));

	fetch->im = im;
	jaco_str_copy(fetch->image, sizeof(fetch->image), spec->image);
	jaco_str_copy(fetch->platform, sizeof(fetch->platform),
		      *spec->platform ? spec->platform : engine_info(im->engine)->platform);
	if (jaco_imageref_sent(spec->image)) /* files fit every platform */
		fetch->platform[0] = '\0';
	fetch->only_built = spec->only_built;
	fetch->on_progress = on_progress;
	fetch->done = done;
	fetch->ctx = ctx;
	jaco_life_begin(&fetch->life, im->loop, fetch_on_over);
	jaco_life_timer(&fetch->life, &fetch->timer, fetch_on_timer, fetch);
	LIST_INSERT_HEAD(&im->fetches, fetch, entry);
	fetch_open_client(fetch);
	fetch_query_nodes(fetch);
	return fetch;
}
