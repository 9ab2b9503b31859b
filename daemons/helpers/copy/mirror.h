/* SPDX-License-Identifier: Apache-2.0
 *
 * mirror.h - runs a sender and its receiver in one container, for the copy of a backup. */
#pragma once

#include "libjaco/base/err.h"

/* Copy the volumes below @base to the existing directories of the same names below @target.  The
 * letters on @in are those of a standby (passes.h).  @out gets only the notes, and a RECORD_END
 * once the copy is complete.  Nothing is flushed, since nobody reads the copy after a crash. */
int mirror_serve(int base, const char *target, int in, int out, struct jaco_err *err);
