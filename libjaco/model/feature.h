/* SPDX-License-Identifier: Apache-2.0
 *
 * feature.h - numbers the features of features.def.  A member with the feature level N (node.knows)
 * supports those up to N. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum jaco_feature {
	JACO_FEATURE_NONE,
#define FEATURE(name, what)       JACO_FEATURE_##name,
#define ALSO(name, feature, what) JACO_FEATURE_##name = JACO_FEATURE_##feature,
#include "libjaco/model/features.def"
	JACO_FEATURE_END
};

static inline bool jaco_feature_is_supported(enum jaco_feature feature, int64_t level)
{
	return level >= feature;
}
