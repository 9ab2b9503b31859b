/* SPDX-License-Identifier: Apache-2.0
 *
 * pg_decide.h - the decisions of a PostgreSQL standby, on both of its nodes.
 *
 * Pure; times are monotonic milliseconds.  The lines come from the scripts next to this file.  They
 * run in the service's image, so the lines are untrusted. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define PG_WORD_BYTES    24
#define PG_STALL_MS      6000       /* without progress, until commits stop waiting */
#define PG_MEASURE_BYTES (32 << 20) /* of retained WAL, from which the free space matters */
#define PG_RETAINED_MAX  (UINT64_C(16) << 30)
#define PG_FAILURES_MAX  3 /* in a row, until a promotion fails or a copy is broken */

/* --- the primary --- */

/* What the primary says about itself and the standby.  Positions are bytes of WAL. */
struct pg_sample {
	char system[PG_WORD_BYTES]; /* identifier, from initdb */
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

bool pg_sample_parse(const char *line, struct pg_sample *out);

/* The fields of the standby's record that matter. */
struct pg_record {
	uint32_t round;
	bool complete, synchronous;
	bool is_absent; /* the standby's node goes down as planned: commits must not wait for it */
	bool is_given_up; /* by a person: commits stop waiting without a new round */
};

/* Starts zeroed.  Nothing here has to survive a restart: the server stores the round. */
struct pg_watch {
	struct pg_sample last;
	bool has_last;
	int64_t progress_ms; /* the last progress of the standby, or else the first sample */
	int64_t current_ms;  /* when it last had all that the sample before had; 0: not yet */
	uint32_t barrier;    /* set by the caller: the round whose PG_CHECKPOINT has finished */
	uint64_t target;     /* all commits that did not wait are before it; 0: not known */
	uint32_t in_sync, stalled; /* for the report */
};

enum pg_command {
	PG_NOTHING,
	PG_WAIT,       /* for the standby, in the record's round */
	PG_CHECKPOINT, /* returned until it has finished; abort it on any other command */
	PG_RELEASE,    /* stop waiting */
	PG_DROP,       /* the slot */
};

/* Take in a new sample.  Commands are idempotent, and are repeated until they have an effect. */
enum pg_command pg_watch_next(struct pg_watch *watch, const struct pg_record *record,
			      const struct pg_sample *sample, int64_t now_ms);

/* The server has stopped, or the session was lost: the standby gets time to reconnect. */
void pg_watch_interrupt(struct pg_watch *watch);

/* --- the copy --- */

enum pg_state {
	PG_UNKNOWN,
	PG_NONE,
	PG_PREPARED,  /* empty, and ready for a base backup */
	PG_REJOINING, /* the data of the old primary, which has not caught up yet */
	PG_FOLLOWING, /* this state and the next ones are complete */
	PG_PROMOTING, /* it may have left the primary's timeline */
	PG_SEALED,
};

struct pg_copy {
	enum pg_state state;
	char system[PG_WORD_BYTES];
	uint64_t promotion;        /* that has left it promoting or sealed */
	char owner[PG_WORD_BYTES]; /* "uid:gid" */
	uint64_t written_s;        /* wall time of the last write to its WAL */
};

bool pg_copy_parse(const char *line, struct pg_copy *out);

/* Read a progress line of pg_basebackup; the results are bytes. */
bool pg_progress_parse(const char *line, uint64_t *out_done, uint64_t *out_total);

struct pg_facts {
	struct pg_copy copy;
	bool is_running;    /* the standby's server */
	bool can_copy;      /* the primary is running, and has made its offer */
	bool is_outdated;   /* the offer or the primary's address has changed */
	uint64_t promotion; /* in phase hold; 0: none */
	bool abandons;
	bool has_stopped; /* the primary's node has confirmed that for this promotion */
	bool needs_proof; /* that the copy has the last commit, since commits did not wait */
	bool has_proof;
	bool may_rejoin;                 /* it may have the data of the old primary */
	bool is_previous;                /* it has that data, intact after a planned switch */
	bool has_caught_up, is_hopeless; /* while it rejoins */
};

enum pg_step {
	PG_IDLE,
	PG_INSPECT,
	PG_PREPARE,
	PG_COPY,
	PG_REJOIN,
	PG_CONFIRM, /* that it has rejoined */
	PG_DISCARD, /* the data that cannot rejoin */
	PG_CONFIGURE,
	PG_RUN,
	PG_VERIFY,
	PG_PROMOTE,
	PG_KEEP,   /* seal the data of the old primary as it is */
	PG_ACCEPT, /* the copy is sealed for the promotion */
	PG_REFUSE, /* the promotion cannot succeed */
};

enum pg_step pg_copy_next(const struct pg_facts *facts);
