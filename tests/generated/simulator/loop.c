/* SPDX-License-Identifier: Apache-2.0
 *
 * loop.c - replaces the clock, randomness and libevent: all loops are one, and time passes only
 * when no descriptor is ready. */
#include <sys/epoll.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/io/life.h"
#include "tests/generated/simulator/simulator.h"

#define WALL_MS    INT64_C(1800000000000) /* at the start */
#define PASSES_MAX 200000                 /* at one instant: more is a busy loop */
#define FDS_MAX    1024

struct event {
	TAILQ_ENTRY(event) entry;
	struct jaco_timer *timer;
	int64_t due_ms;
};

static TAILQ_HEAD(events, event) timers = TAILQ_HEAD_INITIALIZER(timers); /* the next one first */
static int poller = -1;
static struct jaco_io *blocked[FDS_MAX]; /* by descriptor: not polled during a cut */
static struct jaco_loop *loops[2 * SIM_NODES + 8];
static int64_t now_ms = 1000;
static unsigned n_passes;
static const struct jaco_loop *woken; /* whose callback ran last */

struct jaco_time jaco_time_now(void)
{
	return (struct jaco_time){now_ms * JACO_MS};
}

int64_t jaco_time_wall_ms(void)
{
	return WALL_MS + now_ms;
}

void jaco_random_bytes(void *out, size_t n)
{
	static uint64_t state;

	for (size_t i = 0; i < n; i++)
		((uint8_t *)out)[i] = (uint8_t)jaco_prng_next(&state);
}

/* --- timers --- */

void jaco_timer_init(struct jaco_loop *loop, struct jaco_timer *timer, jaco_timer_fn *fn, void *ctx)
{
	*timer = (struct jaco_timer){
		.loop = loop, .event = jaco_alloc(sizeof(struct event)), .fn = fn, .ctx = ctx};
	timer->event->timer = timer;
}

void jaco_timer_disarm(struct jaco_timer *timer)
{
	if (timer->is_armed)
		TAILQ_REMOVE(&timers, timer->event, entry);
	timer->is_armed = false;
}

void jaco_timer_arm(struct jaco_timer *timer, int64_t ms)
{
	struct event *later;

	jaco_timer_disarm(timer);
	timer->is_armed = true;
	timer->event->due_ms = now_ms + JACO_MAX(ms, 0);
	TAILQ_FOREACH(later, &timers, entry)
		if (later->due_ms > timer->event->due_ms) {
			TAILQ_INSERT_BEFORE(later, timer->event, entry);
			return;
		}
	TAILQ_INSERT_TAIL(&timers, timer->event, entry);
}

void jaco_timer_soon(struct jaco_timer *timer)
{
	jaco_timer_arm_if_idle(timer, 0);
}

void jaco_timer_fini(struct jaco_timer *timer)
{
	jaco_timer_disarm(timer);
	jaco_free(timer->event);
	timer->event = NULL;
}

/* --- descriptors and signals --- */

void jaco_io_set(struct jaco_io *io, unsigned events)
{
	unsigned mask = JACO_IO_READ | JACO_IO_WRITE;
	struct epoll_event event = {.events = (events & JACO_IO_READ ? EPOLLIN : 0) |
					      (events & JACO_IO_WRITE ? EPOLLOUT : 0),
				    .data.ptr = io};
	int change = !event.events       ? EPOLL_CTL_DEL
		     : io->events & mask ? EPOLL_CTL_MOD
					 : EPOLL_CTL_ADD;

	if ((io->events & mask) != (events & mask))
		(void)epoll_ctl(poller, change, io->fd, &event); /* a closed one has gone already */
	io->events = events;
}

void jaco_io_start(struct jaco_loop *loop, struct jaco_io *io, int fd, unsigned events,
		   jaco_io_fn *fn, void *ctx)
{
	jaco_io_stop(io);
	*io = (struct jaco_io){loop, NULL, fd, 0, fn, ctx, io->life, io->sibling};
	jaco_io_set(io, events);
}

void jaco_io_stop(struct jaco_io *io)
{
	if (io->fd >= 0 && io->fd < FDS_MAX && blocked[io->fd] == io)
		blocked[io->fd] = NULL;
	jaco_io_set(io, 0);
	io->fd = -1;
}

static void loop_block(struct jaco_io *io)
{
	if (io->fd >= FDS_MAX)
		sim_die("too many descriptors are open");
	blocked[io->fd] = io;
	(void)epoll_ctl(poller, EPOLL_CTL_DEL, io->fd, NULL);
}

void loop_unblock(void)
{
	for (size_t fd = 0; fd < FDS_MAX; fd++) {
		struct jaco_io *io = blocked[fd];
		unsigned events = io ? io->events : 0;

		blocked[fd] = NULL;
		if (!io)
			continue;
		io->events = 0;
		jaco_io_set(io, events);
	}
}

void jaco_signal_start(struct jaco_loop *loop, struct jaco_signal *sig, int signo,
		       jaco_signal_fn *fn, void *ctx)
{
	*sig = (struct jaco_signal){.signo = signo};
}

/* --- passes --- */

int jaco_loop_open(struct jaco_loop *loop, struct jaco_err *err)
{
	size_t i = 0;

	if (poller < 0)
		poller = epoll_create1(EPOLL_CLOEXEC);
	while (loops[i])
		i++;
	*loop = (struct jaco_loop){.base = NULL};
	loops[i] = loop;
	return 0;
}

void jaco_loop_close(struct jaco_loop *loop)
{
	jaco_life_settle(loop);
	for (struct event *event = TAILQ_FIRST(&timers), *next; event; event = next) {
		next = TAILQ_NEXT(event, entry);
		if (event->timer->loop == loop)
			jaco_timer_disarm(event->timer);
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(loops); i++)
		if (loops[i] == loop)
			loops[i] = NULL;
}

struct jaco_time jaco_loop_pass_time(struct jaco_loop *loop)
{
	return jaco_time_now();
}

static void loop_settle(void)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(loops); i++)
		if (loops[i])
			jaco_life_settle(loops[i]);
}

static bool loop_handle_descriptor(void)
{
	struct epoll_event event;
	struct jaco_io *io;

	if (epoll_wait(poller, &event, 1, 0) <= 0)
		return false;
	io = event.data.ptr;
	woken = io->loop;
	if (io->life && io->life->is_over)
		jaco_io_set(io, 0);
	else if (network_blocks(io->fd))
		loop_block(io);
	else
		io->fn(io,
		       io->events & ((event.events & ~EPOLLOUT ? JACO_IO_READ : 0) |
				     (event.events & ~EPOLLIN ? JACO_IO_WRITE : 0)),
		       io->ctx);
	return true;
}

/* Handles what is ready, else the next timer up to @limit_ms.  False: that time is reached. */
static bool loop_pass(int64_t limit_ms)
{
	struct event *next;

	loop_settle();
	if (++n_passes > PASSES_MAX)
		sim_die("a daemon is in a busy loop");
	if (loop_handle_descriptor())
		return true;
	next = TAILQ_FIRST(&timers);
	if (!next || next->due_ms > now_ms)
		n_passes = 0;
	if (!next || next->due_ms > limit_ms) {
		now_ms = limit_ms;
		return false;
	}
	now_ms = next->due_ms;
	woken = next->timer->loop;
	jaco_timer_disarm(next->timer);
	if (!next->timer->life || !next->timer->life->is_over)
		next->timer->fn(next->timer, next->timer->ctx);
	return true;
}

void sim_wait(int64_t ms)
{
	for (int64_t limit_ms = now_ms + ms; loop_pass(limit_ms);)
		continue;
}

/* Only the jaco command runs a loop; the daemons do their work meanwhile. */
void jaco_loop_once(struct jaco_loop *loop, int64_t wait_ms)
{
	for (int64_t limit_ms = now_ms + wait_ms; loop_pass(limit_ms) && woken != loop;)
		continue;
	loop_settle();
}

void jaco_loop_stop(struct jaco_loop *loop)
{
	loop->is_stopping = true;
}

int jaco_loop_run(struct jaco_loop *loop, struct jaco_err *err)
{
	loop->is_stopping = false;
	loop->failed = 0;
	while (!loop->is_stopping)
		jaco_loop_once(loop, 1000);
	if (loop->failed < 0 && err)
		*err = loop->err;
	return loop->failed;
}

void jaco_tidy_start(struct jaco_tidy *tidy, struct jaco_loop *loop)
{
}
