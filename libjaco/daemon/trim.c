/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/trim.h"

enum jaco_view_need jaco_trim_replica(struct wire_replica *replica)
{
	*replica = (struct wire_replica){.id = replica->id,
					 .deployment = replica->deployment,
					 .service = replica->service,
					 .generations = replica->generations,
					 .phase = replica->phase,
					 .since = replica->since,
					 .withheld = replica->withheld,
					 .fails = replica->fails,
					 .done = replica->done};
	for (size_t i = 0; i < replica->generations.n; i++) {
		struct wire_replica_gen *gen = &replica->generations.v[i];

		*gen = (struct wire_replica_gen){.generation = gen->generation,
						 .host = gen->host,
						 .intent = gen->intent,
						 .drain_until = gen->drain_until,
						 .drain_written = gen->drain_written};
	}
	return JACO_VIEW_TRIMMED;
}

enum jaco_view_need jaco_trim_observed(struct wire_obs_replica *replica)
{
	for (size_t i = 0; i < replica->generations.n; i++) {
		struct wire_obs_gen *gen = &replica->generations.v[i];

		*gen = (struct wire_obs_gen){.generation = gen->generation,
					     .state = gen->state,
					     .healthy = gen->healthy,
					     .paused = gen->paused,
					     .addresses = gen->addresses,
					     .revision = gen->revision,
					     .started = gen->started};
	}
	return JACO_VIEW_TRIMMED;
}

static void trim_service(struct wire_service *service)
{
	*service = (struct wire_service){.name = service->name,
					 .replicas = service->replicas,
					 .placement = service->placement,
					 .hosts = service->hosts,
					 .networks = service->networks,
					 .network_mode = service->network_mode,
					 .dns = service->dns};
}

enum jaco_view_need jaco_trim_deployment(struct wire_deployment *deployment)
{
	*deployment = (struct wire_deployment){.name = deployment->name,
					       .services = deployment->services,
					       .retired = deployment->retired,
					       .networks = deployment->networks,
					       .former_networks = deployment->former_networks,
					       .deleting = deployment->deleting};
	for (size_t i = 0; i < deployment->services.n; i++)
		trim_service(&deployment->services.v[i]);
	for (size_t i = 0; i < deployment->retired.n; i++)
		trim_service(&deployment->retired.v[i]);
	return JACO_VIEW_TRIMMED;
}
