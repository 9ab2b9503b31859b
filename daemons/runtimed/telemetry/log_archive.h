/* SPDX-License-Identifier: Apache-2.0
 *
 * log_archive.h - keeps the last log lines of removed containers, within a fixed size on each node.
 *
 * Each container has one file in the state directory, named "TIME DEPLOYMENT SERVICE REPLICA".  A
 * line is "o" or "e" for its stream, followed by the line as the engine sends it. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

#define LOG_ARCHIVE_NAME_BYTES 256

/* Save the log of the slot's container, then call @then, also if that fails.  Uses @slot->call. */
void log_archive_save(struct slot *slot, void (*then)(struct slot *slot));

struct log_archive_cursor {
	char name[LOG_ARCHIVE_NAME_BYTES]; /* the file that was read last; "": none */
	char replica[JACO_REPLICA_ID_BYTES];
};

/* Pass on the lines since @query->since of the next saved log that @query matches, oldest first.
 * False: there is none. */
bool log_archive_read_next(struct runtimed *rt, const struct wire_logs_query *query,
			   struct log_archive_cursor *cursor, demux_line_fn *on_line, void *ctx);
