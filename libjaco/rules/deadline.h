/* SPDX-License-Identifier: Apache-2.0
 *
 * deadline.h - says how long a new container may show each symptom before its release has failed.
 *
 * Pure.  schedd and a waiting command share this table; jaco-internals(7) shows it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum jaco_deadline_symptom {
	JACO_DEADLINE_NONE,
	JACO_DEADLINE_EXITS,
	JACO_DEADLINE_LACKS,
	JACO_DEADLINE_FIRST_EXITS,
	JACO_DEADLINE_KEPT_PORT,
	JACO_DEADLINE_UNREACHABLE,
	JACO_DEADLINE_ERRING,
	JACO_DEADLINE_ABSENT,
	JACO_DEADLINE_EXCUSED_EXITS,
	JACO_DEADLINE_WARM_UP,
	JACO_DEADLINE_UNCHECKED,
	JACO_DEADLINE_START,
	JACO_DEADLINE_WORKING,
	JACO_DEADLINE_END,
};

/* rollout.timeout of a service. */
struct jaco_deadline_timeout {
	int64_t ms;      /* by default ten minutes, or what its healthcheck allows */
	bool is_written; /* by the user */
};

/* Never longer than @timeout.  0 for JACO_DEADLINE_NONE. */
int64_t jaco_deadline_ms(enum jaco_deadline_symptom symptom, struct jaco_deadline_timeout timeout);

/* As in rollout.symptom; NULL for JACO_DEADLINE_NONE. */
const char *jaco_deadline_name(enum jaco_deadline_symptom symptom);

/* JACO_DEADLINE_NONE if @name is NULL or unknown. */
enum jaco_deadline_symptom jaco_deadline_parse(const char *name);

/* "a new container keeps exiting"; NULL for JACO_DEADLINE_NONE. */
const char *jaco_deadline_describe(enum jaco_deadline_symptom symptom);
