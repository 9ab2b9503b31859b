/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/release/drill.h"

#include <string.h>

#include "daemons/schedd/place/constraint.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"

#define TRIES_MAX 5 /* other nodes, before that of the database */
#define NO_IMAGE "-" /* for files, and for a database that did not run */

/* The runs that have made backups for the drill @job; NULL if there are none.  A restored cluster
 * has no runs, and its nodes are busy with the data. */
static const struct world_cron *drill_find_backups(struct plan *plan, const struct world *world,
						   const struct world_service *job)
{
	const struct world_service *backup;
	const struct world_cron *cron;

	if (!jaco_str_starts(job->name, JACO_DRILL_JOB) ||
	    jaco_str_eq(job->deployment, JACO_BACKUP_DEPLOYMENT))
		return NULL;
	backup = world_service(world, job->deployment,
			       jaco_arena_printf(plan->arena, JACO_BACKUP_JOB "%s",
						 job->name + strlen(JACO_DRILL_JOB)));
	if (!backup || !backup->job || !backup->job->is_backup)
		return NULL;
	cron = world_cron(world, backup->deployment, backup->name);
	return cron && cron->n_runs > 0 && cron->succeeded_ms ? cron : NULL;
}

/* The image on which the database of @job runs; NULL while a release may still be taken back. */
static const char *drill_find_image(const struct world *world, const struct world_service *job)
{
	const struct world_service *database =
		world_service(world, job->deployment, job->network_of);
	size_t n;
	const struct world_replica *replica =
		world_replicas(world, job->deployment, job->network_of, &n);
	const struct world_observed *seen = database && n > 0 ? world_seen(world, replica) : NULL;

	if (!seen || seen->state != JACO_REPLICA_RUNNING || replica->phase != WORLD_SETTLED ||
	    replica->old.generation || !world_is_current(database, &replica->now))
		return NULL;
	return seen->content && seen->content[0] ? seen->content : NULL;
}

static bool drill_waits_for_backup(const struct world *world, const struct world_service *job)
{
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *run = &world->replicas[i];
		const struct world_service *service =
			run->phase == WORLD_SETTLED && jaco_str_eq(run->deployment, job->deployment)
				? world_service(world, run->deployment, run->service)
				: NULL;

		if (service && service->job && service->job->is_backup)
			return true;
	}
	return false;
}

const char *drill_get_tested(struct plan *plan, const struct world *world,
			     const struct world_service *job, const char *before)
{
	const char *image;

	if (!drill_find_backups(plan, world, job))
		return before;
	image = drill_find_image(world, job);
	return image ? image : before ? before : NO_IMAGE;
}

bool drill_is_due(struct plan *plan, const struct world *world, const struct world_service *job,
		  const char *tested)
{
	const struct world_cron *backups = drill_find_backups(plan, world, job);
	const char *image = backups ? drill_find_image(world, job) : NULL;

	if (!backups || (job->network_of[0] && !image))
		return false;
	if (tested ? !image || strcmp(image, tested) == 0
		   : world->now_ms - backups->succeeded_ms > DRILL_RECENT_MS)
		return false;
	return plan_is_due(plan, world, backups->succeeded_ms + DRILL_DELAY_MS) &&
	       !drill_waits_for_backup(world, job);
}

/* --- its node --- */

bool drill_is_of_database(const struct world_service *job)
{
	return jaco_str_starts(job->name, JACO_DRILL_JOB) && job->network_of && job->network_of[0];
}

/* How many runs of the current drill lacked disk space: on @host, or on any node for NULL. */
static size_t drill_count_tries(const struct world_cron *cron, const char *host)
{
	size_t n = 0;

	for (size_t i = cron->n_runs; i-- > 0;) {
		const struct world_run *run = &cron->runs[i];

		if (run->state == JACO_RUN_RUNNING)
			continue;
		if (run->state != JACO_RUN_STOPPED || run->exit_code != JACO_BACKUP_NO_ROOM)
			break;
		n += !host || jaco_str_eq(run->host, host);
	}
	return n;
}

/* The copy takes as much memory as its settings allow, which were chosen for @home.  A log can be
 * replayed only on the same architecture. */
static bool drill_fits(const struct world_service *database, const struct world_node *home,
		       const struct world_node *node)
{
	return node != home && node->is_reachable && node->has_engine && node->has_isolation &&
	       !node->is_full && node->intent == JACO_NODE_INTENT_ACTIVE &&
	       jaco_str_eq(node->arch, home->arch) &&
	       node->memory_bytes >= home->memory_bytes / 10 * 9 &&
	       constraint_allows(database, node);
}

const char *drill_choose_node(const struct world *world, const struct world_service *job,
			      const struct world_cron *cron)
{
	const struct world_service *database;
	const struct world_replica *replicas;
	const struct world_node *home;
	size_t n;

	if (!drill_is_of_database(job))
		return NULL;
	database = world_service(world, job->deployment, job->network_of);
	replicas = world_replicas(world, job->deployment, job->network_of, &n);
	home = database && n > 0 ? world_node(world, replicas[0].now.host) : NULL;
	if (!home || drill_count_tries(cron, home->name) > 0)
		return NULL;
	if (!job->job->roams || drill_count_tries(cron, NULL) >= TRIES_MAX)
		return home->name;
	for (size_t i = 1; i < world->n_nodes; i++) { /* the next ones, so that drills spread */
		const struct world_node *node =
			&world->nodes[((size_t)(home - world->nodes) + i) % world->n_nodes];

		if (drill_fits(database, home, node) && drill_count_tries(cron, node->name) == 0)
			return node->name;
	}
	return home->name;
}
