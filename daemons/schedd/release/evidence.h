/* SPDX-License-Identifier: Apache-2.0
 *
 * evidence.h - decides from the requests of a new replica whether its release is bad.
 *
 * Pure.  serving.c gathers the facts; jaco-internals(7) documents the thresholds. */
#pragma once

#include "daemons/schedd/world/world.h"

enum evidence_fault {
	EVIDENCE_NONE, /* there is no evidence against it */
	EVIDENCE_CLOSED_PORT,
	EVIDENCE_FAILURES,
	EVIDENCE_REFUSING_PORT,
	EVIDENCE_MISSING_PAGES,
	EVIDENCE_SLOW,
};

struct evidence_facts {
	int64_t now_ms;
	int64_t since_ms; /* when the replica became healthy */
	int64_t monitor_ms;
	struct jaco_deadline_timeout timeout;
	enum jaco_deadline_symptom start; /* limits faults that a program has while it starts */
	int64_t dependencies_ms; /* since when all that it needs is up; INT64_MAX: it is not */
	bool may_be_migrating;   /* it has files, and data has changed or could not be inspected */
	bool is_watched;         /* it has never served, and its node reports its work */
	bool is_busy;            /* by that report */
	bool is_backend;    /* @own is about the services in front of it */
	bool is_of_proxy;   /* and those cannot reach their upstream, whatever the request */
	bool is_first;      /* no old container has left yet */
	bool is_last;       /* only its predecessor is left */
	uint64_t n_sampled; /* requests in the samples of all new replicas */
	struct world_requests own;
	struct world_requests old;      /* of all old containers that still run */
	struct world_baseline baseline; /* of the old ones when the rollout began */
};

struct evidence {
	enum evidence_fault fault;
	enum jaco_deadline_symptom symptom; /* whose deadline proves it; NONE: requests do */
	bool is_proven;           /* else the fault is only suspected, and the rollout waits */
	struct world_port port;   /* of EVIDENCE_REFUSING_PORT */
	unsigned slow_ms, old_ms; /* of EVIDENCE_SLOW: most responses take longer, and took less */
	bool needs_old;  /* its predecessor must keep serving, although nothing is suspected */
	bool is_final;   /* once that has left, later failures say nothing about the release */
	int64_t wake_ms; /* when time alone may change the verdict; 0: never */
};

struct evidence evidence_judge(const struct evidence_facts *facts);

/* Without these, evidence_judge() finds no fault, whatever the old replicas do. */
bool evidence_has_symptoms(const struct world_requests *own);

/* How long @seen, which may be NULL, is watched.  Served requests shorten the default. */
int64_t evidence_monitor_ms(const struct world_service *service, const struct world_observed *seen);

/* After a migration: are the requests @old of an old replica evidence that it still works, or at
 * least works better than the new one with @own? */
bool evidence_old_works(const struct world_requests *old, const struct world_requests *own);

/* Does a container keep failing requests @own, while the requests @others of the same minute show
 * that other containers would serve them? */
bool evidence_fails_alone(const struct world_requests *own, const struct world_requests *others);

/* The baseline for the requests @old of the replicas that a rollout is about to replace. */
struct world_baseline evidence_baseline(const struct world_requests *old);

/* Estimate the successes of @requests in the time that its failures span. */
uint64_t evidence_recent_ok(const struct world_requests *requests);
