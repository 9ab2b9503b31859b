/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_answer.h - writes the plan of an admitted apply into its answer. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Fill the deployment, the changes, the findings and the data of @out, as far as one message has
 * room. */
void plan_answer_fill(const struct apply *apply, struct wire_applied *out);
