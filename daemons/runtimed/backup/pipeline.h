/* SPDX-License-Identifier: Apache-2.0
 *
 * pipeline.h - pipes the output of a command in one container to a command in another. */
#pragma once

#include "daemons/runtimed/decide/last_output.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/engine/attach.h"
#include "libjaco/io/life.h"

#define PIPELINE_OUTPUT_BYTES 512

struct pipeline;

struct pipeline_command {
	const char *container;
	struct jaco_strings argv;
};

/* @problem is NULL on success; @output is then the start of what the reader has printed. */
typedef void pipeline_done_fn(void *ctx, const char *problem, const char *output);

/* The commands are borrowed for this call.  Without @reader, @done gets the output of @writer.  It
 * is called once, from the loop, and the pipeline is gone after it. */
struct pipeline *pipeline_begin(struct runtimed *rt, const char *deployment,
				const struct pipeline_command *writer,
				const struct pipeline_command *reader, pipeline_done_fn *done,
				void *ctx);

/* Disconnect from both commands; no callback follows.  Accepts NULL. */
void pipeline_end(struct pipeline *pipeline);
