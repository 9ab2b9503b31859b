/* SPDX-License-Identifier: Apache-2.0
 *
 * layers.c - inspects one image after another, since the engine has no index of its layers. */
#include "daemons/imaged/store/layers.h"

#include <string.h>

#include "daemons/imaged/state.h"
#include "daemons/imaged/store/durable.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/io/life.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/name.h"

#define IMAGES_MAX  256 /* images */
#define REFUSED_MAX 16  /* most recently rejected images */

struct layers_refusals {
	uint64_t images[REFUSED_MAX]; /* hashes of their layer lists */
	size_t n;                     /* total; @images is a ring */
};

#define LARGE_BYTES (1ull << 30)

struct layers_scan {
	struct jaco_life life;
	struct imaged *im;
	struct engine_call *call;
	struct jaco_timer begin;
	char (*layers)[ENGINE_ID_BYTES];
	size_t n_layers;
	const struct wire_strs *scope;
	bool is_refused;
	char (*images)[ENGINE_ID_BYTES];
	size_t n_images, cap, at;
	size_t n;                   /* longest match so far */
	char base[ENGINE_ID_BYTES]; /* the smallest image with that match: it may be read in full */
	uint64_t base_bytes;
	layers_scan_fn *done;
	void *ctx;
};

static void layers_on_over(struct jaco_life *life)
{
	struct layers_scan *scan = JACO_CONTAINER_OF(life, struct layers_scan, life);

	jaco_free(scan->layers);
	jaco_free(scan->images);
	jaco_free(scan);
}

void layers_scan_cancel(struct layers_scan *scan)
{
	if (!scan)
		return;
	engine_cancel(scan->call);
	jaco_life_end(&scan->life);
}

static void layers_finish(struct layers_scan *scan)
{
	jaco_life_end(&scan->life);
	scan->done(scan->ctx, scan->n, scan->base);
}

static void layers_inspect_next(struct layers_scan *scan);

static void layers_on_inspected(void *ctx, const struct engine_image *image,
				const struct jaco_err *err)
{
	struct layers_scan *scan = ctx;
	size_t n = 0;

	scan->call = NULL;
	while (!err && n < image->n_layers && n < scan->n_layers &&
	       jaco_str_eq(image->layers[n], scan->layers[n]))
		n++;
	/* The loader would read all of a large image for a small part of it. */
	if (n > 0 && 2 * n < image->n_layers && image->bytes > LARGE_BYTES &&
	    !engine_info(scan->im->engine)->is_classic)
		n = 0;
	if (n > scan->n || (n > 0 && n == scan->n && image->bytes < scan->base_bytes)) {
		scan->n = n;
		scan->base_bytes = image->bytes;
		(void)jaco_str_copy(scan->base, sizeof(scan->base), image->id);
	}
	scan->at++;
	layers_inspect_next(scan);
}

static void layers_inspect_next(struct layers_scan *scan)
{
	if (scan->at == scan->n_images || scan->n == scan->n_layers)
		layers_finish(scan);
	else
		scan->call = engine_image_inspect(scan->im->engine, scan->images[scan->at],
						  layers_on_inspected, scan);
}

/* A built image belongs to its deployments, even if it is in a registry too. */
static bool layers_is_in_scope(const struct engine_listed_image *image,
			       const struct wire_strs *scope)
{
	bool is_built = jaco_str_starts(image->digest, JACO_BUILT);

	for (size_t i = 0; i < image->n_names; i++) {
		char owner[JACO_DEPLOYMENT_MAX + 1];
		const char *path;

		if (!jaco_str_starts(image->names[i], JACO_BUILT))
			continue;
		is_built = true;
		path = image->names[i] + strlen(JACO_BUILT);
		if (jaco_str_format(owner, sizeof(owner), "%.*s", (int)strcspn(path, "/"), path) &&
		    jaco_name_is_in_scope(scope->v, scope->n, owner))
			return true;
	}
	return !is_built && image->digest[0];
}

static void layers_on_image(void *ctx, const struct engine_listed_image *image)
{
	struct layers_scan *scan = ctx;

	if (scan->n_images == IMAGES_MAX || durable_is_damaged(scan->im, image->id) ||
	    (scan->scope && !layers_is_in_scope(image, scan->scope)))
		return;
	scan->images =
		jaco_grow(scan->images, &scan->cap, scan->n_images + 1, sizeof(*scan->images));
	(void)jaco_str_copy(scan->images[scan->n_images++], sizeof(*scan->images), image->id);
}

static void layers_on_listed(void *ctx, const struct jaco_err *err)
{
	struct layers_scan *scan = ctx;

	(void)err; /* treated as an empty list */
	scan->call = NULL;
	layers_inspect_next(scan);
}

static void layers_on_begin(struct jaco_timer *timer, void *ctx)
{
	struct layers_scan *scan = ctx;

	if (scan->is_refused || scan->n_layers == 0)
		layers_finish(scan);
	else
		scan->call = engine_image_list(scan->im->engine, layers_on_image, layers_on_listed,
					       scan);
}

static uint64_t layers_hash(const char *const *layers, size_t n)
{
	static const uint64_t seed[2] = {0};
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < n; i++)
		jaco_buf_add_str(&text, layers[i]);
	return jaco_siphash(seed, jaco_buf_str(&text), text.n);
}

static bool layers_was_refused(const struct imaged *im, uint64_t image)
{
	const struct layers_refusals *refusals = im->refusals;

	for (size_t i = 0; refusals && i < JACO_MIN(refusals->n, (size_t)REFUSED_MAX); i++)
		if (refusals->images[i] == image)
			return true;
	return false;
}

struct layers_scan *layers_scan_begin(struct imaged *im, const char *const *layers, size_t n,
				      const struct wire_strs *scope, layers_scan_fn *done,
				      void *ctx)
{
	struct layers_scan *scan = jaco_alloc(sizeof(*scan));

	scan->im = im;
	scan->scope = scope;
	scan->done = done;
	scan->ctx = ctx;
	scan->is_refused = layers_was_refused(im, layers_hash(layers, n));
	scan->layers = jaco_alloc((n + 1) * sizeof(*scan->layers));
	for (size_t i = 0; i < n; i++)
		(void)jaco_str_copy(scan->layers[scan->n_layers++], sizeof(*scan->layers),
				    layers[i]);
	jaco_life_begin(&scan->life, im->loop, layers_on_over);
	jaco_life_timer(&scan->life, &scan->begin, layers_on_begin, scan);
	jaco_timer_arm(&scan->begin, 0);
	return scan;
}

void layers_note_refusal(struct imaged *im, const char *const *layers, size_t n)
{
	if (!im->refusals)
		im->refusals = jaco_alloc(sizeof(*im->refusals));
	im->refusals->images[im->refusals->n++ % REFUSED_MAX] = layers_hash(layers, n);
}

void layers_fini(struct imaged *im)
{
	jaco_free(im->refusals);
	im->refusals = NULL;
}
