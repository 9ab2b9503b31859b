/* SPDX-License-Identifier: Apache-2.0
 *
 * The end of an image load that only Docker 29 produces, which no suite with an engine runs. */
#define engine_image_remove record_removal
#include "daemons/imaged/store/loader.c"

#include "tests/lib/test.h"

static char removed[64];
static engine_done_fn *on_removed;

struct engine_call *record_removal(struct engine *engine, const char *image, engine_done_fn *done,
				   void *ctx)
{
	(void)jaco_str_copy(removed, sizeof(removed), image);
	on_removed = done;
	return NULL;
}

static void record_result(void *ctx, const char *id, const struct jaco_err *err)
{
	*(struct jaco_err *)ctx = *err;
}

JT_CASE(image_that_cannot_be_unpacked_is_removed_before_the_load_fails)
{
	static struct imaged im;
	struct jaco_err err = JACO_ERR_INIT, result = JACO_ERR_INIT;
	struct loader *loader = jaco_alloc(sizeof(*loader));
	struct jaco_loop loop;

	JT_OK(jaco_loop_open(&loop, &err), &err);
	*loader = (struct loader){.im = &im, .done = record_result, .ctx = &result};
	jaco_life_begin(&loader->life, &loop, loader_on_over);

	jaco_err_set(&err, JACO_DOCKER_ERROR, "cannot unpack");
	jaco_err_detail(&err, "broken", "shop/web:1");
	loader_on_loaded(loader, NULL, &err);
	JT_STR(removed, "shop/web:1");
	JT_STR(result.text, "");
	on_removed(loader, NULL);
	JT_STR(result.text, "cannot unpack");

	jaco_life_settle(&loop);
	jaco_loop_close(&loop);
}

JT_MAIN(JT_RUN(image_that_cannot_be_unpacked_is_removed_before_the_load_fails))
