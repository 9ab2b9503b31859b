/* SPDX-License-Identifier: Apache-2.0
 *
 * override_warn.h - reports a maintenance page or a password that the files do not show. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Add the warnings to the findings of @apply.  --strict accepts them. */
void override_warn(struct apply *apply);
