/* SPDX-License-Identifier: Apache-2.0
 *
 * variables.h - fills the variables into the files of an apply, whatever its cause.
 *
 * 1. A value that was set wins over the files.
 * 2. rollback.h decides which of these a rollback takes back.
 * 3. No apply blanks a value because the project's .env is missing, nor does a rollback.
 *    No apply blanks a password, or removes that of a route, because its variable is missing.
 * 4. A read-only caller gets no value into any place that does not have it already. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* The secrets of the files must be open.  Errors: VALIDATION_FAILED, PERMISSION_DENIED,
 * LIMIT_EXCEEDED, and INTERNAL for a record that cannot be opened. */
int variables_fill(struct apply *apply, struct jaco_err *err);

/* Once the manifest is final: rule 3 for an env_file, and findings for values that are too large.
 * Errors: VALIDATION_FAILED. */
int variables_check(struct apply *apply, struct jaco_err *err);

/* Replace the scalars that contain a value that was set with their masks, and seal them. */
int variables_mask(struct apply *apply, struct jaco_err *err);

/* Add what the answer says of variables. */
void variables_describe(struct apply *apply, struct wire_applied *plan);

/* For revision.variables; nothing if they do not fit.  @is_kept: the revision stays the same. */
struct wire_bin variables_seal(const struct apply *apply, bool is_kept);
