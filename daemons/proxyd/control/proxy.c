/* SPDX-License-Identifier: Apache-2.0
 *
 * proxy.c - see proxy.h. */
#include "daemons/proxyd/control/proxy.h"

#include <string.h>
#include <unistd.h>

#include "daemons/proxyd/client/hasher.h"
#include "daemons/proxyd/client/listen.h"
#include "daemons/proxyd/pass/ondemand.h"
#include "daemons/proxyd/pass/access.h"
#include "daemons/proxyd/pass/stream.h"
#include "daemons/proxyd/replica/check.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/queue.h"
#include "daemons/proxyd/replica/upstream.h"
#include "libjaco/base/mem.h"
#include "libjaco/daemon/metrics.h"

#define CORES_PER_HASHER 4

const struct worker_limits proxy_default_limits = {
	.client_head_ms = 30000, .client_idle_ms = 75000, .client_body_ms = 60000,
	.upstream_idle_ms = 60000, .linger_ms = 2000,
};

int proxy_open(struct proxy *proxy, unsigned n_workers, const struct worker_limits *limits,
	       struct jaco_err *err)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);

	if (n_workers == 0)
		n_workers = cores > 0 ? (unsigned)cores : 1;
	n_workers = JACO_MIN(n_workers, WORKERS_MAX);
	*proxy = (struct proxy){.n_workers = n_workers};
	proxy->workers = jaco_alloc_n(n_workers, sizeof(*proxy->workers));
	proxy->ports = (struct ports){.workers = proxy->workers, .n_workers = n_workers};
	proxy->stats = stats_new(n_workers);
	proxy->ledger.n_workers = n_workers;
	if (hasher_open(&proxy->hasher, (unsigned)JACO_MAX(cores / CORES_PER_HASHER, 1L), err) <
		    0 ||
	    ondemand_open(&proxy->ondemand, err) < 0 ||
	    queues_open(&proxy->queues, n_workers, err) < 0)
		return -(int)err->code;
	for (unsigned i = 0; i < n_workers; i++) {
		struct route_table *empty = route_table_new(0);

		if (worker_open(&proxy->workers[i], i, limits, err) < 0)
			return -(int)err->code;
		proxy->workers[i].hasher = proxy->hasher;
		proxy->workers[i].ondemand = proxy->ondemand;
		route_table_seal(empty);
		hold_set_table(&proxy->workers[i], empty);
	}
	for (unsigned i = 0; i < n_workers; i++)
		if (worker_start(&proxy->workers[i], err) < 0)
			return -(int)err->code;
	return 0;
}

static void close_worker(struct worker *worker)
{
	worker_end(worker);
	hold_close(worker);
	stream_pool_fini(worker);
	tls_store_unref(worker->tls);
	worker->tls = NULL;
	worker_close(worker);
}

void proxy_close(struct proxy *proxy)
{
	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_stop(&proxy->workers[i]);
	hasher_stop(proxy->hasher); /* it posts to the workers */
	for (unsigned i = 0; i < proxy->n_workers; i++)
		close_worker(&proxy->workers[i]);
	hasher_close(proxy->hasher);
	ondemand_close(proxy->ondemand);
	access_close(proxy->access);
	jaco_free(proxy->workers);
	stats_free(proxy->stats);
	ledger_fini(&proxy->ledger);
	queues_close(proxy->queues);
	ports_fini(&proxy->ports);
	*proxy = (struct proxy){.n_workers = 0};
}

/* --- tasks on workers --- */

static void task_table(struct worker *worker, void *arg)
{
	hold_set_table(worker, arg);
	if (worker->index == 0)
		check_follow(worker);
}

static void task_access(struct worker *worker, void *arg)
{
	worker->access = arg;
}

static void task_tls(struct worker *worker, void *arg)
{
	tls_store_unref(worker->tls);
	worker->tls = arg;
}

static void task_https_port(struct worker *worker, void *arg)
{
	worker->https_port = (uint16_t)(uintptr_t)arg;
}

static void task_drain(struct worker *worker, void *arg)
{
	worker->is_draining = true;
	worker->last_ms = (uint32_t)(uintptr_t)arg;
	listen_accept_all(worker);
	part_drain_all(worker);
}

int proxy_keep_access_log(struct proxy *proxy, const char *path, unsigned one_in,
			  struct jaco_err *err)
{
	proxy->access = access_open(path, one_in, err);
	if (!proxy->access)
		return -(int)err->code;
	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_post(&proxy->workers[i], task_access, proxy->access);
	return 0;
}

/* Where plain HTTP sends people: the first HTTPS listener. */
static uint16_t find_https_port(const struct proxy_plan *plan)
{
	for (size_t i = 0; i < plan->n_listeners; i++) {
		struct jaco_addr addr;

		if (plan->listeners[i].kind == LISTEN_HTTPS &&
		    jaco_addr_parse(&addr, plan->listeners[i].address, 0, NULL) >= 0)
			return jaco_addr_port(&addr);
	}
	return 0;
}

struct held {
	uint64_t *v; /* generations of tables */
	size_t n, cap;
};

static void task_list_held(struct worker *worker, void *arg)
{
	struct held *held = arg;
	struct hold *hold;

	LIST_FOREACH(hold, &worker->holds, link) {
		*JACO_APPEND(held->v, held->n, held->cap) = hold->table->generation;
	}
}

/* Free what only tables that are no longer in use refer to. */
static void proxy_prune(struct proxy *proxy)
{
	struct held held = {.n = 0};
	uint64_t oldest = UINT64_MAX;

	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_call(&proxy->workers[i], task_list_held, &held);
	for (size_t i = 0; i < held.n; i++)
		oldest = JACO_MIN(oldest, held.v[i]);
	queues_prune(proxy->queues, oldest);
	ledger_prune(&proxy->ledger, held.v, held.n);
	jaco_free(held.v);
}

void proxy_apply(struct proxy *proxy, const struct proxy_plan *plan)
{
	uintptr_t https_port = find_https_port(plan);
	int64_t now_ms = jaco_time_now_ms();

	proxy->generation = plan->table->generation;
	proxy->n_routes = plan->table->n_routes - plan->table->n_parts;
	queues_attach(proxy->queues, plan->table, now_ms);
	ledger_attach(&proxy->ledger, plan->table, now_ms);
	for (unsigned i = 0; i < proxy->n_workers; i++) {
		worker_post(&proxy->workers[i], task_tls,
			    plan->tls ? tls_store_ref(plan->tls) : NULL);
		worker_post(&proxy->workers[i], task_https_port, (void *)https_port);
		/* The first one writes into the table what it knows of replicas. */
		(i == 0 ? worker_call : worker_post)(&proxy->workers[i], task_table,
						     route_table_ref(plan->table));
	}
	proxy_prune(proxy);
	tls_store_unref(plan->tls);
	route_table_unref(plan->table);
	ports_want(&proxy->ports, plan->listeners, plan->n_listeners);
}

/* --- looking --- */

void proxy_drain(struct proxy *proxy, uint32_t last_ms)
{
	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_post(&proxy->workers[i], task_drain, (void *)(uintptr_t)last_ms);
	ports_fini(&proxy->ports);
}

static void task_count_open(struct worker *worker, void *arg)
{
	*(size_t *)arg += part_count_connections(worker);
}

size_t proxy_count_open(const struct proxy *proxy)
{
	size_t n = 0;

	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_call(&proxy->workers[i], task_count_open, &n);
	return n;
}

static void task_nothing(struct worker *worker, void *arg)
{
}

void proxy_sync(struct proxy *proxy)
{
	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_call(&proxy->workers[i], task_nothing, NULL);
}

struct flight_ask {
	const struct jaco_netmatch_ip *ip;
	uint64_t host_service;
	enum proxy_flight which;
	uint64_t sum;
};

static void task_in_flight(struct worker *worker, void *arg)
{
	struct flight_ask *ask = arg;

	for (size_t i = 0; i < worker->n_upstream_slots; i++) {
		const struct upstream *u = worker->upstream_slots[i];

		if (u && memcmp(&u->endpoint.ip, ask->ip, sizeof(*ask->ip)) == 0 &&
		    u->endpoint.host_service == ask->host_service)
			ask->sum += u->peer.in_flight -
				    (ask->which == PROXY_WAKING ? u->peer.passive
								: u->peer.websockets) -
				    (ask->which == PROXY_DRAINING_ALONE ? u->peer.published : 0);
	}
}

uint64_t proxy_in_flight(struct proxy *proxy, const struct jaco_netmatch_ip *ip,
			 uint64_t host_service, enum proxy_flight which)
{
	struct flight_ask ask = {.ip = ip, .host_service = host_service, .which = which};

	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_call(&proxy->workers[i], task_in_flight, &ask);
	return ask.sum;
}

static void task_oldest(struct worker *worker, void *arg)
{
	uint64_t *oldest = arg;
	struct hold *hold;

	LIST_FOREACH(hold, &worker->holds, link)
		*oldest = JACO_MIN(*oldest, hold->table->generation);
}

uint64_t proxy_oldest_generation(struct proxy *proxy)
{
	uint64_t oldest = UINT64_MAX;

	for (unsigned i = 0; i < proxy->n_workers; i++)
		worker_call(&proxy->workers[i], task_oldest, &oldest);
	return oldest;
}

static double proxy_sum_counter(const struct proxy *proxy, size_t offset)
{
	uint64_t sum = 0;

	for (unsigned i = 0; i < proxy->n_workers; i++) {
		const char *base = (const char *)&proxy->workers[i].counters;

		sum += atomic_load_explicit((const _Atomic uint64_t *)(const void *)(base + offset),
					    memory_order_relaxed);
	}
	return (double)sum;
}

void proxy_metrics(struct proxy *proxy, struct jaco_buf *out)
{
#define PUT(field, ...)                                                                            \
	jaco_metrics_value(out, __VA_ARGS__,                                                       \
			   proxy_sum_counter(proxy, offsetof(struct worker_counters, field)))
	PUT(accepted, "jaco_proxyd_connections_accepted_total", "counter",
	    "Client connections accepted.");
	PUT(requests, "jaco_proxyd_http_requests_total", "counter", "HTTP requests received.");
	PUT(refused, "jaco_proxyd_http_malformed_total", "counter",
	    "Requests rejected as malformed.");
	PUT(not_found, "jaco_proxyd_http_unrouted_total", "counter",
	    "Requests that matched no route.");
	PUT(unavailable, "jaco_proxyd_unavailable_total", "counter",
	    "Requests and connections without a replica.");
	PUT(bad_gateway, "jaco_proxyd_bad_gateway_total", "counter",
	    "Responses that broke off or were malformed.");
	PUT(timeouts, "jaco_proxyd_timeouts_total", "counter",
	    "Requests and TCP connections that timed out.");
	PUT(retries, "jaco_proxyd_upstream_retries_total", "counter",
	    "Requests retried on another replica.");
	PUT(ejections, "jaco_proxyd_upstream_ejections_total", "counter",
	    "Times a failing replica was skipped.");
	PUT(connects, "jaco_proxyd_upstream_connects_total", "counter",
	    "Connections opened to replicas.");
	PUT(l4_connections, "jaco_proxyd_tcp_connections_total", "counter",
	    "Connections to published TCP ports.");
	PUT(udp_flows, "jaco_proxyd_udp_flows_total", "counter", "Flows to published UDP ports.");
	PUT(open_clients, "jaco_proxyd_open_connections", "gauge", "Open client connections.");
	PUT(open_streams, "jaco_proxyd_open_requests", "gauge", "Requests in progress.");
	PUT(waiting, "jaco_proxyd_waiting", "gauge",
	    "Requests and connections that wait for a replica.");
	PUT(throttled, "jaco_proxyd_http_throttled_total", "counter",
	    "Requests rejected with 429.");
#undef PUT
	jaco_metrics_value(out, "jaco_proxyd_password_hashes_total", "counter", "Passwords hashed.",
			   (double)hasher_count(proxy->hasher));
	jaco_metrics_value(out, "jaco_proxyd_table_generation", "gauge", "Revision of its routes.",
			   (double)proxy->generation);
	stats_render(proxy->stats, NULL, out);
}
