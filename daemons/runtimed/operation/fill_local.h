/* SPDX-License-Identifier: Apache-2.0
 *
 * fill_local.h - the sources that need neither a backup nor another node: the archive of an import,
 * nothing at all, and the data that an earlier operation has kept. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

extern const struct fill_source fill_local_archive_source, fill_local_empty_source,
	fill_local_kept_source;
