/* SPDX-License-Identifier: Apache-2.0
 *
 * channel.c - runs an exec.open session with flow control in both directions.
 *
 * Unread output is bounded by pausing the connection.  Input is sent in numbered chunks, a few in
 * flight, and the node acknowledges each when it has room for more. */
#include "cli/stream/channel.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/random.h"
#include "libjaco/base/str.h"

#define CHUNK_BYTES 32768
#define CHUNKS_MAX  8
#define PAUSE_BYTES (2u << 20) /* unread bytes that pause the connection */
#define PROGRESS_MS 500

/* --- receiving --- */

static void channel_set_paused(struct channel *channel, bool on)
{
	if (channel->is_paused != on && channel->client->is_up)
		jaco_client_listen(channel->client, !on);
	channel->is_paused = on;
}

/* Keep the last line that is not empty. */
static void channel_save_stderr(struct channel *channel, const char *text, size_t n)
{
	const char *line;

	while (n > 0 && text[n - 1] == '\n')
		n--;
	line = memrchr(text, '\n', n);
	line = line ? line + 1 : text;
	if (n > 0)
		(void)jaco_str_format(
			channel->last_stderr, sizeof(channel->last_stderr), "%.*s",
			(int)JACO_MIN(n - (size_t)(line - text), sizeof(channel->last_stderr) - 1),
			line);
}

static void channel_on_output(void *ctx, const void *event)
{
	const struct wire_exec_said *output = event;
	struct channel *channel = ctx;

	if (output->is_stderr) {
		channel_save_stderr(channel, output->data.data, output->data.n);
		return;
	}
	channel->status = output->status;
	if (output->status > 0)
		jaco_err_set(&channel->err, JACO_CONTAINER_EXITED, "%s",
			     *channel->last_stderr ? channel->last_stderr : "the command failed");
	if (!channel->is_started) {
		channel->is_dir = output->is_dir;
		channel->uid = output->uid;
		channel->gid = output->gid;
	}
	channel->is_started = true;
	jaco_buf_add(&channel->in, output->data.data, output->data.n);
	if (channel->in.n - channel->n_read > PAUSE_BYTES)
		channel_set_paused(channel, true);
}

static void channel_on_piece(void *ctx, const void *event)
{
	const struct wire_volume_piece *piece = event;

	channel_on_output(ctx, &(struct wire_exec_said){.data = piece->data});
}

static void channel_on_end(void *ctx, const void *out, const struct jaco_err *err)
{
	struct channel *channel = ctx;

	if (err && channel->err.code == JACO_OK)
		channel->err = *err;
	channel->is_done = true;
}

static void channel_on_signal(struct jaco_signal *sig, int signo, void *ctx)
{
	struct channel *channel = ctx;

	jaco_err_set(&channel->err, JACO_UNAVAILABLE, "interrupted");
	channel->is_interrupted = true;
	channel->is_done = true;
}

static void channel_run_loop(struct channel *channel)
{
	struct cli *cli = channel->cli;

	jaco_loop_once(&cli->loop, 1000);
	if (channel->is_done || !cli->channel_deadline.ns ||
	    jaco_time_before(jaco_loop_now(&cli->loop), cli->channel_deadline))
		return;
	jaco_err_set(&channel->err, JACO_UNAVAILABLE, "no answer in time");
	channel->is_done = true;
}

/* --- progress --- */

static void channel_on_progress(struct jaco_timer *timer, void *ctx)
{
	struct channel *channel = ctx;
	double seconds =
		(double)jaco_time_diff_ms(jaco_loop_now(&channel->cli->loop), channel->since) /
		1000;
	double done = (double)(channel->n_reported ? channel->n_reported : channel->n_moved) / 1e6;
	double total = (double)channel->total / 1e6;

	if (total > 0 && total >= done) /* an archive is larger than its files */
		fprintf(stderr, "\r%.1f of %.1f MB, %.1f MB/s \033[K", done, total, done / seconds);
	else
		fprintf(stderr, "\r%.1f MB, %.1f MB/s \033[K", done, done / seconds);
	jaco_timer_arm(timer, PROGRESS_MS);
}

void channel_show_progress(struct channel *channel, uint64_t total)
{
	channel->total = total;
	if (channel->progress.is_armed || !isatty(STDERR_FILENO) || channel->cli->is_quiet)
		return;
	channel->since = jaco_loop_now(&channel->cli->loop);
	jaco_timer_arm(&channel->progress, PROGRESS_MS);
}

const char *channel_amount(const struct channel *channel)
{
	if (channel->n_moved < 100000)
		return "";
	return jaco_arena_printf(&channel->cli->arena, "%.1f MB ", (double)channel->n_moved / 1e6);
}

/* --- the stream --- */

static void channel_init(struct channel *channel, struct cli *cli, const char *node,
			 const char *replica)
{
	*channel = (struct channel){
		.cli = cli, .client = &cli->client, .node = node, .replica = replica};
	jaco_random_hex(channel->session, sizeof(channel->session) / 2);
	jaco_signal_start(&cli->loop, &channel->ended[0], SIGINT, channel_on_signal, channel);
	jaco_signal_start(&cli->loop, &channel->ended[1], SIGTERM, channel_on_signal, channel);
	jaco_timer_init(&cli->loop, &channel->progress, channel_on_progress, channel);
	channel_show_progress(channel, 0);
}

/* Call @method with @req, and wait until the node has opened the session. */
static int channel_request(struct channel *channel, const struct jaco_method *method,
			   const void *req, struct jaco_err *err)
{
	(void)jaco_client_stream(channel->client, method, req,
				 method->out == &wire_volume_piece_desc ? channel_on_piece
									: channel_on_output,
				 channel_on_end, channel);
	while (!channel->is_started && !channel->is_done)
		channel_run_loop(channel);
	if (channel->err.code == JACO_OK)
		return 0;
	*err = channel->err;
	return -(int)err->code;
}

int channel_open(struct channel *channel, struct cli *cli, const struct wire_exec_open *open,
		 struct jaco_err *err)
{
	struct wire_exec_open own = *open;

	channel_init(channel, cli, open->node, open->replica);
	own.session = channel->session;
	return channel_request(channel, &wire_runtimed_exec_open, &own, err);
}

int channel_open_volume(struct channel *channel, struct cli *cli,
			const struct wire_volume_open *open, struct jaco_err *err)
{
	struct wire_volume_open own = *open;

	channel_init(channel, cli, open->node, "-");
	own.session = channel->session;
	return channel_request(channel, &wire_runtimed_volume_open, &own, err);
}

static int channel_connect_own(struct channel *channel, struct jaco_err *err)
{
	jaco_timer_disarm(&channel->progress); /* only the command's own connection shows it */
	channel->client = &channel->own;
	return cli_connect_separate(channel->cli, channel->client, err);
}

int channel_open_separate(struct channel *channel, struct cli *cli,
			  const struct wire_exec_open *open, struct jaco_err *err)
{
	struct wire_exec_open own = *open;

	channel_init(channel, cli, open->node, open->replica);
	if (channel_connect_own(channel, err) < 0)
		return jaco_err_pass(err);
	own.session = channel->session;
	return channel_request(channel, &wire_runtimed_exec_open, &own, err);
}

int channel_open_former(struct channel *channel, struct cli *cli,
			const struct wire_volume_former *open, struct jaco_err *err)
{
	channel_init(channel, cli, open->node, "-");
	if (channel_connect_own(channel, err) < 0)
		return jaco_err_pass(err);
	return channel_request(channel, &wire_runtimed_volume_former, open, err);
}

int channel_open_backup(struct channel *channel, struct cli *cli,
			const struct wire_backup_open *open, struct jaco_err *err)
{
	struct wire_backup_open own = *open;

	channel_init(channel, cli, open->node, "-");
	if (channel_connect_own(channel, err) < 0)
		return jaco_err_pass(err);
	own.session = channel->session;
	return channel_request(channel, &wire_runtimed_backup_open, &own, err);
}

int64_t channel_read_some(struct channel *channel, void *out, size_t n, struct jaco_err *err)
{
	size_t available;

	while (channel->in.n == channel->n_read && !channel->is_done) {
		jaco_buf_reset(&channel->in);
		channel->n_read = 0;
		channel_set_paused(channel, false);
		channel_run_loop(channel);
	}
	available = channel->in.n - channel->n_read;
	if (available == 0 && channel->err.code != JACO_OK) {
		*err = channel->err;
		return -(int)err->code;
	}
	n = JACO_MIN(n, available);
	if (n > 0)
		memcpy(out, channel->in.data + channel->n_read, n);
	channel->n_read += n;
	channel->n_moved += n;
	return (int64_t)n;
}

static void channel_on_sent(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct channel *channel = ctx;

	channel->n_in_flight--;
	if (!err || channel->is_done || err->code == JACO_CONTAINER_EXITED)
		return; /* the end of the stream reports the reason */
	channel->err = *err;
	channel->is_done = true;
}

static void channel_send_chunk(struct channel *channel, struct wire_exec_send *chunk)
{
	chunk->node = channel->node;
	chunk->replica = channel->replica;
	chunk->session = channel->session;
	chunk->number = channel->number++;
	channel->n_in_flight++;
	(void)jaco_client_call(channel->client, &wire_runtimed_exec_send, chunk, 0, channel_on_sent,
			       channel);
}

static int channel_end_error(const struct channel *channel, struct jaco_err *err)
{
	if (channel->err.code == JACO_OK)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the other end has stopped reading");
	*err = channel->err;
	return -(int)err->code;
}

int channel_write(struct channel *channel, const void *data, size_t n, struct jaco_err *err)
{
	for (const char *at = data; n > 0;) {
		size_t part = JACO_MIN(n, (size_t)CHUNK_BYTES);

		while (channel->n_in_flight >= CHUNKS_MAX && !channel->is_done)
			channel_run_loop(channel);
		if (channel->is_done)
			return channel_end_error(channel, err);
		channel_send_chunk(channel,
				   &(struct wire_exec_send){.data = {.data = at, .n = part}});
		channel->n_moved += part;
		at += part;
		n -= part;
	}
	return 0;
}

int channel_finish(struct channel *channel, struct jaco_err *err)
{
	if (!channel->is_done)
		channel_send_chunk(channel, &(struct wire_exec_send){.end = true});
	while (!channel->is_done)
		channel_run_loop(channel);
	return channel->err.code == JACO_OK ? 0 : channel_end_error(channel, err);
}

void channel_close(struct channel *channel)
{
	if (!channel->cli)
		return;
	if (channel->progress.is_armed)
		fputs("\r\033[K", stderr);
	jaco_timer_fini(&channel->progress);
	jaco_signal_stop(&channel->ended[0]);
	jaco_signal_stop(&channel->ended[1]);
	if (channel->client == &channel->own) {
		jaco_client_close(&channel->own);
	} else if (channel->n_in_flight > 0 || !channel->is_done || channel->err.code != JACO_OK) {
		jaco_client_close(&channel->cli->client); /* pending calls point to this channel */
		channel->cli->is_connected = false;
	}
	jaco_buf_fini(&channel->in);
	channel->cli = NULL;
}

int channel_run_backup(struct cli *cli, const struct wire_backup_open *open, struct jaco_buf *out,
		       struct jaco_err *err)
{
	struct channel channel;
	char data[32768];
	int64_t n = channel_open_backup(&channel, cli, open, err);

	while (n >= 0 && (n = channel_read_some(&channel, data, sizeof(data), err)) > 0)
		if (out)
			jaco_buf_add(out, data, (size_t)n);
	channel_close(&channel);
	return (int)n;
}
