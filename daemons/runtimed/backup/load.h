/* SPDX-License-Identifier: Apache-2.0
 *
 * load.h - loads a dump into a copy of a database that has no network, and runs the check of
 * jaco.yaml there.  A restore keeps the copy's volumes; a drill drops them. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

struct load;

struct load_spec {
	const struct slot *of;              /* the database: once_find_service() */
	const struct jaco_backup
		*commands;  /* load; and configure and check, unless they are NULL */
	const char *replay; /* log_script, instead of those: the pipe has a base and a log */
	/* Where the data goes: once_replace_mounts().  NULL: nowhere, for a drill. */
	const struct jaco_pairs *places;
	/* JACO_RECIPE_PARTLY is no failure, and what is missing is appended to @found. */
	bool may_omit;
	bool has_summary; /* without a check: @found is the last line that the load printed */
};

/* @problem is "" if the dump was loaded; @found is then the last line that the check printed. */
typedef void load_done_fn(void *ctx, const char *problem, const char *found);

struct load_progress {
	uint64_t bytes; /* read from the pipe */
	bool is_read;   /* up to its end, which does not prove that the dump is complete */
	bool is_checking;
	const char *waits_for; /* "": nothing */
};

/* Read the dump from the pipe @take_fd.  @spec is copied.  @done is called at most once, from the
 * loop; with @spec->places, the database has been shut down by then.  Call load_end() after it. */
struct load *load_begin(const struct load_spec *spec, int take_fd, load_done_fn *done, void *ctx);

/* Call this in every pass: the database may have started. */
void load_check(struct load *load);

struct load_progress load_progress(const struct load *load);

/* Remove the copy and close the pipe.  Accepts NULL. */
void load_end(struct load *load);
