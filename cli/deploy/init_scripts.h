/* SPDX-License-Identifier: Apache-2.0
 *
 * init_scripts.h - reports a new database that has exited before its init scripts were done.  After
 * its restart, the image finds data, skips the scripts and looks healthy. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* Call after the wait for @applied. */
void init_scripts_warn(struct cli *cli, const struct jaco_manifest *manifest,
		       const struct wire_applied *applied);
