/* SPDX-License-Identifier: Apache-2.0
 *
 * depends.h - decides whether the dependencies of a container let it start.  Pure over a view. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* The first depends_on of @service that does not hold, as "db (service_healthy)" in @out; false
 * when all hold.  Any replica on any node will do, as long as it is wanted there: one that is about
 * to end, or of a deployment that was deleted, is not.  A job must have completed as @revision,
 * whose @manifest it is, describes it; the run of another revision does not count.
 * With @skips_down, a service that is lost or failing counts as well, unless it must complete. */
bool jaco_depends_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
			uint64_t revision, const struct jaco_service *service, bool skips_down,
			char *out, size_t bytes);

/* Is a replica of a dependency of @service being replaced, or about to be? */
bool jaco_depends_is_changing(const struct jaco_view *view, const struct wire_deployment *now,
			      const struct wire_service *service);

/* The service that a new container for @gen waits for, by the current record alone; or NULL. */
const char *jaco_depends_find_awaited(const struct jaco_view *view,
				      const struct wire_deployment *now,
				      const struct wire_service *service,
				      const struct wire_replica_gen *gen);

/* Does @seen report no fault, but at most a usual step of a start? */
bool jaco_depends_is_unhindered(const struct wire_obs_gen *seen);
