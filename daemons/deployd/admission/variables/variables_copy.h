/* SPDX-License-Identifier: Apache-2.0
 *
 * variables_copy.h - keeps the keys of a deployment from reaching a copy under another --name,
 * through an env file that both read.
 *
 * Copies may also be customers who share keys on purpose.  So a copy keeps what it shares, also
 * when such a key is replaced.  A value that somebody has given to the copy is its own. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* @apply must have its variables.  Errors: CONFLICT - the request has not confirmed a new key. */
int variables_copy_check(const struct apply *apply, struct jaco_err *err);
