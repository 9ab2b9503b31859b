/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/revision.h"

#include <string.h>

#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/recipe/recipe.h"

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

/* What its node says of @gen; false: nothing. */
static bool find_seen(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_replica *replica, const struct wire_replica_gen *gen,
		      struct wire_obs_gen *out)
{
	const struct record *record = records_find(
		&raftd->node.records,
		jaco_arena_printf(call->arena, "/obs/replica/%s@%s", replica->id, gen->host));
	struct wire_obs_replica seen;

	if (!record || jaco_unpack(&wire_obs_replica_desc, record->value.data, record->value.n,
				   call->arena, &seen, NULL) < 0)
		return false;
	for (size_t i = 0; i < seen.generations.n; i++)
		if (seen.generations.v[i].generation == gen->generation) {
			*out = seen.generations.v[i];
			return true;
		}
	return false;
}

/* Is @replica known never to have been well?  Its first container tells; a later one replaced what
 * may have been. */
static bool never_ran(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_replica *replica)
{
	const struct wire_replica_gen *gen =
		replica->generations.n ? &replica->generations.v[0] : NULL;
	struct wire_obs_gen seen;

	if (replica->last_generation > 1 || (gen && gen->generation > 1))
		return false;
	if (!gen || !find_seen(raftd, call, replica, gen, &seen))
		return !gen;
	if (seen.healthy || seen.state == JACO_REPLICA_COMPLETED ||
	    seen.state == JACO_REPLICA_STOPPED)
		return false;
	return !seen.container_id || seen.since < gen->placed ||
	       (seen.since - gen->placed) / (UINT64_C(1) + seen.restarts) < STEADY_MS;
}

/* Does @replica show whether its revision came up?  The runs of a job, what is being removed and
 * what is on a node that was given up or removed may never get the revision's spec. */
static bool is_evidence(struct raftd *raftd, struct jaco_call *call,
			const struct wire_service *service, const struct wire_replica *replica)
{
	const struct wire_replica_gen *gen = settled_gen(replica);
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_node node;

	if (!service || service->job || jaco_str_eq(replica->phase, "leaving"))
		return false;
	return !gen || (store_get(&raftd->node.store, jaco_keys_node(call->arena, gen->host),
				  &wire_node_desc, call->arena, &node, NULL, &ignored) > 0 &&
			!node.lost);
}

/* A failed container stays in place if the old one may be unable to use the data. */
static bool revision_is_paused(struct raftd *raftd, struct jaco_call *call,
			       const struct wire_deployment *old, const char *service)
{
	const char *key = jaco_arena_printf(call->arena, "/rollout/%s/%s", old->name, service);
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_rollout rollout;

	return store_get(&raftd->node.store, key, &wire_rollout_desc, call->arena, &rollout, NULL,
			 &ignored) > 0 &&
	       rollout.state == JACO_ROLLOUT_PAUSED && rollout.to_revision == old->revision;
}

/* Why the revision in force has not come up; NULL: it has.  It has not while a replica still has,
 * or has again, another spec, or a rollout is paused, nor when no replica of a service ever ran. */
static int find_flaw(struct raftd *raftd, struct jaco_call *call, const struct wire_deployment *old,
		     const char **out, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(call->arena, "/replica/%s/", old->name);
	const struct wire_service *last = NULL; /* replicas come service by service */
	bool has_run = true;
	int rc;

	*out = NULL;
	RAFTD_FOREACH(raftd, prefix, wire_replica, replica, call->arena, rc, err) {
		const struct wire_service *service = deploy_service(old, replica.service);
		const struct wire_replica_gen *gen = settled_gen(&replica);

		if (!is_evidence(raftd, call, service, &replica))
			continue;
		if (service != last && !has_run)
			break;
		has_run = (service == last && has_run) || !never_ran(raftd, call, &replica);
		last = service;
		if ((gen && strcmp(gen->spec_hash, service->spec_hash) != 0) ||
		    revision_is_paused(raftd, call, old, service->name))
			*out = jaco_arena_printf(call->arena, "the rollout of %s did not finish",
						 service->name);
	}
	if (!has_run)
		*out = jaco_arena_printf(call->arena, "no replica of %s came up", last->name);
	return JACO_MIN(rc, 0);
}

int revision_previous(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_deployment *old, const struct wire_revision *restored,
		      struct wire_revision *out, struct jaco_err *err)
{
	struct wire_revision kept;
	int rc;

	if (find_flaw(raftd, call, old, &out->skips, err) < 0)
		return -(int)err->code;
	if (old->undoes) /* what took another back came up once before */
		out->skips = NULL;
	if (!out->skips)
		out->previous = old->revision;
	else
		out->previous = restored ? restored->previous : old->previous;
	if (out->previous == 0)
		return 0;
	rc = store_get(&raftd->node.store,
		       deploy_revision_key(call->arena, old->name, out->previous),
		       &wire_revision_desc, call->arena, &kept, NULL, err);
	if (rc == 0)
		out->previous = 0;
	return JACO_MIN(rc, 0);
}

/* Does @next have the files of the revision before it? */
static bool revision_is_same_release(struct raftd *raftd, struct jaco_call *call,
				     const struct wire_revision *next)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_revision before;

	return store_get(&raftd->node.store,
			 deploy_revision_key(call->arena, next->deployment, next->number - 1),
			 &wire_revision_desc, call->arena, &before, NULL, &ignored) > 0 &&
	       volume_has_same_files(&before, next, call->arena);
}

int revision_skipped(struct raftd *raftd, struct jaco_call *call, const struct wire_deployment *now,
		     struct wire_rolled_back *out, struct jaco_err *err)
{
	struct wire_revision next;
	int rc = 1;

	out->skipped.v = jaco_arena_alloc_n(call->arena, REVISIONS_MAX, sizeof(*out->skipped.v));
	for (uint64_t n = now->revision; n > out->revision + 1 && out->skipped.n < REVISIONS_MAX;
	     n--) {
		rc = store_get(&raftd->node.store, deploy_revision_key(call->arena, now->name, n),
			       &wire_revision_desc, call->arena, &next, NULL, err);
		if (rc <= 0) /* those before it are not kept either */
			break;
		out->skipped.v[out->skipped.n++] = (struct wire_skipped_revision){
			.revision = n - 1,
			.reason = next.skips ? next.skips
				  : revision_is_same_release(raftd, call, &next)
					  ? "it is the same release, before its data was switched"
				  : next.previous == n - 1 ? "an earlier rollback already returned "
							     "to it or to an older revision"
							   : "it did not come up",
		};
	}
	return JACO_MIN(rc, 0);
}

/* The revision that followed @restored; false if it is not kept. */
static bool revision_read_next(struct raftd *raftd, struct jaco_call *call,
			       const struct wire_revision *restored, struct wire_revision *out)
{
	struct jaco_err ignored = JACO_ERR_INIT;

	return store_get(
		       &raftd->node.store,
		       deploy_revision_key(call->arena, restored->deployment, restored->number + 1),
		       &wire_revision_desc, call->arena, out, NULL, &ignored) > 0;
}

bool revision_came_up(struct raftd *raftd, struct jaco_call *call,
		      const struct wire_revision *restored)
{
	struct wire_revision next;

	return !revision_read_next(raftd, call, restored, &next) || !next.skips;
}

/* Under the same tag, the image of an earlier revision is the earlier one. */
static bool revision_is_downgrade(const struct jaco_service *now, const struct jaco_service *then,
				  struct jaco_arena *arena)
{
	if (!then || !now->image || !then->image || !now->is_stateful || !jaco_recipe_find(now) ||
	    jaco_str_eq(now->image, then->image))
		return false;
	return strverscmp(jaco_arena_strndup(arena, then->image, strcspn(then->image, "@")),
			  jaco_arena_strndup(arena, now->image, strcspn(now->image, "@"))) <= 0;
}

/* Has @service migrated data after the revision that @apply restores? */
static bool revision_has_migrated(const struct apply *apply, const char *service)
{
	struct jaco_arena *arena = apply->call->arena;
	const char *key = jaco_keys_counter(
		arena, jaco_arena_printf(arena, "%s/%s", apply->old.name, service));
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_counter counter;

	return store_get(&apply->raftd->node.store, key, &wire_counter_desc, arena, &counter, NULL,
			 &ignored) > 0 &&
	       counter.migrated > apply->cause->restored->number;
}

bool revision_leads_forward(const struct apply *apply)
{
	for (size_t i = 0; i < apply->old.services.n; i++)
		if (revision_has_migrated(apply, apply->old.services.v[i].name))
			return false;
	return apply->old.restores && apply->cause->restored->number > apply->old.restores;
}

/* A migration that is running or has failed may have done part of its work. */
static bool revision_has_begun(const struct apply *apply, const struct wire_service *service)
{
	struct jaco_arena *arena = apply->call->arena;
	const char *prefix = jaco_keys_replica(
		arena, jaco_arena_printf(arena, "%s/%s/", apply->old.name, service->name));
	struct jaco_err ignored = JACO_ERR_INIT;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_replica replica;

	return service->one_shot && !apply->old.restores &&
	       store_next(&apply->raftd->node.store, prefix, key, &wire_replica_desc, arena,
			  &replica, NULL, &ignored) > 0 &&
	       !replica.done && replica.generations.n > 0 &&
	       replica.generations.v[replica.generations.n - 1].revision >
		       apply->cause->restored->number;
}

void revision_find_crossed(const struct apply *apply, struct wire_rolled_back *out)
{
	const struct wire_revision *restored = apply->cause->restored;
	struct jaco_arena *arena = apply->call->arena;
	size_t n = apply->old.services.n;
	struct wire_revision next;
	bool has_backup = false;

	out->migrated.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->migrated.v));
	out->downgraded.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->downgraded.v));
	for (size_t i = 0; apply->old_manifest && i < n; i++) {
		const struct wire_service *service = &apply->old.services.v[i];
		const char *name = service->name;
		const struct jaco_service *now = jaco_manifest_service(apply->old_manifest, name);

		has_backup |= service->job && service->job->backup;
		if (!now || service->job || jaco_str_eq(name, apply->upgrade.plan.service))
			continue;
		if (revision_is_downgrade(now, jaco_manifest_service(apply->manifest, name), arena))
			out->downgraded.v[out->downgraded.n++] = name;
		else if (revision_has_migrated(apply, name) || revision_has_begun(apply, service))
			out->migrated.v[out->migrated.n++] = name;
	}
	if (has_backup && out->migrated.n + out->downgraded.n > 0 &&
	    revision_read_next(apply->raftd, apply->call, restored, &next))
		out->before = next.time;
}

void revision_prune(struct draft *txn, uint64_t kept, const struct wire_deployment *now)
{
	uint64_t keep = (uint64_t)txn->raftd->node.daemon->config.revision_history;
	uint64_t last = now->revision > keep ? now->revision - keep : 0; /* that goes */

	if (last && last != now->previous)
		draft_delete(txn, deploy_revision_key(txn->arena, now->name, last));
	if (kept && kept < last && kept != now->previous)
		draft_delete(txn, deploy_revision_key(txn->arena, now->name, kept));
}
