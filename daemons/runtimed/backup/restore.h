/* SPDX-License-Identifier: Apache-2.0
 *
 * restore.h - the sources (fill.h) that read a backup. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

/* restic writes the files to the new volume.  A host directory is restored in place if it is
 * empty, and otherwise next to it; fill->result has the path. */
extern const struct fill_source restore_files_source;

/* restic writes the dump to a pipe, and load.h loads it.  A database in host directories is loaded
 * into new ones, which take their place in the switch. */
extern const struct fill_source restore_dump_source;
