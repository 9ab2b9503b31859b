/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_replacement.h - detects a jaco server replace that has not finished. */
#pragma once

#include "libjaco/status/conditions/conditions.h"

/* Meanwhile, one member has this label, followed by the name of the old node.  Its value has the
 * two arguments of the command. */
#define JACO_REPLACEMENT_LABEL "jaco.replace/"

void jaco_conditions_replacement_add(struct jaco_conditions *list, const struct wire_node *node);
