/* SPDX-License-Identifier: Apache-2.0
 *
 * place.h - puts files into directories of the node: their first files, and those of a move. */
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "libjaco/base/err.h"

#define PLACE_SEEDING ".jaco-seeding" /* exists in a directory until its first files are complete */

/* Copy @base/0/seed to @base/1, or update the files there; see merge.h. */
int place_seed(int base, const char *content, bool is_edited, char out_kept[static PATH_MAX],
	       struct jaco_err *err);

/* Create a mount's source with the owner and mode in @attrs, "UID:GID:MODE" in decimal.  What
 * exists stays as it is.  By @type:
 *
 *   directory  @base/0 is that directory, which the engine has just created if it was missing
 *   file       @name in @base/0, empty
 *   required   nothing: it is an error that @name is missing */
int place_create(int base, const char *type, const char *name, const char *attrs,
		 struct jaco_err *err);

/* What @name in @parent is, if it cannot be replaced; else NULL. */
const char *place_find_obstacle(int parent, const char *name);

/* In @parent, rename @name to @kept if it has data, and then @fresh to @name.  Succeeds if that
 * has been done already. */
int place_exchange(int parent, const char *name, const char *fresh, const char *kept,
		   struct jaco_err *err);

/* In @parent, rename @name to @copy, unless that exists or @name cannot be moved.  If @kept exists,
 * the nodes share @parent: the promotion has put the old data there, and @name is in use. */
int place_demote(int parent, const char *name, const char *copy, const char *kept,
		 struct jaco_err *err);

/* The steps that replace the files of @name.  Each returns 1 if it has that directory, and 0
 * if it skips it.  Errors: CONFLICT - it cannot be replaced, and is unchanged. */
typedef int place_step_fn(int parent, const char *name, const char *fresh, const char *kept,
			  struct jaco_err *err);

/* Create @fresh, empty and with the attributes of @name.  Skips a file. */
place_step_fn place_prepare;
/* Instead, check that @fresh exists. */
place_step_fn place_find;
/* Write the files of @fresh to the disk. */
place_step_fn place_flush;
/* Like place_exchange(), but @kept also exists if @name was empty. */
place_step_fn place_replace;
