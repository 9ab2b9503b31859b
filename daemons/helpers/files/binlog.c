/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/files/binlog.h"

#include <string.h>

#include <zlib.h>

#include "libjaco/base/le.h"
#include "libjaco/base/str.h"

/* Offsets in the bodies of events. */
#define FORMAT_SERVER_AT    2
#define FORMAT_SERVER_BYTES 50
#define FORMAT_HEADER_AT    56
#define QUERY_DATABASE_AT   8
#define QUERY_STATUS_AT     11
#define QUERY_FIXED_BYTES   13
#define MARIADB_FLAGS_AT    12
#define MYSQL_TIME_AT       42

#define MARIADB_STANDALONE 1 /* no COMMIT follows */
#define MARIADB_TRANSACTIONAL 4
#define MARIADB_DDL           32
#define MYSQL_TIME_BYTES   7
#define MYSQL_HAS_ORIGINAL (UINT64_C(1) << 55) /* the time of the first server follows */

struct event {
	size_t at, end;
	uint8_t type;
	const uint8_t *body;
	size_t n; /* of the body, without the checksum */
};

static int binlog_fail(size_t at, const char *why, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PARSE_FAILED, "the event at byte %zu %s", at, why);
}

static bool binlog_is_intact(const struct binlog *log, const struct event *event)
{
	uint8_t header[BINLOG_HEADER_BYTES];

	memcpy(header, log->data + event->at, sizeof(header));
	if (event->type == BINLOG_FORMAT)
		header[BINLOG_FLAGS_AT] &= ~BINLOG_IN_USE;
	return crc32_z(crc32_z(0, header, sizeof(header)), event->body, event->n) ==
	       jaco_le_get(event->body + event->n, BINLOG_CHECKSUM_BYTES);
}

/* Returns 0 if the file ends within the event.  Newer MariaDB leaves out the end position. */
static int binlog_read(const struct binlog *log, size_t at, struct event *out, struct jaco_err *err)
{
	size_t trailer = log->has_checksums ? BINLOG_CHECKSUM_BYTES : 0;
	const uint8_t *header;
	uint64_t size, end;

	*out = (struct event){.at = at};
	if (at > log->n || log->n - at < BINLOG_HEADER_BYTES)
		return 0;
	header = log->data + at;
	size = jaco_le_get(header + BINLOG_SIZE_AT, 4);
	end = jaco_le_get(header + BINLOG_END_AT, 4);
	if (size < BINLOG_HEADER_BYTES + trailer || (end && end != (uint32_t)(at + size)))
		return binlog_fail(at, "has a wrong length", err);
	if (size > log->n - at)
		return 0;
	*out = (struct event){.at = at,
			      .end = at + size,
			      .type = header[BINLOG_TYPE_AT],
			      .body = header + BINLOG_HEADER_BYTES,
			      .n = size - BINLOG_HEADER_BYTES - trailer};
	return !trailer || binlog_is_intact(log, out)
		       ? 1
		       : binlog_fail(at, "has a wrong checksum", err);
}

int binlog_open(struct binlog *log, const void *data, size_t n, struct jaco_err *err)
{
	struct event format, next = {.type = 0};

	*log = (struct binlog){.data = data, .n = n};
	if (n < BINLOG_MAGIC_BYTES || memcmp(data, BINLOG_MAGIC, BINLOG_MAGIC_BYTES) != 0)
		return jaco_err_set(err, JACO_PARSE_FAILED, "it is no binary log, or is encrypted");
	if (binlog_read(log, BINLOG_MAGIC_BYTES, &format, NULL) <= 0 ||
	    format.type != BINLOG_FORMAT ||
	    format.n < FORMAT_HEADER_AT + 2 + BINLOG_CHECKSUM_BYTES ||
	    format.body[FORMAT_HEADER_AT] != BINLOG_HEADER_BYTES ||
	    format.body[format.n - BINLOG_CHECKSUM_BYTES - 1] > 1)
		return binlog_fail(BINLOG_MAGIC_BYTES, "describes no known format", err);
	log->has_checksums = format.body[format.n - BINLOG_CHECKSUM_BYTES - 1];
	log->is_mariadb = memmem(format.body + FORMAT_SERVER_AT, FORMAT_SERVER_BYTES, "MariaDB",
				 strlen("MariaDB")) != NULL;
	if (binlog_read(log, format.at, &format, err) < 0 ||
	    (!log->is_mariadb && binlog_read(log, format.end, &next, err) < 0))
		return jaco_err_pass(err);
	log->at = next.type == BINLOG_PREVIOUS_GTIDS ? next.end : format.end;
	log->format_bytes = log->at - format.at;
	return 0;
}

/* --- MariaDB: a transaction ends with its last event --- */

static bool binlog_is_statement(const struct event *query, const char *text)
{
	size_t at;

	if (query->type != BINLOG_QUERY || query->n < QUERY_FIXED_BYTES)
		return false;
	at = QUERY_FIXED_BYTES + jaco_le_get(query->body + QUERY_STATUS_AT, 2) +
	     query->body[QUERY_DATABASE_AT] + 1;
	return at + strlen(text) == query->n && memcmp(query->body + at, text, strlen(text)) == 0;
}

static bool binlog_is_last(const struct event *event, bool is_standalone)
{
	if (is_standalone)
		return event->type == BINLOG_QUERY || event->type == BINLOG_COMPRESSED_QUERY;
	return event->type == BINLOG_XID || event->type == BINLOG_XA_PREPARE ||
	       binlog_is_statement(event, "COMMIT") || binlog_is_statement(event, "ROLLBACK");
}

/* The server writes this after a change that it could not log. */
static int binlog_read_inside(const struct binlog *log, struct event *event, struct jaco_err *err)
{
	int rc = binlog_read(log, event->end, event, err);

	if (rc > 0 && event->type == BINLOG_INCIDENT)
		return binlog_fail(event->at, "reports that the server lost a change", err);
	if (rc > 0 && (event->type == BINLOG_MARIADB_GTID || event->type == BINLOG_FORMAT ||
		       event->type == BINLOG_ROTATE))
		return binlog_fail(event->at, "interrupts a transaction", err);
	return rc;
}

static int binlog_read_mariadb(const struct binlog *log, struct event event,
			       struct binlog_transaction *out, struct jaco_err *err)
{
	bool is_standalone;
	int rc;

	if (event.n <= MARIADB_FLAGS_AT)
		return binlog_fail(event.at, "is too short", err);
	is_standalone = event.body[MARIADB_FLAGS_AT] & MARIADB_STANDALONE;
	out->is_atomic = (event.body[MARIADB_FLAGS_AT] & (MARIADB_TRANSACTIONAL | MARIADB_DDL)) ==
			 MARIADB_TRANSACTIONAL;
	out->sequence = jaco_le_get(event.body, 8);
	out->domain = (uint32_t)jaco_le_get(event.body + 8, 4);
	out->server = (uint32_t)jaco_le_get(log->data + event.at + BINLOG_TYPE_AT + 1, 4);
	out->time_ms = (int64_t)jaco_le_get(log->data + event.at, 4) * 1000 + 999;
	do
		rc = binlog_read_inside(log, &event, err);
	while (rc > 0 && !binlog_is_last(&event, is_standalone));
	out->n = rc > 0 ? event.end - out->at : 0;
	return rc;
}

/* --- MySQL: its first event has its length --- */

/* A length-encoded integer at the offset @at of the body; 0 if there is none. */
static uint64_t binlog_read_length(const struct event *event, size_t at)
{
	size_t n;

	if (at >= event->n)
		return 0;
	if (event->body[at] < 251)
		return event->body[at];
	n = event->body[at] == 252 ? 2 : event->body[at] == 253 ? 3 : 8;
	return n < event->n - at ? jaco_le_get(event->body + at + 1, n) : 0;
}

static int binlog_read_mysql(const struct binlog *log, struct event event,
			     struct binlog_transaction *out, struct jaco_err *err)
{
	uint64_t time_us, length;
	int rc = 1;

	if (event.n < MYSQL_TIME_AT + MYSQL_TIME_BYTES)
		return binlog_fail(event.at, "is too short", err);
	time_us = jaco_le_get(event.body + MYSQL_TIME_AT, MYSQL_TIME_BYTES);
	length = binlog_read_length(
		&event, MYSQL_TIME_AT + MYSQL_TIME_BYTES * (time_us & MYSQL_HAS_ORIGINAL ? 2 : 1));
	out->time_ms = (int64_t)((time_us & ~MYSQL_HAS_ORIGINAL) / 1000);
	while (rc > 0 && event.end - out->at < length)
		rc = binlog_read_inside(log, &event, err);
	out->n = rc > 0 ? event.end - out->at : 0;
	if (rc > 0 && out->n != length)
		return binlog_fail(out->at, "has a wrong length of its transaction", err);
	return rc;
}

int binlog_next(struct binlog *log, struct binlog_transaction *out, struct jaco_err *err)
{
	struct event event;
	int rc;

	while ((rc = binlog_read(log, log->at, &event, err)) > 0) {
		*out = (struct binlog_transaction){.at = event.at};
		switch (event.type) {
		case BINLOG_MARIADB_GTID:
		case BINLOG_MYSQL_GTID:
		case BINLOG_ANONYMOUS_GTID:
			rc = event.type == BINLOG_MARIADB_GTID
				     ? binlog_read_mariadb(log, event, out, err)
				     : binlog_read_mysql(log, event, out, err);
			log->at += rc > 0 ? out->n : 0;
			return rc;
		case BINLOG_ROTATE:
		case BINLOG_STOP:
			log->is_closed = true;
			break;
		case BINLOG_CHECKPOINT:
		case BINLOG_GTID_LIST:
			break;
		case BINLOG_INCIDENT:
			return binlog_fail(event.at, "reports that the server lost a change", err);
		default:
			return binlog_fail(event.at, "belongs to no transaction", err);
		}
		log->at = event.end;
	}
	return rc;
}

/* --- for a receiver --- */

bool binlog_has_same_server(const struct binlog *a, const struct binlog *b)
{
	size_t at = BINLOG_MAGIC_BYTES + BINLOG_HEADER_BYTES + FORMAT_SERVER_AT;

	return memcmp(a->data + at, b->data + at, FORMAT_SERVER_BYTES) == 0;
}

bool binlog_has_checksum(const uint8_t *event, size_t n)
{
	size_t at = n - BINLOG_CHECKSUM_BYTES;

	return n >= BINLOG_CHECKSUM_BYTES &&
	       crc32_z(0, event, at) == jaco_le_get(event + at, BINLOG_CHECKSUM_BYTES);
}

size_t binlog_make_stop(const struct binlog *log,
			uint8_t out[static BINLOG_HEADER_BYTES + BINLOG_CHECKSUM_BYTES])
{
	size_t n = BINLOG_HEADER_BYTES + (log->has_checksums ? BINLOG_CHECKSUM_BYTES : 0);

	memset(out, 0, BINLOG_HEADER_BYTES);
	out[BINLOG_TYPE_AT] = BINLOG_STOP;
	jaco_le_put(out + BINLOG_SIZE_AT, n, 4);
	jaco_le_put(out + BINLOG_HEADER_BYTES, crc32_z(0, out, BINLOG_HEADER_BYTES),
		    BINLOG_CHECKSUM_BYTES);
	return n;
}

bool binlog_parse_name(const char *name, uint32_t *out)
{
	const char *dot = strrchr(name, '.');
	uint64_t number;

	if (!dot || !jaco_str_to_u64(dot + 1 + strspn(dot + 1, "0"), BINLOG_NUMBER_MAX, &number))
		return false;
	*out = (uint32_t)number;
	return true;
}
