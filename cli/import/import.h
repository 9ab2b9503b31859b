/* SPDX-License-Identifier: Apache-2.0
 *
 * import.h - helpers that jaco import shares between docker compose projects and Swarm stacks. */
#pragma once

#include <jansson.h>

#include "cli/deploy/deploy.h"
#include "libjaco/base/buf.h"

/* Run @argv, of three words or more, and capture its output.
 * Errors: UNAVAILABLE - the command failed. */
int import_read(const char *const *argv, struct jaco_buf *out, struct jaco_err *err);

/* Inspect the objects that `ENGINE @noun ls` lists with @filter (NULL: all).  Returns an array that
 * the caller releases, or NULL on error. */
json_t *import_inspect(struct cli *cli, const char *engine, const char *noun, const char *filter,
		       struct jaco_err *err);

/* The value at a path such as "State/Status" in @object, or NULL. */
json_t *import_get(const json_t *object, const char *path);

/* The string at @path, or "". */
const char *import_text(const json_t *object, const char *path);

/* Write jaco.yaml to @dir unless it exists.  @env: the env file that it refers to, or "". */
int import_write_overlay(struct cli *cli, const char *dir, const char *deployment, const char *env,
			 struct jaco_err *err);

/* Check that the cluster's nodes have all @volumes, one per line.  Errors: PATH_NOT_FOUND. */
int import_check_data(struct cli *cli, char *volumes, struct jaco_err *err);

/* How to deploy the files in @dir with their data.  Errors: as wait_asked(). */
int import_request(struct cli *cli, const char *dir, struct deploy_request *out,
		   struct jaco_err *err);

/* After a failed apply, may the old containers be restarted?  True only if the cluster certainly
 * has no @deployment, since two writers on the same data are worse than none.  Otherwise adds a
 * hint to @err that includes @back, the command that restarts them. */
bool import_can_roll_back(struct cli *cli, const char *deployment, const char *back,
			  struct jaco_err *err);
