/* SPDX-License-Identifier: Apache-2.0
 *
 * protection.h - warns where the standbys of a plan protect less than the user expects. */
#pragma once

#include "daemons/raftd/admission/apply.h"

/* Add the warnings to the findings of @apply. */
void protection_warn(struct apply *apply);
