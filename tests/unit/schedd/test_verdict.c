/* SPDX-License-Identifier: Apache-2.0
 *
 * test_verdict.c - the rules of verdict.h. */
#include "daemons/schedd/release/verdict.h"

#include "libjaco/base/auto.h"
#include "tests/lib/test.h"

#define PLACED     1000000
#define AT(s)      (PLACED + (s)*1000)
#define AFTER(s)   .now_ms = AT(s)
#define NEED_DOWN  .cause = {INT64_MAX, INT64_MAX, true}
#define GUESS_DOWN .cause = {INT64_MAX, INT64_MAX, false}
#define BACK_AT(s) .cause = {AT(s), AT((s) + 30)}
#define DOWN_AT(s) .down_ms = AT(s)
#define EXITING    .state = VERDICT_EXITING, DOWN_AT(1)
#define ON_TRIAL   .stage = VERDICT_TRIAL, .is_crashing = true
#define WRITTEN     .timeout.is_written = true
#define UNREACHABLE .state = VERDICT_STARTING, .symptom = JACO_DEADLINE_UNREACHABLE

static const struct row {
	const char *name;
	struct verdict_facts facts;
	enum verdict_finding finding;
} rows[] = {
	/* clang-format off */
	{"first exits", {EXITING, AFTER(3)}, VERDICT_OPEN},
	{"exits at once", {EXITING, AFTER(6)}, VERDICT_BAD},
	{"exits, with a written timeout", {EXITING, AFTER(6), WRITTEN}, VERDICT_BAD},
	{"exits, with nothing to return to", {EXITING, AFTER(59), .is_final = true}, VERDICT_OPEN},
	{"a written timeout lengthens that", {EXITING, AFTER(599), .is_final = true, WRITTEN}, VERDICT_OPEN},
	{"may open its port yet", {UNREACHABLE, AFTER(44)}, VERDICT_OPEN},
	{"cannot be reached", {UNREACHABLE, AFTER(45)}, VERDICT_BAD},
	{"the same, with a written timeout", {UNREACHABLE, AFTER(599), WRITTEN}, VERDICT_OPEN},
	{"cannot be reached, but works", {UNREACHABLE, AFTER(599), .is_busy = true}, VERDICT_OPEN},
	{"works until the timeout", {UNREACHABLE, AFTER(600), .is_busy = true}, VERDICT_BAD},
	{"exits without its database", {EXITING, AFTER(900), NEED_DOWN}, VERDICT_OPEN},
	{"exits, and some service is down", {EXITING, AFTER(59), GUESS_DOWN}, VERDICT_OPEN},
	{"a guess excuses it only for a while", {EXITING, AFTER(60), GUESS_DOWN}, VERDICT_BAD},
	{"its last exit was during the outage", {EXITING, AFTER(100), BACK_AT(90)}, VERDICT_OPEN},
	{"its node does not tell of later exits", {EXITING, AFTER(240), BACK_AT(90)}, VERDICT_BAD},
	{"exits after the outage", {.state = VERDICT_EXITING, DOWN_AT(125), AFTER(125), BACK_AT(90)}, VERDICT_BAD},
	{"slow start", {.state = VERDICT_STARTING, AFTER(599)}, VERDICT_OPEN},
	{"never healthy", {.state = VERDICT_STARTING, AFTER(600)}, VERDICT_BAD},
	{"waits for its database", {.state = VERDICT_STARTING, AFTER(900), NEED_DOWN}, VERDICT_OPEN},
	{"waits for its node", {.state = VERDICT_EXCUSED, AFTER(900)}, VERDICT_OPEN},
	{"cannot be created", {.state = VERDICT_ABSENT, AFTER(60)}, VERDICT_BAD},
	{"healthy", {.state = VERDICT_HEALTHY}, VERDICT_GOOD},
	{"healthy, but fails requests", {.state = VERDICT_HEALTHY, .requests = {VERDICT_BAD}}, VERDICT_BAD},
	{"never healthy, but a user repairs it", {.state = VERDICT_STARTING, AFTER(900), .is_attended = true}, VERDICT_OPEN},
	{"a user's command makes it fail requests", {.state = VERDICT_HEALTHY, .requests = {VERDICT_BAD}, .is_attended = true}, VERDICT_DOUBTED},
	{"a user's command makes it relapse", {VERDICT_WATCH, VERDICT_STARTING, .has_relapsed = true, .is_attended = true}, VERDICT_OPEN},
	{"relapse", {VERDICT_WATCH, .has_relapsed = true}, VERDICT_BAD},
	{"relapse without its database", {VERDICT_WATCH, .has_relapsed = true, NEED_DOWN}, VERDICT_GOOD},
	{"its machine restarted", {VERDICT_REST, .has_relapsed = true}, VERDICT_GOOD},
	{"crashes on trial", {ON_TRIAL}, VERDICT_BAD},
	{"crashes during an outage", {ON_TRIAL, DOWN_AT(50), NEED_DOWN}, VERDICT_GOOD},
	{"crashes just after it", {ON_TRIAL, DOWN_AT(100), BACK_AT(90)}, VERDICT_GOOD},
	{"crashes long after it", {ON_TRIAL, DOWN_AT(125), BACK_AT(90)}, VERDICT_BAD},
	/* clang-format on */
};

JT_CASE(container_is_judged_by_its_own_faults)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		struct verdict_facts facts = rows[i].facts;

		facts.placed_ms = facts.started_ms = PLACED;
		facts.timeout.ms = 600000;
		facts.symptom = facts.symptom ? facts.symptom : JACO_DEADLINE_START;
		if (verdict_judge(&facts).finding != rows[i].finding)
			fail_msg("%s", rows[i].name);
	}
}

JT_CASE(advice_names_a_release_only_for_its_own_fault)
{
	JT_TRUE(verdict_is_troubled(&(struct verdict_facts){AFTER(1)}, true));
	JT_FALSE(verdict_is_troubled(&(struct verdict_facts){AFTER(1)}, false));
	JT_FALSE(verdict_is_troubled(&(struct verdict_facts){AFTER(1), NEED_DOWN}, true));
}

static struct verdict_failure make_failure(unsigned bits)
{
	struct verdict_failure failure = {.must_return = false};
	bool *const fields[] = {
		&failure.may_be_at_work, &failure.has_wrong_port,  &failure.is_pinned,
		&failure.is_migrated,    &failure.awaits_look,     &failure.is_old_up,
		&failure.is_running,     &failure.has_serving_old, &failure.serves,
		&failure.has_better_old, &failure.has_other_old,   &failure.may_write};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(fields); i++)
		*fields[i] = bits >> i & 1;
	return failure;
}

JT_CASE(every_failure_keeps_what_serves_and_returns_only_to_unmigrated_data)
{
	for (unsigned bits = 0; bits < 1 << 12; bits++) {
		struct verdict_failure failure = make_failure(bits);
		enum verdict_action action = verdict_decide(&failure);
		bool is_clear = !failure.is_pinned && !failure.is_migrated && !failure.awaits_look;

		if (failure.has_serving_old && !failure.serves)
			JT_TRUE(action != VERDICT_SERVE_AND_PAUSE && action != VERDICT_GO_ON);
		if (failure.may_write)
			JT_TRUE(action == VERDICT_WAIT || action == VERDICT_KEEP_AND_PAUSE);
		else if (!failure.may_be_at_work)
			JT_EQ(action == VERDICT_RETURN, is_clear);
		if (failure.is_pinned && !failure.is_old_up)
			JT_TRUE(action != VERDICT_RETURN && action != VERDICT_RETURN_AND_PAUSE);
		failure.must_return = true;
		JT_EQ(verdict_decide(&failure), VERDICT_RETURN);
	}
}

JT_MAIN(JT_RUN(container_is_judged_by_its_own_faults),
	JT_RUN(advice_names_a_release_only_for_its_own_fault),
	JT_RUN(every_failure_keeps_what_serves_and_returns_only_to_unmigrated_data))
