/* SPDX-License-Identifier: Apache-2.0
 *
 * networks.h - finds the networks that an imported project shares with other containers. */
#pragma once

#include "cli/command/cli.h"
#include "cli/import/import_compare.h"

/* List in @out the networks that become shared networks of the cluster.  @containers: all of the
 * engine.  @imported: the projects of this command.
 * Errors: CONFLICT - @project would lose a container that stays outside JACO; UNAVAILABLE. */
int networks_find_shared(struct cli *cli, const struct import_project *project,
			 const json_t *containers, const struct wire_strs *imported,
			 struct wire_strs *out, struct jaco_err *err);
