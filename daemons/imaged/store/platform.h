/* SPDX-License-Identifier: Apache-2.0
 *
 * platform.h - checks whether an image can run on this node's platform.  The engine would start it
 * anyway, and the user would only see "exec format error". */
#pragma once

#include <stdbool.h>

/* True if @image ("linux/arm/v7") can run on @platform, or if either is unknown.  Pure. */
bool platform_fits(const char *image, const char *platform);

/* True if the kernel has an emulator registered for @platform. */
bool platform_is_emulated(const char *platform);
