/* SPDX-License-Identifier: Apache-2.0
 *
 * standby.c - replaces the drivers of standbys. */
#include "daemons/runtimed/standby/copy.h"
#include "daemons/runtimed/standby/db_cleanup.h"
#include "daemons/runtimed/standby/db_watch.h"
#include "daemons/runtimed/standby/postgres.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/standby.h"
#include "tests/generated/simulator/simulator.h"

#define FIRST_PASS_MS 20000 /* of a standby; the later ones take no time */

/* --- standbys: the copy's disk has the time of the last pass, and the age of its original --- */

static json_t *standby_read_state(struct standby *standby)
{
	char path[PATH_MAX];
	json_t *state;

	standby_path(standby, "", path);
	state = disk_ensure(node_of(standby->rt), path, NULL);
	standby->report.copied = (uint64_t)json_integer_value(json_object_get(state, "copied"));
	standby->report.complete = standby->report.copied > 0;
	if (!standby->report.checked)
		standby_changed(standby);
	standby->report.checked = true;
	return state;
}

/* A copy never follows an original that was lost or created again. */
static bool standby_copy(struct standby *standby, json_t *state)
{
	const struct wire_standby *record = standby->record;
	struct sim_node *source = node_find(record->from_node);
	struct standby *primary =
		source->is_on ? standby_find(&source->rt, record->deployment, record->id) : NULL;
	json_t *known = json_object_get(state, "original");
	json_t *original = json_object_get(json_object_get(source->disk, record->volumes.v[0].from),
					   "created");

	(void)jaco_str_copy(standby->problem, sizeof(standby->problem),
			    node_of(standby->rt)->is_full ? SIM_FULL : "");
	if (!disk_can_copy(source->name, node_of(standby->rt)))
		return false;
	if (primary) {
		primary->asked_ms = runtimed_now(primary->rt);
		primary->is_unfilled = false;
	}
	if (!standby->report.foreign || json_equal(known, original))
		standby_changed(standby);
	standby->report.foreign = known && !json_equal(known, original);
	if (standby->report.foreign)
		return false;
	(void)disk_copy(record->volumes.v, record->volumes.n, source->name, node_of(standby->rt));
	json_object_set(state, "original", original);
	json_object_set_new(state, "copied", json_integer(jaco_time_wall_ms()));
	(void)standby_read_state(standby);
	return true;
}

/* --- the tail of a binary log: it reaches the copy at once, and db_watch.h is real --- */

/* The standby on the other node, if its receiver is connected to @primary. */
static struct standby *tail_find_receiver(const struct standby *primary)
{
	const struct wire_standby *record = primary->record;
	struct sim_node *node = node_find(record->node);
	struct standby *copy =
		node->is_on ? standby_find(&node->rt, record->deployment, record->id) : NULL;
	bool is_sealed =
		copy && copy->record->operation && copy->report.sealed == copy->record->operation;

	return copy && copy->report.complete && !copy->report.foreign && !is_sealed &&
			       disk_can_copy(record->from_node, node)
		       ? copy
		       : NULL;
}

static json_t *tail_read_state(const struct standby *primary)
{
	char path[PATH_MAX];

	standby_path(primary, "round", path);
	return disk_ensure(node_of(primary->rt), path, NULL);
}

static void tail_serve(struct standby *standby)
{
	const struct wire_standby *record = standby->record;
	struct standby *copy = tail_find_receiver(standby);
	int64_t now_ms = runtimed_now(standby->rt);
	struct db_watch *watch = standby->state;
	enum db_command command;
	json_t *state;

	if (!record->tail)
		return;
	state = tail_read_state(standby);
	if (!watch)
		watch = standby->state = jaco_alloc(sizeof(*watch));
	if (copy)
		copy->report.tail_lost = false;
	command = db_watch_next(
		watch, &(struct db_record){record->round, record->complete, record->synchronous},
		&(struct db_sample){.flushed = 1,
				    .received = copy != NULL,
				    .replied = (uint64_t)now_ms,
				    .is_sync = true,
				    .may_wait = true,
				    .round = (uint32_t)sim_number(state, "round")},
		now_ms);
	if (command == DB_WAIT || command == DB_RELEASE)
		sim_set(state, "round", command == DB_WAIT ? record->round : 0);
	if (command == DB_CHECKPOINT) {
		watch->barrier = record->round;
		(void)disk_copy(record->volumes.v, record->volumes.n, record->from_node,
				node_find(record->node));
	}
	if (standby->report.in_sync != watch->in_sync || standby->report.stalled != watch->stalled)
		standby_changed(standby);
	standby->report.in_sync = watch->in_sync;
	standby->report.stalled = watch->stalled;
}

bool standby_commit(struct sim_node *node, const char *deployment)
{
	struct standby *primary;

	TAILQ_FOREACH(primary, &node->rt.parts.standby->list, entry) {
		const struct wire_standby *record = primary->record;

		if (!record->tail || record->retired ||
		    !jaco_str_eq(record->deployment, deployment) ||
		    !jaco_str_eq(record->from_node, node->name))
			continue;
		if (tail_find_receiver(primary))
			(void)disk_copy(record->volumes.v, record->volumes.n, node->name,
					node_find(record->node));
		else if (sim_number(tail_read_state(primary), "round"))
			return false;
	}
	return true;
}

/* --- the steps --- */

/* The first pass starts again if it is interrupted. */
static void standby_follow(struct standby *standby)
{
	json_t *state = standby_read_state(standby);
	int64_t now_ms = jaco_time_wall_ms(), credit_ms = 0;
	int64_t interval_ms = jaco_standby_pace(0, 0, &credit_ms);

	standby->report.lag_ms = (uint64_t)interval_ms + 1000; /* until the executor calls again */
	if (!sim_number(state, "began") ||
	    !disk_can_copy(standby->record->from_node, node_of(standby->rt)))
		sim_set(state, "began", now_ms);
	if (standby->report.complete ? now_ms >= (int64_t)standby->report.copied + interval_ms
				     : now_ms >= sim_number(state, "began") + FIRST_PASS_MS)
		(void)standby_copy(standby, state);
	if (standby->preparing && standby->report.prepared != standby->preparing &&
	    standby_copy(standby, state))
		standby->report.prepared = standby->preparing;
}

static void standby_seal(struct standby *standby)
{
	const struct wire_operation *promotion = standby->promotion;
	json_t *state = standby_read_state(standby);

	if (standby->report.sealed == promotion->id || standby->report.failed == promotion->id ||
	    !(promotion->abandons || (disk_is_held(promotion) && standby_copy(standby, state))))
		return;
	if (standby->record->tail && promotion->lossless && node_of(standby->rt)->is_stalled) {
		standby->report.failed = promotion->id; /* the replay */
		standby->report.tail_lost = true;
	} else {
		standby->report.sealed = promotion->id;
	}
	standby_changed(standby);
}

static bool standby_retire(struct standby *standby)
{
	return true;
}

static void standby_end(struct standby *standby)
{
	jaco_free(standby->state);
}

const struct standby_driver copy_driver = {.serve = tail_serve,
					   .follow = standby_follow,
					   .seal = standby_seal,
					   .retire = standby_retire,
					   .end = standby_end};

/* --- PostgreSQL's replication: the same copy, which reports that commits wait for it --- */

void db_cleanup_check(struct slot *slot)
{
}

static void replication_serve(struct standby *standby)
{
	uint32_t round = standby->record->complete ? standby->record->round : 0;

	if (standby->report.in_sync != round)
		standby_changed(standby);
	standby->report.in_sync = round;
}

static void replication_follow(struct standby *standby)
{
	standby_follow(standby);
	standby->report.streaming = standby->report.complete &&
				    disk_can_copy(standby->record->from_node, node_of(standby->rt));
}

const struct standby_driver postgres_driver = {.serve = replication_serve,
					       .follow = replication_follow,
					       .seal = standby_seal,
					       .retire = standby_retire,
					       .end = standby_end};
