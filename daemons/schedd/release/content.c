/* SPDX-License-Identifier: Apache-2.0
 *
 * content.c - ensures that all replicas of a service run the same image.
 *
 * The image name is resolved once per revision, restart or rebuild, by the first replica.  All
 * others, including those that are added or moved later, are pinned to its digest or id.  A node
 * that can get that image from neither a registry nor another node falls back to its own image of
 * that name; `jaco status` reports this. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "libjaco/base/skew.h"

/* The image that the replica is pinned to, or else the one that its node resolved the name to. */
static const char *content_get(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen;

	if (replica->now.content && replica->now.content[0])
		return replica->now.content;
	seen = world_seen(pass->world, replica);
	return seen && seen->content ? seen->content : "";
}

bool content_has_newer(const struct world *world, const struct world_replica *replica)
{
	const struct world_observed *seen = world->has_newer ? world_seen(world, replica) : NULL;

	return seen && seen->newer && seen->newer[0];
}

/* Does @service wait for @migration to complete, and have a new image since the last apply? */
static bool content_needs_migration(const struct world *world, const struct world_service *service,
				    const struct world_service *migration)
{
	const struct world_replica *replicas;
	bool waits = false;
	size_t n = 0;

	for (size_t i = 0; i < service->n_depends; i++)
		waits |= service->depends[i].need == JACO_DEPEND_COMPLETED &&
			 strcmp(service->depends[i].service, migration->name) == 0;
	if (!waits || strcmp(service->deployment, migration->deployment) != 0)
		return false;
	replicas = world_replicas(world, service->deployment, service->name, &n);
	for (size_t i = 0; i < n; i++)
		if (content_has_newer(world, &replicas[i]))
			return true;
	return false;
}

bool content_must_rerun(const struct world *world, const struct world_service *service,
			const struct world_replica *replica)
{
	if (!world->has_newer || !service->is_one_shot || service->job ||
	    replica->now.placed_ms >= service->applied_ms ||
	    jaco_skew_is_future(service->applied_ms, world->now_ms))
		return false;
	for (size_t i = 0; i < world->n_services; i++)
		if (content_needs_migration(world, &world->services[i], service))
			return true;
	return false;
}

/* The migration's own image may be new as well, so wait until its node has checked.  A run that is
 * placed before the time of the apply, by another node's clock, would be repeated. */
static bool content_is_rerun_due(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen;
	const struct world_node *node;

	if (!content_must_rerun(pass->world, pass->service, replica))
		return false;
	seen = world_seen(pass->world, replica);
	node = world_node(pass->world, replica->now.host);
	return !(seen && seen->is_unchecked && node && node->is_reachable) &&
	       plan_is_due(pass->plan, pass->world, pass->service->applied_ms);
}

/* Does the replica already run the service's current spec and image? */
static bool content_is_current(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->now.generation && replica->phase != WORLD_LEAVING &&
	       replica->nonce == pass->service->nonce && pass_is_current(pass, &replica->now) &&
	       !content_has_newer(pass->world, replica) &&
	       !content_must_rerun(pass->world, pass->service, replica);
}

/* Compare digests only with digests and ids with ids: a pulled image has both. */
static bool content_differs(const char *content, const char *pinned)
{
	return *content && !strchr(content, '@') == !strchr(pinned, '@') &&
	       strcmp(content, pinned) != 0;
}

bool content_is_new(const struct world_replica *replica, const struct world_observed *seen)
{
	const char *old = replica->old.content, *now = seen ? seen->content : NULL;

	if (old && *old && now && *now && !strchr(old, '@') == !strchr(now, '@'))
		return strcmp(old, now) != 0;
	return replica->old.image && strcmp(replica->old.image, replica->now.image) != 0;
}

static bool content_has_started(enum world_phase phase)
{
	return phase == WORLD_SETTLED || phase == WORLD_YIELDING || phase == WORLD_MONITORING;
}

void content_begin(struct plan_pass *pass)
{
	pass->pinned = NULL;
	pass->image = NULL;
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];

		if (replica->now.content && replica->now.content[0] &&
		    content_has_started(replica->phase) && content_is_current(pass, replica) &&
		    (!pass->pinned || pass->pinned->placed_ms < replica->now.placed_ms))
			pass->pinned = &pass->before[i].now;
	}
}

/* A replica placed after the pin is not replaced again, even if its node lacks the image. */
bool content_is_rebuilt(const struct plan_pass *pass, const struct world_replica *replica)
{
	if (content_has_newer(pass->world, replica) || content_is_rerun_due(pass, replica))
		return true;
	if (!pass->pinned || replica->now.placed_ms >= pass->pinned->placed_ms)
		return false;
	return content_differs(content_get(pass, replica), pass->pinned->content);
}

static const char *content_find_current(const struct plan_pass *pass)
{
	int64_t newest_ms = INT64_MIN;
	const char *best = "";

	for (size_t k = 0; k < pass->n_work; k++) {
		const struct world_replica *other = &pass->work[k];

		if (pass->is_dropped[k] || !content_is_current(pass, other) ||
		    other->now.placed_ms <= newest_ms || !content_get(pass, other)[0])
			continue;
		newest_ms = other->now.placed_ms;
		best = content_get(pass, other);
	}
	return best;
}

/* New placements are not observed until the next pass, so one search per pass is enough. */
const char *content_next(struct plan_pass *pass, size_t i, const char *host)
{
	const struct world_replica *self = &pass->work[i];

	if (pass_is_current(pass, &self->now) && content_has_newer(pass->world, self) &&
	    strcmp(self->now.host, host) == 0)
		return world_seen(pass->world, self)->newer;
	if (!pass->image)
		pass->image = content_find_current(pass);
	return pass->image;
}

struct world_shape content_keep(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	struct world_shape shape = replica->now;

	shape.content = content_get(pass, replica);
	/* the report of a lost node may be gone */
	shape.ran_before |=
		!pass->service->is_job && !(seen && strcmp(seen->code, "depends_on_unmet") == 0);
	return shape;
}
