/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.h - interprets the records of standbys.  Pure.
 *
 * schedd writes the record (schedd/standby.h), the runtimed of its two nodes keep the copy current
 * (runtimed/standby/driver.h), and an operation promotes it (raftd/deploy/promotion.h). */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

const char *jaco_standby_key(const char *deployment, uint64_t id, struct jaco_arena *arena);

/* The standby that @service owns, for the record of its deployment; NULL if it has none. */
struct wire_standby_policy *jaco_standby_policy(const struct jaco_manifest *manifest,
						const struct jaco_service *service,
						struct jaco_arena *arena);

/* Is @standby that of @service in this life of @deployment, and not retired? */
bool jaco_standby_is_of(const struct wire_standby *standby,
			const struct wire_deployment *deployment, const char *service);

/* Is @standby of the kind, and of the very data, that @policy names?  @policy may be NULL. */
bool jaco_standby_matches(const struct wire_standby *standby,
			  const struct wire_standby_policy *policy);

bool jaco_standby_has_directory(const struct wire_standby *standby);

/* Does @seen report that the service of @standby does not start, since the original is missing? */
bool jaco_standby_is_missed_by(const struct wire_standby *standby,
			       const struct wire_obs_replica *seen);

/* Is a node with this report unable to take part in a promotion?  @engine may be NULL. */
bool jaco_standby_lacks_engine(const struct wire_obs_engine *engine);

/* The entry for @standby in the report of a node, which may be NULL; NULL if it has none. */
const struct wire_obs_standby *jaco_standby_find_report(const struct wire_standby *standby,
							const struct wire_obs_standbys *seen);
