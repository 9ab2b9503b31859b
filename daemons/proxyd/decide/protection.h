/* SPDX-License-Identifier: Apache-2.0
 *
 * protection.h - compares what two routes require of a request.  Pure. */
#pragma once

#include "daemons/proxyd/decide/route.h"

/* Has a request that passed the login of @route also passed that of @other, if it has one? */
bool protection_covers_login(const struct route *route, const struct route *other);

/* Are the login, `allow`, `rate`, `max_body` and `maintenance` of both the same? */
bool protection_is_equal(const struct route *a, const struct route *b);
