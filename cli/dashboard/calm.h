/* SPDX-License-Identifier: Apache-2.0
 *
 * calm.h - keeps the rows of deployments that have no condition, until a change concerns them.  The
 * dashboard's next state then costs only the other deployments.  Pure. */
#pragma once

#include <jansson.h>

#include "libjaco/base/strmap.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Zeroed: empty. */
struct calm {
	struct jaco_strmap rows; /* as jaco_facts.calm */
};

/* Returns the rows of the replicas of @deployment, borrowed; NULL if it is not calm. */
json_t *calm_find_replicas(const struct calm *calm, const char *deployment);

/* The deployment of @row has no condition, and is not in @calm yet. */
void calm_add(struct calm *calm, const struct wire_deployment_row *row, json_t *replicas);

/* @changes are those of a view with jaco_conditions_sift(). */
void calm_forget(struct calm *calm, const struct jaco_changes *changes);
void calm_fini(struct calm *calm);
