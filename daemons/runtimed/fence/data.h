/* SPDX-License-Identifier: Apache-2.0
 *
 * data.h - keeps a container from writing to the same data as the container that it replaces.
 *
 * Services may share a volume on purpose.  The check applies only to a container that replaces one
 * that is about to stop, even if the two have different names. */
#pragma once

#include <stdbool.h>

struct slot;

/* True if @slot must not start yet: an outgoing container still writes to the same data, only one
 * of the two may run, or it is of an older epoch.  @slot must have a service. */
bool data_is_in_use(const struct slot *slot);
