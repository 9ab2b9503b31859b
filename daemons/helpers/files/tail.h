/* SPDX-License-Identifier: Apache-2.0
 *
 * tail.h - stores the tail of a binary log in a standby's copy, which is the working directory.
 *
 * The tail is the primary's files, byte for byte, from the one in which the copy ends.  Passes
 * change the copy meanwhile, and leave the tail alone: see RECORD_OWN.  mysql_standby.sh describes
 * the other files. */
#pragma once

#include "daemons/helpers/files/protocol.h"

#define TAIL_TOKEN_BYTES 17
#define TAIL_NAME_BYTES  160

/* What the files of the copy say about it. */
struct tail_copy {
	char token[TAIL_TOKEN_BYTES]; /* of its series */
	char log[TAIL_NAME_BYTES - 16];
	uint32_t number; /* of its last file */
};

struct tail {
	const char *standby;
	struct tail_copy copy;
	uint32_t first, number; /* the oldest file, and the one that is being received */
	int fd;                 /* of the latter; -1: it has not begun */
	uint64_t offset;        /* of the next event */
	uint64_t known;         /* the bytes before it were received earlier, and must be equal */
	uint64_t flushed;       /* a position, as in relay.h */
	struct jaco_buf queue;  /* the bytes before @offset that are not written yet */
	bool is_dirty;
	bool has_excess; /* the file has more than @known */
	bool is_closed;  /* by its last event */
};

#define TAIL_INIT(standby_) ((struct tail){.standby = (standby_), .fd = -1})

/* Can the copy of @standby have a tail? */
int tail_check_copy(const char *standby, struct jaco_err *err);

/* Find @number and @offset, from which to ask for the log.  All before them is flushed. */
int tail_open(struct tail *tail, struct jaco_err *err);

void tail_close(struct tail *tail);

/* Errors: CONFLICT - @event does not continue the tail; LIMIT_EXCEEDED - the disk is too full. */
int tail_add(struct tail *tail, const struct protocol_event *event, struct jaco_err *err);

/* Write what was added.  With @is_durable, also flush it, and update @flushed. */
int tail_write(struct tail *tail, bool is_durable, struct jaco_err *err);

/* Read the copy again, and delete the files that it has passed. */
void tail_trim(struct tail *tail);

/* The name that the primary has for the file that is being received. */
void tail_name_file(const struct tail *tail, char out[static TAIL_NAME_BYTES]);

/* Write the transactions that the copy lacks to @path, and print them as relay.h says.  No pass
 * and no receiver may run.  Errors: CONFLICT, PARSE_FAILED - commits may be missing. */
int tail_make_relay(const char *standby, const char *path, struct jaco_err *err);
