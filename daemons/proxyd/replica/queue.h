/* SPDX-License-Identifier: Apache-2.0
 *
 * queue.h - holds requests and connections until their service has a usable replica.
 *
 * Each port of a service has one queue, which records when it lost its last replica and counts the
 * waiters on all workers.  Each worker keeps its own waiters in order.  The first one retries until
 * it connects; the others then follow in batches. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "daemons/proxyd/decide/route.h"

#define QUEUE_WAITERS_MAX 1000 /* per queue, across all workers */
#define QUEUE_TURNS       100  /* concurrent attempts once a replica is back */

struct queue;
struct queue_line;
struct queues;
struct worker;

struct waiter {
	TAILQ_ENTRY(waiter) link;
	void (*retry)(struct waiter *waiter); /* must lead to queue_join() or queue_leave() */
	_Atomic uint64_t *gauge;              /* incremented while it waits; NULL: none */
	int64_t until_ms;
	bool is_passive;         /* it does not wake the service */
	bool is_trying;          /* an attempt is in progress */
	struct queue_line *line; /* NULL: not queued */
};

/* --- on the control thread --- */

int queues_open(struct queues **out, unsigned n_workers, struct jaco_err *err);
/* Accepts NULL. */
void queues_close(struct queues *take_queues);

/* Assign each route and port of @table its service's queue, before any worker has the table. */
void queues_attach(struct queues *queues, struct route_table *table, int64_t now_ms);

/* Free the queues that no table since generation @oldest uses. */
void queues_prune(struct queues *queues, uint64_t oldest);

/* Activity of a service that is stopped when idle, since the last queues_next_use(). */
struct queue_use {
	const char *service; /* "deployment/service" */
	bool is_used;
	bool is_wanted; /* used while asleep, or after queue_alert() */
};

/* Iterate over these services, starting with *@at NULL.  Returns false at the end. */
bool queues_next_use(struct queues *queues, struct queue **at, struct queue_use *out);

/* Make queues_fd() report the next request for @queue immediately; for queues that are idle. */
void queue_alert(struct queue *queue);

/* Readable when a request arrives for a sleeping service, or for a queue after queue_alert(). */
int queues_fd(const struct queues *queues);

/* --- on a worker's thread --- */

/* Queue @waiter because no replica is usable.  Returns its longest wait in milliseconds, or 0 if it
 * may not wait: the service lost its last replica ten minutes ago, or the queue is full.
 * A waiter whose attempt failed returns to the front. */
int64_t queue_join(struct waiter *waiter, struct worker *worker, struct queue *queue,
		   uint32_t hold_ms);

/* Remove @waiter after it was served, refused or cancelled, and let the next one try. */
void queue_remove(struct waiter *waiter);

static inline void queue_leave(struct waiter *waiter)
{
	if (waiter->line)
		queue_remove(waiter);
}

/* Record a successful connection: the service has a usable replica again. */
void queue_connected(struct queue *queue, struct waiter *waiter);

/* Record a request or connection for a service that is stopped when idle. */
void queue_note_use(struct queue *queue);

/* Does this worker have waiters that a new request must queue behind? */
bool queue_is_busy(const struct worker *worker, const struct queue *queue);

static inline bool queue_is_waiting(const struct waiter *waiter)
{
	return waiter->line && !waiter->is_trying;
}
