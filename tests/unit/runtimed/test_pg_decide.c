/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_watch.h"
#include "daemons/runtimed/standby/pg_decide.h"

#include "tests/lib/test.h"

#define MB(n) ((uint64_t)(n) << 20)

/* A primary with a healthy standby, sampled once a second. */
struct world {
	struct db_watch watch;
	struct db_record record;
	struct db_sample sample;
	int64_t now_ms;
};

static struct world world_new(void)
{
	return (struct world){
		.record = {.round = 3, .complete = true},
		.sample = {.flushed = 100, .received = 100, .has_slot = true, .may_wait = true}};
}

static enum db_command world_tick(struct world *world)
{
	world->now_ms += 1000;
	return db_watch_next(&world->watch, &world->record, &world->sample, world->now_ms);
}

static enum db_command world_reply(struct world *world)
{
	world->sample.replied++;
	return world_tick(world);
}

static struct world world_synchronous(void)
{
	struct world world = world_new();

	world.sample.round = world.record.round;
	world.record.synchronous = world.sample.is_sync = true;
	JT_EQ(world_reply(&world), DB_NOTHING);
	JT_EQ(world.watch.in_sync, 3);
	return world;
}

JT_CASE(primary_waits_only_for_a_complete_standby_that_replies_and_has_caught_up)
{
	struct world world = world_new();

	JT_EQ(world_tick(&world), DB_NOTHING);
	JT_EQ(world_tick(&world), DB_NOTHING);
	world.sample.received = 50;
	JT_EQ(world_reply(&world), DB_NOTHING);
	world.sample.received = 100;
	world.record.complete = false;
	JT_EQ(world_reply(&world), DB_NOTHING);
	world.record.complete = true;
	world.sample.may_wait = false;
	JT_EQ(world_reply(&world), DB_NOTHING);
	world.sample.may_wait = true;
	JT_EQ(world_reply(&world), DB_WAIT);
	JT_EQ(world.watch.in_sync, 0);
}

JT_CASE(primary_stops_waiting_before_the_node_of_its_standby_goes_down)
{
	struct world world = world_synchronous();

	world.record.is_absent = true;
	JT_EQ(world_reply(&world), DB_NOTHING);
	JT_EQ(world.watch.stalled, 3);
	world.record = (struct db_record){.round = 4, .complete = true, .is_absent = true};
	JT_EQ(world_reply(&world), DB_RELEASE);
	world.sample.round = 0;
	JT_EQ(world_reply(&world), DB_NOTHING);
	world.record.is_absent = false;
	JT_EQ(world_reply(&world), DB_WAIT);
}

JT_CASE(commits_stop_waiting_without_a_new_round_if_a_person_gives_up_the_standby)
{
	struct world world = world_new();

	world.sample.round = 3;
	world.record.synchronous = world.record.is_given_up = true;
	JT_EQ(world_reply(&world), DB_RELEASE);
	JT_EQ(world.watch.stalled, 3);
	world.sample.round = 0;
	JT_EQ(world_reply(&world), DB_NOTHING);
}

JT_CASE(in_sync_needs_all_commits_up_to_the_end_of_the_checkpoint)
{
	struct world world = world_new();

	world.sample.round = 3;
	world.sample.is_sync = true;
	JT_EQ(world_reply(&world), DB_CHECKPOINT);
	JT_EQ(world_reply(&world), DB_CHECKPOINT);
	world.watch.barrier = 3;
	world.sample.flushed = 200;
	JT_EQ(world_reply(&world), DB_NOTHING);
	JT_EQ(world.watch.in_sync, 0);
	world.sample.flushed = 300;
	world.sample.received = 200;
	world.sample.is_sync = false;
	JT_EQ(world_reply(&world), DB_NOTHING);
	JT_EQ(world.watch.in_sync, 0);
	world.sample.is_sync = true;
	JT_EQ(world_reply(&world), DB_NOTHING);
	JT_EQ(world.watch.in_sync, 3);
}

JT_CASE(checkpoint_does_not_count_after_the_setting_was_missing)
{
	struct world world = world_new();

	world.watch.barrier = 3;
	(void)world_reply(&world);
	world.sample.round = 3;
	JT_EQ(world_reply(&world), DB_CHECKPOINT);
}

JT_CASE(silent_standby_stalls_and_only_a_later_round_ends_the_waiting)
{
	struct world world = world_synchronous();

	for (int ms = 1000; ms < DB_STALL_MS; ms += 1000) {
		JT_EQ(world_tick(&world), DB_NOTHING);
		JT_EQ(world.watch.stalled, 0);
	}
	for (int i = 0; i < 100; i++) {
		JT_EQ(i < 50 ? world_tick(&world) : world_reply(&world), DB_NOTHING);
		JT_EQ(world.watch.stalled, 3);
		JT_EQ(world.watch.in_sync, 0);
	}
	world.record = (struct db_record){.round = 4, .complete = true};
	JT_EQ(world_tick(&world), DB_RELEASE);
	JT_EQ(world.watch.stalled, 0);
	world.sample.round = 0;
	JT_EQ(world_tick(&world), DB_NOTHING);
	JT_EQ(world_reply(&world), DB_WAIT);
}

JT_CASE(standby_that_replies_stalls_only_if_it_does_not_flush)
{
	struct world world = world_synchronous();

	world.sample.flushed = 1000;
	for (int i = 0; i < 20; i++) {
		world.sample.received++;
		(void)world_reply(&world);
	}
	JT_EQ(world.watch.stalled, 0);
	for (int ms = 0; ms < DB_STALL_MS; ms += 1000)
		(void)world_reply(&world);
	JT_EQ(world.watch.stalled, 3);
}

JT_CASE(restart_of_the_primary_is_no_stall)
{
	struct world world = world_synchronous();

	db_watch_interrupt(&world.watch);
	world.now_ms += 3600000;
	world.sample.received = 0;
	JT_EQ(world_tick(&world), DB_NOTHING);
	JT_EQ(world.watch.in_sync, 3);
}

JT_CASE(record_of_an_earlier_round_ends_no_waiting)
{
	struct world world = world_new();

	world.sample.round = 4;
	for (int i = 0; i < 20; i++)
		JT_EQ(world_reply(&world), DB_NOTHING);
	JT_EQ(world.watch.in_sync, 0);
}

JT_CASE(commits_that_stop_waiting_by_a_setting_end_the_round)
{
	struct world removed = world_synchronous(), unrecorded = removed, local = removed;

	removed.watch = (struct db_watch){.in_sync = 0};
	unrecorded.record.synchronous = false;
	removed.sample.round = unrecorded.sample.round = 0;
	local.sample.may_wait = false;
	JT_EQ(world_reply(&removed), DB_NOTHING);
	JT_EQ(world_reply(&unrecorded), DB_NOTHING);
	JT_EQ(world_reply(&local), DB_NOTHING);
	JT_TRUE(removed.watch.stalled && unrecorded.watch.stalled && local.watch.stalled);
	JT_FALSE(removed.watch.in_sync || unrecorded.watch.in_sync || local.watch.in_sync);
}

JT_CASE(slot_is_dropped_before_it_fills_the_disk)
{
	struct world world = world_new();

	world.sample.retained = MB(500);
	JT_EQ(world_tick(&world), DB_NOTHING);
	world.sample.free = MB(501);
	JT_EQ(world_tick(&world), DB_NOTHING);
	world.sample.free = MB(499);
	JT_EQ(world_tick(&world), DB_DROP);
	world.sample.retained = DB_RETAINED_MAX + 1;
	world.sample.free = MB(1000000);
	JT_EQ(world_tick(&world), DB_DROP);
}

JT_CASE(old_primary_is_complete_only_once_it_has_caught_up)
{
	struct pg_facts facts = {.copy.state = PG_NONE, .may_rejoin = true, .can_copy = true};

	JT_EQ(pg_copy_next(&facts), PG_REJOIN);
	facts.copy.state = PG_REJOINING;
	JT_EQ(pg_copy_next(&facts), PG_RUN);
	facts.is_hopeless = true;
	JT_EQ(pg_copy_next(&facts), PG_DISCARD);
	facts.is_running = true;
	JT_EQ(pg_copy_next(&facts), PG_IDLE);
	facts.is_hopeless = false;
	JT_EQ(pg_copy_next(&facts), PG_IDLE);
	facts.has_caught_up = true;
	JT_EQ(pg_copy_next(&facts), PG_CONFIRM);
	facts.promotion = 7;
	JT_EQ(pg_copy_next(&facts), PG_REFUSE);
	facts.abandons = true;
	JT_EQ(pg_copy_next(&facts), PG_REFUSE);
	facts.is_previous = true; /* after a planned switch */
	JT_EQ(pg_copy_next(&facts), PG_PROMOTE);
	facts.copy.state = PG_NONE;
	JT_EQ(pg_copy_next(&facts), PG_KEEP);
}

JT_CASE(copy_is_made_once_and_then_follows)
{
	struct pg_facts facts = {.is_outdated = true};

	JT_EQ(pg_copy_next(&facts), PG_INSPECT);
	facts.copy.state = PG_NONE;
	JT_EQ(pg_copy_next(&facts), PG_IDLE);
	facts.can_copy = true;
	JT_EQ(pg_copy_next(&facts), PG_PREPARE);
	facts.copy.state = PG_PREPARED;
	JT_EQ(pg_copy_next(&facts), PG_COPY);
	facts.copy.state = PG_FOLLOWING;
	JT_EQ(pg_copy_next(&facts), PG_CONFIGURE);
	facts.is_outdated = false;
	JT_EQ(pg_copy_next(&facts), PG_RUN);
	facts.is_running = true;
	JT_EQ(pg_copy_next(&facts), PG_IDLE);
	facts = (struct pg_facts){.copy.state = PG_SEALED, .can_copy = true, .is_outdated = true};
	JT_EQ(pg_copy_next(&facts), PG_IDLE);
}

JT_CASE(planned_promotion_waits_for_the_primary_and_for_proof)
{
	struct pg_facts facts = {.copy.state = PG_FOLLOWING, .is_running = true, .promotion = 7};

	JT_EQ(pg_copy_next(&facts), PG_IDLE);
	facts.has_stopped = facts.needs_proof = true;
	JT_EQ(pg_copy_next(&facts), PG_VERIFY);
	facts.has_proof = true;
	JT_EQ(pg_copy_next(&facts), PG_PROMOTE);
}

JT_CASE(promotion_that_abandons_needs_only_a_complete_copy)
{
	struct pg_facts facts = {.copy.state = PG_PREPARED, .promotion = 7, .abandons = true};

	JT_EQ(pg_copy_next(&facts), PG_REFUSE);
	facts.copy.state = PG_FOLLOWING;
	JT_EQ(pg_copy_next(&facts), PG_RUN);
	facts.is_running = true;
	JT_EQ(pg_copy_next(&facts), PG_PROMOTE);
}

JT_CASE(interrupted_promotion_continues_without_the_primary)
{
	struct pg_facts facts = {.copy = {.state = PG_PROMOTING, .promotion = 7}, .promotion = 7};

	JT_EQ(pg_copy_next(&facts), PG_RUN);
	facts.copy.state = PG_SEALED;
	JT_EQ(pg_copy_next(&facts), PG_ACCEPT);
}

JT_CASE(copy_of_a_failed_promotion_is_accepted_only_if_it_misses_nothing)
{
	struct pg_facts facts = {.copy = {.state = PG_SEALED, .promotion = 7}, .promotion = 8};

	JT_EQ(pg_copy_next(&facts), PG_IDLE);
	facts.has_stopped = true;
	JT_EQ(pg_copy_next(&facts), PG_ACCEPT);
	facts.needs_proof = true;
	JT_EQ(pg_copy_next(&facts), PG_REFUSE);
	facts.abandons = true;
	JT_EQ(pg_copy_next(&facts), PG_ACCEPT);
}

JT_CASE(signed_and_unsigned_identifiers_are_equal)
{
	struct db_sample sample;
	struct pg_copy copy;

	JT_TRUE(db_sample_parse("sample -2 100 1 5 95 17 0 1 3 42 4096 2", &sample));
	JT_TRUE(sample.n_logical_slots == 2);
	JT_TRUE(pg_copy_parse("copy sealed 18446744073709551614 7 70:71 1700000000", &copy));
	JT_STR(sample.system, copy.system);
	JT_TRUE(sample.received == 95 && !sample.is_sync && sample.may_wait && sample.round == 3);
	JT_TRUE(copy.state == PG_SEALED && copy.promotion == 7);
	JT_STR(copy.owner, "70:71");
}

JT_CASE(other_lines_are_refused)
{
	struct db_sample sample;
	struct pg_copy copy;
	uint64_t done = 0, total = 0;

	JT_FALSE(db_sample_parse("t", &sample));
	JT_FALSE(db_sample_parse("sample 1 100 1 5 95 17 0 1 3 42 0", &sample));
	JT_FALSE(db_sample_parse("sample 1 100 1 5 95 17 0 1 4294967296 42 0 0", &sample));
	JT_FALSE(pg_copy_parse("copy lost 1 0 0:0 0", &copy));
	JT_FALSE(pg_copy_parse("copy none 1 0 root:0 0", &copy));
	JT_FALSE(pg_progress_parse("0/1 tablespace", &done, &total));
	JT_TRUE(pg_progress_parse("   12/3400 kB (0%), 0/1 tablespace", &done, &total));
	JT_TRUE(done == 12288 && total == 3481600);
}

JT_MAIN(JT_RUN(commits_stop_waiting_without_a_new_round_if_a_person_gives_up_the_standby),
	JT_RUN(primary_waits_only_for_a_complete_standby_that_replies_and_has_caught_up),
	JT_RUN(primary_stops_waiting_before_the_node_of_its_standby_goes_down),
	JT_RUN(in_sync_needs_all_commits_up_to_the_end_of_the_checkpoint),
	JT_RUN(checkpoint_does_not_count_after_the_setting_was_missing),
	JT_RUN(silent_standby_stalls_and_only_a_later_round_ends_the_waiting),
	JT_RUN(standby_that_replies_stalls_only_if_it_does_not_flush),
	JT_RUN(restart_of_the_primary_is_no_stall),
	JT_RUN(record_of_an_earlier_round_ends_no_waiting),
	JT_RUN(commits_that_stop_waiting_by_a_setting_end_the_round),
	JT_RUN(slot_is_dropped_before_it_fills_the_disk),
	JT_RUN(old_primary_is_complete_only_once_it_has_caught_up),
	JT_RUN(copy_is_made_once_and_then_follows),
	JT_RUN(planned_promotion_waits_for_the_primary_and_for_proof),
	JT_RUN(promotion_that_abandons_needs_only_a_complete_copy),
	JT_RUN(interrupted_promotion_continues_without_the_primary),
	JT_RUN(copy_of_a_failed_promotion_is_accepted_only_if_it_misses_nothing),
	JT_RUN(signed_and_unsigned_identifiers_are_equal), JT_RUN(other_lines_are_refused))
