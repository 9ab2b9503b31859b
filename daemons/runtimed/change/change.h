/* SPDX-License-Identifier: Apache-2.0
 *
 * change.h - looks whether a release has changed data, and reports that as obs_gen.look.
 *
 * A database lists its schema at each new revision, and now and then.  The files of another new
 * container are compared with the time of its start, until it is ready.  Both are repeated when
 * schedd asks, which draws the conclusions (release/migration.c).  A look stops nothing, and delays
 * no start. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call just before the engine is asked to start the inspected @container. */
void change_before_start(struct slot *slot, const struct engine_container *container);

/* Is change_before_start() due? */
bool change_is_first_start(const struct slot *slot);

/* The last look, which is valid until the next visit; NULL: there is none. */
struct wire_data_look *change_find_look(const struct slot *slot);

/* The files that the container of @slot could migrate, as in a walk_request.  *@out_is_shared:
 * another running container writes there too. */
struct jaco_pairs change_list_files(const struct slot *slot, bool *out_is_shared,
				    struct jaco_arena *arena);
