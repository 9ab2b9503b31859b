/* SPDX-License-Identifier: Apache-2.0
 *
 * stream.h - proxies one request: picks a replica, sends the request and relays the response.
 *
 * `struct stream_ops` hides the client side (HTTP/1.1 or HTTP/2); the replica side is HTTP/1.1.  A
 * request is retried on another replica if the first cannot have seen it, or if it is safe to
 * repeat and the replica's node vanished.  Other failures give 502 or 504, or abort the response.
 * Without a usable replica, requests wait for one (queue.h).
 *
 * Interim responses are forwarded one at a time, at the client's pace, up to STREAM_INTERIMS. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "daemons/proxyd/decide/answer.h"
#include "daemons/proxyd/decide/balance.h"
#include "daemons/proxyd/decide/encoding.h"
#include "daemons/proxyd/decide/forward.h"
#include "daemons/proxyd/decide/http1.h"
#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/decide/sample.h"
#include "daemons/proxyd/pass/relay.h"
#include "daemons/proxyd/replica/queue.h"
#include "daemons/proxyd/worker/iobuf.h"
#include "daemons/proxyd/worker/part.h"

#define STREAM_RETRIES      2
#define STREAM_RETRY_MS     10000
#define STREAM_INTERIMS     1000 /* per request */
#define STREAM_ROUNDS       32   /* reads or writes per direction and loop pass */
#define STREAM_BODY_RATE    500  /* minimum bytes per second of a request body */

struct compress;
struct hold;
struct stream;
struct uconn;
struct worker;

enum stream_io {
	STREAM_WAIT,
	STREAM_DONE,
	STREAM_BROKEN,
	STREAM_INVALID, /* invalid response, none of which has been sent yet */
};

struct stream_ops {
	/* Read more request body into *stream->body.  Returns the bytes read, 0 for none yet, or -1
	 * if the client is gone.  Sets stream->body_eof at the end of the body. */
	int (*fill)(struct stream *stream);
	/* The body buffer is empty and may be released. */
	void (*drained)(struct stream *stream);
	/* Queue an interim response of @bytes. */
	void (*interim)(struct stream *stream, const struct http1_head *head, size_t bytes);
	/* Write queued output.  Returns false if the client is blocked or gone. */
	bool (*flush)(struct stream *stream);
	/* Queue the response head of @bytes, and initialise stream->down. */
	void (*head)(struct stream *stream, const struct http1_head *head, size_t bytes);
	/* Send the response body from stream_prepare() to the client. */
	enum stream_io (*pump)(struct stream *stream);
	/* Send our own response; the callee ends the stream. */
	void (*answer)(struct stream *stream, const struct answer *answer);
	/* The response is complete (@is_ok) or cannot be completed; the callee ends the stream. */
	void (*finished)(struct stream *stream, bool is_ok);
	/* The stream is about to be freed; may be NULL. */
	void (*fini)(struct stream *stream);
};

struct stream {
	struct part part;
	struct stream *next_free;
	struct waiter waiter; /* entry in the service's queue for a replica */
	const struct stream_ops *ops;
	void *owner;            /* client or HTTP/2 stream */
	struct hold *hold;
	const struct route *route;
	struct upstream *upstream;
	struct uconn *uconn;
	enum http1_method method;
	uint8_t client_minor;
	bool wants_upgrade;
	bool is_websocket;
	bool is_passive; /* counted in peer.passive */
	bool is_tunnel;
	bool is_cut_off;         /* the replica has not completed its response */
	bool is_stream;          /* may be silent for long: event stream, gRPC or tunnel */
	bool is_started;         /* the response head was passed to the client */
	bool keep_uconn;         /* the replica allows reuse of the connection */
	bool is_canary;          /* the client is in the route's canary group */
	bool is_upload_broken;   /* sending the request to the replica failed */
	bool was_paused;         /* it has waited for a switch of the deployment's data */
	bool only_new;           /* retry: other pooled connections may be closed too */
	bool owes_end;           /* h2c: the end of the request is not sent yet */
	bool up_shut, down_shut; /* tunnel: half-closed */
	bool body_eof;
	bool is_timed_out; /* the route's response timeout has passed */
	uint16_t status;
	uint16_t n_interims;
	uint8_t tries;
	unsigned n_tried;
	uint64_t tried[BALANCE_TRIED_MAX];
	uint64_t key;              /* for BALANCE_HASH */
	uint64_t sticky_id;        /* replica id from the sticky cookie */
	const char *origin;        /* from cors_origin(); borrowed from the route */
	const struct pages *pages; /* error pages; NULL: none for this route or client */
	struct compress *compress; /* NULL: the response is not compressed */
	enum encoding encoding;    /* to use if the response is compressed */
	struct sample_request sample;
	int64_t start_ms;
	int64_t deadline_ms;
	int64_t body_since_ms; /* start of the body rate measurement */
	uint64_t body_had;     /* body bytes received by then */
	uint64_t start_ns;
	_Atomic uint64_t *route_gauge, *replica_gauge; /* result.h; NULL: it does not wait */
	char *log_entry; /* from access_begin(); NULL: not logged */
	char *preface;   /* PROXY header for the replica, or NULL */
	size_t preface_n;
	struct iobuf **body; /* request body input; belongs to the owner */
	struct iobuf *out;   /* request head; kept for retries until a response begins */
	uint32_t head_n;     /* size of that head */
	uint32_t login_ms;   /* how long the login service took */
	struct relay up, down;
	struct http1_scan scan; /* response head */
};

struct stream_start {
	const struct stream_ops *ops;
	void *owner;
	struct stream **slot; /* receives the stream before any callback runs */
	struct iobuf **body;
	const struct http1_head *head;
	const struct route_match *match;
	const struct forward_client *client;
	const struct jaco_netmatch_ip *client_ip; /* client address, for BALANCE_HASH */
	const struct jaco_netmatch_ip *source;    /* client key, for canaries and samples */
	size_t head_bytes;
	char *take_log_entry; /* from access_begin() */
	const char *preface;  /* PROXY header, if the route sends one */
	size_t preface_n;
	bool is_delimited; /* the owner, not the head, marks the end of the body */
};

/* Prepare a request for the replica; call stream_send() next. */
struct stream *stream_open(struct worker *worker, const struct stream_start *start);

/* Send the request to a replica of stream->route; the stream may end before this returns. */
void stream_send(struct stream *stream);

/* Resume: the client has become writable or has sent more body. */
void stream_on_client(struct stream *stream);

/* Is the stream reading from the client?  If not, the caller must detect a disconnect itself. */
bool stream_is_reading(const struct stream *stream);

/* For owners: end the stream.  The replica connection is reused only if @is_ok. */
void stream_end(struct stream *stream, bool is_ok);

/* End the stream because the client disconnected. */
void stream_cancel(struct stream *stream);

/* Access to the response body for ops->pump; these work like their counterparts in relay.h. */
enum relay_state stream_prepare(struct stream *stream);
int stream_iov(const struct stream *stream, struct iovec iov[static RELAY_IOV]);
void stream_sent(struct stream *stream, size_t n);

/* Read more after RELAY_NEED.  Returns 1, 0 for nothing yet, or -1 if the replica is gone. */
int stream_read(struct stream *stream);

/* Take the rest of the body, which completes the response.  Returns NULL if it has not fully
 * arrived or exceeds @most bytes. */
struct iobuf *stream_take_rest(struct stream *stream, size_t most);

void stream_pool_fini(struct worker *worker);
