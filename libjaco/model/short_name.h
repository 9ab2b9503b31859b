/* SPDX-License-Identifier: Apache-2.0
 *
 * short_name.h - decides which member of a shared network a name without a deployment means.
 * dnsd answers by these rules, and the plan predicts them.  Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* The lowest rank owns a contested name: the declarer, then the oldest member. */
static inline uint64_t jaco_short_name_rank(bool is_external, uint64_t joined_ms)
{
	return is_external ? joined_ms : 0;
}

/* A copy, such as for staging, has the names of its original, and must never get its requests.
 * Only a name that contains its own deployment is its own. */
static inline bool jaco_short_name_may_own(const char *name, const char *deployment, bool is_copy)
{
	return !is_copy || strstr(name, deployment);
}
