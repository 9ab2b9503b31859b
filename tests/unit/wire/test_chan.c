/* SPDX-License-Identifier: Apache-2.0
 *
 * A peer that hangs up while it is being told something. */
#include "libjaco/wire/chan.h"

#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libjaco/io/loop.h"
#include "tests/lib/test.h"

struct side {
	struct jaco_life life;
	struct jaco_chan chan;
	char heard[16];
	bool is_over;
};

static void on_data(struct jaco_chan *chan, void *ctx)
{
	struct side *side = ctx;

	(void)snprintf(side->heard, sizeof(side->heard), "%s", jaco_buf_str(&chan->in));
	jaco_buf_consume(&chan->in, chan->in.n);
}

static void on_end(struct jaco_chan *chan, const struct jaco_err *err, void *ctx)
{
	(void)chan;
	(void)err;
	((struct side *)ctx)->is_over = true;
}

static void close_side(struct jaco_life *life)
{
	jaco_chan_close(&JACO_CONTAINER_OF(life, struct side, life)->chan);
}

JT_CASE(pending_input_is_read_after_a_write_to_a_closed_peer)
{
	static const struct jaco_chan_ops ops = {.on_data = on_data, .on_end = on_end};
	struct jaco_err err = JACO_ERR_INIT;
	struct side side = {.is_over = false};
	struct jaco_loop loop;
	int fds[2];

	JT_OK(jaco_loop_open(&loop, &err), &err);
	JT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds), 0);
	jaco_life_begin(&side.life, &loop, close_side);
	jaco_chan_open(&side.chan, &side.life, fds[0], false, 1024, &ops, &side);
	side.chan.hears_out = true;
	JT_EQ(write(fds[1], "bye", 3), 3);
	close(fds[1]);
	jaco_chan_send(&side.chan, "more", 4);
	jaco_chan_flush(&side.chan);
	JT_EQ(jaco_chan_queued(&side.chan), 0);
	for (int i = 0; i < 10 && !side.is_over; i++)
		jaco_loop_once(&loop, 10);
	JT_TRUE(side.is_over);
	JT_STR(side.heard, "bye");
	jaco_life_end(&side.life);
	jaco_life_settle(&loop);
	jaco_loop_close(&loop);
}

JT_MAIN(JT_RUN(pending_input_is_read_after_a_write_to_a_closed_peer))
