/* SPDX-License-Identifier: Apache-2.0
 *
 * fill_local.h - the sources that need neither a backup nor another node: the archive of an import,
 * nothing at all, and the data that an earlier operation has kept. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

extern const struct fill_source fill_local_archive_source, fill_local_empty_source,
	fill_local_kept_source;

/* Let the caller unpack the archive of the import @fill, which may be NULL.  An import reports a
 * result once it is ready for that.  The claim ends with @on_end if the import ends first.
 * Errors: CONFLICT - it waits for no such archive from @identity. */
int fill_local_claim(struct fill *fill, const struct wire_volume_open *req, const char *identity,
		     void (*on_end)(void *ctx), void *ctx, struct jaco_err *err);

/* End the claim and the phase.  @err is NULL if the archive is complete. */
void fill_local_finish(struct fill *fill, const struct jaco_err *err);
