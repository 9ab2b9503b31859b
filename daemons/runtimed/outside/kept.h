/* SPDX-License-Identifier: Apache-2.0
 *
 * kept.h - stores the archives of removed containers for a week, in the state directory.
 *
 * One is written at a time, and never fills the disk. */
#pragma once

#include "daemons/runtimed/slot/state.h"

#define KEPT_MAX 64 /* as in obs_engine */

/* Why the files of @record are no longer kept; NULL while they are. */
const char *kept_find_end(const struct runtimed *rt, const struct wire_kept_files *record);

/* Add the newest archives for which @record has room. */
void kept_fill(const struct runtimed *rt, struct wire_obs_engine *record, struct jaco_arena *arena);

/* Returns a descriptor for reading.  Errors: PATH_NOT_FOUND. */
int kept_open_archive(const struct runtimed *rt, const char *deployment, uint64_t id,
		      struct jaco_err *err);

/* --- a new archive --- */

bool kept_is_writing(const struct runtimed *rt);

/* Returns a descriptor for writing.  kept_end() must follow, also after an error. */
int kept_begin(struct runtimed *rt, struct jaco_err *err);

/* May it grow to @bytes, of which @written are on the disk already? */
bool kept_has_room(const struct runtimed *rt, uint64_t written, uint64_t bytes);

/* Flush it, and then the @record that makes it count, which gets its id here. */
void kept_commit(struct runtimed *rt, const struct wire_kept_files *record, engine_done_fn *done,
		 void *ctx);

/* Remove it unless the commit has succeeded.  No callback follows. */
void kept_end(struct runtimed *rt);
