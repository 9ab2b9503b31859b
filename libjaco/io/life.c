/* SPDX-License-Identifier: Apache-2.0
 *
 * life.c - see life.h. */
#include "libjaco/io/life.h"

#include <stddef.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

void jaco_life_begin(struct jaco_life *life, struct jaco_loop *loop, jaco_life_fn *fini)
{
	JACO_ASSERT(!life->loop && !life->is_over);
	life->loop = loop;
	life->fini = fini;
}

void jaco_life_free(struct jaco_life *life)
{
	jaco_free(life);
}

static void life_enqueue(struct jaco_life *life)
{
	struct jaco_loop *loop = life->loop;

	if (loop->ended)
		loop->ended_last->next = life;
	else
		loop->ended = life;
	loop->ended_last = life;
}

void jaco_life_end(struct jaco_life *life)
{
	if (!life->loop || life->is_over)
		return;
	life->is_over = true;
	if (life->holds == 0)
		life_enqueue(life);
}

void jaco_life_hold(struct jaco_life *life)
{
	JACO_ASSERT(life->loop);
	life->holds++;
}

void jaco_life_release(struct jaco_life *life)
{
	JACO_ASSERT(life->holds > 0);
	if (--life->holds == 0 && life->is_over)
		life_enqueue(life);
}

void jaco_life_watch(struct jaco_life *life, struct jaco_io *io, int fd, unsigned events,
		     jaco_io_fn *fn, void *ctx)
{
	JACO_ASSERT(life->loop);
	if (io->life != life) {
		JACO_ASSERT(!io->life);
		io->life = life;
		io->sibling = life->ios;
		life->ios = io;
	}
	jaco_io_start(life->loop, io, fd, events, fn, ctx);
}

void jaco_life_timer(struct jaco_life *life, struct jaco_timer *timer, jaco_timer_fn *fn, void *ctx)
{
	struct jaco_timer *sibling = timer->sibling;

	JACO_ASSERT(life->loop && (!timer->life || timer->life == life));
	if (!timer->life) {
		sibling = life->timers;
		life->timers = timer;
	}
	jaco_timer_fini(timer);
	jaco_timer_init(life->loop, timer, fn, ctx);
	timer->life = life;
	timer->sibling = sibling;
}

static void life_finalize(struct jaco_life *life)
{
	for (struct jaco_io *io = life->ios, *next; io; io = next) {
		next = io->sibling;
		jaco_io_stop(io);
		*io = (struct jaco_io){.fd = -1};
	}
	for (struct jaco_timer *timer = life->timers, *next; timer; timer = next) {
		next = timer->sibling;
		jaco_timer_fini(timer);
		*timer = (struct jaco_timer){.fn = NULL};
	}
	life->loop = NULL; /* is_over stays set: calls that @fini cancels may call back */
	life->fini(life);
}

void jaco_life_settle(struct jaco_loop *loop)
{
	while (loop->ended) {
		struct jaco_life *life = loop->ended;

		loop->ended = life->next;
		life_finalize(life);
	}
}
