/* SPDX-License-Identifier: Apache-2.0
 *
 * retarget.h - lets a route that gets another service or port remember what has served it so far.
 *
 * The ingress uses those targets until schedd has seen the new one answer (release/routes.c). */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Set `pending`, `kept` and `former` of @route, which replaces @old.  That may be NULL. */
void retarget_route(const struct apply *apply, const struct wire_deployment *deployment,
		    const struct wire_route *old, struct wire_route *route);
