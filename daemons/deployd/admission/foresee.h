/* SPDX-License-Identifier: Apache-2.0
 *
 * foresee.h - refuses a change that needs more replicas, addresses or ports than the cluster has.
 *
 * Apply, rollback, scale and start all ask here.  Only what grows is checked, so a cluster that is
 * above a limit can still be updated and reduced. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/manifest/manifest.h"

/* An amount that the deployment uses, before and after the change. */
struct foresee_use {
	uint64_t before, after;
};

struct foresee_network {
	const char *name;
	struct foresee_use hosts;    /* nodes that it spans */
	struct foresee_use replicas; /* addresses in the whole cluster */
	size_t n_claimed;            /* its subnets */
	uint64_t room;               /* for containers, in these */
};

struct foresee {
	struct jaco_cidr pool;
	unsigned bits;   /* ipam_prefix */
	uint64_t n_used; /* addresses of the pool that are in subnets */
	size_t n_members;
	const char *deployment;
	struct foresee_network *networks;
	size_t n_networks;
	struct foresee_use replicas, ports;
	uint64_t other_replicas, other_ports; /* of the other deployments */
	uint64_t descriptors;                 /* that the ingress may open */
};

/* Pure.  Errors: LIMIT_EXCEEDED, SUBNET_POOL_EXHAUSTED, ADDRESS_POOL_EXHAUSTED - with the
 * numbers. */
int foresee_check(const struct foresee *foresee, struct jaco_err *err);

/* The same for replacing the stored record of a deployment, if there is one, with @after.
 * @manifest has its new ports; NULL: they do not change. */
int foresee_change(const struct api_facts *facts, const struct wire_deployment *after,
		   const struct jaco_manifest *manifest, struct jaco_err *err);
