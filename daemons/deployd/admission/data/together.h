/* SPDX-License-Identifier: Apache-2.0
 *
 * together.h - decides which services keep their replicas on one node, with one copy of their data.
 *
 * The decision is stored as service.together.  The files alone cannot make it: a service that has
 * copies on several nodes keeps them, since each may hold data that the others lack. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/model/manifest/manifest.h"

/* The name of a volume or directory that replicas of @service would share under docker compose.
 * NULL if there is none, or if the files say where the replicas run. */
const char *together_find_data(const struct jaco_manifest *manifest,
			       const struct jaco_service *service);

/* Set together in the services of @after, the record of @manifest.  @before may be NULL. */
void together_decide(const struct api_facts *facts, const struct jaco_manifest *manifest,
		     const struct wire_deployment *before, struct wire_deployment *after);

/* Give the new @record of a service what was @decided for another record of it. */
void together_copy(struct wire_service *record, const struct wire_service *decided);

/* A standby has one copy of the data.  Errors: VALIDATION_FAILED - a service has several. */
int together_check_standbys(const struct wire_deployment *deployment, struct jaco_err *err);

/* Set together in the stored @record of one service, before it is scaled to @replicas.
 * Errors: CONFLICT - its replicas cannot share the only copy of its data. */
int together_scale(const struct api_facts *facts, const struct jaco_manifest *manifest,
		   struct wire_service *record, uint32_t replicas, struct jaco_err *err);
