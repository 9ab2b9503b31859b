/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/generated/simulator/request.h"

#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"

static void request_on_due(struct jaco_timer *timer, void *ctx)
{
	struct request *request = ctx;

	jaco_life_end(&request->call.life);
	request->answer(request);
}

static void request_free(struct jaco_life *life)
{
	json_decref(((struct request *)life)->subject);
	jaco_free(life);
}

struct engine_call *request_begin(struct engine *engine, int64_t ms, request_fn *answer,
				  json_t *take_subject, void *ctx)
{
	struct request *request = jaco_alloc(sizeof(*request));

	*request = (struct request){.call = {.engine = engine, .ctx = ctx},
				    .node = sim_nodes,
				    .answer = answer,
				    .subject = take_subject};
	while (!request->node->is_on ||
	       (request->node->rt.engine != engine && request->node->im.engine != engine))
		request->node++;
	jaco_life_begin(&request->call.life, engine->loop, request_free);
	jaco_life_timer(&request->call.life, &request->timer, request_on_due, request);
	if (answer)
		jaco_timer_arm(&request->timer, ms ? ms + jaco_random_below((uint32_t)ms) : 0);
	return &request->call;
}

void request_succeed(struct request *request)
{
	request->call.done.plain(request->call.ctx, NULL);
}

void request_fail(struct request *request, enum jaco_code code, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, code, "%s", text);
	request->call.done.plain(request->call.ctx, &err);
}

struct engine_call *request_plain(struct engine *engine, int64_t ms, request_fn *answer,
				  const char *name, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_begin(engine, ms, answer, json_string(name), ctx);

	call->done.plain = done;
	return call;
}

json_t *request_container(const struct request *request)
{
	return json_object_get(request->node->containers, json_string_value(request->subject));
}

void engine_cancel(struct engine_call *call)
{
	if (call)
		jaco_life_end(&call->life);
}

struct engine_call *engine_call_new(struct engine *engine, engine_finish_fn *finish, void *ctx)
{
	sim_die("a daemon sends a request that the engine's model lacks; see the backtrace");
}
