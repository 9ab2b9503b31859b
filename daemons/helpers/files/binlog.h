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
#define BINLOG_HEADER_BYTES   19 /* of an event, with these fields: */
#define BINLOG_TYPE_AT        4
#define BINLOG_SIZE_AT        9
#define BINLOG_END_AT         13
#define BINLOG_FLAGS_AT       17
#define BINLOG_CHECKSUM_BYTES 4
#define BINLOG_NUMBER_MAX     99999999 /* of a file */
#define BINLOG_IN_USE      1  /* flag of the format event, which its checksum leaves out */

/* The types of events. */
enum {
	BINLOG_QUERY = 2,
	BINLOG_STOP = 3,
	BINLOG_ROTATE = 4,
	BINLOG_FORMAT = 15,
	BINLOG_XID = 16,
	BINLOG_INCIDENT = 26,
	BINLOG_HEARTBEAT = 27,
	BINLOG_MYSQL_GTID = 33,
	BINLOG_ANONYMOUS_GTID = 34,
	BINLOG_PREVIOUS_GTIDS = 35,
	BINLOG_XA_PREPARE = 38,
	BINLOG_HEARTBEAT_2 = 41,
	BINLOG_CHECKPOINT = 161,
	BINLOG_MARIADB_GTID = 162,
	BINLOG_GTID_LIST = 163,
	BINLOG_COMPRESSED_QUERY = 165,
};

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
	/* Only of MariaDB: its GTID, and whether a crash leaves all of it or nothing. */
	uint32_t domain, server;
	uint64_t sequence;
	bool is_atomic;
};

/* @data is borrowed.  Errors: PARSE_FAILED. */
int binlog_open(struct binlog *log, const void *data, size_t n, struct jaco_err *err);

/* Returns 1, or 0 if no further transaction is whole; the file is then cut if at < n.
 * Errors: PARSE_FAILED - names the offset of an event that is damaged or cannot be replayed. */
int binlog_next(struct binlog *log, struct binlog_transaction *out, struct jaco_err *err);

/* Has the same version of the server written both files? */
bool binlog_has_same_server(const struct binlog *a, const struct binlog *b);

/* Does the event of @n bytes end with its checksum? */
bool binlog_has_checksum(const uint8_t *event, size_t n);

/* Make the event that ends a file like @log.  Returns its length. */
size_t binlog_make_stop(const struct binlog *log,
			uint8_t out[static BINLOG_HEADER_BYTES + BINLOG_CHECKSUM_BYTES]);

/* The number of a file such as binlog.000007. */
bool binlog_parse_name(const char *name, uint32_t *out);
