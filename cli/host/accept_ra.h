/* SPDX-License-Identifier: Apache-2.0
 *
 * accept_ra.h - sets accept_ra, so that this machine keeps its IPv6 default route when containers
 * get IPv6.
 *
 * Linux ignores router advertisements once it forwards packets, unless accept_ra is 2. */
#pragma once

#include "libjaco/base/err.h"

/* Set accept_ra to 2, now and at boot, on every interface that needs it (libjaco/daemon/uplink.h).
 * Returns 0 also if none does.  Errors: INTERNAL - for example, the caller is not root. */
int accept_ra_keep(struct jaco_err *err);
