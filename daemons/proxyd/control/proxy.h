/* SPDX-License-Identifier: Apache-2.0
 *
 * proxy.h - the control side: workers, what they listen on, which tables they use.
 *
 * Belongs to the control thread.  proxy_apply() makes the workers follow a new configuration; what
 * has not changed is not touched, and no connection is closed by it. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/client/tls.h"
#include "daemons/proxyd/control/ledger.h"
#include "daemons/proxyd/control/ports.h"
#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/pass/stats.h"
#include "daemons/proxyd/worker/worker.h"

#define PROXY_LAST_MS 1000 /* proxy_drain() when the process is to end */

struct proxy_plan {
	struct route_table *table;    /* consumed */
	struct tls_store *tls;        /* consumed; NULL: no HTTPS */
	struct ports_spec *listeners; /* borrowed */
	size_t n_listeners;
};

struct proxy {
	struct worker *workers;
	unsigned n_workers;
	struct stats *stats;
	struct ledger ledger;
	struct hasher *hasher;
	struct ondemand *ondemand;
	struct queues *queues;
	struct access_log *access;
	struct ports ports;
	uint64_t generation; /* of the last plan */
	size_t n_routes;
};

/* Start @n_workers threads (0: one per processor). */
int proxy_open(struct proxy *proxy, unsigned n_workers, const struct worker_limits *limits,
	       struct jaco_err *err);
void proxy_close(struct proxy *proxy);

/* Write an access log from now on; once.  Errors: those of access_open(). */
int proxy_keep_access_log(struct proxy *proxy, const char *path, unsigned one_in,
			  struct jaco_err *err);

/* Follow @plan.  Its listeners are opened, and those it has no more closed, by ports_follow(). */
void proxy_apply(struct proxy *proxy, const struct proxy_plan *plan);

/* Stop accepting and let requests finish.  An idle connection has @last_ms to begin its last
 * request.  May be repeated with less. */
void proxy_drain(struct proxy *proxy, uint32_t last_ms);

/* The connections that are open; 0: all have finished. */
size_t proxy_count_open(const struct proxy *proxy);

/* Wait until every worker has done what it was told. */
void proxy_sync(struct proxy *proxy);

/* A drain waits for no WebSocket.  While a replica is alone nobody takes new connections to
 * published ports, and those that are open, as of brokers and databases, may last for ever: to wait
 * for them would only lengthen the gap.  PROXY_WAKING is all that keeps a service awake. */
enum proxy_flight { PROXY_WAKING, PROXY_DRAINING, PROXY_DRAINING_ALONE };

/* Requests and connections in flight to one address, over all workers and ports.  @host_service is
 * as in struct route_endpoint. */
uint64_t proxy_in_flight(struct proxy *proxy, const struct jaco_netmatch_ip *ip,
			 uint64_t host_service, enum proxy_flight which);

/* The oldest table some request still uses. */
uint64_t proxy_oldest_generation(struct proxy *proxy);

/* Prometheus text. */
void proxy_metrics(struct proxy *proxy, struct jaco_buf *out);

extern const struct worker_limits proxy_default_limits;
