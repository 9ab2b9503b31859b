/* SPDX-License-Identifier: Apache-2.0
 *
 * advice.h - warnings that --strict accepts, because a released version accepted their cause. */
#pragma once

#include "libjaco/model/manifest/finding.h"

/* Like jaco_findings_warn().  The texts must live as long as @findings. */
static inline void jaco_advice_add(struct jaco_findings *findings, struct jaco_pos pos,
				   const char *path, const char *remedy, const char *message)
{
	jaco_findings_add(findings, &(struct jaco_finding){.severity = JACO_SEVERITY_WARNING,
							   .pos = pos,
							   .path = path,
							   .message = message,
							   .remedy = remedy,
							   .detail_key = JACO_DETAIL_IDLE,
							   .detail_value = path});
}
