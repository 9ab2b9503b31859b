/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/prefetch.h"

#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/image/sent.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/pins.h"

/* Returns 1 if the image is present. */
static int prefetch_image(struct runtimed *rt, const struct spec *spec,
			  const struct jaco_service *service, struct jaco_err *err)
{
	struct image *image = content_find(rt, spec, service);

	if (image_is_busy(image))
		return 0;
	if (image->presence == PLAN_IMAGE_PRESENT)
		return image->foreign[0]
			       ? jaco_err_set(err, JACO_IMAGE_NOT_FOUND, "%s", image->foreign)
			       : 1;
	if (image->presence == PLAN_IMAGE_UNKNOWN)
		image_inspect(image);
	else if (image->error[0])
		return jaco_err_set(err, image->error_code, "%s", image->error);
	else
		image_pull(image, service->pull_policy);
	return 0;
}

/* Likewise for the files that it mounts. */
static int prefetch_files(struct runtimed *rt, const struct jaco_service *service,
			  struct jaco_err *err)
{
	struct sent_wait wait;

	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].is_sent &&
		    !sent_obtain(rt, service->mounts[i].source, true, &wait))
			return wait.error && !wait.progress
				       ? jaco_err_set(err, JACO_IMAGE_NOT_FOUND, "%s", wait.error)
				       : 0;
	return 1;
}

/* The service of @seen if it runs on the old node of @move and uses its volumes, else NULL. */
static const struct jaco_service *prefetch_find_service(const struct spec *spec,
							const struct wire_operation *move,
							const struct wire_obs_replica *seen)
{
	const struct jaco_service *service;

	if (!jaco_str_eq(seen->deployment, move->deployment) ||
	    !jaco_str_eq(seen->host, move->from_node) ||
	    !wire_strs_has(&move->services, seen->service) || seen->generations.n == 0 ||
	    seen->generations.v[seen->generations.n - 1].state != JACO_REPLICA_RUNNING)
		return NULL;
	service = spec && spec->manifest ? jaco_manifest_service(spec->manifest, seen->service)
					 : NULL;
	return service && !service->job && service->image ? service : NULL;
}

int prefetch_for_move(struct runtimed *rt, const struct wire_operation *move,
		      const char **out_image, struct jaco_err *err)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(rt->view, move->deployment);
	const struct spec *spec =
		record ? spec_get(&rt->specs, rt->view, record->name, record->revision) : NULL;
	int is_complete = 1;

	JACO_VIEW_FOREACH_RECORD(rt->view, "/obs/replica/", wire_obs_replica, seen) {
		const struct jaco_service *service = prefetch_find_service(spec, move, seen);
		int rc = service ? prefetch_image(rt, spec, service, err) : 1;

		if (service && rc > 0)
			rc = prefetch_files(rt, service, err);
		if (rc < 0)
			return jaco_err_wrap(err, "%s could not start on %s", service->name,
					     move->node);
		if (rc == 0) {
			*out_image = service->image;
			is_complete = 0;
		}
	}
	return is_complete;
}

/* Could @service, which has no data, be placed on any node? */
static bool prefetch_is_roaming(const struct wire_service *service)
{
	return !service->stateful && !service->job && !service->constraints.n &&
	       !service->hosts.n && !service->platform && service->replicas == 1;
}

bool prefetch_for_failure(struct runtimed *rt, const struct wire_deployment *record)
{
	const struct spec *spec = spec_get(&rt->specs, rt->view, record->name, record->revision);
	bool is_over = true;

	for (size_t i = 0; spec && spec->manifest && !disk_full(rt) && i < record->services.n;
	     i++) {
		const struct jaco_service *service =
			jaco_manifest_service(spec->manifest, record->services.v[i].name);
		struct jaco_err ignored = JACO_ERR_INIT;

		if (service && service->image && prefetch_is_roaming(&record->services.v[i]) &&
		    jaco_pins_find(&spec->pins, service))
			is_over &= prefetch_image(rt, spec, service, &ignored) != 0;
	}
	return is_over;
}
