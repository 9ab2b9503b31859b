/* SPDX-License-Identifier: Apache-2.0
 *
 * version.h - the full version of this program. */
#pragma once

/* The release (JACO_VERSION), the number of commits and the last commit: "0.3.0+1234.gabcdef0". */
extern const char *const jaco_version;
