/* SPDX-License-Identifier: Apache-2.0
 *
 * bundle.h - sends mounted files that are too large for the compose document to one node, as an
 * image.  Nodes then copy, prune and back up that image like a built one.
 *
 * The name of an image follows from local files alone.  So an apply names its bundles while it
 * resolves the manifest, and sends them only once that is known to be valid. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

enum bundle_mode {
	BUNDLE_CHECK, /* only find out whether the files can be sent */
	BUNDLE_PLAN,  /* name their image; if no node has it, a placeholder does for a plan */
	BUNDLE_APPLY, /* name the image that bundle_send_all() will send */
};

/* A resolve begins: store @mode in @cli, and forget which bundles the previous one used. */
void bundle_begin(struct cli *cli, enum bundle_mode mode);

/* See jaco_manifest_options.pack.  Each bundle is scanned once per command.
 *
 * @deployed  the current revision, whose images are reused for the same files; may be NULL */
int bundle_pack(struct cli *cli, enum bundle_mode mode, const struct jaco_manifest *deployed,
		const struct jaco_parcel *parcel, struct jaco_packed *out, struct jaco_err *err);

/* Send the bundles of the latest resolve that no node has.  False if one of them failed, or has
 * another name because the node lacked its earlier layers.  The files must then be resolved again,
 * and bundle_pack() returns that error or name. */
bool bundle_send_all(struct cli *cli);
