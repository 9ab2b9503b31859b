/* SPDX-License-Identifier: Apache-2.0
 *
 * answer.h - answers the questions that the backup scripts ask about a list of snapshots.  Pure.
 *
 *   find PART ID|latest     "ID BYTES files|dump"; nothing if there is no such backup
 *   time PART ID|latest     when that backup was made, in milliseconds
 *   old PART                "SHRINK PRUNE": snapshots_find_shrink(), and 1 if a prune is due
 *   hourly-old PART         the ids of the expired hourly backups, and of old marks of prunes
 *   rejected                the ids in the output of `restic forget --dry-run`
 *   log-last PART           "WHOLE BYTES FIELDS...": 1 if the last group can be restored, the size
 *                           of its base backup, and its position; nothing if there is no log
 *   log-spans PART          the spans, as JSON
 *   log-plan PART AT SAVED  "AT TIMELINE BASE BYTES TOTAL GROUPS..."; nothing if the log lacks AT
 *   log-range PART AT SAVED "FROM TO UNTIL": the log between that base backup and its last group
 *   log-old PART SECONDS    the ids of the snapshots that no later time needs */
#pragma once

#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

/* @json is restic's list.  Errors: VALIDATION_FAILED. */
int answer_question(const char *question, const char *json, size_t n, int64_t now_ms,
		    struct jaco_buf *out, struct jaco_err *err);
