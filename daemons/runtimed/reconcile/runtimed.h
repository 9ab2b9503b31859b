/* SPDX-License-Identifier: Apache-2.0
 *
 * runtimed.h - connects the modules of the daemon.
 *
 *   reconcile/ reconciles the node with the cluster's desired state:
 *               observe.c    the engine: connection, events, listing         -> slots
 *               reconcile.c  view + slots -> facts -> plan_next() -> a step
 *               parts.c      calls the parts that slot/parts.def lists
 *               steps.c      carries out one step; container.c creates containers
 *               publish.c    observed records
 *   session/, volume/, oneoff/, telemetry/   user operations: commands, copies, logs
 *   prepare/  prerequisites of a start: networks, firewall and DNS, files
 *   image/    the images that replicas need
 *   slot/     the replicas of this node, the runs of their containers, and the shared state
 *   decide/   decisions, as pure functions */
#pragma once

#include "daemons/runtimed/slot/state.h"

#define RUNTIMED_INIT ((struct runtimed){.daemon = NULL})

extern const struct jaco_service_row runtimed_methods[];
extern const char *const runtimed_topics[];

int runtimed_open(struct runtimed *rt, struct jaco_daemon *daemon, struct jaco_err *err);
void runtimed_cleanup(struct runtimed *rt);
void runtimed_on_view(struct jaco_view *view, void *ctx);
void runtimed_reloaded(void *self);
void runtimed_metrics(void *self, struct jaco_buf *out);
void runtimed_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status);
