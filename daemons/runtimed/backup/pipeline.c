/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/pipeline.h"

#include <string.h>

#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/mem.h"
#include "libjaco/model/manifest/yaml/read.h"

#define POLL_MS  1
#define FULL_MS  100     /* polling interval once the reader has been slow for this long */
#define STUCK_MS 1800000 /* without any data */

struct pipeline_side {
	struct engine_attach *attach; /* NULL: it is not running */
	char words[LAST_OUTPUT_BYTES];
};

struct pipeline {
	struct jaco_life life;
	struct runtimed *rt;
	const char *deployment;
	struct jaco_arena arena;
	struct pipeline_command command; /* of the writer, which starts second */
	struct pipeline_side writer, reader;
	const char *problem; /* of the writer */
	char output[PIPELINE_OUTPUT_BYTES];
	unsigned n_polls;
	struct jaco_timer room, stuck;
	pipeline_done_fn *done;
	void *ctx;
};

static void pipeline_on_over(struct jaco_life *life)
{
	struct pipeline *pipeline = JACO_CONTAINER_OF(life, struct pipeline, life);

	jaco_arena_fini(&pipeline->arena);
	jaco_free(pipeline);
}

void pipeline_end(struct pipeline *pipeline)
{
	if (!pipeline)
		return;
	engine_attach_cancel(pipeline->writer.attach);
	engine_attach_cancel(pipeline->reader.attach);
	jaco_life_end(&pipeline->life);
}

static void pipeline_finish(struct pipeline *pipeline, const char *problem)
{
	pipeline_end(pipeline);
	pipeline->done(pipeline->ctx, problem, pipeline->output);
}

/* NULL if the command has succeeded. */
static const char *pipeline_explain(struct pipeline *pipeline, const struct pipeline_side *side,
				    int status, const struct jaco_err *err)
{
	if (err)
		return jaco_arena_strdup(&pipeline->arena, err->text);
	if (status == 0)
		return NULL;
	return *side->words ? side->words
			    : jaco_arena_printf(&pipeline->arena, "a command exited with status %d",
						status);
}

static void pipeline_on_room(struct jaco_timer *timer, void *ctx)
{
	struct pipeline *pipeline = ctx;

	if (!pipeline->writer.attach)
		return;
	if (engine_attach_has_room(pipeline->reader.attach))
		engine_attach_pause(pipeline->writer.attach, false);
	else
		jaco_timer_arm(timer, ++pipeline->n_polls < FULL_MS ? POLL_MS : FULL_MS);
}

static void pipeline_on_stuck(struct jaco_timer *timer, void *ctx)
{
	pipeline_finish(ctx, "nothing was transferred for half an hour");
}

static void pipeline_keep_output(struct pipeline *pipeline, const void *data, size_t n)
{
	size_t length = strlen(pipeline->output);

	memcpy(pipeline->output + length, data, JACO_MIN(n, sizeof(pipeline->output) - 1 - length));
}

static void pipeline_on_written(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct pipeline *pipeline = ctx;

	if (is_stderr)
		quote_add(pipeline->rt, pipeline->deployment, pipeline->writer.words, data, n);
	else if (!pipeline->reader.attach)
		pipeline_keep_output(pipeline, data, n);
	if (is_stderr || !pipeline->reader.attach)
		return;
	jaco_timer_arm(&pipeline->stuck, STUCK_MS);
	engine_attach_write(pipeline->reader.attach, data, n);
	if (engine_attach_has_room(pipeline->reader.attach))
		return;
	engine_attach_pause(pipeline->writer.attach, true);
	pipeline->n_polls = 0;
	jaco_timer_arm_if_idle(&pipeline->room, POLL_MS);
}

static void pipeline_on_writer_start(void *ctx)
{
	engine_attach_finish(((struct pipeline *)ctx)->writer.attach);
}

/* The reader has to tell complete data from data that was cut off. */
static void pipeline_on_writer_end(void *ctx, int status, const struct jaco_err *err)
{
	struct pipeline *pipeline = ctx;

	pipeline->writer.attach = NULL;
	pipeline->problem = pipeline_explain(pipeline, &pipeline->writer, status, err);
	if (pipeline->reader.attach)
		engine_attach_finish(pipeline->reader.attach);
	else
		pipeline_finish(pipeline, pipeline->problem);
}

static struct engine_attach *pipeline_run(struct pipeline *pipeline,
					  const struct pipeline_command *command,
					  const struct engine_attach_ops *ops)
{
	struct jaco_strings env = {.n = 0};

	return engine_attach(pipeline->rt->engine, command->container,
			     &(struct engine_attach_spec){.command = &command->argv, .env = &env},
			     ops, pipeline);
}

static void pipeline_start_writer(void *ctx)
{
	static const struct engine_attach_ops ops = {.on_output = pipeline_on_written,
						     .on_start = pipeline_on_writer_start,
						     .on_end = pipeline_on_writer_end};
	struct pipeline *pipeline = ctx;

	pipeline->writer.attach = pipeline_run(pipeline, &pipeline->command, &ops);
}

static void pipeline_on_read(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct pipeline *pipeline = ctx;

	if (is_stderr)
		quote_add(pipeline->rt, pipeline->deployment, pipeline->reader.words, data, n);
	else
		pipeline_keep_output(pipeline, data, n);
}

static void pipeline_on_reader_end(void *ctx, int status, const struct jaco_err *err)
{
	struct pipeline *pipeline = ctx;

	pipeline->reader.attach = NULL;
	pipeline_finish(pipeline, pipeline->problem ? pipeline->problem
						    : pipeline_explain(pipeline, &pipeline->reader,
								       status, err));
}

struct pipeline *pipeline_begin(struct runtimed *rt, const char *deployment,
				const struct pipeline_command *writer,
				const struct pipeline_command *reader, pipeline_done_fn *done,
				void *ctx)
{
	static const struct engine_attach_ops ops = {.on_output = pipeline_on_read,
						     .on_start = pipeline_start_writer,
						     .on_end = pipeline_on_reader_end};
	struct pipeline *pipeline = jaco_alloc(sizeof(*pipeline));

	pipeline->rt = rt;
	pipeline->deployment = jaco_arena_strdup(&pipeline->arena, deployment);
	pipeline->done = done;
	pipeline->ctx = ctx;
	pipeline->command.container = jaco_arena_strdup(&pipeline->arena, writer->container);
	for (size_t i = 0; i < writer->argv.n; i++)
		jaco_strings_add(&pipeline->arena, &pipeline->command.argv,
				 jaco_arena_strdup(&pipeline->arena, writer->argv.items[i]));
	jaco_life_begin(&pipeline->life, rt->loop, pipeline_on_over);
	jaco_life_timer(&pipeline->life, &pipeline->room, pipeline_on_room, pipeline);
	jaco_life_timer(&pipeline->life, &pipeline->stuck, pipeline_on_stuck, pipeline);
	jaco_timer_arm(&pipeline->stuck, STUCK_MS);
	if (reader)
		pipeline->reader.attach = pipeline_run(pipeline, reader, &ops);
	else
		pipeline_start_writer(pipeline);
	return pipeline;
}
