/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/base_copy.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/backup/staging.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

struct base_copy {
	struct jaco_life life;
	struct jaco_arena arena;
	struct runtimed *rt;
	const char *deployment;
	struct pipeline_command writer, reader;
	struct once *once;
	bool is_due; /* the container waits for its copy */
	char words[LAST_OUTPUT_BYTES];
	struct staging *staging;
	struct pipeline *pipeline;
	pipeline_done_fn *done;
	void *ctx;
};

static void base_copy_on_over(struct jaco_life *life)
{
	struct base_copy *copy = JACO_CONTAINER_OF(life, struct base_copy, life);

	jaco_arena_fini(&copy->arena);
	jaco_free(copy);
}

void base_copy_end(struct base_copy *copy)
{
	if (!copy)
		return;
	pipeline_end(copy->pipeline);
	staging_end(copy->staging);
	once_end(copy->once);
	jaco_life_end(&copy->life);
}

static void base_copy_finish(struct base_copy *copy, const char *problem)
{
	base_copy_end(copy);
	copy->done(copy->ctx, problem, "");
}

static void base_copy_on_saved(void *ctx, const char *problem, const char *output)
{
	struct base_copy *copy = ctx;

	copy->pipeline = NULL;
	base_copy_finish(copy, problem);
}

static void base_copy_on_staged(void *ctx, const char *problem)
{
	struct base_copy *copy = ctx;

	copy->staging = NULL;
	copy->writer.container = once_container(copy->once);
	if (*problem || !copy->writer.container) {
		base_copy_finish(copy, *problem ? problem : "the copy's container has exited");
		return;
	}
	jaco_strings_add(&copy->arena, &copy->writer.argv,
			 jaco_arena_printf(&copy->arena, "%" PRId64, jaco_time_wall_ms()));
	copy->pipeline = pipeline_begin(copy->rt, copy->deployment, &copy->writer, &copy->reader,
					base_copy_on_saved, copy);
}

void base_copy_check(struct base_copy *copy)
{
	struct jaco_err err = JACO_ERR_INIT;
	const struct slot *job = copy ? once_slot(copy->once) : NULL;

	if (job && once_is_stuck(copy->once, &err)) {
		base_copy_finish(copy, err.text);
	} else if (job && copy->is_due && once_container(copy->once)) {
		copy->is_due = false;
		if (job->service && staging_find_data(job))
			copy->staging = staging_begin(job, base_copy_on_staged, copy);
		else
			base_copy_finish(copy, "the database is no longer on this node");
	}
}

static void base_copy_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct base_copy *copy = ctx;

	if (is_stderr)
		quote_add(copy->rt, copy->deployment, copy->words, data, n);
	copy->is_due |= !is_stderr && !copy->staging && !copy->pipeline;
	runtimed_poke(copy->rt);
}

static void base_copy_on_exit(void *ctx, int status, const struct jaco_err *err)
{
	struct base_copy *copy = ctx;

	copy->once = NULL;
	base_copy_finish(copy, err            ? err->text
			       : *copy->words ? copy->words
					      : "the copy's container has exited");
}

static struct jaco_strings base_copy_keep(struct base_copy *copy, const char *const *words,
					  size_t n)
{
	struct jaco_strings out = {.n = 0};

	for (size_t i = 0; i < n; i++)
		jaco_strings_add(&copy->arena, &out, jaco_arena_strdup(&copy->arena, words[i]));
	return out;
}

struct base_copy *base_copy_begin(const struct base_copy_spec *spec, pipeline_done_fn *done,
				  void *ctx, struct jaco_err *err)
{
	static const struct engine_attach_ops ops = {.on_output = base_copy_on_output,
						     .on_end = base_copy_on_exit};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	char *name = jaco_arena_strndup(&arena, spec->facts, strcspn(spec->facts, "\n"));
	const char *size = strsep(&name, " ");
	const char *stage[] = {"log-stage", spec->part};
	const char *print[] = {"/bin/sh", JACO_BACKUP_RUN, "log-copy", spec->part,
			       name,      spec->position};
	struct jaco_strings command = {stage, JACO_ARRAY_SIZE(stage)}, env = {.n = 0};
	struct base_copy *copy;
	uint64_t bytes;

	if (!name || strchr(name, '/') || !jaco_str_to_u64(size, INT64_MAX, &bytes)) {
		jaco_err_set(err, JACO_PARSE_FAILED, "the database did not report its size");
		return NULL;
	}
	if (disk_check_copy(spec->job->rt, NULL, bytes, err) < 0)
		return NULL;
	copy = jaco_alloc(sizeof(*copy));
	*copy = (struct base_copy){.rt = spec->job->rt, .done = done, .ctx = ctx};
	copy->deployment = jaco_arena_strdup(&copy->arena, spec->job->deployment);
	copy->writer.argv = base_copy_keep(copy, print, JACO_ARRAY_SIZE(print));
	copy->reader.argv = base_copy_keep(copy, spec->reader->argv.items, spec->reader->argv.n);
	copy->reader.container = jaco_arena_strdup(&copy->arena, spec->reader->container);
	jaco_life_begin(&copy->life, copy->rt->loop, base_copy_on_over);
	copy->once = once_begin(spec->job,
				&(struct engine_attach_spec){.command = &command, .env = &env},
				&ops, copy);
	once_mount_copy(copy->once);
	return copy;
}
