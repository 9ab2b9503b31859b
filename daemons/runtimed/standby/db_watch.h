/* SPDX-License-Identifier: Apache-2.0
 *
 * db_watch.h - decides when the commits of a database start and stop waiting for its standby.
 *
 * Pure; times are monotonic milliseconds. */
#pragma once

#include "daemons/runtimed/standby/db_line.h"

#define DB_STALL_MS      6000       /* without progress, until commits stop waiting */
#define DB_MEASURE_BYTES (32 << 20) /* of retained WAL, from which the free space matters */
#define DB_RETAINED_MAX  (UINT64_C(16) << 30)

/* What the primary says about itself and the standby.  Positions are bytes of WAL. */
struct db_sample {
	char system[DB_WORD_BYTES]; /* identifier, from initdb */
	uint64_t flushed;
	bool has_slot;     /* and it still has all the WAL that the standby needs */
	uint64_t retained; /* for the slot */
	uint64_t received; /* flushed by the standby; 0: it is not streaming */
	uint64_t replied;  /* changes with each reply of the standby */
	bool is_sync;      /* the standby's replies release commits */
	bool may_wait;     /* all commits would wait, and no setting of the user is in the way */
	uint32_t round;    /* in which it began to wait; 0: it does not wait */
	uint64_t loaded;   /* changes when the configuration is reloaded */
	uint64_t free;     /* bytes of its disk; 0: not measured */
	uint64_t n_logical_slots;
};

bool db_sample_parse(const char *line, struct db_sample *out);

/* The fields of the standby's record that matter. */
struct db_record {
	uint32_t round;
	bool complete, synchronous;
	bool is_absent; /* the standby's node goes down as planned: commits must not wait for it */
	bool is_given_up; /* by a person: commits stop waiting without a new round */
};

/* Starts zeroed.  Nothing here has to survive a restart: the server stores the round. */
struct db_watch {
	struct db_sample last;
	bool has_last;
	int64_t progress_ms; /* the last progress of the standby, or else the first sample */
	int64_t current_ms;  /* when it last had all that the sample before had; 0: not yet */
	uint32_t barrier;    /* set by the caller: the round whose DB_CHECKPOINT has finished */
	uint64_t target;     /* all commits that did not wait are before it; 0: not known */
	uint32_t in_sync, stalled; /* for the report */
};

enum db_command {
	DB_NOTHING,
	DB_WAIT,       /* for the standby, in the record's round */
	DB_CHECKPOINT, /* returned until it has finished; abort it on any other command */
	DB_RELEASE,    /* stop waiting */
	DB_DROP,       /* the slot */
};

/* Take in a new sample.  Commands are idempotent, and are repeated until they have an effect. */
enum db_command db_watch_next(struct db_watch *watch, const struct db_record *record,
			      const struct db_sample *sample, int64_t now_ms);

/* The server has stopped, or the session was lost: the standby gets time to reconnect. */
void db_watch_interrupt(struct db_watch *watch);
