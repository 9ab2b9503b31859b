/* SPDX-License-Identifier: Apache-2.0
 *
 * outcome.h - counts what becomes of the requests of one route, published port or replica.
 *
 * Each worker writes its own lane, so counting shares no cache line.  The counters only grow and
 * may wrap; the control thread owns the struct and takes the differences (control/ledger.h). */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "daemons/proxyd/decide/sample.h"

enum outcome_kind {
	OUTCOME_OK,
	OUTCOME_ACCEPTED,  /* a connection, which the kernel also accepts for a hung replica */
	OUTCOME_ERROR,     /* the replica responded with a server error */
	OUTCOME_BROKEN,    /* it closed the connection, or sent no valid response */
	OUTCOME_REFUSED,   /* no connection */
	OUTCOME_TIMED_OUT, /* no response */
	OUTCOME_KINDS,
};

#define OUTCOME_BY_LOGIN 0x10000 /* added to a status: the route's login service has failed */
#define OUTCOME_BY_TIMEOUT 0x20000 /* the same: the route's response timeout has passed */

struct symptoms;

/* The responses that a worker has sampled in this second; see pass/observe.h. */
struct outcome_round {
	int64_t until_ms;
	uint64_t clients;
	uint32_t n;
};

struct outcome_lane {
	_Atomic uint64_t waiting;
	_Atomic int64_t ok_ms; /* monotonic: the last successful response of a replica */
	_Atomic uint32_t counts[OUTCOME_KINDS];
	struct outcome_round round; /* of a route */
	struct sample_lane sample; /* of a replica */
	char apart[64]; /* the next lane begins on another cache line */
};

struct outcome {
	_Atomic int64_t first_ms;      /* monotonic: the replica got its first request; 0: none */
	_Atomic int64_t first_ok_ms;   /* the same for its first response without an error */
	_Atomic int64_t hung_ms;       /* monotonic: since when the replica hangs; 0: it does not */
	_Atomic int64_t watched_ms;    /* monotonic: no other probe for a hang starts before then */
	_Atomic uint32_t n_probes;     /* recent ones without a quick response */
	_Atomic int64_t slow_ms;       /* how long a recent slow response of the route took */
	_Atomic int64_t slow_until_ms; /* monotonic: when that is forgotten */
	_Atomic int64_t answered_ms;   /* monotonic: a published port last sent a first byte */
	_Atomic uint64_t answered[2]; /* its clients, by hash: those that spoke first, and others */
	_Atomic uint32_t status;       /* of the last failure; 0: it had none */
	struct sample_pages *pages;    /* of a route; else NULL */
	_Atomic uint64_t failing_paths;    /* from paths_expire() */
	struct symptoms *_Atomic symptoms; /* of a route that has had traffic; else NULL */
	pthread_mutex_t lock;              /* for what that points to */
	unsigned n_lanes;
	struct outcome_lane lanes[];
};

/* On the thread of @worker.  @outcome may be NULL. */
static inline void outcome_count(struct outcome *outcome, unsigned worker, enum outcome_kind kind,
				 unsigned status)
{
	_Atomic uint32_t *count;

	if (!outcome)
		return;
	count = &outcome->lanes[worker].counts[kind];
	atomic_store_explicit(count, atomic_load_explicit(count, memory_order_relaxed) + 1,
			      memory_order_relaxed);
	if (kind != OUTCOME_OK)
		atomic_store_explicit(&outcome->status, status, memory_order_relaxed);
}

/* Set first_ms or first_ok_ms, once.  Later calls only read, so the cache line stays shared. */
static inline void outcome_note_first(_Atomic int64_t *first_ms, int64_t now_ms)
{
	if (!atomic_load_explicit(first_ms, memory_order_relaxed))
		atomic_compare_exchange_strong(first_ms, &(int64_t){0}, now_ms);
}

/* The replica gets a client's request or connection.  @outcome may be NULL. */
static inline void outcome_note_client(struct outcome *outcome, int64_t now_ms)
{
	if (outcome)
		outcome_note_first(&outcome->first_ms, now_ms);
}

/* The sum over all workers; any thread may call. */
static inline uint32_t outcome_total(const struct outcome *outcome, enum outcome_kind kind)
{
	uint32_t total = 0;

	for (unsigned i = 0; i < outcome->n_lanes; i++)
		total +=
			atomic_load_explicit(&outcome->lanes[i].counts[kind], memory_order_relaxed);
	return total;
}

/* Has the replica responded successfully after @since_ms?  @outcome may be NULL. */
static inline bool outcome_has_served(const struct outcome *outcome, int64_t since_ms)
{
	for (unsigned i = 0; outcome && i < outcome->n_lanes; i++)
		if (atomic_load_explicit(&outcome->lanes[i].ok_ms, memory_order_relaxed) > since_ms)
			return true;
	return false;
}

/* @outcome may be NULL. */
static inline bool outcome_is_hung(const struct outcome *outcome)
{
	return outcome && atomic_load_explicit(&outcome->hung_ms, memory_order_relaxed);
}
