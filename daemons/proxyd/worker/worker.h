/* SPDX-License-Identifier: Apache-2.0
 *
 * worker.h - one thread that moves data: its loop, buffers, timeouts, replicas and current table.
 *
 * Nothing on the request path is shared between workers, passwords aside; other threads hand over
 * work by worker_post().  What the thread does is its parts' affair (part.h). */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "daemons/proxyd/decide/http1.h"
#include "daemons/proxyd/worker/iobuf.h"
#include "daemons/proxyd/worker/part.h"
#include "daemons/proxyd/worker/pipes.h"
#include "daemons/proxyd/worker/wheel.h"
#include "libjaco/io/loop.h"

#define WORKERS_MAX 64

struct access_log;
struct check;
struct hasher;
struct hold;
struct route_table;
struct listener;
struct ondemand;
struct stream;
struct tls_store;
struct upstream;
struct worker;

LIST_HEAD(listener_list, listener);
LIST_HEAD(hold_list, hold);
LIST_HEAD(check_list, check);

struct worker_limits {
	uint32_t client_head_ms; /* first byte to the end of a head */
	uint32_t client_idle_ms; /* between requests */
	uint32_t client_body_ms; /* silence inside a request body */
	uint32_t upstream_idle_ms;
	uint32_t linger_ms;
};

struct worker_counters { /* written by the worker, read by the control thread (relaxed) */
	_Atomic uint64_t accepted, requests, refused, not_found, unavailable, bad_gateway, timeouts,
		retries, ejections, connects, l4_connections, udp_flows, throttled;
	_Atomic uint64_t client_bytes_out;
	_Atomic int64_t out_of_files_ms; /* when it last got no descriptor; 0: never */
	_Atomic uint64_t open_clients, open_streams, waiting;
};

#define WORKER_COUNT(w, name)                                                                      \
	atomic_store_explicit(&(w)->counters.name,                                                 \
			      atomic_load_explicit(&(w)->counters.name, memory_order_relaxed) + 1, \
			      memory_order_relaxed)
#define WORKER_COUNT_DOWN(w, name)                                                                 \
	atomic_store_explicit(&(w)->counters.name,                                                 \
			      atomic_load_explicit(&(w)->counters.name, memory_order_relaxed) - 1, \
			      memory_order_relaxed)

struct worker_task {
	STAILQ_ENTRY(worker_task) link;
	void (*fn)(struct worker *worker, void *arg);
	void *arg;
};

struct worker {
	unsigned index;
	pthread_t thread;
	bool is_running;
	bool is_draining;        /* the last connections have come; keep-alive ends */
	uint32_t last_ms;        /* then: for an idle connection to begin its last request */
	struct jaco_loop loop;
	struct iobuf_pool bufs;
	struct pipes pipes;
	struct wheel wheel;
	struct jaco_timer tick, turn;
	struct part_list parts;
	struct part_turns turns; /* those that go on in the next pass */
	int64_t now_ms, now_ns;  /* of this pass of the loop, monotonic */
	uint64_t prng;
	char date[30];           /* IMF-fixdate, RFC 9110 section 5.6.7 */
	int64_t date_until_ms;   /* that date is right until then */
	struct worker_limits limits;
	struct hold *hold;       /* current; never NULL while running */
	const struct route_table *table; /* that of the hold */
	struct hold_list holds;
	struct check_list checks; /* of the one worker that asks */
	struct upstream **upstream_slots;
	size_t n_upstreams, n_upstream_slots;
	struct listener_list listeners;
	unsigned n_queues;       /* in which requests wait for a replica */
	unsigned n_compressing;  /* responses */
	struct encoder *spare_encoders[2]; /* gzip and zstd, for the next ones */
	struct stream *free_streams;
	struct tls_store *tls;   /* certificates; NULL: none */
	struct hasher *hasher;   /* everybody's */
	struct ondemand *ondemand; /* everybody's */
	struct access_log *access; /* everybody's; NULL: none */
	uint16_t https_port;     /* where plain HTTP sends people; 0: nowhere */
	struct http1_head head;  /* scratch for responses */
	char *scratch;           /* HTTP1_HEAD_MAX bytes: normalising, TLS gathering, datagrams */
	struct worker_counters counters;
	/* mailbox */
	pthread_mutex_t lock;
	STAILQ_HEAD(, worker_task) tasks;
	int wake_fd;
	struct jaco_io wake;
};

int worker_open(struct worker *worker, unsigned index, const struct worker_limits *limits,
		struct jaco_err *err);
int worker_start(struct worker *worker, struct jaco_err *err);

/* Run @fn on the worker's thread; any thread may call.  Tasks run in order. */
void worker_post(struct worker *worker, void (*fn)(struct worker *, void *), void *arg);

/* Run @fn there and wait for it. */
void worker_call(struct worker *worker, void (*fn)(struct worker *, void *), void *arg);

/* End the thread. */
void worker_stop(struct worker *worker);

/* After that: end all parts. */
void worker_end(struct worker *worker);

/* Free what is left, when nothing else uses the worker. */
void worker_close(struct worker *worker);

/* Refresh now_ms and now_ns; call at the start of a callback. */
void worker_touch(struct worker *worker);
const char *worker_date(struct worker *worker);
