/* SPDX-License-Identifier: Apache-2.0
 *
 * relay.h - carries the output of a copier to a copier on another node, with volume.send.
 *
 * Each end pauses its source while its reader is slow. */
#pragma once

#include "daemons/runtimed/helper/copier.h"
#include "libjaco/io/life.h"
#include "libjaco/wire/rpc.h"

/* The node that answers the call.  Its owner sets @call and @copier, and may replace them. */
struct relay_out {
	struct jaco_call *call;
	struct copier *copier;
	int64_t frozen_ms;      /* sent with each piece */
	bool is_unsaved;        /* likewise */
	struct jaco_timer poll; /* armed while the copier is paused */
};

/* @out must be zeroed, and belongs to @life. */
void relay_out_init(struct relay_out *out, struct jaco_life *life);

/* Pass on output of the copier. */
int relay_out_send(struct relay_out *out, const void *data, size_t n, struct jaco_err *err);

/* Let the copier run although the reader is slow, for output that is known to be short. */
void relay_out_resume(struct relay_out *out);

/* End the call, if there is one, with @err or else successfully.  The copier keeps running. */
void relay_out_finish(struct relay_out *out, const struct jaco_err *err);

/* The node that calls. */
struct relay_in;

struct relay_in_ops {
	void (*on_data)(void *ctx, const struct wire_volume_piece *piece); /* may be NULL */
	/* @err is NULL if the other node has ended the stream.  Call relay_in_end() then. */
	void (*on_end)(void *ctx, const struct jaco_err *err);
};

/* Write the stream of @req to @copier, which must have started and must outlast the relay. */
struct relay_in *relay_in_begin(struct runtimed *rt, const struct wire_volume_send *req,
				struct copier *copier, const struct relay_in_ops *ops, void *ctx);

/* Disconnect; no callback follows.  Accepts NULL. */
void relay_in_end(struct relay_in *in);
