/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/older_data.h"

#include "libjaco/base/str.h"

struct jaco_older_data jaco_older_data_read(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    const char *service)
{
	struct jaco_older_data found = {.job = NULL};

	for (size_t i = 0; deployment && i < deployment->services.n; i++) {
		const struct wire_service *one = &deployment->services.v[i];
		const struct wire_cron *cron;

		if (!one->job || !one->job->required || !one->job->prepares ||
		    (service && !jaco_str_eq(one->job->prepares, service)))
			continue;
		cron = jaco_view_getf(view, "/cron/%s/%s", deployment->name, one->name);
		if (!cron || cron->passed < one->job->required)
			found.job = one->name;
		else
			found.passed = JACO_MAX(found.passed, cron->succeeded);
	}
	return found;
}
