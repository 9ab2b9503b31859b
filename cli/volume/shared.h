/* SPDX-License-Identifier: Apache-2.0
 *
 * shared.h - checks that a volume is not on a file server before it is replaced. */
#pragma once

#include "cli/volume/data.h"

/* Check that an archive may replace the contents of @asked; a volume on a file server may not be
 * replaced.  Errors: CONFLICT - with advice on how to copy the files. */
int shared_check_import(struct cli *cli, const struct data_volume *asked, struct jaco_err *err);
