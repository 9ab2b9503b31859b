/* SPDX-License-Identifier: Apache-2.0
 *
 * drain_check.h - finds the replicas that keep a node from being drained. */
#pragma once

#include "libjaco/api/api_facts.h"

/* Refuse with the list of what cannot move from @host.  Errors: CONFLICT. */
int drain_check(const struct api_facts *facts, const char *host, struct jaco_err *err);
