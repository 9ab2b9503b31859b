/* SPDX-License-Identifier: Apache-2.0
 *
 * unsaved.h - finds out from a view whether the images of a deployment were saved. */
#pragma once

#include "libjaco/base/str.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* The latest report of any node, or NULL.  The jobs move, so earlier ones may be outdated. */
static inline const struct wire_obs_unsaved *jaco_unsaved_find(const struct jaco_view *view,
							       const char *deployment)
{
	const struct wire_obs_unsaved *last = NULL;
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/obs/node/", entry) {
		const struct wire_obs_engine *engine = entry->msg;
		const struct wire_obs_unsaved *one =
			entry->desc == &wire_obs_engine_desc
				? JACO_FIND(engine->unsaved.v, engine->unsaved.n, .deployment,
					    deployment)
				: NULL;

		if (one && (!last || one->time > last->time))
			last = one;
	}
	return last;
}
