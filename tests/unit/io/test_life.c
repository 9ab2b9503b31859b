/* SPDX-License-Identifier: Apache-2.0
 *
 * An object that ends while it is being called back stays whole until the pass is over. */
#include "libjaco/io/life.h"

#include <unistd.h>

#include "libjaco/base/mem.h"
#include "tests/lib/test.h"

struct thing {
	struct jaco_life life;
	struct jaco_io io;
	struct jaco_timer timer;
	struct thing *other;
	int n_called;
	char touched_last;
};

static struct jaco_loop loop;
static int n_finished;

static void on_thing_fini(struct jaco_life *life)
{
	n_finished++;
	jaco_free(JACO_CONTAINER_OF(life, struct thing, life));
}

/* Ends itself and its neighbour, then goes on as if nothing had happened. */
static void on_readable(struct jaco_io *io, unsigned events, void *ctx)
{
	struct thing *thing = ctx;

	(void)events;
	thing->n_called++;
	jaco_life_end(&thing->life);
	if (thing->other)
		jaco_life_end(&thing->other->life);
	jaco_io_set(io, 0);
	jaco_timer_arm(&thing->timer, 0);
	thing->touched_last = 'x';
	JT_EQ(n_finished, 0);
}

static void on_timer(struct jaco_timer *timer, void *ctx)
{
	struct thing *thing = ctx;

	(void)timer;
	thing->n_called++;
}

static struct thing *new_thing(int fd)
{
	struct thing *thing = jaco_alloc(sizeof(*thing));

	jaco_life_begin(&thing->life, &loop, on_thing_fini);
	jaco_life_timer(&thing->life, &thing->timer, on_timer, thing);
	jaco_life_watch(&thing->life, &thing->io, fd, JACO_IO_READ, on_readable, thing);
	return thing;
}

static void open_loop(void)
{
	struct jaco_err err = JACO_ERR_INIT;

	n_finished = 0;
	JT_OK(jaco_loop_open(&loop, &err), &err);
}

JT_CASE(objects_ended_in_one_pass_are_finalized_after_it)
{
	int fds[2];
	struct thing *a, *b;

	open_loop();
	JT_EQ(pipe(fds), 0);
	JT_EQ(write(fds[1], "x", 1), 1);
	a = new_thing(fds[0]);
	b = new_thing(dup(fds[0]));
	a->other = b;
	b->other = a;
	jaco_loop_once(&loop, 0); /* both are readable: whoever comes first silences the other */
	JT_EQ(n_finished, 2);
	jaco_loop_close(&loop);
}

JT_CASE(object_ended_outside_a_pass_is_finalized_by_the_next)
{
	int fds[2];
	struct thing *thing;

	open_loop();
	JT_EQ(pipe(fds), 0);
	thing = new_thing(fds[0]);
	jaco_life_end(&thing->life);
	jaco_life_end(&thing->life);
	JT_EQ(n_finished, 0);
	jaco_loop_once(&loop, 0);
	JT_EQ(n_finished, 1);
	jaco_loop_close(&loop);
}

JT_CASE(held_object_gets_no_callbacks_and_is_finalized_after_release)
{
	int fds[2];
	struct thing *thing;

	open_loop();
	JT_EQ(pipe(fds), 0);
	thing = new_thing(fds[0]);
	jaco_life_hold(&thing->life);
	jaco_life_end(&thing->life);
	JT_EQ(write(fds[1], "x", 1), 1);
	jaco_loop_once(&loop, 0);
	JT_EQ(n_finished, 0);
	JT_EQ(thing->n_called, 0);
	jaco_life_release(&thing->life);
	jaco_loop_once(&loop, 0);
	JT_EQ(n_finished, 1);
	jaco_loop_close(&loop);
}

static void on_embedded_fini(struct jaco_life *life)
{
	*JACO_CONTAINER_OF(life, struct thing, life) = (struct thing){.n_called = 0};
	n_finished++;
}

JT_CASE(embedded_object_is_zeroed_for_reuse)
{
	struct thing thing = {.n_called = 0};

	open_loop();
	for (int i = 0; i < 3; i++) {
		jaco_life_begin(&thing.life, &loop, on_embedded_fini);
		jaco_life_timer(&thing.life, &thing.timer, on_timer, &thing);
		jaco_timer_arm(&thing.timer, 0);
		jaco_loop_once(&loop, 10);
		JT_EQ(thing.n_called, 1);
		jaco_life_end(&thing.life);
		jaco_loop_once(&loop, 0);
		JT_EQ(n_finished, i + 1);
		JT_EQ(thing.n_called, 0);
	}
	jaco_loop_close(&loop);
}

JT_MAIN(JT_RUN(objects_ended_in_one_pass_are_finalized_after_it),
	JT_RUN(object_ended_outside_a_pass_is_finalized_by_the_next),
	JT_RUN(held_object_gets_no_callbacks_and_is_finalized_after_release),
	JT_RUN(embedded_object_is_zeroed_for_reuse))
