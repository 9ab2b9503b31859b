/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/keepers.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/imageref.h"
#include "libjaco/rules/liveness.h"

#define COPIES 3

static uint64_t keepers_rank(const char *deployment, const char *host)
{
	uint64_t seed[2] = {0};

	seed[0] = jaco_siphash(seed, deployment, strlen(deployment));
	return jaco_siphash(seed, host, strlen(host));
}

bool jaco_keepers_has(const struct jaco_view *view, const char *deployment, const char *host)
{
	uint64_t own = keepers_rank(deployment, host);
	size_t n_before = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		n_before += keepers_rank(deployment, node->host) < own &&
			    !jaco_liveness_is_lost(view, node->host);
	return n_before < COPIES;
}

/* The deployment of the image @name, if it has a replica on @host and is no preview; else NULL. */
static const char *keepers_find_owner(const struct jaco_view *view, const char *name,
				      const char *host)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_deployment *record;
	const char *prefix;

	if (!jaco_str_starts(name, JACO_BUILT))
		return NULL;
	name += strlen(JACO_BUILT);
	record = jaco_keys_find_deployment(view,
					   jaco_arena_strndup(&arena, name, strcspn(name, "/")));
	if (!record || record->preview_of)
		return NULL;
	prefix = jaco_keys_replica(&arena, jaco_arena_printf(&arena, "%s/", record->name));
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
		if (JACO_FIND(replica->generations.v, replica->generations.n, .host, host))
			return record->name;
	return NULL;
}

/* It is one of the keepers, so the image travels no more often. */
const char *jaco_keepers_choose_second(const struct jaco_view *view, const char *name,
				       const char *host)
{
	const char *deployment = keepers_find_owner(view, name, host), *best = NULL;

	if (!deployment)
		return NULL;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		if (!jaco_str_eq(node->host, host) && !jaco_liveness_is_lost(view, node->host) &&
		    (!best ||
		     keepers_rank(deployment, node->host) < keepers_rank(deployment, best)))
			best = node->host;
	}
	return best;
}
