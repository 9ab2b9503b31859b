/* SPDX-License-Identifier: Apache-2.0
 *
 * work.c - weighs what a node has seen a new container do against the requests that explain it.
 *
 * runtimed's change/work.h takes the samples.  A container that is not watched counts as idle: it
 * has nothing to lose, or its node runs the previous release of JACO. */
#include "daemons/schedd/pass.h"

#define CPU_MS     2000 /* in 30 seconds; an idle server or interpreter needs far less */
#define REQUEST_MS 100  /* of CPU time, for each request */

/* Requests to any of its services may make the deployment write. */
static bool work_has_visitors(const struct plan_pass *pass)
{
	ORDER_FOREACH(pass, service)
	{
		size_t n;
		const struct world_replica *replicas =
			world_replicas(pass->world, service->deployment, service->name, &n);

		for (size_t i = 0; i < n; i++) {
			const struct world_observed *now = world_seen(pass->world, &replicas[i]);
			const struct world_observed *old = world_observed(
				pass->world, replicas[i].id, replicas[i].old.generation);

			if ((now && now->requests.ok + now->requests.failed) ||
			    (old && old->requests.ok + old->requests.failed))
				return true;
		}
	}
	return false;
}

/* A write of its own may be that of a request, or part of a migration, so it leaves a doubt. */
struct verdict_work work_weigh(const struct plan_pass *pass, const struct world_observed *seen,
			       const struct world_requests *requests)
{
	const struct world_activity *activity = &seen->activity;
	/* those that it has answered in the last minute */
	uint64_t n_requests = requests->ok + (requests->status ? requests->failed : 0);
	bool is_writing = activity->has_transaction || (activity->writes && n_requests == 0) ||
			  ((activity->creates || activity->talks) && !work_has_visitors(pass));
	bool may_write = is_writing || activity->writes || activity->is_unsure;

	return (struct verdict_work){.is_busy = is_writing || activity->is_young ||
						activity->cpu_ms >=
							CPU_MS + n_requests / 2 * REQUEST_MS ||
						(may_write && pass_forbids_pause(pass)),
				     .may_write = may_write};
}

/* A rollback stops the new containers of all services. */
bool work_is_elsewhere(const struct plan_pass *pass)
{
	ORDER_FOREACH(pass, service)
	{
		size_t n;
		const struct world_replica *replicas =
			world_replicas(pass->world, service->deployment, service->name, &n);

		for (size_t i = 0; i < n; i++) {
			const struct world_observed *seen = world_seen(pass->world, &replicas[i]);

			if (seen && service != pass->service && seen->activity.has_transaction &&
			    !seen->requests.first_ok_ms)
				return true;
		}
	}
	return false;
}
