/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/wire/standby.h"

#include <inttypes.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

const char *jaco_standby_key(const char *deployment, uint64_t id, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/standby/%s/%" PRIu64, deployment, id);
}

struct wire_standby_policy *jaco_standby_policy(const struct jaco_manifest *manifest,
						const struct jaco_service *service,
						struct jaco_arena *arena)
{
	const struct jaco_standby *standby = service->standby;
	struct wire_standby_policy *out;

	if (!standby)
		return NULL;
	out = jaco_arena_alloc(arena, sizeof(*out));
	out->kind = standby->kind;
	out->failover = standby->fails_over;
	out->services = (struct wire_strs){.v = standby->services.items, .n = standby->services.n};
	out->data.v = jaco_arena_alloc_n(arena, standby->data.n + 1, sizeof(*out->data.v));
	for (size_t i = 0; i < standby->data.n; i++) {
		const char *name = standby->data.items[i];
		const struct jaco_directory *directory = jaco_manifest_directory(manifest, name);
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, name);

		if (directory || volume)
			out->data.v[out->data.n++] = (struct wire_pair){
				name, directory ? directory->path : volume->engine_name};
	}
	return out;
}

bool jaco_standby_is_of(const struct wire_standby *standby,
			const struct wire_deployment *deployment, const char *service)
{
	return !standby->retired && standby->created == deployment->created &&
	       jaco_str_eq(standby->service, service);
}

bool jaco_standby_matches(const struct wire_standby *standby,
			  const struct wire_standby_policy *policy)
{
	if (!policy || policy->kind != standby->kind || policy->data.n != standby->volumes.n)
		return false;
	for (size_t i = 0; i < standby->volumes.n; i++)
		if (!jaco_str_eq(wire_dict_get(&policy->data, standby->volumes.v[i].name),
				 standby->volumes.v[i].from))
			return false;
	return true;
}

bool jaco_standby_has_directory(const struct wire_standby *standby)
{
	return standby->volumes.n > 0 && standby->volumes.v[standby->volumes.n - 1].from[0] == '/';
}

bool jaco_standby_is_missed_by(const struct wire_standby *standby,
			       const struct wire_obs_replica *seen)
{
	for (size_t i = 0; i < seen->generations.n; i++)
		if (jaco_str_eq(seen->generations.v[i].code, JACO_REPLICA_DATA_MISSING))
			return jaco_str_eq(seen->deployment, standby->deployment) &&
			       jaco_str_eq(seen->service, standby->service) &&
			       jaco_str_eq(seen->host, standby->from_node);
	return false;
}

bool jaco_standby_lacks_engine(const struct wire_obs_engine *engine)
{
	return engine && !jaco_str_eq(engine->state, "ready") &&
	       !jaco_str_eq(engine->state, "disk_full");
}

const struct wire_obs_standby *jaco_standby_find_report(const struct wire_standby *standby,
							const struct wire_obs_standbys *seen)
{
	for (size_t i = 0; seen && i < seen->standbys.n; i++)
		if (seen->standbys.v[i].id == standby->id &&
		    jaco_str_eq(seen->standbys.v[i].deployment, standby->deployment))
			return &seen->standbys.v[i];
	return NULL;
}
