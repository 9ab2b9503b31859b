/* SPDX-License-Identifier: Apache-2.0
 *
 * preview.h - keeps previews and other deployments apart, and limits the number of previews. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Errors: CONFLICT; LIMIT_EXCEEDED. */
int preview_check(const struct apply *apply, struct jaco_err *err);
