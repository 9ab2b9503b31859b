/* SPDX-License-Identifier: Apache-2.0
 *
 * peek.h - looks whether a path exists and has files.  It uses a thread, since a network mount can
 * block for ever. */
#pragma once

#include "libjaco/wire/wire.h"

struct peek;
struct runtimed;

struct peek *peek_begin(struct runtimed *rt, const char *path);

/* For volume.peek; @query has a valid volume or an absolute path.  It finds only the content. */
struct peek *peek_begin_inside(struct runtimed *rt, const struct wire_volume_peek *query);

/* False while it runs.  Otherwise sets all but the place in @out. */
bool peek_read(const struct peek *peek, struct wire_obs_place *out);

/* Release @peek, which may be NULL, or still running. */
void peek_end(struct peek *peek);

/* For other looks at files.  Nobody joins the thread.  False: it could not start. */
bool peek_start_thread(void *(*run)(void *ctx), void *ctx);

/* Is @path on a network file system?  This may block. */
bool peek_is_shared(const char *path);
