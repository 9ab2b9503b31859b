/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/lookup.h"

#include <string.h>

#include "daemons/imaged/state.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

static bool lookup_is_pin(const struct imaged *im, const char *name)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *prefix = jaco_keys_replica(&arena, "");

	JACO_VIEW_FOREACH_RECORD(im->view, prefix, wire_replica, replica) {
		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_str_eq(replica->generations.v[i].content, name))
				return true;
		if (replica->previous && jaco_str_eq(replica->previous->content, name))
			return true;
	}
	return false;
}

/* A copy from another node may have lost its repository.  A pin (content.h) needs no check: users
 * cannot write one, and the engine of some node has listed that digest in that repository. */
struct engine_call *lookup_image(struct imaged *im, const char *name, engine_image_fn *done,
				 void *ctx)
{
	if (strchr(name, '@') && !lookup_is_pin(im, name))
		return engine_image_inspect_strict(im->engine, name, done, ctx);
	return engine_image_inspect(im->engine, name, done, ctx);
}
