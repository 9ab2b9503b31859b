/* SPDX-License-Identifier: Apache-2.0
 *
 * seed.h - gives a writable directory its files from Git (copy/merge.h), and creates other missing
 * sources with the type, owner and mode that they have on the client. */
#pragma once

#include "daemons/runtimed/image/sent.h"
#include "daemons/runtimed/slot/slot.h"

/* True if no directory of @slot's service lacks its files.  Otherwise fill @out and, if @may_start,
 * do the next step.  Call this in every pass until the container is created. */
bool seed_is_ready(struct slot *slot, bool may_start, struct sent_wait *out);
