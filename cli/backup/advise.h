/* SPDX-License-Identifier: Apache-2.0
 *
 * advise.h - prints advice in jaco apply for deployments without backups. */
#pragma once

#include <jansson.h>

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

/* Does @manifest or its plan have backups?  Then warn if the cluster has no storage for them. */
bool advise_storage(struct cli *cli, const struct jaco_manifest *manifest,
		    const struct wire_applied *got);

/* The same; and if there is storage but no backup:, print the line to add. */
void advise_backup(struct cli *cli, const struct jaco_manifest *manifest,
		   const struct wire_applied *got);

/* For each service with data, the lines of jaco.yaml that back it up. */
json_t *advise_list_settings(struct jaco_arena *arena, const struct jaco_manifest *manifest);
