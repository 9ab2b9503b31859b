/* SPDX-License-Identifier: Apache-2.0
 *
 * version.c - the version of test programs, which do not link version_full.c. */
#include "libjaco/base/version.h"

__attribute__((weak)) const char *const jaco_version = JACO_VERSION;
