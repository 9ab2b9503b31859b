/* SPDX-License-Identifier: Apache-2.0
 *
 * binlog.h - finds the whole transactions in one file of the binary log of MariaDB or MySQL.  Pure.
 *
 * A file has a magic number, an event that describes its format, and further events.  Each of them
 * belongs to a transaction, or only concerns the file.  DDL counts as a transaction. */
#pragma once

#include <stdint.h>

#include "libjaco/base/err.h"

#define BINLOG_MAGIC                                                                               \
	"\xfe"                                                                                     \
	"bin"
#define BINLOG_MAGIC_BYTES 4
#define BINLOG_FLAGS_AT    17 /* in an event */
#define BINLOG_IN_USE      1  /* flag of the format event, which its checksum leaves out */

struct binlog {
	const uint8_t *data;
	size_t n;
	size_t format_bytes; /* of that event, and of MySQL's list of earlier transactions */
	bool is_mariadb, has_checksums;
	size_t at;      /* all before it is whole.  It may be set to the end of a transaction */
	bool is_closed; /* the server has ended the file */
};

struct binlog_transaction {
	size_t at, n;
	/* It was not committed later.  MariaDB records only the second in which its last statement
	 * began. */
	int64_t time_ms;
};

/* @data is borrowed.  Errors: PARSE_FAILED. */
int binlog_open(struct binlog *log, const void *data, size_t n, struct jaco_err *err);

/* Returns 1, or 0 if no further transaction is whole; the file is then cut if at < n.
 * Errors: PARSE_FAILED - names the offset of an event that is damaged or cannot be replayed. */
int binlog_next(struct binlog *log, struct binlog_transaction *out, struct jaco_err *err);
