/* SPDX-License-Identifier: Apache-2.0
 *
 * cron.h - parses crontab(5) schedules, including @daily etc., and computes their next run.
 *
 * Across a daylight saving change, a schedule with explicit hours still runs once: a time in the
 * skipped hour runs when that hour ends, and a time in the repeated hour runs the first time only.
 * A schedule whose hour field begins with * follows elapsed time. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/err.h"

#define JACO_CRON_MAX 128 /* characters of a schedule */

/* The schedule of a job that runs at no time, but whenever its service gets older data. */
#define JACO_CRON_OLDER_DATA "@older-data"

struct jaco_cron { /* bit masks with one bit per value */
	uint64_t minutes;
	uint32_t hours, days;                         /* days of the month start at bit 1 */
	uint16_t months;                              /* January is bit 1 */
	uint8_t weekdays;                             /* Sunday is bit 0 */
	bool is_any_hour, is_any_day, is_any_weekday; /* the field begins with * */
};

/* Errors: VALIDATION_FAILED - bad syntax, or a date that never occurs; the message has details. */
int jaco_cron_parse(const char *text, struct jaco_cron *out, struct jaco_err *err);

/* Returns the first run after @after_ms, in milliseconds since the epoch, or INT64_MAX if there is
 * none within ten years.  jaco_zone_check() must know @zone. */
int64_t jaco_cron_next(const struct jaco_cron *cron, const char *zone, int64_t after_ms);
