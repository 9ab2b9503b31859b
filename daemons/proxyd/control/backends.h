/* SPDX-License-Identifier: Apache-2.0
 *
 * backends.h - the eligible and the draining replicas of each deployment, read again from the view
 * only when that deployment changes.
 *
 * Pure.  An eligible replica is running, healthy, desired, not draining, and on a reachable node;
 * if a service has none, all its running replicas are eligible.  Replicas and services borrow from
 * the view, so they are valid only in the pass that has called backends_update(). */
#pragma once

#include "libjaco/daemon/nets.h"
#include "libjaco/daemon/view.h"
#include "libjaco/model/netmatch.h"
#include "libjaco/wire/wire.h"

/* One container that is eligible for traffic or is draining. */
struct backend {
	const char *id, *deployment, *service, *host;
	uint32_t generation;
	uint64_t revision;
	struct jaco_netmatch_ip ip, ip4, ip6; /* as in struct route_endpoint */
	uint64_t host_service;                /* the same */
	bool has_ip;
	bool is_healthy;
	bool sees_clients, sees_substitutes; /* as in struct route_endpoint */
	bool has_own_drain; /* draining with an explicitly configured drain time */
	bool is_unsettled;  /* schedd is replacing or moving it */
};

struct backends_service {
	const char *name;
	const struct backend *serving;
	size_t n_serving;
	bool is_wanted;  /* it has a replica that is not being removed */
	bool is_staying; /* it has a replica that will serve again */
	uint64_t digest; /* changes with everything that a route takes from it */
};

struct backends_part {
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	struct jaco_arena arena; /* of the lists */
	struct backends_service *services;
	size_t n_services;
	struct backend *serving, *draining;
	size_t n_serving, n_draining, n_healthy;
	struct wire_drain_ack *undesired; /* containers that have no desired generation */
	size_t n_undesired;
	bool is_busy;    /* a replica is not settled */
	bool is_judged;  /* a rollout watches the requests of one */
	uint64_t digest; /* of its services */
	int64_t changed_ms;
	uint64_t round; /* the last update that read it */
};

/* Zero-initialized: empty. */
struct backends {
	struct backends_part **v; /* sorted by deployment */
	size_t n, cap;
	uint64_t foreign; /* hash of the input's */
	uint64_t round, n_read;
};

struct backends_input {
	const struct jaco_view *view;
	const char *host;
	struct jaco_cidr range;    /* the container address pool */
	struct jaco_cidrs foreign; /* this machine's networks that JACO does not manage */
	struct jaco_cidrs docker;  /* those of them that have Docker's other containers */
	int64_t now_ms;
};

/* Read the deployments in @changes again.  It must have all changes since the last call. */
void backends_update(struct backends *backends, const struct jaco_changes *changes,
		     const struct backends_input *in);

/* NULL: it has no replicas. */
const struct backends_part *backends_find_part(const struct backends *backends,
					       const char *deployment);

/* A service without replicas, or NULL as @service, gives an empty one. */
const struct backends_service *backends_get(const struct backends *backends, const char *deployment,
					    const char *service);

/* The service that gets the requests of @route: the one of libjaco/rules/targets.h, unless that has
 * no container left. */
const char *backends_choose_service(const struct backends *backends,
				    const struct wire_route *route);

/* Fill in what obs_ingress says about serving replicas.  If there are many, it lists only
 * those that somebody may wait for.  Returns whether it did. */
bool backends_list_serving(const struct backends *backends, int64_t now_ms,
			   struct jaco_arena *arena, struct wire_obs_ingress *out);

void backends_fini(struct backends *backends);
#define backends_cleanup backends_fini
