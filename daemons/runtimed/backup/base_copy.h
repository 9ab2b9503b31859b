/* SPDX-License-Identifier: Apache-2.0
 *
 * base_copy.h - makes the base backup of a binary log: a frozen copy of the database's files.
 *
 * The copy is in a container of its own, and so is removed with that. */
#pragma once

#include "daemons/runtimed/backup/pipeline.h"
#include "daemons/runtimed/slot/slot.h"

struct base_copy;

struct base_copy_spec {
	const struct slot *job;                /* that backs up the database: once_find_service() */
	const char *part;                      /* "<deployment>/<service>" */
	const char *facts;                     /* what the recipe's action "base" has printed */
	const char *position;                  /* of the saved log */
	const struct pipeline_command *reader; /* gets the base backup */
};

/* @spec is borrowed for this call.  @done is called as by a pipeline.
 * Errors: CONFLICT - the copy would not fit; PARSE_FAILED. */
struct base_copy *base_copy_begin(const struct base_copy_spec *spec, pipeline_done_fn *done,
				  void *ctx, struct jaco_err *err);

/* Call this in every pass: the container may have started.  Accepts NULL. */
void base_copy_check(struct base_copy *copy);

/* No callback follows.  Accepts NULL. */
void base_copy_end(struct base_copy *copy);
