/* SPDX-License-Identifier: Apache-2.0
 *
 * migrated.h - reads from a view whether data was migrated after a revision; see migration.h. */
#pragma once

#include "libjaco/daemon/view.h"

struct jaco_migrated {
	bool is_found;      /* that revision may be unable to use the data */
	const char *change; /* what has changed; NULL: the data could not be inspected */
};

struct jaco_migrated jaco_migrated_read(const struct jaco_view *view,
					const struct wire_deployment *deployment,
					const char *service, uint64_t revision);

/* The same for any service of @deployment.  A known change is preferred. */
struct jaco_migrated jaco_migrated_find(const struct jaco_view *view,
					const struct wire_deployment *deployment,
					uint64_t revision);

/* What has changed in a schema after @revision in a way that its code can use; NULL: nothing.  A
 * rollback keeps that change. */
const char *jaco_migrated_find_extension(const struct jaco_view *view,
					 const struct wire_deployment *deployment,
					 uint64_t revision);

/* The latest counter.asked of the services of @deployment. */
uint64_t jaco_migrated_asked(const struct jaco_view *view,
			     const struct wire_deployment *deployment);
