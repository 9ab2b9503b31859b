/* SPDX-License-Identifier: Apache-2.0
 *
 * How many replicas a person may ask for. */
#include "libjaco/api/deployment.h"

#include "tests/lib/test.h"

static const struct wire_deployment shop = {.name = "shop"};

JT_CASE(single_service_scales_only_to_zero_or_one)
{
	struct wire_service service = {.name = "web"};
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(deploy_may_scale(&shop, &service, 7, &err), &err);
	service.single = true;
	JT_OK(deploy_may_scale(&shop, &service, 0, &err), &err);
	JT_OK(deploy_may_scale(&shop, &service, 1, &err), &err);
	JT_FAILS_WITH(deploy_may_scale(&shop, &service, 2, &err), VALIDATION_FAILED,
		      "cannot have more than one", &err);
}

JT_CASE(jobs_and_global_services_cannot_be_scaled)
{
	struct wire_job job = {.schedule = "@daily"};
	struct wire_service tidy = {.name = "tidy", .job = &job};
	struct wire_service agent = {.name = "agent", .placement = JACO_PLACE_GLOBAL};
	struct jaco_err err = JACO_ERR_INIT;

	JT_FAILS_WITH(deploy_may_scale(&shop, &tidy, 1, &err), VALIDATION_FAILED,
		      "jaco run shop/tidy", &err);
	JT_FAILS_WITH(deploy_may_scale(&shop, &agent, 1, &err), VALIDATION_FAILED, "on every node",
		      &err);
}

JT_MAIN(JT_RUN(single_service_scales_only_to_zero_or_one),
	JT_RUN(jobs_and_global_services_cannot_be_scaled))
