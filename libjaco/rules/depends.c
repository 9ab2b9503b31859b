/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/depends.h"

#include <inttypes.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/wire/records.h"

#define PREFIX_BYTES (JACO_DEPLOYMENT_MAX + JACO_NAME_MAX + 32)

static bool depends_gen_meets(const struct wire_obs_gen *gen, enum jaco_condition condition)
{
	switch (condition) {
	case JACO_CONDITION_STARTED:
		return gen->state == JACO_REPLICA_RUNNING || gen->state == JACO_REPLICA_DEGRADED ||
		       gen->state == JACO_REPLICA_COMPLETED ||
		       (gen->state == JACO_REPLICA_STARTING && gen->started > 0);
	case JACO_CONDITION_HEALTHY:
		return gen->state == JACO_REPLICA_RUNNING && gen->healthy;
	case JACO_CONDITION_COMPLETED:
		return gen->state == JACO_REPLICA_COMPLETED;
	}
	return false;
}

/* The state that the node of @wanted reports for that generation; NULL: none. */
static const struct wire_obs_gen *depends_find_observed(const struct jaco_view *view,
							const char *id,
							const struct wire_replica_gen *wanted)
{
	return jaco_liveness_is_lost(view, wanted->host) ? NULL : jaco_view_seen(view, id, wanted);
}

/* A job stays completed even if its node is gone.  @spec_hash: the dependency's in this revision;
 * NULL: it is not part of it.  Revisions before @born belong to a deleted deployment.  The job of
 * an earlier @revision never runs again, so that of a later one stands in for it. */
static bool depends_replica_meets(const struct jaco_view *view, const struct wire_replica *replica,
				  enum jaco_condition condition, const char *spec_hash,
				  uint64_t born, uint64_t revision)
{
	const struct wire_deployment *now = jaco_keys_find_deployment(view, replica->deployment);
	bool is_job = condition == JACO_CONDITION_COMPLETED;

	for (size_t i = 0; i < replica->generations.n; i++) {
		const struct wire_replica_gen *wanted = &replica->generations.v[i];
		const struct wire_obs_gen *seen = depends_find_observed(view, replica->id, wanted);
		bool is_newest = i + 1 == replica->generations.n;

		if (jaco_data_is_replaced(view, now, jaco_records_service(now, replica->service),
					  wanted))
			continue;
		if (is_job && is_newest && replica->done && wanted->intent == JACO_INTENT_RUN &&
		    wanted->revision > revision)
			return true;
		if (wanted->intent != JACO_INTENT_RUN || wanted->revision < born ||
		    (is_job && !jaco_str_eq(wanted->spec_hash, spec_hash)))
			continue;
		if ((seen && depends_gen_meets(seen, condition)) ||
		    (condition != JACO_CONDITION_HEALTHY && is_newest && replica->done))
			return true;
	}
	return false;
}

/* Prefer the stored hash: another JACO version may compute a different one, and only deployd can
 * compute it for a service with secrets. */
static const char *depends_spec_hash(const struct jaco_view *view,
				     const struct jaco_manifest *manifest, uint64_t revision,
				     const char *name)
{
	const struct wire_deployment *now = jaco_keys_find_deployment(view, manifest->deployment);
	const struct wire_revision *then =
		jaco_view_getf(view, "/revision/%s/%" PRIu64, manifest->deployment, revision);
	const struct jaco_service *service = jaco_manifest_service(manifest, name);
	const char *stored = then ? wire_dict_get(&then->specs, name) : NULL;

	for (size_t i = 0; now && now->revision == revision && i < now->services.n; i++)
		if (jaco_str_eq(now->services.v[i].name, name))
			return now->services.v[i].spec_hash;
	return stored || !service ? stored : service->spec_hash;
}

static void depends_format_prefix(char out[static PREFIX_BYTES], const char *deployment,
				  const char *service)
{
	jaco_str_format(out, PREFIX_BYTES, "/replica/%s/%s/", deployment, service);
}

bool jaco_depends_is_unhindered(const struct wire_obs_gen *seen)
{
	static const char *const steps[] = {JACO_REPLICA_PREPARED, JACO_REPLICA_DATA_IN_USE,
					    "isolation_pending", "depends_on_unmet"};

	return !seen->code || jaco_str_is_in(seen->code, steps, JACO_ARRAY_SIZE(steps));
}

/* Is @replica about to start, with nothing against that so far? */
static bool depends_is_starting(const struct jaco_view *view, const struct wire_replica *replica)
{
	size_t n = replica->generations.n;
	const struct wire_replica_gen *wanted = n ? &replica->generations.v[n - 1] : NULL;
	const struct wire_obs_gen *seen;

	if (!wanted || replica->code || jaco_liveness_is_lost(view, wanted->host))
		return false;
	seen = depends_find_observed(view, replica->id, wanted);
	return !seen || jaco_depends_is_unhindered(seen);
}

/* Does @replica wait for a dependency, even if that is down? */
static bool depends_waits_strictly(const struct jaco_view *view, const struct wire_replica *replica)
{
	const struct wire_replica_gen *wanted = &replica->generations.v[replica->generations.n - 1];
	const struct wire_obs_gen *seen = depends_find_observed(view, replica->id, wanted);

	return !wanted->ran_before && seen && jaco_str_eq(seen->code, "depends_on_unmet");
}

static const struct jaco_dependency *
depends_first_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
		    uint64_t revision, const struct jaco_service *service, bool skips_down);

/* Is a replica of the service @name about to start, and so is whatever it waits for? */
static bool depends_will_start(const struct jaco_view *view, const struct jaco_manifest *manifest,
			       uint64_t revision, const char *name)
{
	for (size_t hops = 0; hops <= manifest->n_services; hops++) {
		const struct jaco_service *service = jaco_manifest_service(manifest, name);
		const struct jaco_dependency *awaited;
		char prefix[PREFIX_BYTES];
		bool waits = false;

		depends_format_prefix(prefix, manifest->deployment, name);
		JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
			if (!depends_is_starting(view, replica))
				continue;
			if (!service || !depends_waits_strictly(view, replica))
				return true;
			waits = true;
		}
		awaited = waits ? depends_first_unmet(view, manifest, revision, service, false)
				: NULL;
		if (!awaited)
			return waits;
		name = awaited->service;
	}
	return false;
}

static bool depends_blocks(const struct jaco_view *view, const struct jaco_manifest *manifest,
			   uint64_t revision, const struct jaco_dependency *d, bool skips_down)
{
	const char *spec_hash = depends_spec_hash(view, manifest, revision, d->service);
	const struct wire_deployment *now = jaco_keys_find_deployment(view, manifest->deployment);
	uint64_t born = now && now->born <= revision ? now->born : 0;
	bool is_strict = !skips_down || d->condition == JACO_CONDITION_COMPLETED;
	bool blocks = d->required;
	char prefix[PREFIX_BYTES];

	depends_format_prefix(prefix, manifest->deployment, d->service);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		if (depends_replica_meets(view, replica, d->condition, spec_hash, born, revision))
			return false;
		blocks = true;
	}
	return is_strict ? blocks : depends_will_start(view, manifest, revision, d->service);
}

/* A migration passes its dependencies on: it may have completed before they last stopped. */
static const struct jaco_dependency *depends_find_unmet(const struct jaco_view *view,
							const struct jaco_manifest *manifest,
							uint64_t revision,
							const struct jaco_service *service,
							bool skips_down, bool *is_visited)
{
	for (size_t i = 0; i < service->n_depends_on; i++) {
		const struct jaco_dependency *d = &service->depends_on[i];
		const struct jaco_service *other = jaco_manifest_service(manifest, d->service);

		if (depends_blocks(view, manifest, revision, d, skips_down))
			return d;
		if (d->condition != JACO_CONDITION_COMPLETED || !other ||
		    is_visited[other - manifest->services])
			continue;
		is_visited[other - manifest->services] = true;
		d = depends_find_unmet(view, manifest, revision, other, skips_down, is_visited);
		if (d)
			return d;
	}
	return NULL;
}

static const struct jaco_dependency *
depends_first_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
		    uint64_t revision, const struct jaco_service *service, bool skips_down)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	if (service->n_depends_on == 0)
		return NULL;
	return depends_find_unmet(
		view, manifest, revision, service, skips_down,
		jaco_arena_alloc_n(&arena, manifest->n_services + 1, sizeof(bool)));
}

bool jaco_depends_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
			uint64_t revision, const struct jaco_service *service, bool skips_down,
			char *out, size_t bytes)
{
	const struct jaco_dependency *d =
		depends_first_unmet(view, manifest, revision, service, skips_down);

	if (d)
		jaco_str_format(out, bytes, "%s (%s)", d->service,
				jaco_condition_name(d->condition));
	return d != NULL;
}

bool jaco_depends_is_changing(const struct jaco_view *view, const struct wire_deployment *now,
			      const struct wire_service *service)
{
	char prefix[PREFIX_BYTES];

	for (size_t i = 0; i < service->depends_on.n; i++) {
		depends_format_prefix(prefix, now->name, service->depends_on.v[i].service);
		JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
			if (replica->generations.n != 1 ||
			    replica->generations.v[0].revision != now->revision ||
			    (replica->phase && !jaco_str_eq(replica->phase, "settled")))
				return true;
	}
	return false;
}

/* The parts of the manifest of @now that the rule reads. */
static struct jaco_manifest depends_outline(const struct wire_deployment *now,
					    struct jaco_arena *arena)
{
	struct jaco_service *all = jaco_arena_alloc_n(arena, now->services.n, sizeof(*all));

	for (size_t i = 0; i < now->services.n; i++) {
		const struct wire_service *record = &now->services.v[i];

		all[i].name = record->name;
		(void)jaco_str_copy(all[i].spec_hash, sizeof(all[i].spec_hash), record->spec_hash);
		for (size_t k = 0; k < record->depends_on.n; k++) {
			const struct wire_depend *edge = &record->depends_on.v[k];

			*JACO_ARENA_APPEND(arena, all[i].depends_on, all[i].n_depends_on) =
				(struct jaco_dependency){.service = edge->service,
							 .condition = (int)edge->condition,
							 .required = edge->required};
		}
	}
	JACO_SORT(all, now->services.n, name);
	return (struct jaco_manifest){
		.deployment = now->name, .services = all, .n_services = now->services.n};
}

const char *jaco_depends_find_awaited(const struct jaco_view *view,
				      const struct wire_deployment *now,
				      const struct wire_service *service,
				      const struct wire_replica_gen *gen)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_manifest manifest = depends_outline(now, &arena);
	const struct jaco_dependency *unmet = depends_first_unmet(
		view, &manifest, gen->revision, jaco_manifest_service(&manifest, service->name),
		gen->ran_before);

	return unmet ? unmet->service : NULL;
}
