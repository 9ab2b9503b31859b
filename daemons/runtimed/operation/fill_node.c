/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/fill_node.h"

#include <string.h>

#include "daemons/runtimed/image/prefetch.h"
#include "daemons/runtimed/operation/directories.h"
#include "daemons/runtimed/operation/relay.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define RETRY_MS     500
#define AWAY_MS      300000 /* without data, until the move fails */
#define RESTARTS_MAX 5

enum fill_node_stage { NODE_PULLING, NODE_COPYING, NODE_WARM, NODE_HOLDING, NODE_COPIED };

struct fill_node {
	struct jaco_life life;
	struct fill *fill;
	enum fill_node_stage stage;
	struct jaco_err failure; /* it came between two steps */
	struct copier *copier;
	bool has_fed; /* @copier has got a part of a stream */
	struct relay_in *stream;
	struct jaco_timer retry;
	int64_t fed_ms; /* when data last arrived */
	unsigned n_restarts;
};

static void fill_node_stop(struct fill_node *node)
{
	relay_in_end(node->stream);
	node->stream = NULL;
	copier_end(node->copier);
	node->copier = NULL;
	node->has_fed = false;
	jaco_timer_disarm(&node->retry);
}

static void fill_node_end(struct fill *fill)
{
	struct fill_node *node = fill->state;

	if (!node)
		return;
	fill_node_stop(node);
	jaco_life_end(&node->life);
	fill->state = NULL;
}

static void fill_node_fail(struct fill_node *node, const struct jaco_err *err)
{
	node->failure = *err;
	fill_node_stop(node);
	if (node->stage != NODE_COPIED)
		node->fill->done(node->fill, &node->failure);
}

/* --- the stream --- */

static void fill_node_on_data(void *ctx, const struct wire_volume_piece *piece)
{
	struct fill_node *node = ctx;

	node->has_fed = true;
	node->fed_ms = runtimed_now(node->fill->rt);
	node->fill->waits_for[0] = '\0';
}

static void fill_node_on_stream_end(void *ctx, const struct jaco_err *err)
{
	struct fill_node *node = ctx;
	struct fill *fill = node->fill;
	struct jaco_err why = JACO_ERR_INIT;

	relay_in_end(node->stream);
	node->stream = NULL;
	if (err && err->code != JACO_UNAVAILABLE) {
		fill_node_fail(node, err);
		return;
	}
	jaco_err_set(&why, JACO_UNAVAILABLE, "the copy from %s was interrupted (%s)",
		     fill->record->from_node, err ? err->text : "the stream ended");
	node->n_restarts += node->has_fed;
	if (node->stage != NODE_COPYING || node->n_restarts > RESTARTS_MAX ||
	    runtimed_now(fill->rt) - node->fed_ms > AWAY_MS) {
		fill_node_fail(node, &why);
		return;
	}
	if (node->has_fed)
		fill_node_stop(node);
	(void)jaco_str_copy(fill->waits_for, sizeof(fill->waits_for), why.text);
	jaco_timer_arm(&node->retry, RETRY_MS);
}

static void fill_node_open_stream(void *ctx)
{
	static const struct relay_in_ops ops = {.on_data = fill_node_on_data,
						.on_end = fill_node_on_stream_end};
	struct fill_node *node = ctx;
	const struct wire_operation *record = node->fill->record;
	struct wire_volume_send req = {.node = record->from_node,
				       .deployment = record->deployment,
				       .id = record->id,
				       .attempt = record->attempt};

	node->stream = relay_in_begin(node->fill->rt, &req, node->copier, &ops, node);
}

/* --- the copier --- */

static void fill_node_on_line(void *ctx, char *rest);
static void fill_node_on_copier_failure(void *ctx, const struct jaco_err *err);

static void fill_node_on_placed(struct fill_node *node)
{
	bool is_awaited = node->stage == NODE_HOLDING; /* the other node may see the hold first */

	node->stage = NODE_COPIED;
	fill_node_stop(node);
	if (is_awaited)
		node->fill->done(node->fill, NULL);
}

static void fill_node_place(struct fill_node *node, const char *task)
{
	static const struct copier_ops ops = {.on_line = fill_node_on_line,
					      .on_failure = fill_node_on_copier_failure};

	fill_node_stop(node);
	node->copier = directories_begin(node->fill->rt, node->fill->record, task, &ops, node);
	if (!node->copier)
		fill_node_on_placed(node);
}

/* The line is "placed", or "STATE BYTES TOTAL", see copy/receive.h. */
static void fill_node_on_line(void *ctx, char *rest)
{
	struct fill_node *node = ctx;
	struct fill *fill = node->fill;
	const char *state = strsep(&rest, " "), *bytes = strsep(&rest, " ");

	if (jaco_str_eq(state, "placed"))
		fill_node_on_placed(node);
	if (!rest || !jaco_str_to_u64(bytes, INT64_MAX, &fill->bytes) ||
	    !jaco_str_to_u64(rest, INT64_MAX, &fill->total))
		return;
	if (jaco_str_eq(state, "warm") && node->stage == NODE_COPYING) {
		node->stage = NODE_WARM;
		fill->done(fill, NULL);
	} else if (jaco_str_eq(state, "done")) {
		fill_node_place(node, "place");
	}
}

static void fill_node_on_copier_failure(void *ctx, const struct jaco_err *err)
{
	struct fill_node *node = ctx;
	struct jaco_err why = *err;

	(void)jaco_err_wrap(&why, "cannot write the copy on %s", node->fill->rt->daemon->host);
	fill_node_fail(node, &why);
}

static void fill_node_on_retry(struct jaco_timer *timer, void *ctx)
{
	static const struct copier_ops ops = {.on_start = fill_node_open_stream,
					      .on_line = fill_node_on_line,
					      .on_failure = fill_node_on_copier_failure};
	struct fill_node *node = ctx;
	const struct wire_operation *record = node->fill->record;
	jaco_auto(jaco_ptr) const char **volumes =
		jaco_alloc_n(record->volumes.n + 1, sizeof(*volumes));
	struct copier_spec spec = {.volumes = volumes, .n_volumes = record->volumes.n};

	for (size_t i = 0; i < record->volumes.n; i++)
		volumes[i] = record->volumes.v[i].to;
	spec.has_host_users = copier_needs_host_users(node->fill->rt, record->deployment,
						      record->volumes.v, record->volumes.n);
	if (node->copier)
		fill_node_open_stream(node);
	else
		node->copier = copier_begin(node->fill->rt, &spec, &ops, node);
}

/* --- the steps --- */

static void fill_node_fill(struct fill *fill)
{
	struct fill_node *node = jaco_alloc(sizeof(*node));

	fill->state = node;
	node->fill = fill;
	jaco_life_begin(&node->life, fill->rt->loop, jaco_life_free);
	jaco_life_timer(&node->life, &node->retry, fill_node_on_retry, node);
	runtimed_poke(fill->rt);
}

/* The images come first: a move that lacks one fails before it has copied anything. */
static void fill_node_check(struct fill *fill)
{
	struct fill_node *node = fill->state;
	struct jaco_err err = JACO_ERR_INIT;
	const char *image = "";
	int rc;

	if (node->stage != NODE_PULLING)
		return;
	rc = prefetch_for_move(fill->rt, fill->record, &image, &err);
	if (rc < 0) {
		fill_node_fail(node, &err);
	} else if (rc == 0) {
		(void)jaco_str_format(fill->waits_for, sizeof(fill->waits_for),
				      "image %s is being pulled", image);
	} else {
		fill->waits_for[0] = '\0';
		node->stage = NODE_COPYING;
		node->fed_ms = runtimed_now(fill->rt);
		jaco_timer_arm(&node->retry, 0);
	}
}

static void fill_node_hold(struct fill *fill)
{
	struct fill_node *node = fill->state;

	if (node->failure.code != JACO_OK)
		fill->done(fill, &node->failure);
	else if (node->stage == NODE_COPIED)
		fill->done(fill, NULL);
	else
		node->stage = NODE_HOLDING;
}

static void fill_node_discard(struct fill *fill)
{
	struct fill_node *node;

	fill_node_fill(fill);
	node = fill->state;
	node->stage = NODE_HOLDING;
	fill_node_place(node, "discard");
}

const struct fill_source fill_node_source = {.fill = fill_node_fill,
					     .discard = fill_node_discard,
					     .hold = fill_node_hold,
					     .check = fill_node_check,
					     .end = fill_node_end};
