/* SPDX-License-Identifier: Apache-2.0
 *
 * provenance.h - finds the commit of a project, and the login of the user who releases it. */
#pragma once

#include "cli/deploy/manifest.h"

/* For a request that brings no files.  Call once connected. */
struct wire_provenance *provenance_find_login(struct cli *cli);

/* The same, with the commit that @files are from. */
struct wire_provenance *provenance_find(struct cli *cli, const struct manifest_request *files);
