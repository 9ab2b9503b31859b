/* SPDX-License-Identifier: Apache-2.0
 *
 * move_send.h - serves volume.send: the old node's side of a move.
 *
 * The stream first brings the copy close to the original while the writers run.  It continues with
 * the last pass once the record holds the writers and all of them have stopped. */
#pragma once

struct jaco_call;
struct jaco_err;
struct runtimed;
struct wire_volume_send;

int move_send_open(struct runtimed *rt, struct jaco_call *call, const struct wire_volume_send *req,
		   struct jaco_err *err);
