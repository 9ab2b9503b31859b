/* SPDX-License-Identifier: Apache-2.0
 *
 * roots.h - identifies and flushes the top directories of the volumes. */
#pragma once

#include "daemons/helpers/copy/record.h"

/* Hexadecimal digits that change when a subdirectory of @base is replaced by another one.
 * Errors: PATH_NOT_FOUND - one has been deleted while it is mounted, or is no directory. */
int roots_identify(int base, char out[static RECORD_IDENTITY_BYTES], struct jaco_err *err);

/* Flush the file systems of all subdirectories of @base to disk. */
int roots_flush(int base, struct jaco_err *err);
