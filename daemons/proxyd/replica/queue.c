/* SPDX-License-Identifier: Apache-2.0
 *
 * queue.c - see queue.h. */
#include "daemons/proxyd/replica/queue.h"

#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "daemons/proxyd/worker/part.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/io/sock.h"

#define SLOTS     1024
#define RETRY_MS  WHEEL_TICK_MS
#define OUTAGE_MS INT64_C(600000)

struct queue {
	struct queue *next;
	char *service;
	uint16_t port;
	uint64_t generation;   /* of the last table that uses it */
	bool had_healthy;      /* has_healthy in that table */
	unsigned n_turns;      /* concurrent attempts per worker */
	struct queue *watched; /* next queue of a service that is stopped when idle */
	int wake_fd;           /* copy of queues->wake_fd */
	atomic_bool is_alert;  /* report the next use immediately */
	atomic_bool is_wanted, is_used;
	_Atomic int64_t lost_ms; /* when it lost its last usable replica; 0: it has one */
	atomic_uint n_waiters;
	struct queue_line *lines[]; /* one per worker, which owns it; NULL: no waiters */
};

struct queues {
	unsigned n_workers;
	uint64_t generation;
	int wake_fd;
	struct queue *watched;
	struct queue *slots[SLOTS];
};

/* The waiters of one queue on one worker. */
struct queue_line {
	struct part part;
	struct queue *queue;
	TAILQ_HEAD(, waiter) waiters;
	unsigned n_trying;
	bool is_open;    /* the last attempt reached a replica */
	bool is_paused;  /* until the next attempt */
};

/* --- control thread --- */

int queues_open(struct queues **out, unsigned n_workers, struct jaco_err *err)
{
	struct queues *queues = *out = jaco_alloc(sizeof(*queues));

	queues->n_workers = n_workers;
	queues->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	return queues->wake_fd < 0 ? jaco_err_errno(err, "eventfd") : 0;
}

static struct queue *queues_get(struct queues *queues, const char *service, uint16_t port)
{
	uint64_t hash = jaco_hash_text(JACO_HASH_START, service);
	struct queue *queue;

	for (queue = queues->slots[hash % SLOTS]; queue; queue = queue->next)
		if (queue->port == port && strcmp(queue->service, service) == 0)
			break;
	if (queue) {
		queue->generation = queues->generation;
		return queue;
	}
	queue = jaco_alloc(sizeof(*queue) + queues->n_workers * sizeof(struct queue_line *));
	queue->service = jaco_strdup(service);
	queue->port = port;
	queue->wake_fd = queues->wake_fd;
	queue->generation = queues->generation;
	queue->n_turns = JACO_MAX(QUEUE_TURNS / queues->n_workers, 1U);
	queue->next = queues->slots[hash % SLOTS];
	queues->slots[hash % SLOTS] = queue;
	return queue;
}

/* A running but unhealthy replica may be starting or crash-looping, so lost_ms stays set. */
static void queue_update_health(struct queue *queue, bool has_healthy, bool has_targets,
				int64_t now_ms)
{
	int64_t none = 0;

	if (has_healthy && !queue->had_healthy)
		atomic_store(&queue->lost_ms, 0);
	else if (!has_targets)
		(void)atomic_compare_exchange_strong(&queue->lost_ms, &none, now_ms);
	queue->had_healthy = has_healthy;
}

/* A sleeping service has not lost a replica: its outage starts with its first request. */
static void queue_update_sleep(struct queues *queues, struct queue *queue, enum route_sleep sleep)
{
	const struct queue *known = queues->watched;

	atomic_store(&queue->is_alert, sleep == ROUTE_ASLEEP);
	if (sleep == ROUTE_ASLEEP && !atomic_load(&queue->n_waiters))
		atomic_store(&queue->lost_ms, 0);
	while (known && known != queue)
		known = known->watched;
	if (sleep == ROUTE_STAYS_UP || known)
		return;
	queue->watched = queues->watched;
	queues->watched = queue;
}

static void queues_attach_route(struct queues *queues, struct route *r, int64_t now_ms)
{
	if (!r || !r->service)
		return;
	r->queue = queues_get(queues, r->service, r->port);
	queue_update_health(r->queue, r->has_healthy, r->n_targets > 0, now_ms);
	queue_update_sleep(queues, r->queue, r->sleep);
}

void queues_attach(struct queues *queues, struct route_table *table, int64_t now_ms)
{
	queues->generation = table->generation;
	queues->watched = NULL;
	for (uint32_t i = 0; i < table->n_routes; i++) {
		struct route *r = (struct route *)table->routes[i]; /* not published yet */

		queues_attach_route(queues, r, now_ms);
		queues_attach_route(queues, route_login(r), now_ms);
	}
	for (uint32_t i = 0; i < table->n_l4; i++) {
		struct route_l4 *l4 = &table->l4[i];

		l4->queue = queues_get(queues, l4->service, l4->port);
		queue_update_health(l4->queue, l4->has_healthy, l4->n_targets > 0, now_ms);
		queue_update_sleep(queues, l4->queue, l4->sleep);
	}
}

void queues_prune(struct queues *queues, uint64_t oldest)
{
	for (size_t i = 0; i < SLOTS; i++) {
		struct queue **at = &queues->slots[i];

		while (*at) {
			struct queue *queue = *at;

			if (queue->generation >= oldest) {
				at = &queue->next;
				continue;
			}
			*at = queue->next;
			jaco_free(queue->service);
			jaco_free(queue);
		}
	}
}

bool queues_next_use(struct queues *queues, struct queue **at, struct queue_use *out)
{
	*at = *at ? (*at)->watched : queues->watched;
	if (!*at)
		return false;
	out->service = (*at)->service;
	out->is_used = atomic_exchange(&(*at)->is_used, false);
	out->is_wanted = atomic_exchange(&(*at)->is_wanted, false);
	return true;
}

void queue_alert(struct queue *queue)
{
	atomic_store(&queue->is_alert, true);
}

int queues_fd(const struct queues *queues)
{
	return queues->wake_fd;
}

void queues_close(struct queues *take_queues)
{
	if (!take_queues)
		return;
	queues_prune(take_queues, UINT64_MAX);
	jaco_fd_close(&take_queues->wake_fd);
	jaco_free(take_queues);
}

/* --- one worker's line --- */

static void queue_line_end(struct queue_line *line)
{
	struct worker *w = line->part.worker;

	if (part_is_over(&line->part))
		return;
	line->queue->lines[w->index] = NULL;
	w->n_queues--;
	part_end(&line->part);
}

static void queue_line_pause(struct queue_line *line)
{
	line->is_paused = true;
	part_time(&line->part, RETRY_MS);
}

/* Let the next waiters try; only one at a time until a replica is known to be usable. */
static void queue_line_run(struct queue_line *line)
{
	struct waiter *waiter;

	while (!part_is_over(&line->part) && !line->is_paused &&
	       line->n_trying < (line->is_open ? line->queue->n_turns : 1) &&
	       (waiter = TAILQ_FIRST(&line->waiters))) {
		TAILQ_REMOVE(&line->waiters, waiter, link);
		waiter->is_trying = true;
		line->n_trying++;
		waiter->retry(waiter);
	}
}

static struct queue_line *queue_line_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct queue_line, part);
}

static void queue_line_on_end(struct part *part)
{
	queue_line_end(queue_line_of(part));
}

static void queue_line_fini(struct part *part)
{
	jaco_free(queue_line_of(part));
}

static void queue_line_on_timer(struct part *part)
{
	queue_line_of(part)->is_paused = false;
	queue_line_run(queue_line_of(part));
}

static void queue_line_on_turn(struct part *part)
{
	queue_line_run(queue_line_of(part));
}

static const struct part_kind line_kind = {.end = queue_line_on_end,
					   .fini = queue_line_fini,
					   .on_time = queue_line_on_timer,
					   .on_turn = queue_line_on_turn};

static struct queue_line *queue_line_get(struct worker *w, struct queue *queue)
{
	struct queue_line *line = queue->lines[w->index];

	if (line)
		return line;
	line = queue->lines[w->index] = jaco_alloc(sizeof(*line));
	line->queue = queue;
	TAILQ_INIT(&line->waiters);
	part_begin(&line->part, w, &line_kind);
	w->n_queues++;
	queue_line_pause(line);
	return line;
}

/* --- waiting --- */

/* Each request gets the whole hold time, since a release may need longer than that to start.  In an
 * outage that lasts, clients are better off with an answer at once. */
static int64_t queue_time_left(struct queue *queue, uint32_t hold_ms, int64_t now_ms)
{
	int64_t limit_ms = JACO_MAX(CHAOS_NUMBER(hold_outage_ms, OUTAGE_MS), (int64_t)hold_ms);
	int64_t lost_ms = 0;

	if (hold_ms == 0 || atomic_compare_exchange_strong(&queue->lost_ms, &lost_ms, now_ms))
		return hold_ms;
	return now_ms - lost_ms < limit_ms ? hold_ms : 0;
}

static bool queue_reserve(struct queue *queue)
{
	if (atomic_fetch_add(&queue->n_waiters, 1) < QUEUE_WAITERS_MAX)
		return true;
	atomic_fetch_sub(&queue->n_waiters, 1);
	return false;
}

static int64_t queue_rejoin(struct waiter *waiter, uint32_t hold_ms, int64_t now_ms)
{
	struct queue_line *line = waiter->line;

	if (hold_ms == 0 || waiter->until_ms <= now_ms) {
		queue_leave(waiter);
		return 0;
	}
	waiter->is_trying = false;
	line->n_trying--;
	line->is_open = false;
	TAILQ_INSERT_HEAD(&line->waiters, waiter, link);
	queue_line_pause(line);
	return waiter->until_ms - now_ms;
}

static void queue_report_use(struct queue *queue)
{
	uint64_t one = 1;

	if (!atomic_load_explicit(&queue->is_alert, memory_order_relaxed) ||
	    !atomic_exchange(&queue->is_alert, false))
		return;
	atomic_store(&queue->is_wanted, true);
	(void)!write(queue->wake_fd, &one, sizeof(one)); /* if full, a wake-up is pending */
}

int64_t queue_join(struct waiter *waiter, struct worker *worker, struct queue *queue,
		   uint32_t hold_ms)
{
	int64_t left_ms;

	if (!waiter->is_passive)
		queue_report_use(queue);
	if (waiter->line)
		return queue_rejoin(waiter, hold_ms, worker->now_ms);
	left_ms = queue_time_left(queue, hold_ms, worker->now_ms);
	if (left_ms <= 0 || !queue_reserve(queue))
		return 0;
	waiter->until_ms = worker->now_ms + left_ms;
	waiter->line = queue_line_get(worker, queue);
	TAILQ_INSERT_TAIL(&waiter->line->waiters, waiter, link);
	part_yield(&waiter->line->part);
	if (waiter->gauge)
		atomic_fetch_add_explicit(waiter->gauge, 1, memory_order_relaxed);
	WORKER_COUNT(worker, waiting);
	return left_ms;
}

void queue_remove(struct waiter *waiter)
{
	struct queue_line *line = waiter->line;

	if (waiter->is_trying)
		line->n_trying--;
	else
		TAILQ_REMOVE(&line->waiters, waiter, link);
	waiter->line = NULL;
	waiter->is_trying = false;
	if (waiter->gauge)
		atomic_fetch_sub_explicit(waiter->gauge, 1, memory_order_relaxed);
	WORKER_COUNT_DOWN(line->part.worker, waiting);
	atomic_fetch_sub(&line->queue->n_waiters, 1);
	if (line->n_trying == 0 && TAILQ_EMPTY(&line->waiters))
		queue_line_end(line);
	else if (!part_is_over(&line->part))
		part_yield(&line->part);
}

void queue_connected(struct queue *queue, struct waiter *waiter)
{
	if (atomic_load_explicit(&queue->lost_ms, memory_order_relaxed))
		atomic_store(&queue->lost_ms, 0);
	if (!waiter->line || waiter->line->is_open)
		return;
	waiter->line->is_open = true;
	waiter->line->is_paused = false;
	part_yield(&waiter->line->part);
}

void queue_note_use(struct queue *queue)
{
	queue_report_use(queue);
	if (!atomic_load_explicit(&queue->is_used, memory_order_relaxed))
		atomic_store(&queue->is_used, true);
}

bool queue_is_busy(const struct worker *worker, const struct queue *queue)
{
	const struct queue_line *line = queue->lines[worker->index];

	return line && !TAILQ_EMPTY(&line->waiters);
}
