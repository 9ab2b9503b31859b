/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/activity.h"

#include "libjaco/base/auto.h"

/* A connection and the write that it made may show in successive samples. */
#define NEAR_MS (2 * ACTIVITY_SAMPLE_MS + 1000)
#define TICK_MS 20 /* the times of files come from a coarse clock */

static void activity_keep(struct activity *activity, enum activity_kind kind, int64_t until_ms)
{
	activity->until_ms[kind] = JACO_MAX(activity->until_ms[kind], until_ms);
}

void activity_note(struct activity *activity, enum activity_kind kind, int64_t at_ms)
{
	activity_keep(activity, kind, at_ms + ACTIVITY_WINDOW_MS);
}

void activity_note_check(struct activity *activity, int64_t took_ms)
{
	activity->checks_ms += (uint64_t)JACO_MIN(took_ms, (int64_t)ACTIVITY_CHECK_MS);
}

void activity_begin_check(struct activity_checks *checks, int64_t wall_ms)
{
	size_t at = checks->n++ % JACO_ARRAY_SIZE(checks->spans);

	checks->spans[at].from_ms = wall_ms - TICK_MS;
	checks->spans[at].until_ms = wall_ms + ACTIVITY_CHECK_MS;
}

void activity_end_check(struct activity_checks *checks, int64_t wall_ms)
{
	size_t at = (checks->n - 1) % JACO_ARRAY_SIZE(checks->spans);

	checks->spans[at].until_ms = wall_ms <= checks->spans[at].until_ms ? wall_ms : 0;
}

bool activity_is_of_check(const struct activity_checks *checks, int64_t wall_ms)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(checks->spans); i++)
		if (checks->spans[i].from_ms <= wall_ms && wall_ms <= checks->spans[i].until_ms)
			return true;
	return false;
}

/* The total falls when a process ends that its parent does not wait for. */
void activity_note_cpu(struct activity *activity, uint64_t total_ms, int64_t now_ms)
{
	size_t at = activity->n_samples % JACO_ARRAY_SIZE(activity->used);
	uint64_t explained_ms = activity->total_cpu_ms + activity->checks_ms;

	activity->used[at].ms = now_ms;
	activity->used[at].cpu_ms =
		activity->n_samples > 0 && total_ms > explained_ms ? total_ms - explained_ms : 0;
	activity->n_samples++;
	activity->total_cpu_ms = total_ms;
	activity->checks_ms = 0;
}

static bool activity_is_near(int64_t then_ms, int64_t now_ms)
{
	return then_ms && now_ms - then_ms <= NEAR_MS;
}

/* A sample may hit the short transaction of a request, so one counts only until the next. */
void activity_note_answer(struct activity *activity, struct activity_database *database,
			  const struct activity_answer *answer, int64_t now_ms)
{
	bool is_connected = activity_is_near(database->connected_ms, now_ms), has_changed;

	if (!answer) {
		if (++database->n_failed > 1 && is_connected)
			activity_note(activity, ACTIVITY_HIDDEN, now_ms);
		return;
	}
	has_changed = database->has_writes && database->writes != answer->writes;
	if (answer->is_open)
		activity_keep(activity, ACTIVITY_TRANSACTION,
			      now_ms + (database->was_open ? ACTIVITY_WINDOW_MS
							   : ACTIVITY_SAMPLE_MS + 1000));
	if (has_changed && (answer->is_recent || activity_is_near(database->dialed_ms, now_ms)))
		activity_note(activity, ACTIVITY_WRITES, now_ms);
	else if (has_changed && is_connected)
		activity_note(activity, ACTIVITY_TALKS, now_ms);
	database->writes = answer->writes;
	database->has_writes = true;
	database->was_open = answer->is_open;
	database->n_failed = 0;
}

bool activity_has(const struct activity *activity, enum activity_kind kind, int64_t now_ms)
{
	return now_ms < activity->until_ms[kind];
}

uint32_t activity_cpu_ms(const struct activity *activity, int64_t now_ms)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(activity->used); i++)
		if (now_ms - activity->used[i].ms < ACTIVITY_WINDOW_MS)
			sum += activity->used[i].cpu_ms;
	return (uint32_t)JACO_MIN(sum, (uint64_t)UINT32_MAX);
}

bool activity_is_database_port(unsigned port)
{
	/* SQL Server, Oracle, Firebird, MySQL, PostgreSQL, CouchDB, PgBouncer, Supavisor, Neo4j,
	 * ClickHouse, Cassandra, DigitalOcean, CockroachDB, MongoDB */
	static const unsigned ports[] = {1433, 1521, 3050, 3306, 5432,  5433,  5984, 6432,
					 6543, 7687, 8123, 9042, 25060, 26257, 27017};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ports); i++)
		if (ports[i] == port)
			return true;
	return false;
}
