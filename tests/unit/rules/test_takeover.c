/* SPDX-License-Identifier: Apache-2.0
 *
 * test_takeover.c - whether a standby may take over, what that loses, and when it is automatic. */
#include "libjaco/rules/takeover.h"

#include "tests/lib/test.h"

#define AFTER  60000
#define COPIED 7
#define NEVER  JACO_TAKEOVER_NEVER

/* Facts.  Unless a row says otherwise, the standby's node is active and reschedule_after is set. */
#define COPY          .is_complete = true, .copied = COPIED
#define SYNC          COPY, .is_synchronous = true
#define PRIMARY(code) .primary = JACO_TAKEOVER_##code
#define STANDBY(code) .standby = JACO_TAKEOVER_##code
#define DRAINING      .is_primary_draining = true
#define FAILING       .is_failing = true
#define FAILOVER      .may_lose = true

enum loss { NOTHING, CHANGES };
enum drain { BLOCKS, SERVES };

#define VERDICT(refusal_, cause_, loss, drain, wait)                                               \
	{                                                                                          \
		.refusal = JACO_TAKEOVER_##refusal_, .cause = JACO_TAKEOVER_##cause_,              \
		.loses = (loss) == CHANGES, .serves_drain = (drain) == SERVES, .wait_ms = (wait)   \
	}

static const struct row {
	const char *name;
	struct jaco_takeover_facts facts;
	struct jaco_takeover verdict;
	bool is_cordoned; /* the standby's node */
} rows[] = {
	/* clang-format off */
	/* The primary works. */
	{"copy", {COPY}, VERDICT(OK, OK, NOTHING, SERVES, NEVER)},
	{"synchronous", {SYNC, FAILOVER}, VERDICT(OK, OK, NOTHING, SERVES, NEVER)},
	{"forced copy", {COPY, .is_forced = true}, VERDICT(OK, FORCED, CHANGES, BLOCKS, NEVER)},
	{"forced synchronous", {SYNC, .is_forced = true},
	 VERDICT(OK, FORCED, NOTHING, SERVES, NEVER)},

	/* The service keeps failing on a node that works. */
	{"failing", {SYNC, FAILING}, VERDICT(OK, OK, NOTHING, SERVES, 0)},
	{"failing, copy", {COPY, FAILING, FAILOVER}, VERDICT(OK, OK, NOTHING, SERVES, NEVER)},
	{"failing again", {SYNC, FAILING, .has_taken_over = true},
	 VERDICT(OK, OK, NOTHING, SERVES, NEVER)},
	{"failing, standby full", {SYNC, FAILING, .is_standby_full = true},
	 VERDICT(OK, OK, NOTHING, BLOCKS, NEVER)},
	{"failing, standby broken", {SYNC, FAILING, .is_broken = true},
	 VERDICT(BROKEN, OK, NOTHING, BLOCKS, NEVER)},
	{"failing, standby cordoned", {SYNC, FAILING}, VERDICT(OK, OK, NOTHING, BLOCKS, NEVER),
	 .is_cordoned = true},
	{"failing, reschedule_after off", {SYNC, FAILING, .reschedule_after_ms = -1},
	 VERDICT(OK, OK, NOTHING, SERVES, NEVER)},

	/* The standby is not ready. */
	{"behind", {COPY, PRIMARY(UNREACHABLE), FAILOVER, .is_behind = true},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, NEVER)},
	{"behind, drain", {COPY, DRAINING, .is_behind = true}, VERDICT(OK, OK, NOTHING, SERVES, 0)},
	{"full disk", {SYNC, PRIMARY(UNREACHABLE), .is_standby_full = true},
	 VERDICT(OK, UNREACHABLE, NOTHING, BLOCKS, NEVER)},
	{"no standby", {.is_complete = false}, VERDICT(INCOMPLETE, OK, NOTHING, BLOCKS, NEVER)},
	{"first copy", {PRIMARY(UNREACHABLE), FAILOVER, .is_forced = true},
	 VERDICT(INCOMPLETE, UNREACHABLE, CHANGES, BLOCKS, NEVER)},
	{"old primary", {.is_previous = true, .copied = COPIED, DRAINING},
	 VERDICT(INCOMPLETE, OK, NOTHING, BLOCKS, NEVER)},
	{"old primary, new one lost",
	 {.is_previous = true, .copied = COPIED, PRIMARY(UNREACHABLE), FAILOVER},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, NEVER)},
	{"standby removed", {STANDBY(REMOVED)}, VERDICT(REMOVED, OK, NOTHING, BLOCKS, NEVER)},
	{"standby unreachable", {SYNC, STANDBY(UNREACHABLE), DRAINING},
	 VERDICT(UNREACHABLE, OK, NOTHING, BLOCKS, NEVER)},
	{"standby's engine dead", {SYNC, STANDBY(NO_ENGINE), DRAINING},
	 VERDICT(NO_ENGINE, OK, NOTHING, BLOCKS, NEVER)},
	{"standby's engine dead, primary lost", {SYNC, STANDBY(NO_ENGINE), PRIMARY(UNREACHABLE)},
	 VERDICT(NO_ENGINE, UNREACHABLE, NOTHING, BLOCKS, NEVER)},
	{"broken", {COPY, DRAINING, .is_broken = true}, VERDICT(BROKEN, OK, NOTHING, BLOCKS, NEVER)},
	{"broken and forced", {COPY, .is_broken = true, .is_forced = true},
	 VERDICT(OK, FORCED, CHANGES, BLOCKS, NEVER)},
	{"broken, primary lost", {COPY, PRIMARY(UNREACHABLE), FAILOVER, .is_broken = true},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, AFTER)},

	/* The primary's node is lost. */
	{"lost, synchronous", {SYNC, PRIMARY(UNREACHABLE)},
	 VERDICT(OK, UNREACHABLE, NOTHING, SERVES, 10000)},
	{"lost, synchronous, short reschedule_after",
	 {SYNC, PRIMARY(UNREACHABLE), .reschedule_after_ms = 3000},
	 VERDICT(OK, UNREACHABLE, NOTHING, SERVES, 3000)},
	{"down, synchronous", {SYNC, PRIMARY(UNREACHABLE), .is_primary_down = true},
	 VERDICT(OK, UNREACHABLE, NOTHING, SERVES, 0)},
	{"down, copy", {COPY, PRIMARY(UNREACHABLE), .is_primary_down = true},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, NEVER)},
	{"down, copy that fails over", {COPY, PRIMARY(UNREACHABLE), FAILOVER, .is_primary_down = true},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, 30000)},
	{"lost, reschedule_after off",
	 {SYNC, PRIMARY(UNREACHABLE), FAILOVER, .reschedule_after_ms = -1},
	 VERDICT(OK, UNREACHABLE, NOTHING, BLOCKS, NEVER)},
	{"lost, standby cordoned", {SYNC, PRIMARY(UNREACHABLE)},
	 VERDICT(OK, UNREACHABLE, NOTHING, BLOCKS, 10000), .is_cordoned = true},
	{"lost, copy", {COPY, PRIMARY(UNREACHABLE)},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, NEVER)},
	{"lost, copy, failover", {COPY, PRIMARY(UNREACHABLE), FAILOVER},
	 VERDICT(OK, UNREACHABLE, CHANGES, BLOCKS, AFTER)},
	{"removed, synchronous", {SYNC, PRIMARY(REMOVED)}, VERDICT(OK, REMOVED, NOTHING, SERVES, 0)},
	{"removed, reschedule_after off", {SYNC, PRIMARY(REMOVED), .reschedule_after_ms = -1},
	 VERDICT(OK, REMOVED, NOTHING, SERVES, NEVER)},
	{"lost while failing", {SYNC, PRIMARY(UNREACHABLE), FAILING},
	 VERDICT(OK, UNREACHABLE, NOTHING, SERVES, 10000)},
	{"removed, copy", {COPY, PRIMARY(REMOVED)}, VERDICT(OK, REMOVED, CHANGES, BLOCKS, NEVER)},
	{"removed, copy, failover", {COPY, PRIMARY(REMOVED), FAILOVER},
	 VERDICT(OK, REMOVED, CHANGES, BLOCKS, 0)},

	/* The primary's engine is dead, so the service may still run. */
	{"engine dead, synchronous", {SYNC, PRIMARY(NO_ENGINE)},
	 VERDICT(OK, NO_ENGINE, NOTHING, SERVES, AFTER)},
	{"engine dead, copy, failover", {COPY, PRIMARY(NO_ENGINE), FAILOVER},
	 VERDICT(OK, NO_ENGINE, CHANGES, BLOCKS, NEVER)},
	{"engine dead, writers ended", {COPY, PRIMARY(NO_ENGINE), FAILOVER, .has_ended = true},
	 VERDICT(OK, NO_ENGINE, CHANGES, BLOCKS, AFTER)},

	/* The primary's data is gone. */
	{"data missing, synchronous", {SYNC, .lacks_data = true},
	 VERDICT(OK, NO_DATA, NOTHING, BLOCKS, NEVER)},
	{"data missing, copy", {COPY, FAILOVER, .lacks_data = true},
	 VERDICT(OK, NO_DATA, CHANGES, BLOCKS, NEVER)},
	{"detached", {SYNC, .is_detached = true, .is_broken = true},
	 VERDICT(OK, NO_DATA, CHANGES, BLOCKS, NEVER)},
	{"detached, primary lost", {SYNC, PRIMARY(UNREACHABLE), .is_detached = true},
	 VERDICT(OK, NO_DATA, CHANGES, BLOCKS, NEVER)},
	{"detached, primary lost, failover",
	 {SYNC, PRIMARY(UNREACHABLE), FAILOVER, .is_detached = true},
	 VERDICT(OK, NO_DATA, CHANGES, BLOCKS, AFTER)},

	/* The service may not work on the standby's node. */
	{"gap", {SYNC, .has_gap = true}, VERDICT(UNFIT, OK, NOTHING, BLOCKS, NEVER)},
	{"gap, primary lost", {SYNC, PRIMARY(UNREACHABLE), .has_gap = true},
	 VERDICT(OK, UNREACHABLE, NOTHING, BLOCKS, NEVER)},
	{"fatal gap", {SYNC, PRIMARY(UNREACHABLE), .has_gap = true, .is_gap_fatal = true},
	 VERDICT(UNFIT, UNREACHABLE, NOTHING, BLOCKS, NEVER)},
	{"gap, broken and incomplete", {.has_gap = true, .is_broken = true},
	 VERDICT(INCOMPLETE, OK, NOTHING, BLOCKS, NEVER)},
	{"local", {SYNC, DRAINING, .is_local = true}, VERDICT(OK, OK, NOTHING, BLOCKS, NEVER)},

	/* The primary's node is drained. */
	{"drain, stuck", {COPY, DRAINING, .is_stuck = true},
	 VERDICT(OK, OK, NOTHING, SERVES, NEVER)},
	{"drain", {COPY, DRAINING, .reschedule_after_ms = -1}, VERDICT(OK, OK, NOTHING, SERVES, 0)},
	{"drain, standby cordoned", {COPY, DRAINING}, VERDICT(OK, OK, NOTHING, BLOCKS, NEVER),
	 .is_cordoned = true},
	{"drain, engine dead, synchronous", {SYNC, DRAINING, PRIMARY(NO_ENGINE)},
	 VERDICT(OK, NO_ENGINE, NOTHING, SERVES, 0)},
	{"drain, engine dead, copy", {COPY, DRAINING, PRIMARY(NO_ENGINE)},
	 VERDICT(OK, NO_ENGINE, CHANGES, BLOCKS, NEVER)},
	{"drain, lost, synchronous", {SYNC, DRAINING, PRIMARY(UNREACHABLE)},
	 VERDICT(OK, UNREACHABLE, NOTHING, SERVES, 10000)},
	{"drain, data missing", {SYNC, DRAINING, .lacks_data = true},
	 VERDICT(OK, NO_DATA, NOTHING, BLOCKS, NEVER)},
	/* clang-format on */
};

JT_CASE(each_row_gets_its_verdict)
{
	for (const struct row *row = rows; row < rows + JACO_ARRAY_SIZE(rows); row++) {
		struct jaco_takeover_facts facts = row->facts;
		struct jaco_takeover got;

		facts.is_standby_active = !row->is_cordoned;
		if (!facts.reschedule_after_ms)
			facts.reschedule_after_ms = AFTER;
		got = jaco_takeover_decide(&facts);
		if (got.refusal != row->verdict.refusal || got.cause != row->verdict.cause ||
		    got.loses != row->verdict.loses || got.wait_ms != row->verdict.wait_ms ||
		    got.serves_drain != row->verdict.serves_drain ||
		    (got.cause && got.is_synchronous == got.loses) ||
		    got.copied != (got.is_synchronous ? 0 : facts.copied))
			fail_msg("%s: refusal %d, cause %d, loses %d, drain %d, wait %lld",
				 row->name, got.refusal, got.cause, got.loses, got.serves_drain,
				 (long long)got.wait_ms);
	}
}

JT_MAIN(JT_RUN(each_row_gets_its_verdict))
