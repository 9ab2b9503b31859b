/* SPDX-License-Identifier: Apache-2.0
 *
 * older_data.h - finds the job with the schedule @older-data that a service waits for.  Pure. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

struct jaco_older_data {
	const char *job; /* must succeed before the service may run; NULL: none */
	uint64_t passed; /* when such a job last succeeded; 0: never */
};

/* Without @service, for all services of @deployment.  That may be NULL too. */
struct jaco_older_data jaco_older_data_read(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    const char *service);
