/* SPDX-License-Identifier: Apache-2.0
 *
 * client.h - socket I/O and shutdown of a client connection, with or without TLS.
 *
 * Idle connections hold no buffer.  session.h and reply.h implement the protocol on top. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/uio.h>

#include "daemons/proxyd/client/hasher.h"
#include "daemons/proxyd/decide/http1.h"
#include "libjaco/model/netmatch.h"
#include "daemons/proxyd/worker/iobuf.h"
#include "daemons/proxyd/worker/part.h"
#include "libjaco/io/loop.h"
#include "libjaco/io/sock.h"

struct h2;
struct stream;
struct tls_conn;
struct worker;

struct client {
	struct part part;
	struct stream *stream;
	struct tls_conn *tls;
	struct iobuf *in, *out;
	struct jaco_io io;
	int fd;
	uint64_t backend;          /* TLS: id of the published port for names without a route */
	uint8_t method;            /* enum http1_method of the current request */
	int64_t certificate_by_ms; /* TLS: deadline for an on-demand certificate; 0: none */
	struct hasher_wait login;  /* password check; the head stays in `in` meanwhile */
	uint32_t new_head;         /* size of the unsent response head at the end of `out` */
	struct http1_scan scan;
	struct jaco_netmatch_ip ip; /* of the client, or from a trusted PROXY header */
	struct jaco_netmatch_ip peer; /* of the connection */
	bool readable : 1, writable : 1, hangup : 1, eof : 1;
	bool is_tls : 1;
	bool is_trusted : 1;
	bool may_proxy : 1; /* a PROXY header may still arrive */
	bool was_blank : 1; /* an empty line before the request was skipped */
	bool has_begun : 1; /* part of a request head has arrived */
	bool keep_alive : 1;
	bool is_1_0 : 1;
	bool is_last : 1;          /* close once `out` is written */
	bool is_lingering : 1;
	bool is_running : 1;   /* the caller runs the session loop; do not re-enter */
	bool has_protocol : 1; /* TLS: the ALPN result has been checked */
	struct h2 *h2;         /* NULL for HTTP/1.x */
};

static inline struct client *client_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct client, part);
}

/* Close the connection and cancel its request. */
void client_end(struct client *client);
/* The part_kind.fini callback of a client. */
void client_fini(struct part *part);

/* Reset the connection, so that the client sees that the response is incomplete. */
void client_abort(struct client *client);

/* The response is complete: read the next head, or if `is_last`, flush the output and close. */
void client_next_request(struct client *client);

/* Has the client hung up after sending a complete request, without waiting for the response? */
bool client_has_left(const struct client *client);

/* Close after the last response without losing it to a reset.  client_discard() then reads and
 * drops any further input. */
void client_linger(struct client *client, bool has_unread);
void client_discard(struct client *client);

/* Record the socket's @events; call this first in the I/O callback. */
void client_record_events(struct client *client, unsigned events);

/* Read into client->in; returns the same as uconn_fill(). */
int client_fill(struct client *client);

/* writev(2), through TLS if the connection uses it; clears `writable` on EAGAIN. */
ssize_t client_write(struct client *client, struct iovec *iov, int n);
