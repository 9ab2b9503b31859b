/* SPDX-License-Identifier: Apache-2.0
 *
 * life.h - destroys an object with callbacks safely: once, from the loop, after they have returned.
 *
 *   struct conn {
 *           struct jaco_life life;
 *           struct jaco_io io;
 *           struct jaco_timer idle;
 *   };
 *
 *   jaco_life_begin(&conn->life, loop, conn_fini);
 *   jaco_life_watch(&conn->life, &conn->io, fd, JACO_IO_READ, on_io, conn);
 *   jaco_life_timer(&conn->life, &conn->idle, on_idle, conn);
 *   ...
 *   jaco_life_end(&conn->life);   from anywhere, even twice
 *
 * jaco_life_end() frees nothing; it only mutes the object's watchers and timers.  The object stays
 * valid, so callers further up the stack may keep using it.  After the current pass, the loop stops
 * the watchers, frees the timers and calls @fini.  Only @fini releases the rest: descriptors, list
 * entries, pending calls and memory.
 *
 * Other callbacks (an RPC reply, a job of another thread) may still run before @fini.  They check
 * jaco_life_is_over() where it matters, and @fini also cleans up anything they start.  @fini must
 * not touch other objects that may have ended in the same pass: detach from those before
 * jaco_life_end().
 *
 * Use these functions only on the loop's thread. */
#pragma once

#include <stdbool.h>

#include "libjaco/io/loop.h"

struct jaco_life;
typedef void jaco_life_fn(struct jaco_life *life);

struct jaco_life {
	struct jaco_loop *loop; /* NULL: not begun */
	jaco_life_fn *fini;
	struct jaco_io *ios;
	struct jaco_timer *timers;
	struct jaco_life *next; /* in the loop's list of ended lives */
	unsigned holds;
	bool is_over;
};

/* @life must be zeroed.  If the object can be reused, its @fini must zero all of it. */
void jaco_life_begin(struct jaco_life *life, struct jaco_loop *loop, jaco_life_fn *fini);

/* A @fini for a heap object that begins with its life, and owns nothing else. */
void jaco_life_free(struct jaco_life *life);

/* Does nothing if @life never began or has already ended. */
void jaco_life_end(struct jaco_life *life);

static inline bool jaco_life_is_over(const struct jaco_life *life)
{
	return life->is_over;
}

/* Like jaco_io_start() and jaco_timer_init(), but @life owns the watcher or timer, which must start
 * out zeroed.  The caller may still stop it, or call these again. */
void jaco_life_watch(struct jaco_life *life, struct jaco_io *io, int fd, unsigned events,
		     jaco_io_fn *fn, void *ctx);
void jaco_life_timer(struct jaco_life *life, struct jaco_timer *timer, jaco_timer_fn *fn,
		     void *ctx);

/* Take and release a reference for a user that outlasts the pass, such as a reader or a job of
 * another thread.  @fini is delayed until all references are released. */
void jaco_life_hold(struct jaco_life *life);
void jaco_life_release(struct jaco_life *life);

/* Finalize all ended lives.  The loop calls this before and after each pass. */
void jaco_life_settle(struct jaco_loop *loop);
