/* SPDX-License-Identifier: Apache-2.0
 *
 * pg_decide.h - decides the next step for the copy of a PostgreSQL standby.  Pure. */
#pragma once

#include "daemons/runtimed/standby/db_line.h"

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
	char system[DB_WORD_BYTES];
	uint64_t promotion;        /* that has left it promoting or sealed */
	char owner[DB_WORD_BYTES]; /* "uid:gid" */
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
