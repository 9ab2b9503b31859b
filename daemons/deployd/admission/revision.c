/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/revision.h"

#include <string.h>

#include "daemons/deployd/data/volume.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/migrated.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/targets.h"
#include "libjaco/rules/way_back.h"
#include "libjaco/wire/records.h"

#define REVISIONS_MAX 100 /* of the list in rolled_back */

/* What a replica had before the change that is on its way, if one is. */
static const struct wire_replica_gen *settled_gen(const struct wire_replica *replica)
{
	if (replica->previous)
		return replica->previous;
	return replica->generations.n ? &replica->generations.v[0] : NULL;
}

/* A container that on average did not stay well for so long has been in trouble from its first
 * moment; what failed after a longer run did come up once. */
#define STEADY_MS (UINT64_C(10) * 60 * 1000)

/* Is @replica known never to have been well?  Its first container tells; a later one replaced what
 * may have been. */
static bool never_ran(const struct api_facts *facts, const struct wire_replica *replica)
{
	const struct wire_replica_gen *gen =
		replica->generations.n ? &replica->generations.v[0] : NULL;
	const struct wire_obs_gen *seen =
		gen ? jaco_view_seen(facts->view, replica->id, gen) : NULL;

	if (replica->last_generation > 1 || (gen && gen->generation > 1))
		return false;
	if (!seen)
		return !gen;
	if (seen->healthy || seen->state == JACO_REPLICA_COMPLETED ||
	    seen->state == JACO_REPLICA_STOPPED)
		return false;
	return !seen->container_id || seen->since < gen->placed ||
	       (seen->since - gen->placed) / (UINT64_C(1) + seen->restarts) < STEADY_MS;
}

/* Does @replica show whether its revision came up?  The runs of a job, what is being removed and
 * what is on a node that was given up or removed may never get the revision's spec. */
static bool is_evidence(const struct api_facts *facts, const struct wire_service *service,
			const struct wire_replica *replica)
{
	const struct wire_replica_gen *gen = settled_gen(replica);
	const struct wire_node *node = gen ? jaco_keys_find_node(facts->view, gen->host) : NULL;

	if (!service || service->job || jaco_str_eq(replica->phase, "leaving"))
		return false;
	return !gen || (node && !node->lost);
}

/* A rollout can fail although all containers have its spec, as after a migration. */
static bool revision_is_halted(const struct api_facts *facts, const struct wire_deployment *old,
			       const char *service)
{
	const struct wire_rollout *rollout = deploy_find_rollout(facts, old->name, service);

	return rollout && rollout->to_revision == old->revision &&
	       (rollout->state == JACO_ROLLOUT_PAUSED ||
		(rollout->state == JACO_ROLLOUT_ROLLED_BACK &&
		 (rollout->from_revision || !old->retries)));
}

/* Has @replica kept crashing since the current release brought it?  A release that has served
 * for a while, or has given data another place, is still the best one to return to. */
static bool revision_is_crashing(const struct api_facts *facts, const struct wire_deployment *old,
				 const struct wire_replica *replica)
{
	const struct wire_rollout *rollout =
		deploy_find_rollout(facts, old->name, replica->service);
	const struct wire_replica_gen *gen = settled_gen(replica);
	const struct wire_obs_gen *seen =
		gen ? jaco_view_seen(facts->view, replica->id, gen) : NULL;

	if (!rollout || !rollout->trial_began ||
	    rollout->trial != (old->release ? old->release : old->revision))
		return false;
	if (rollout->state == JACO_ROLLOUT_ROLLED_BACK && (rollout->from_revision || !old->retries))
		return true;
	return seen && jaco_records_is_crashing(seen) && !old->converts &&
	       facts->now_ms < rollout->trial_began + STEADY_MS;
}

/* The port of a route that is closed at @replica, which the current revision added; or 0.  A new
 * service has no rollout that would say so. */
static uint32_t revision_find_closed_port(const struct api_facts *facts,
					  const struct wire_deployment *old,
					  const struct wire_replica *replica)
{
	const struct wire_replica_gen *gen = settled_gen(replica);
	const struct wire_revision *release =
		old->release ? deploy_find_revision(facts, old->name, old->release) : NULL;
	uint64_t since_ms = release ? release->time : old->updated;
	const struct wire_obs_requests *report =
		gen && gen->generation == 1 && gen->placed >= since_ms &&
				facts->now_ms < gen->placed + STEADY_MS
			? jaco_view_getf(facts->view, "/obs/node/%s/requests", gen->host)
			: NULL;

	for (size_t i = 0; report && i < report->replicas.n; i++)
		if (report->replicas.v[i].unreachable &&
		    jaco_str_eq(report->replicas.v[i].replica, replica->id))
			return report->replicas.v[i].port;
	return 0;
}

/* Why the revision in force has not come up; NULL: it has.  It has not while a replica still has,
 * or has again, another spec, or a rollout is paused, nor when no replica of a service ever ran. */
static const char *find_flaw(const struct api_facts *facts, const struct wire_deployment *old)
{
	const char *prefix = deploy_replicas_prefix(facts->arena, old->name, NULL), *flaw = NULL;
	const struct wire_service *last = NULL; /* replicas come service by service */
	bool has_run = true;

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_replica, replica) {
		const struct wire_service *service = deploy_service(old, replica->service);
		const struct wire_replica_gen *gen = settled_gen(replica);

		if (!is_evidence(facts, service, replica))
			continue;
		if (service != last && !has_run)
			break;
		has_run = (service == last && has_run) ||
			  !(never_ran(facts, replica) ||
			    revision_find_closed_port(facts, old, replica));
		last = service;
		if ((gen && strcmp(gen->spec_hash, service->spec_hash) != 0) ||
		    revision_is_halted(facts, old, service->name))
			flaw = jaco_arena_printf(facts->arena, "the rollout of %s did not finish",
						 service->name);
		if (revision_is_crashing(facts, old, replica))
			return jaco_arena_printf(facts->arena, "%s did not keep running",
						 service->name);
	}
	JACO_VIEW_FOREACH_RECORD(facts->view, "/route/", wire_route, route)
		if (!flaw && route->pending && jaco_str_eq(route->deployment, old->name) &&
		    (route->kept || !jaco_str_eq(jaco_targets_get_service(route), route->service)))
			flaw = jaco_arena_printf(facts->arena, "%s did not answer on port %u",
						 route->service, route->port);
	return has_run ? flaw
		       : jaco_arena_printf(facts->arena, "no replica of %s came up", last->name);
}

void revision_previous(const struct api_facts *facts, const struct wire_deployment *old,
		       const struct wire_revision *restored, struct wire_revision *out)
{
	/* what took another back came up once before */
	out->skips = old->undoes && !old->retries ? NULL : find_flaw(facts, old);
	if (restored) /* whoever leaves a revision that way rejects it */
		out->previous = restored->previous;
	else if (!out->skips)
		out->previous = old->revision;
	else
		out->previous = old->restores ? old->restores : old->previous;
	if (!deploy_find_revision(facts, old->name, out->previous))
		out->previous = 0;
}

/* Why a rollback passes over the revision before @next. */
static const char *revision_explain_skip(const struct api_facts *facts,
					 const struct wire_revision *next)
{
	const struct wire_revision *before =
		deploy_find_revision(facts, next->deployment, next->number - 1);

	if (next->skips)
		return next->skips;
	if (before && volume_is_same_release(before, next, facts->arena))
		return "it is the same release, before its data was switched";
	return next->previous == next->number - 1
		       ? "an earlier rollback already returned to it or to an older revision"
		       : "it was rolled back";
}

void revision_skipped(const struct api_facts *facts, const struct wire_deployment *now,
		      struct wire_rolled_back *out)
{
	out->skipped.v = jaco_arena_alloc_n(facts->arena, REVISIONS_MAX, sizeof(*out->skipped.v));
	for (uint64_t n = now->revision; n > out->revision + 1 && out->skipped.n < REVISIONS_MAX;
	     n--) {
		const struct wire_revision *next = deploy_find_revision(facts, now->name, n);

		if (!next) /* those before it are not kept either */
			break;
		if (next->release)
			continue;
		out->skipped.v[out->skipped.n++] = (struct wire_skipped_revision){
			.revision = n - 1, .reason = revision_explain_skip(facts, next)};
	}
}

/* The revision that followed @restored; NULL if it is not kept. */
static const struct wire_revision *revision_find_next(const struct api_facts *facts,
						      const struct wire_revision *restored)
{
	return deploy_find_revision(facts, restored->deployment, restored->number + 1);
}

bool revision_came_up(const struct api_facts *facts, const struct wire_revision *restored)
{
	const struct wire_revision *next = revision_find_next(facts, restored);

	return !next || !next->skips;
}

/* Under the same tag, the image of an earlier revision is the earlier one. */
static bool revision_is_downgrade(const struct jaco_service *now, const struct jaco_service *then,
				  struct jaco_arena *arena)
{
	if (!then || !now->image || !then->image || !now->is_stateful || !jaco_recipe_find(now) ||
	    (jaco_str_eq(now->image, then->image) && jaco_str_eq(now->update, then->update)))
		return false;
	return strverscmp(jaco_arena_strndup(arena, then->image, strcspn(then->image, "@")),
			  jaco_arena_strndup(arena, now->image, strcspn(now->image, "@"))) <= 0;
}

bool revision_leads_forward(const struct apply *apply)
{
	const char *prefix = jaco_keys_counter(
		apply->arena, jaco_arena_printf(apply->arena, "%s/", apply->old.name));

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_counter, counter)
		if (counter->migrated > apply->cause->restored->number)
			return false;
	return apply->old.restores && apply->cause->restored->number > apply->old.restores;
}

/* A migration that is running or has failed may have done part of its work. */
static bool revision_has_begun(const struct apply *apply, const struct jaco_service *service)
{
	const char *prefix = deploy_replicas_prefix(apply->arena, apply->old.name, service->name);

	if (!service->is_one_shot || apply->old.restores)
		return false;
	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_replica, first)
		return !first->done && first->generations.n > 0 &&
		       first->generations.v[first->generations.n - 1].revision >
			       apply->cause->restored->number;
	return false;
}

void revision_find_crossed(const struct apply *apply, struct wire_rolled_back *out)
{
	const struct wire_revision *restored = apply->cause->restored;
	struct jaco_arena *arena = apply->arena;
	size_t n = apply->old.services.n;
	const struct wire_revision *next = revision_find_next(apply->facts, restored);
	bool has_backup = false;

	out->migrated.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->migrated.v));
	out->downgraded.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->downgraded.v));
	for (size_t i = 0; apply->old_manifest && i < n; i++) {
		const struct wire_service *service = &apply->old.services.v[i];
		const char *name = service->name;
		const struct jaco_service *now = jaco_manifest_service(apply->old_manifest, name);
		struct jaco_migrated found =
			jaco_migrated_read(apply->facts->view, &apply->old, name, restored->number);

		has_backup |= service->job && service->job->backup;
		if (!now || service->job || jaco_str_eq(name, apply->upgrade.plan.service) ||
		    wire_dict_get(&out->databases, name))
			continue;
		if (revision_is_downgrade(now, jaco_manifest_service(apply->manifest, name), arena))
			out->downgraded.v[out->downgraded.n++] = name;
		else if (found.is_found || revision_has_begun(apply, now))
			out->migrated.v[out->migrated.n++] = name;
		if (found.change)
			wire_dict_add(&out->changes, name, found.change, arena);
	}
	out->extension =
		jaco_migrated_find_extension(apply->facts->view, &apply->old, restored->number);
	if (!has_backup || out->migrated.n + out->downgraded.n + out->databases.n == 0 || !next)
		return;
	out->before = next->time;
	out->since = jaco_way_back_read(apply->facts->view, &apply->old, restored->number, arena)
			     .since_ms;
}

static const char *revision_prefix(const struct api_facts *facts, const char *deployment)
{
	return jaco_keys_revision(facts->arena, jaco_arena_printf(facts->arena, "%s/", deployment));
}

uint64_t revision_find_last(const struct api_facts *facts, const char *deployment, uint64_t release)
{
	const char *prefix = revision_prefix(facts, deployment);
	uint64_t last = release;

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_revision, one)
		if (one->release == release)
			last = JACO_MAX(last, one->number);
	return last;
}

/* How many releases follow @release once @now is committed. */
static uint64_t revision_count_later(const struct api_facts *facts,
				     const struct wire_deployment *now, uint64_t release)
{
	const char *prefix = revision_prefix(facts, now->name);
	uint64_t n = !now->release;

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_revision, one)
		n += !one->release && one->number > release && one->number < now->revision;
	return n;
}

/* A release keeps its first record for the history, and its last one for a rollback.  Containers
 * may still need any recent one. */
static bool revision_is_kept(const struct api_facts *facts, const struct wire_deployment *now,
			     const struct wire_revision *one)
{
	uint64_t keep = (uint64_t)facts->config->revision_history;
	uint64_t release = one->release ? one->release : one->number, last;

	if (one->number == JACO_REVISION_STAGED || one->number + keep > now->revision ||
	    one->number == now->previous)
		return true;
	last = revision_find_last(facts, now->name, release);
	return (one->number == release || one->number == last) &&
	       (last == now->previous || revision_count_later(facts, now, release) < keep);
}

void revision_prune(struct draft *txn, const struct api_facts *facts,
		    const struct wire_deployment *now, const struct wire_revision *restored)
{
	const char *prefix = revision_prefix(facts, now->name);

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_revision, one)
		if (!revision_is_kept(facts, now, one) &&
		    !(restored && restored->number == one->number))
			draft_delete(txn, deploy_revision_key(txn->arena, now->name, one->number));
}
