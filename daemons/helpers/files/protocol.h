/* SPDX-License-Identifier: Apache-2.0
 *
 * protocol.h - the messages between MariaDB or MySQL and a semi-synchronous replica.  Pure.
 *
 * The client libraries cannot serve here: they acknowledge an event before the caller has it.  Both
 * servers document the client/server protocol, the binary log's stream and semi-synchronous
 * replication under those names. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define PROTOCOL_MESSAGE_MAX ((1U << 30) + 1024) /* the servers allow events of 1 GB */

/* A message has several packets if it has 16 MB or more. */
struct protocol_reader {
	struct jaco_buf input; /* the caller appends to it, after protocol_read() has returned 0 */
	size_t at;
	struct jaco_buf joined;
	bool is_joining;
};

struct protocol_message {
	const uint8_t *data;
	size_t n;
	uint8_t sequence; /* of its last packet */
};

/* Returns 1, or 0 if more input is needed.  @out is valid until the next call.
 * Errors: LIMIT_EXCEEDED. */
int protocol_read(struct protocol_reader *reader, struct protocol_message *out,
		  struct jaco_err *err);

void protocol_fini(struct protocol_reader *reader);

/* Errors: UNAVAILABLE - @message is an error, whose text this has; PARSE_FAILED. */
int protocol_check(const struct protocol_message *message, struct jaco_err *err);

/* Append the reply, if any, to a message of the login.  Returns 1 once that has succeeded.
 * Errors: as above; PERMISSION_DENIED - the server wants TLS or another method. */
int protocol_log_in(const struct protocol_message *message, const char *user, const char *password,
		    struct jaco_buf *out, struct jaco_err *err);

/* The server answers these two with one message each.  SHOW REPLICAS then has @host. */
void protocol_write_query(struct jaco_buf *out, const char *text);
void protocol_write_register(struct jaco_buf *out, uint32_t server_id, const char *host);

/* Ask for all events from there.  This also acknowledges the earlier ones. */
void protocol_write_dump(struct jaco_buf *out, uint32_t server_id, const char *file,
			 uint32_t offset);

void protocol_write_ack(struct jaco_buf *out, const char *file, uint64_t offset);

enum protocol_kind {
	PROTOCOL_EVENT,  /* of the file */
	PROTOCOL_FORMAT, /* the first event of the file; it is also sent before a later offset */
	PROTOCOL_FILE,   /* the next events are those of the file @number, from @offset */
	PROTOCOL_SIGN,   /* of life */
};

struct protocol_event {
	enum protocol_kind kind;
	const uint8_t *data;
	size_t n;
	uint32_t end;   /* its offset in the file; 0: not given */
	bool wants_ack; /* a commit waits for it */
	uint32_t number;
	uint64_t offset;
};

/* A message of the dump.  @out borrows from it.  Errors: as for protocol_check(). */
int protocol_read_event(const struct protocol_message *message, struct protocol_event *out,
			struct jaco_err *err);
