/* SPDX-License-Identifier: Apache-2.0
 *
 * keep.h - saves the files that a container wrote outside its volumes, before it is removed.
 *
 * The container has stopped by then, and its successor does not wait for the removal.  It stays
 * until the archive is on disk, so an attempt that is interrupted is simply repeated.  If no
 * complete archive can be written, the container stays for a week (retained.h). */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call @then once the container may be removed.  Without @is_done, the step must end and begin
 * again instead.  @then may be called from within this call. */
void keep_begin(struct slot *slot, void (*then)(struct slot *slot, bool is_done));

/* After that: true if the container has the only copy of its files. */
bool keep_needs_container(struct slot *slot);
