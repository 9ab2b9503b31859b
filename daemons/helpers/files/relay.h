/* SPDX-License-Identifier: Apache-2.0
 *
 * relay.h - reads files of a binary log, and makes the relay log that a server replays.
 *
 * A position is one number: that of a file, shifted by RELAY_OFFSET_BITS, plus an offset in it. */
#pragma once

#include <stdio.h>

#include "daemons/helpers/files/binlog.h"

#define RELAY_OFFSET_BITS 36 /* as in mysql_log.sh */

struct relay_spec {
	const char *prefix;    /* of the paths of the files, which end in eight digits */
	uint64_t from;         /* the position of a copy of the database */
	uint64_t to;           /* where the files end */
	int64_t at_ms;         /* it ends before the first transaction that is later */
	int64_t until_ms;      /* the files have no commit after this time */
	FILE *file;            /* for the relay log itself; may be NULL */
};

/* Map the file at @path.  Call relay_close() even after a failure. */
bool relay_open(const char *path, struct binlog *out, struct jaco_err *err);
void relay_close(struct binlog *log);

/* Print the position after the last whole transaction of @path, a file such as binlog.000007. */
int relay_print_end(const char *path, struct jaco_err *err);

/* Print the relay log as files of log.sh's stream, all named "relay".  Then the file "last" has the
 * time of its last transaction in milliseconds, or 0 if it has none.
 * With a file, print instead "GTID IS_ATOMIC END" for each transaction; see binlog_transaction.
 * Errors: PARSE_FAILED - names the place. */
int relay_print(const struct relay_spec *spec, struct jaco_err *err);
