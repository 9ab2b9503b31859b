/* SPDX-License-Identifier: Apache-2.0
 *
 * upgrade.h - fills the new volume of a database from the old version of its server.
 *
 * In phase fill, a copy of the service with the new image starts on the new volume, while the
 * service keeps running.  In phase hold the service is stopped, and a copy with the old image runs
 * on the old data.  Neither copy has a network, so no client can write what the dump would miss. */
#pragma once

#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/fill.h"

extern const struct fill_source upgrade_source;

/* Does the upgrade @record keep @slot, a user of its old data, from running, apart from its hold?
 * A server in another container cannot see the lock of the old copy, so that must be gone first.
 * After the switch, writes to the old data would be lost. */
bool upgrade_blocks(const struct wire_operation *record, const struct slot *slot);
