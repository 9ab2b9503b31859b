/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/sent.h"

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/rules/keepers.h"

struct sent {
	bool may_have_files; /* some deployment */
};

bool sent_obtain(struct runtimed *rt, const char *name, bool may_start, struct sent_wait *out)
{
	struct image *image = image_get(rt, name, "");
	bool is_due = backoff_is_due(&image->backoff, runtimed_now(rt));

	if (image->presence == PLAN_IMAGE_PRESENT)
		return true;
	*out = (struct sent_wait){.error = image->error[0] ? image->error : disk_full(rt),
				  .progress = image->progress[0] ? image->progress : NULL,
				  .retry_ms = is_due ? 0 : image->backoff.next_ms};
	if (may_start && image->presence == PLAN_IMAGE_UNKNOWN)
		image_inspect(image);
	else if (may_start && is_due && !disk_full(rt))
		image_pull(image, JACO_PULL_NEVER);
	return false;
}

static void sent_keep(struct runtimed *rt, const char *deployment, const char *name,
		      int64_t *wake_ms)
{
	struct sent_wait wait;

	rt->parts.sent->may_have_files = true;
	if (jaco_keepers_has(rt->view, deployment, rt->daemon->host) &&
	    !sent_obtain(rt, name, true, &wait) && wait.retry_ms)
		*wake_ms = JACO_MIN(*wake_ms, wait.retry_ms);
}

/* Make three reachable nodes have the files and the built images of each deployment, wherever its
 * replicas run.  Returns when to call again, monotonic.  @has_changed: a deployment may have, since
 * the last call. */
static int64_t sent_keep_copies(struct runtimed *rt, bool has_changed)
{
	int64_t wake_ms = INT64_MAX;

	rt->parts.sent->may_have_files |= has_changed;
	if (!rt->is_engine_up || rt->is_evicted || !rt->parts.sent->may_have_files)
		return wake_ms;
	rt->parts.sent->may_have_files = false;
	JACO_VIEW_FOREACH_RECORD(rt->view, "/deployment/", wire_deployment, deployment) {
		for (size_t i = 0; !deployment->deleting && i < deployment->services.n; i++) {
			const struct wire_service *service = &deployment->services.v[i];

			for (size_t k = 0; k < service->files.n; k++)
				sent_keep(rt, deployment->name, service->files.v[k], &wake_ms);
			if (service->image && jaco_str_starts(service->image, JACO_BUILT) &&
			    !service->images.n && !deployment->preview_of)
				sent_keep(rt, deployment->name, service->image, &wake_ms);
		}
	}
	return wake_ms;
}

static void sent_sweep(struct runtimed *rt, struct pass *pass)
{
	part_wake_at(pass, sent_keep_copies(rt, !jaco_changes_is_empty(pass->changes)));
}

const struct part sent_part = {.size = sizeof(struct sent), .sweep = sent_sweep};
