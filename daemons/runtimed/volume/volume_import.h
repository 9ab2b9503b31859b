/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_import.h - pairs an import that waits for its archive with the call that brings it. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

/* Zeroed: it does not wait. */
struct volume_import {
	LIST_ENTRY(volume_import) entry;
	struct fill *fill;
	void (*done)(struct fill *fill, const struct jaco_err *err);
	struct jaco_timer unclaimed;
	void (*on_end)(void *ctx); /* of the claim */
	void *ctx;
};

/* Let the author of the import @fill send its archive.  @done is called once, with NULL if the
 * archive is complete.  Errors: CONFLICT - no command has sent one; those of the claim. */
void volume_import_expect(struct volume_import *import, struct fill *fill,
			  void (*done)(struct fill *fill, const struct jaco_err *err));

/* Stop waiting; only a claim is notified.  Harmless to repeat. */
void volume_import_cancel(struct volume_import *import);

/* Let the caller unpack the archive.  The claim ends with @on_end if the import ends first.
 * Returns NULL with CONFLICT if none waits for this archive from @identity. */
struct volume_import *volume_import_claim(struct runtimed *rt, const struct wire_volume_open *req,
					  const char *identity, void (*on_end)(void *ctx),
					  void *ctx, struct jaco_err *err);

/* End the claim and the wait.  @err is NULL if the archive is complete. */
void volume_import_finish(struct volume_import *import, const struct jaco_err *err);
