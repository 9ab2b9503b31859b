/* SPDX-License-Identifier: Apache-2.0
 *
 * agenda.h - decides which slots a pass visits, so that its cost follows what has changed.
 *
 * Every pass visits the slots that are awake.  A slot rests only while it runs healthy or has
 * completed, with nothing left to do.  It then depends on nothing but its own container and timers,
 * its image, and the desired state of its deployment, and each of these wakes it.  Anything else
 * that might matter, and the passage of 30 s, causes a full pass, which visits all slots. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* The trim and the sift of the view (view.h). */
jaco_view_trim_fn agenda_trim;
void agenda_sift(struct jaco_view *view, const struct jaco_view_entry *before,
		 const struct jaco_view_entry *after);

/* Begin a pass: wake the slots of the deployments that have changed, and return those deployments.
 * The caller owns the result. */
struct jaco_changes agenda_begin(struct runtimed *rt, int64_t now_ms);

/* After a visit that found nothing to do: let @slot rest, if that is safe. */
void agenda_try_rest(struct slot *slot);
