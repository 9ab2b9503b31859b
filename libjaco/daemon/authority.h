/* SPDX-License-Identifier: Apache-2.0
 *
 * authority.h - which domains may be requested from the configured certificate authorities
 * (acme_ca).  Pure. */
#pragma once

#include <stdbool.h>

#include "libjaco/daemon/config.h"

/* Are all authorities private, with their own CA or an internal directory URL?  Private authorities
 * can reach private addresses. */
bool jaco_authority_is_inside(const struct jaco_config *config);

/* Why JACO requests no certificate for @domain; NULL if it does. */
const char *jaco_authority_refusal(const struct jaco_config *config, const char *domain);
