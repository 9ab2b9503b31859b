/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/release.h"

int jaco_release_check(const char *host, const char *version, uint32_t level, struct jaco_err *err)
{
	if (!jaco_release_is_too_old(level))
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s runs JACO %s, which is too old to work with " JACO_VERSION
			    ". Install " JACO_RELEASE_PREVIOUS " there first",
			    host, version ? version : "of an unknown version");
}
