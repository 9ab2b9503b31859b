/* SPDX-License-Identifier: Apache-2.0
 *
 * guard.c - reports writes of images to the guard, and delays inspections until its verdict. */
#include "libjaco/engine/call.h"

#include "libjaco/base/mem.h"

void engine_set_guard(struct engine *engine, const struct engine_guard *guard, void *ctx)
{
	engine->guard = guard;
	engine->guard_ctx = ctx;
}

static void guard_on_write_over(struct engine_call *call)
{
	if (call->engine->guard)
		call->engine->guard->on_write(call->engine->guard_ctx, false);
}

void engine_call_writes_image(struct engine_call *call)
{
	call->on_over = guard_on_write_over;
	if (call->engine->guard)
		call->engine->guard->on_write(call->engine->guard_ctx, true);
}

static void guard_try_inspection(struct engine_call *call, const struct jaco_err *failure)
{
	const struct engine *engine = call->engine;
	struct jaco_err err = JACO_ERR_INIT;
	int rc = engine->guard ? engine->guard->admit(engine->guard_ctx, call->image->id, &err) : 1;

	if (rc != 0)
		failure = rc < 0 ? &err : NULL;
	if ((rc != 0 || failure) && engine_call_end(call))
		call->done.image(call->ctx, failure ? NULL : call->image, failure);
}

void engine_call_complete_image(struct engine_call *call, const struct engine_image *image)
{
	call->image = jaco_alloc(sizeof(*image));
	*call->image = *image;
	guard_try_inspection(call, NULL);
}

void engine_resume_inspections(struct engine *engine, const struct jaco_err *failure)
{
	struct engine_call *call;

	TAILQ_FOREACH(call, &engine->calls, entry)
		if (call->image && !jaco_life_is_over(&call->life))
			guard_try_inspection(call, failure);
}
