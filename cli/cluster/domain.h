/* SPDX-License-Identifier: Apache-2.0
 *
 * domain.h - jaco cluster domain, and the wait for a node's addresses to leave the public zone. */
#pragma once

#include "cli/follow/await.h"

/* Does @host respond, and have an address in the public zone that clients may still use? */
bool domain_has_address(const struct jaco_view *view, const char *host);

/* Wait until resolvers have dropped the addresses of @host, which is leaving.  It gives up with a
 * warning after 25 seconds: a broken dnsd must not block a shutdown.  @await has waited before.
 * Errors: those of await_until(). */
int domain_await_release(struct await *await, const char *host, struct jaco_err *err);
