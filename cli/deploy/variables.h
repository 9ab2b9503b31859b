/* SPDX-License-Identifier: Apache-2.0
 *
 * variables.h - the variables of an apply: what it takes from the cluster, sends, and says. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* jaco_manifest_options.stored, for the command @ctx. */
struct jaco_variables variables_list_stored(void *ctx, const char *deployment);

/* For apply.variables; NULL if they are too many.  @is_copy: the files are those of a revision. */
struct wire_variables *variables_gather(struct cli *cli, const struct jaco_resolved *files,
					bool is_copy);

/* Say which files are missing, and warn if a copy gets the keys of its original. */
void variables_print_sources(struct cli *cli, const struct jaco_resolved *files, bool has_env_file);

/* Warn of the changes of other people that @got undoes.  Returns their number. */
size_t variables_warn_undone(struct cli *cli, const struct wire_applied *got);

/* Say where a value that was set has won over the files. */
void variables_print_kept(struct cli *cli, const struct wire_applied *got,
			  const struct jaco_resolved *files);
