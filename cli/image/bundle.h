/* SPDX-License-Identifier: Apache-2.0
 *
 * bundle.h - sends mounted files that are too large for the compose document to one node, as an
 * image.  Nodes then copy, prune and back up that image like a built one. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

enum parcel_mode {
	PARCEL_CHECK, /* only find out whether the files can be sent */
	PARCEL_NAME,  /* name their image; if no node has it, a placeholder does for a plan */
	PARCEL_SEND,
};

/* See jaco_manifest_options.pack.  Each parcel is read once per command.
 *
 * @deployed  the current revision, whose images are reused for the same files; may be NULL */
int parcel_pack(struct cli *cli, enum parcel_mode mode, const struct jaco_manifest *deployed,
		const struct jaco_parcel *parcel, struct jaco_packed *out, struct jaco_err *err);

/* True if a parcel has got a placeholder, so that the files must be read with PARCEL_SEND. */
bool parcel_is_any_unsent(const struct cli *cli);
