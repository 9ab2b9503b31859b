/* SPDX-License-Identifier: Apache-2.0
 *
 * deleted.h - remembers the names that deleted deployments had in shared networks.
 *
 * The store keeps nothing of such a deployment, but its neighbours may still ask for it. */
#pragma once

#include "libjaco/wire/records.h"

#define DELETED_MAX 64 /* the oldest is replaced */

/* Zeroed: empty. */
struct deleted {
	struct deleted_name {
		char deployment[JACO_DEPLOYMENT_MAX + 1];
		char network[JACO_NAME_MAX + 1], name[JACO_NAME_MAX + 1];
	} v[DELETED_MAX];
	size_t n_added;
};

void deleted_add(struct deleted *deleted, const struct wire_deployment *deployment);

/* The last deployment that had @name in a shared network of @asker, which may be NULL; or NULL. */
const char *deleted_find(const struct deleted *deleted, const struct wire_deployment *asker,
			 const char *name);
