/* SPDX-License-Identifier: Apache-2.0
 *
 * world.h - what the view says about other processes and nodes, as far as a container's start and
 * end depend on it.
 *
 * Pure: only reads the view. */
#pragma once

#include "daemons/runtimed/decide/restart_order.h"
#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"

/* The newest change of the subnet records of @service's networks on @host: what firewall and DNS
 * must have applied.  0: it has none. */
uint64_t world_gate_revision(const struct jaco_view *view, const char *deployment,
			     const struct jaco_service *service, const char *host);

/* Nothing reaches generation @generation of @replica any more: every live node's ingress lists it
 * as draining with nothing in flight or does not serve it at all, and the DNS of the nodes that
 * answer for its networks has dropped it. */
bool world_is_drained(const struct jaco_view *view, const char *replica, uint32_t generation);

/* The prefix of the reports on the replicas of @service.  Those of similar names may match too. */
void world_observed_prefix(char out[static JACO_KEY_MAX], const char *deployment,
			   const char *service);

/* May generation @generation of the replica @id, which fails its health check since @since_ms (wall
 * clock), be restarted now?  Applies restart_order.h to the reports of @service's replicas. */
struct turn world_turn(const struct jaco_view *view, const char *deployment,
		       const struct jaco_service *service, const char *id, int64_t since_ms,
		       int64_t now_ms);
