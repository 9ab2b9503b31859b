/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.h - interprets the records of standbys.  Pure.
 *
 * schedd writes the record (schedd/data/standby.h), the runtimed of its two nodes keep the copy
 * current (runtimed/standby/driver.h), and an operation promotes it (deployd's promotion.h). */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"
#include "libjaco/model/standby_kind.h"
#include "libjaco/rules/needs.h"
#include "libjaco/rules/takeover.h"
#include "libjaco/wire/wire.h"

const char *jaco_standby_key(const char *deployment, uint64_t id, struct jaco_arena *arena);

/* Is @standby that of @service in this life of @deployment, and not retired? */
bool jaco_standby_is_of(const struct wire_standby *standby,
			const struct wire_deployment *deployment, const char *service);

/* Is @standby of the kind, and of the very data, that @policy names?  @policy may be NULL. */
bool jaco_standby_matches(const struct wire_standby *standby,
			  const struct wire_standby_policy *policy);

/* Does @service share a volume with the owner of a standby, but run on another node? */
bool jaco_standby_is_apart(const struct jaco_view *view, const struct wire_deployment *deployment,
			   const struct wire_service *service);

/* Is the data of @policy on several nodes, as when its services share only what none of them
 * writes?  A standby copies one node, so its promotion would replace the rest by empty volumes. */
bool jaco_standby_is_scattered(const struct jaco_view *view,
			       const struct wire_deployment *deployment,
			       const struct wire_standby_policy *policy);

bool jaco_standby_has_directory(const struct wire_standby *standby);

/* The entry for @standby in the report of a node, which may be NULL; NULL if it has none. */
const struct wire_obs_standby *jaco_standby_find_report(const struct wire_standby *standby,
							const struct wire_obs_standbys *seen);

/* Does an error keep the PostgreSQL standby with this report from replicating? */
bool jaco_standby_is_stuck(const struct wire_obs_standby *copy);

#define JACO_STANDBY_RATIO   100 /* on average, writers are frozen for at most 1 ms in this many */
#define JACO_STANDBY_SLOW_MS 60000

/* The time from the start of a pass of a copy to the start of the next.  Short freezes save up
 * @credit_ms, which starts at 0, so that a single long one does not delay the next pass. */
int64_t jaco_standby_pace(int64_t took_ms, int64_t frozen_ms, int64_t *credit_ms);

/* max_loss comes before that pace, but the disks rest for half the time of a pass. */
int64_t jaco_standby_longest_interval_ms(int64_t took_ms, int64_t max_loss_ms);

/* @policy may be NULL. */
int64_t jaco_standby_max_loss_ms(const struct wire_standby_policy *policy);

/* What the services of @policy would lack if their data went from one node to the other. */
struct jaco_needs_gap jaco_standby_find_gap(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    const struct wire_standby_policy *policy,
					    const char *from, const char *to);

struct jaco_standby_seen {
	const struct wire_standby *record; /* NULL: there is none, and only takeover is set */
	/* The last reports of from_node and of node; empty if there is none. */
	struct wire_obs_standby primary, copy;
	bool is_primary_away, is_copy_away; /* its node is unreachable, or no longer a member */
	struct jaco_needs_gap gap;
	int64_t max_loss_ms;
	int64_t heard_ms; /* when the primary was last heard, or its writers ended; 0: unknown */
	int64_t skew_ms;  /* the clock of the copy's node minus ours */
	/* The caller may add is_forced, and what an automatic takeover depends on. */
	struct jaco_takeover_facts facts;
	struct jaco_takeover takeover; /* the verdict on these */
};

struct jaco_standby_seen jaco_standby_see(const struct jaco_view *view,
					  const struct wire_standby *record);

/* The standby that covers the data of @service and is not retired. */
struct jaco_standby_seen jaco_standby_find(const struct jaco_view *view,
					   const struct wire_deployment *deployment,
					   const char *service);

/* The promotion that has given @service its data and waits for it to run; or NULL.  The record of
 * its standby is gone by then. */
const struct wire_operation *jaco_standby_find_promotion(const struct jaco_view *view,
							 const char *deployment,
							 const char *service);

/* The longest span of writes that the loss of the primary's node costs, or has cost; INT64_MAX:
 * not known.  For a copy, that is its age and the time until an isolated primary pauses. */
int64_t jaco_standby_risk_ms(const struct jaco_standby_seen *seen, int64_t now_ms);

/* Is that more than max_loss?  This decides takeovers, the state of a standby, and its alarm. */
bool jaco_standby_is_behind(const struct jaco_standby_seen *seen, int64_t now_ms);

/* The span of log that a takeover would replay, if passes have failed for long; else 0. */
int64_t jaco_standby_backlog_ms(const struct jaco_standby_seen *seen, int64_t now_ms);

/* Is the standby of @seen, which has a record, to become synchronous? */
bool jaco_standby_will_wait(const struct jaco_standby_seen *seen);

/* Is the copy all that is left of the data, as far as anyone can tell? */
bool jaco_standby_is_last(const struct jaco_standby_seen *seen);

/* Can a promotion bring back the lost data of @service, or is one doing that? */
bool jaco_standby_has_last_copy(const struct jaco_view *view,
				const struct wire_deployment *deployment,
				const struct wire_service *service);

/* Can @replica, of the same deployment, change the original of @record? */
bool jaco_standby_is_writer(const struct jaco_view *view, const struct wire_standby *record,
			    const struct wire_replica *replica);
