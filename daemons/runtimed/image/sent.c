/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/sent.h"

#include <string.h>

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/pull.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/rules/liveness.h"

#define COPIES 3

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

static uint64_t sent_rank(const char *deployment, const char *host)
{
	uint64_t seed[2] = {0};

	seed[0] = jaco_siphash(seed, deployment, strlen(deployment));
	return jaco_siphash(seed, host, strlen(host));
}

/* The same nodes keep all revisions of a deployment, so they need only the changed layers. */
static bool sent_is_keeper(const struct runtimed *rt, const char *deployment)
{
	uint64_t own = sent_rank(deployment, rt->daemon->host);
	size_t n_before = 0;

	JACO_VIEW_FOREACH_RECORD(rt->view, "/node/", wire_node, node) {
		const char *host = node->host;

		n_before += sent_rank(deployment, host) < own &&
			    !jaco_liveness_is_lost(rt->view, host);
	}
	return n_before < COPIES;
}

/* The deployment of the image @name, if it has a replica here and is no preview; else NULL. */
static const char *sent_find_owner(const struct runtimed *rt, const char *name)
{
	const struct slot *slot;

	if (!jaco_str_starts(name, JACO_BUILT))
		return NULL;
	name += strlen(JACO_BUILT);
	TAILQ_FOREACH(slot, &rt->slots, entry) {
		const struct wire_deployment *record =
			jaco_str_starts(name, slot->deployment) &&
					name[strlen(slot->deployment)] == '/'
				? jaco_keys_find_deployment(rt->view, slot->deployment)
				: NULL;

		if (record && !record->preview_of)
			return record->name;
	}
	return NULL;
}

/* It is one of the keepers, so the image travels no more often. */
const char *sent_choose_second(const struct runtimed *rt, const char *name)
{
	const char *deployment = sent_find_owner(rt, name), *best = NULL;

	if (!deployment)
		return NULL;
	JACO_VIEW_FOREACH_RECORD(rt->view, "/node/", wire_node, node) {
		if (!jaco_str_eq(node->host, rt->daemon->host) &&
		    !jaco_liveness_is_lost(rt->view, node->host) &&
		    (!best || sent_rank(deployment, node->host) < sent_rank(deployment, best)))
			best = node->host;
	}
	return best;
}

static void sent_keep(struct runtimed *rt, const char *deployment, const char *name,
		      int64_t *wake_ms)
{
	struct sent_wait wait;

	rt->may_have_sent_files = true;
	if (sent_is_keeper(rt, deployment) && !sent_obtain(rt, name, true, &wait) && wait.retry_ms)
		*wake_ms = JACO_MIN(*wake_ms, wait.retry_ms);
}

int64_t sent_keep_copies(struct runtimed *rt, bool has_changed)
{
	int64_t wake_ms = INT64_MAX;

	rt->may_have_sent_files |= has_changed;
	if (!rt->is_engine_up || rt->is_evicted || !rt->may_have_sent_files)
		return wake_ms;
	rt->may_have_sent_files = false;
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
