/* SPDX-License-Identifier: Apache-2.0
 *
 * rerun.h - gives a new spec_hash to each service that a release starts again without a change of
 * its definition (libjaco/model/manifest/compare/rerun.h).  The order of a rollout, its checks
 * and its rollback then apply as for any other change.  Pure. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

struct rerun_release {
	const struct jaco_manifest *before, *after; /* @before may be NULL */
	const struct jaco_diff *diff;
	const struct wire_deployment *old;
	const struct wire_revision *restored;
	const struct wire_strs *refilled;
	/* its services that get other values than they had */ /* by a rollback; or NULL */
};

/* Set the hashes of @deployment, and list in @specs those that nodes cannot compute. */
void rerun_set_hashes(const struct rerun_release *release, struct wire_deployment *deployment,
		      struct wire_dict *specs, struct jaco_arena *arena);

/* `jaco restart` of @service also restarts its dependents with `restart: true`, and theirs.
 * Returns a flag for each service of @deployment. */
const bool *rerun_find_restarted(const struct wire_deployment *deployment, const char *service,
				 struct jaco_arena *arena);
