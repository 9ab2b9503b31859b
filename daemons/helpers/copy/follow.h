/* SPDX-License-Identifier: Apache-2.0
 *
 * follow.h - keeps the copy of a standby: applies each pass of its sender whole, or not at all. */
#pragma once

#include "libjaco/base/err.h"

/* Apply the records from @in below the directory @base, until @in ends.  @origin is the identity
 * (roots.h) of the original of a complete copy.  If it is NULL, the first pass is written directly.
 * If it is that of the copy, that was the original itself, and follows any other.  @boot is for
 * marks.h, and may be NULL.  @report gets these lines:
 *
 *   ready IDENTITY       an interrupted pass is finished or dropped; the identity is the copy's
 *   copying BYTES TOTAL  the progress of the first pass
 *   done ORIGIN          a pass is on disk
 *   foreign              the sender has another original; no more records are read */
int follow_all(int base, int in, int report, const char *origin, const char *boot,
	       struct jaco_err *err);
