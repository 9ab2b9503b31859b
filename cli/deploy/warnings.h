/* SPDX-License-Identifier: Apache-2.0
 *
 * warnings.h - prints each warning of an apply once, with its place in the user's files. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* Print the warnings that are not @known, and count the others. */
void warnings_print_new(struct cli *cli, const struct jaco_findings *findings,
			const struct jaco_findings *known);

/* Findings of the document that was sent, at the places where people wrote what it says. */
void warnings_relocate(const struct jaco_resolved *resolved, struct wire_applied *got);

/* Print the warnings about values that a database does not get, and return their number.  They are
 * not wrapped, so that their commands can be copied. */
size_t warnings_print_databases(struct cli *cli, const struct wire_applied *got);

/* Print the warnings of @got that are not in @told.  Returns the number that --strict refuses. */
size_t warnings_print_cluster(const struct cli *cli, const struct wire_applied *got,
			      struct jaco_findings *told);

/* Programs get in one list what the library and what the cluster found. */
void warnings_merge(struct wire_applied *out, const struct jaco_findings *findings);

/* Print one line for a maintenance page or a password that the files do not show. */
void warnings_print_overrides(struct cli *cli, const struct wire_applied *got);

/* Does the dry run @got say that a database's new password will be refused? */
bool warnings_has_refusal(const struct wire_applied *got);
