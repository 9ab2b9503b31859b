/* SPDX-License-Identifier: Apache-2.0
 *
 * content.c - tracks which image the containers of a replica have.
 *
 * A revision records its images (libjaco/wire/pins.h), and nodes read them there.  A new replica is
 * also given the image of its peers: that record may be incomplete yet. */
#include <string.h>

#include "daemons/schedd/pass.h"

/* The image that the replica runs, or else the one that it was given. */
static const char *content_get(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	if (seen && seen->content && seen->content[0])
		return seen->content;
	return replica->now.content ? replica->now.content : "";
}

static bool content_is_current(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->now.generation && replica->phase != WORLD_LEAVING &&
	       pass_is_current(pass, &replica->now);
}

/* Compare digests only with digests and ids with ids: a pulled image has both.  Where that is not
 * possible, a release may have changed the image. */
bool content_is_new(const struct world_replica *replica, const struct world_observed *seen)
{
	const char *old = replica->old.content, *now = seen ? seen->content : NULL;

	if (old && *old && now && *now && !strchr(old, '@') == !strchr(now, '@'))
		return strcmp(old, now) != 0;
	if (old && *old && now && *now &&
	    strcmp(replica->old.spec_hash, replica->now.spec_hash) != 0)
		return true;
	return replica->old.image && strcmp(replica->old.image, replica->now.image) != 0;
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
const char *content_next(struct plan_pass *pass)
{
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
