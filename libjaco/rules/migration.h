/* SPDX-License-Identifier: Apache-2.0
 *
 * migration.h - says from the counter of a service when it last migrated data.  Pure.
 *
 * schedd's release/migration.c keeps these revisions.  An older version stored only the first. */
#pragma once

#include <stdint.h>

/* An earlier revision than this may be unable to use the data; 0: none.
 *
 * @ran      the last one in which the service could have migrated it
 * @looked   the last such revision for which a look has settled that
 * @changed  the last one in which the data has changed, or could not be inspected */
static inline uint64_t jaco_migration_last(uint64_t ran, uint64_t looked, uint64_t changed)
{
	return ran > looked && ran > changed ? ran : changed;
}
