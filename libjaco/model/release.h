/* SPDX-License-Identifier: Apache-2.0
 *
 * release.h - says which releases of JACO can be members of one cluster: only consecutive ones.
 *
 * Each release has a level, one above that of its predecessor.  Members exchange it, and store it
 * as node.knows.  man/jaco-news.7 lists the releases with their levels. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/err.h"

#define JACO_RELEASE_LEVEL    59
#define JACO_RELEASE_PREVIOUS "0.2.0+3337.gedfa5f5"

static inline bool jaco_release_is_too_old(int64_t level)
{
	return level < JACO_RELEASE_LEVEL - 1;
}

/* Check the @level of the node @host, which runs @version (may be NULL).
 * Errors: VALIDATION_FAILED - names the release to install there first. */
int jaco_release_check(const char *host, const char *version, uint32_t level, struct jaco_err *err);
