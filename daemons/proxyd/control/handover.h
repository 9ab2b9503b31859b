/* SPDX-License-Identifier: Apache-2.0
 *
 * handover.h - the protocol between a server and its successor during and after a restart.
 *
 * Each server has a connection to its successor.  The other end waits in the service manager's
 * descriptor store (parent.h) until the next server takes it:
 *
 *   the successor is serving  -> one byte: the server stops accepting and drains
 *   the server reports        <- wire_obs_ingress: connections left, requests per draining replica
 *   the other end is closed   -> end-of-file: the server exits within seconds
 *
 * So a successor that fails to start interrupts no client, and `systemctl stop`, which empties the
 * store, ends all servers.  A server that hangs reads no end-of-file, so its successor kills it:
 * the owner of the stored end (F_GETOWN) is its process ID. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "libjaco/base/arena.h"
#include "libjaco/io/keep.h"
#include "libjaco/io/loop.h"
#include "libjaco/wire/wire.h"

#define HANDOVER_MAX 4 /* previous servers; beyond this, the oldest is ended */

struct handover;
struct handover_server;

/* Called when is_replaced, is_over or the state of a previous server changes. */
typedef void handover_fn(struct handover *handover, void *ctx);

struct handover {
	struct jaco_loop *loop;
	int fd; /* to the successor; -1: handover is not possible */
	struct jaco_io io;
	bool is_replaced; /* the successor is serving */
	bool is_over;     /* the service was stopped */
	LIST_HEAD(, handover_server) previous;
	handover_fn *fn;
	void *ctx;
};

/* The descriptor store name for a server that starts now; names sort by start time. */
void handover_name(char out[static JACO_KEEP_NAME_BYTES]);

/* @take_fd is from parent_split().  Also finds the previous servers. */
void handover_open(struct handover *handover, struct jaco_loop *loop, int take_fd, handover_fn *fn,
		   void *ctx);
void handover_close(struct handover *handover);

/* --- as the successor --- */

/* Tell previous servers to stop accepting, and to report until they reach this server's store
 * revision, @generation.  Returns true once all have stopped and no longer publish. */
bool handover_serve(struct handover *handover, uint64_t generation);

/* The requests that previous servers still have in flight to @replica.  A server with tables older
 * than @generation may send more, and counts as one request. */
uint32_t handover_in_flight(const struct handover *handover, const struct wire_drain_ack *replica,
			    uint64_t generation);

/* List the remaining connections of each previous server; returns the number of entries. */
size_t handover_list(const struct handover *handover,
		     struct wire_ingress_finish out[static HANDOVER_MAX]);

/* --- as a previous server --- */

void handover_report(struct handover *handover, const struct wire_obs_ingress *ingress);
