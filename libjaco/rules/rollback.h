/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback.h - decides a rollback: what runs afterwards, which values return, and which writes are
 * given up.
 *
 * Pure.  deployd/admission/rollback.c makes the facts for a rollback, and way_back.h for advice.
 *
 * 1. A value that was set returns if it chooses an image, or if only values were set since the
 *    target.  Any other may have replaced a leaked key, so it stays.
 * 2. A password that its database no longer accepts never returns.  One of a database whose data is
 *    replaced always does.
 * 3. A database that has converted its files keeps its image, unless its data is replaced.
 * 4. An automatic rollback removes one suspect at a time: the code, then the values of earlier
 *    commands, then the latest values.  A value that was only suspected gets its own try.
 * 5. Data returns only if each part has a backup, and none was restored after that.
 * 6. The writes that are given up begin with the oldest of these backups. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum jaco_login { JACO_LOGIN_UNKNOWN, JACO_LOGIN_ACCEPTED, JACO_LOGIN_REFUSED };

struct jaco_rollback_database {
	const char *service;
	bool is_converted;     /* a version has started whose files the target's cannot read */
	bool is_replaced;      /* the rollback returns its data too */
	enum jaco_login login; /* with the target's password */
	bool has_new_password; /* it was seen to accept another one since the target */

	bool keeps_image, keeps_password; /* the result */
};

enum jaco_rollback_fate {
	JACO_ROLLBACK_RETURNS,
	JACO_ROLLBACK_SUSPECTED, /* it returns, and gets another try if that does not help */
	JACO_ROLLBACK_STAYS,
	JACO_ROLLBACK_PASSWORD, /* it stays because of rule 2 */
	JACO_ROLLBACK_VERSION,  /* or of rule 3 */
};

/* A variable that has another value than in the target. */
struct jaco_rollback_value {
	const char *name;
	bool is_set; /* by env.set, then or now; else it is a part of the files */
	bool chooses_image;
	bool is_latest; /* its change has made the current revision */
	const struct jaco_rollback_database *password_of, *version_of; /* or NULL */

	enum jaco_rollback_fate fate; /* the result */
};

/* Backed-up data that a later release has converted. */
struct jaco_rollback_part {
	const char *name;
	uint64_t saved_ms;    /* to which it would return; 0: it has no backup */
	uint64_t restored_ms; /* of a restore that this would undo; 0: none */
};

struct jaco_rollback_facts {
	bool is_automatic;
	bool only_values;       /* were set since the target */
	bool has_suspects;      /* the rollback before has left values for another try */
	bool has_other_changes; /* than values and converted databases */
	struct jaco_rollback_database *databases;
	struct jaco_rollback_value *values;
	const struct jaco_rollback_part *parts;
	size_t n_databases, n_values, n_parts;
};

struct jaco_rollback {
	bool is_futile; /* without the data, all that it would change has to stay */
	bool is_retry;  /* it runs values that have yet to work, so it may fail and go back too */
	const char *kept_database;                 /* the first that keeps its image; or NULL */
	const struct jaco_rollback_part *obstacle; /* why the data cannot return; or NULL */
	uint64_t since_ms; /* with the data, later writes are given up; 0: it cannot return */
};

/* Also sets the results in the databases and values of @facts. */
struct jaco_rollback jaco_rollback_decide(const struct jaco_rollback_facts *facts);

static inline bool jaco_rollback_returns(const struct jaco_rollback_value *value)
{
	return value->fate == JACO_ROLLBACK_RETURNS || value->fate == JACO_ROLLBACK_SUSPECTED;
}
