/* SPDX-License-Identifier: Apache-2.0
 *
 * Once for each thing, however it flickers, and again when it is over for good. */
#include "daemons/hookd/notify/decide.h"

#include <stdio.h>

#include "tests/lib/test.h"

#define SETTLE 30000
#define START  1000000000

struct story {
	struct decide decide;
	int64_t now;
	bool is_excused, is_alarm;
};

/* How it is from now on, and @ms later; "begun", "over" or "" for what is told by then. */
static const char *after(struct story *story, bool is_active, int64_t ms)
{
	struct decide_fact fact = {.about = "node n2", .event = "node", .text = "n2 is away; go"};
	struct decide_alert *alert, sent;
	int64_t next = INT64_MAX;

	fact.is_excused = story->is_excused;
	fact.event = story->is_alarm ? "alarm" : fact.event;
	decide_update(&story->decide, &fact, is_active, story->now);
	story->now += ms;
	decide_update(&story->decide, &fact, is_active, story->now);
	alert = decide_next(&story->decide, story->now, &next);
	if (!alert)
		return "";
	sent = *alert;
	alert->is_queued = false;
	sent.times += alert->sent_ms && is_active;
	sent.is_over = !is_active;
	sent.sent_ms = story->now;
	decide_mark_sent(&story->decide, &sent, story->now);
	return is_active ? "begun" : "over";
}

static struct story begin(void)
{
	return (struct story){.decide = {.settle_ms = SETTLE}, .now = START};
}

JT_CASE(lasting_alert_is_sent_once_and_resolved_once)
{
	struct story story = begin();

	JT_STR(after(&story, true, SETTLE - 1), "");
	JT_STR(after(&story, true, 1), "begun");
	JT_STR(after(&story, true, 100 * SETTLE), "");
	JT_STR(after(&story, false, SETTLE), "");
	JT_STR(after(&story, false, 3 * SETTLE), "over");
	JT_STR(after(&story, false, 100 * SETTLE), "");
	decide_fini(&story.decide);
}

JT_CASE(planned_outage_neither_begins_nor_ends_an_alert)
{
	struct story story = begin();

	story.is_excused = true;
	JT_STR(after(&story, true, 100 * SETTLE), "");
	story.is_excused = false;
	JT_STR(after(&story, true, SETTLE), "begun");
	story.is_excused = true;
	JT_STR(after(&story, true, 100 * SETTLE), "");
	JT_STR(after(&story, false, 4 * SETTLE), "over");
	decide_fini(&story.decide);
}

JT_CASE(brief_alert_is_not_sent)
{
	struct story story = begin();

	JT_STR(after(&story, true, SETTLE / 2), "");
	JT_STR(after(&story, false, 100 * SETTLE), "");
	JT_STR(after(&story, true, SETTLE / 2), "");
	decide_fini(&story.decide);
}

JT_CASE(flapping_alert_causes_few_notifications)
{
	struct story story = begin();
	unsigned n = 0;

	for (int64_t i = 0; i < 1440; i++) /* a minute away, and one back */
		n += *after(&story, i % 2, 60000) != '\0';
	JT_EQ(n, 1);
	for (int64_t i = 0; i < 288; i++) /* away for five minutes, and five back */
		n += *after(&story, i % 2, 300000) != '\0';
	JT_TRUE(n < 12);
	decide_fini(&story.decide);
}

JT_CASE(second_outage_is_sent_although_the_first_was_not_resolved_yet)
{
	struct story story = begin();
	unsigned n = 0;

	story.is_alarm = true;
	JT_STR(after(&story, true, SETTLE), "begun");
	JT_STR(after(&story, false, SETTLE / 2), "");
	JT_STR(after(&story, true, 2 * SETTLE), ""); /* the same outage */
	JT_STR(after(&story, false, 2 * SETTLE), "");
	JT_STR(after(&story, true, SETTLE - 1), "");
	JT_STR(after(&story, true, 1), "begun");
	JT_STR(after(&story, true, 100 * SETTLE), "");
	for (int64_t i = 0; i < 1440; i++) /* a day of flapping */
		n += *after(&story, i % 2, 60000) != '\0';
	JT_TRUE(n > 0 && n < 30);
	JT_STR(after(&story, false, 200 * SETTLE), "over");
	decide_fini(&story.decide);
}

JT_CASE(alert_sent_by_another_node_is_not_repeated)
{
	struct story story = begin();
	struct decide_alert sent = {
		.about = "node n2", .event = "node", .text = "n2 is away", .sent_ms = START - 5};

	decide_mark_sent(&story.decide, &sent, story.now);
	JT_STR(after(&story, true, 100 * SETTLE), "");
	JT_STR(after(&story, false, 4 * SETTLE), "over");
	decide_fini(&story.decide);
}

JT_CASE(one_time_event_is_sent_once_and_only_while_recent)
{
	struct decide_fact fact = {
		.about = "rollout of shop 5", .event = "rollout", .text = "x", .is_once = true};
	struct story story = begin();
	int64_t next = INT64_MAX;

	fact.since_ms = START - 7200000;
	decide_update(&story.decide, &fact, 1, START);
	JT_NULL(decide_next(&story.decide, START, &next));
	fact.since_ms = START;
	decide_update(&story.decide, &fact, 1, START);
	JT_TRUE(decide_next(&story.decide, START, &next) != NULL);
	JT_NULL(decide_next(&story.decide, START, &next)); /* it is being told */
	decide_fini(&story.decide);
}

JT_CASE(alert_text_is_one_line_without_control_characters)
{
	struct decide_fact fact = {
		.about = "deployment shop", .event = "alarm", .text = "a\r\nBcc: x\033[2J\x7f"};
	struct story story = begin();

	decide_update(&story.decide, &fact, 1, START);
	JT_STR(decide_find(&story.decide, fact.about)->text, "a  Bcc: x [2J ");
	decide_fini(&story.decide);
}

/* Each revision that runs is one for as long as it does. */
JT_CASE(expired_one_time_event_is_not_stored)
{
	struct decide_fact fact = {.about = "rollout of shop 5", .event = "rollout", .text = "x",
				   .since_ms = START - 7200000, .is_once = true};
	struct story story = begin();

	decide_update(&story.decide, &fact, 1, START);
	JT_EQ(story.decide.n, 0);
	decide_fini(&story.decide);
}

JT_CASE(alert_above_the_limit_does_not_resolve_others)
{
	static struct decide_fact facts[DECIDE_ALERTS_MAX + 1];
	static char about[DECIDE_ALERTS_MAX + 1][32];
	struct story story = begin();
	int64_t next = INT64_MAX;

	for (int i = 0; i <= DECIDE_ALERTS_MAX; i++) {
		snprintf(about[i], sizeof(about[i]), "deployment %d", i);
		facts[i] = (struct decide_fact){.about = about[i], .event = "alarm", .text = "x"};
	}
	decide_update(&story.decide, facts + 1, DECIDE_ALERTS_MAX, START);
	decide_update(&story.decide, facts + 1, DECIDE_ALERTS_MAX, START + SETTLE);
	while (decide_next(&story.decide, START + SETTLE, &next))
		;
	decide_update(&story.decide, facts, DECIDE_ALERTS_MAX + 1, START + SETTLE);
	for (int i = 1; i <= DECIDE_ALERTS_MAX; i++)
		JT_TRUE(decide_find(&story.decide, about[i])->is_active);
	decide_fini(&story.decide);
}

/* Whatever a cluster throws at it. */
JT_CASE(resolved_alerts_are_evicted_at_the_limit)
{
	struct story story = begin();
	char about[32];

	for (int i = 0; i < 3 * DECIDE_ALERTS_MAX; i++) {
		struct decide_fact fact = {.about = about, .event = "alarm", .text = "x"};

		snprintf(about, sizeof(about), "deployment %d", i);
		decide_update(&story.decide, &fact, 1, START + i);
		JT_TRUE(decide_find(&story.decide, about) != NULL);
		JT_TRUE(story.decide.n <= DECIDE_ALERTS_MAX);
	}
	decide_fini(&story.decide);
}

JT_CASE(an_alert_that_began_while_the_clock_was_ahead_is_sent_after_the_correction)
{
	struct story story = begin();

	story.now += 86400000;
	JT_STR(after(&story, true, 1), "");
	story.now = START;
	JT_STR(after(&story, true, SETTLE), "begun");
	decide_fini(&story.decide);
}

JT_CASE(fact_without_a_time_began_when_it_was_first_seen)
{
	struct story story = begin();

	JT_STR(after(&story, true, SETTLE), "begun");
	JT_EQ(story.decide.v[0].since_ms, START);
	decide_fini(&story.decide);
}

/* The facts of @active hold for @seconds.  Returns the notifications: "+a" begun, "-a" over. */
static const char *play(struct story *story, const char *active, int seconds)
{
	static const struct decide_fact all[] = {
		{"a", "node", "n2 is away", .kin = {{2}, 0}},
		{"b", "alarm", "shop is down", .kin = {{2, 7}, 1}},
		{"c", "alarm", "shop keeps failing", .kin = {{2, 7}, 1}},
		{"d", "alarm", "blog is down", .kin = {{0, 8}, 1}},
		{"e", "alarm", "the data of shop is missing", .kin = {{2, 7}, 1, true}},
		{"f", "alarm", "shop has long been down", .since_ms = 1, .kin = {{2, 7}, 1}},
		{"a", "node", "n2 is away", .is_unfolding = true, .kin = {{2}, 0}},
		{"h", "alarm", "no majority", .is_outage = true, .kin = {{1}, 0}},
		{"i", "node", "n3 is away", .is_outage = true, .kin = {{1, 3}, 1, true}},
		{"j", "alarm", "wiki takes over", .kin = {{1, 3}, 2, true}},
		{"k", "alarm", "wiki fails on its new node", .kin = {{1, 3}, 3, .is_apart = true}}};
	static char told[32];
	struct decide_fact facts[JACO_ARRAY_SIZE(all)];
	size_t n = 0, at = 0;

	for (; active[n]; n++)
		facts[n] = all[active[n] - 'a'];
	for (; seconds > 0; seconds--, story->now += 1000) {
		struct decide_alert *alert;
		int64_t next = INT64_MAX;

		decide_update(&story->decide, facts, n, story->now);
		while ((alert = decide_next(&story->decide, story->now, &next))) {
			struct decide_alert sent = *alert;

			told[at++] = alert->is_active ? '+' : '-';
			told[at++] = alert->about[0];
			alert->is_queued = false;
			sent.is_over = !alert->is_active;
			sent.sent_ms = story->now;
			decide_mark_sent(&story->decide, &sent, story->now);
		}
	}
	told[at] = '\0';
	return told;
}

JT_CASE(one_fault_is_one_notification_of_its_root_and_one_of_its_end)
{
	struct story story = begin();

	JT_STR(play(&story, "b", 7), "");
	JT_STR(play(&story, "ba", 60), "+a");
	JT_STR(play(&story, "bac", 100), "");
	JT_STR(play(&story, "ba", 3600), "");
	JT_STR(play(&story, "b", 60), "");
	JT_STR(play(&story, "", 600), "-a");
	decide_fini(&story.decide);
}

JT_CASE(alert_is_news_if_it_is_unrelated_or_later_or_outlasts_its_root)
{
	struct story story = begin();

	JT_STR(play(&story, "abd", 600), "+a+d");
	JT_STR(play(&story, "bd", 600), "-a+b");
	JT_STR(play(&story, "bcd", 600), "+c");
	decide_fini(&story.decide);
}

JT_CASE(grave_alert_is_news_right_after_the_notification_of_its_root)
{
	struct story story = begin();

	JT_STR(play(&story, "a", 60), "+a");
	JT_STR(play(&story, "ae", 600), "+e");
	decide_fini(&story.decide);
}

JT_CASE(new_process_does_not_cover_a_new_alert_with_an_old_notification)
{
	struct story story = begin();
	struct decide_alert sent = {.about = "a", .event = "node", .sent_ms = story.now};

	story.now += 3600000;
	decide_mark_sent(&story.decide, &sent, story.now);
	JT_STR(play(&story, "afb", 600), "+b");
	decide_fini(&story.decide);
}

JT_CASE(symptom_that_the_notification_did_not_name_is_reported_if_it_lasts)
{
	struct story story = begin();

	JT_STR(play(&story, "a", 40), "+a");
	JT_STR(play(&story, "ab", 290), "");
	JT_STR(play(&story, "ab", 20), "+b");
	decide_fini(&story.decide);
}

JT_CASE(root_waits_for_its_outcome_but_not_for_ever)
{
	struct story story = begin();

	JT_STR(play(&story, "gb", 70), "");
	JT_STR(play(&story, "abe", 600), "+a");
	decide_fini(&story.decide);
	story = begin();
	JT_STR(play(&story, "gb", 151), "+a");
	decide_fini(&story.decide);
}

JT_CASE(node_that_stays_lost_after_the_majority_has_returned_is_one_more_notification)
{
	struct story story = begin();

	JT_STR(play(&story, "ih", 600), "+h");
	JT_STR(play(&story, "i", 5), "");
	JT_STR(play(&story, "", 600), "-h");
	JT_STR(play(&story, "ih", 600), "+h");
	JT_STR(play(&story, "ij", 60), "+i");
	JT_STR(play(&story, "ij", 600), "-h");
	decide_fini(&story.decide);
}

JT_CASE(alert_without_a_notification_of_its_own_ends_without_one)
{
	struct story story = begin();
	struct decide_alert sent = {
		.about = "d", .event = "alarm", .sent_ms = story.now, .is_unnamed = true};

	decide_mark_sent(&story.decide, &sent, story.now);
	JT_STR(play(&story, "d", 600), "");
	JT_STR(play(&story, "", 600), "");
	JT_STR(play(&story, "d", 600), "+d");
	decide_fini(&story.decide);
}

JT_CASE(service_that_stays_down_on_its_new_node_is_reported)
{
	struct story story = begin();

	JT_STR(play(&story, "ijk", 300), "+i");
	JT_STR(play(&story, "ijk", 600), "+k");
	decide_fini(&story.decide);
}

JT_MAIN(JT_RUN(service_that_stays_down_on_its_new_node_is_reported),
	JT_RUN(root_waits_for_its_outcome_but_not_for_ever),
	JT_RUN(node_that_stays_lost_after_the_majority_has_returned_is_one_more_notification),
	JT_RUN(alert_without_a_notification_of_its_own_ends_without_one),
	JT_RUN(symptom_that_the_notification_did_not_name_is_reported_if_it_lasts),
	JT_RUN(grave_alert_is_news_right_after_the_notification_of_its_root),
	JT_RUN(new_process_does_not_cover_a_new_alert_with_an_old_notification),
	JT_RUN(one_fault_is_one_notification_of_its_root_and_one_of_its_end),
	JT_RUN(alert_is_news_if_it_is_unrelated_or_later_or_outlasts_its_root),
	JT_RUN(second_outage_is_sent_although_the_first_was_not_resolved_yet),
	JT_RUN(fact_without_a_time_began_when_it_was_first_seen),
	JT_RUN(an_alert_that_began_while_the_clock_was_ahead_is_sent_after_the_correction),
	JT_RUN(lasting_alert_is_sent_once_and_resolved_once), JT_RUN(brief_alert_is_not_sent),
	JT_RUN(flapping_alert_causes_few_notifications),
	JT_RUN(alert_sent_by_another_node_is_not_repeated),
	JT_RUN(one_time_event_is_sent_once_and_only_while_recent),
	JT_RUN(alert_text_is_one_line_without_control_characters),
	JT_RUN(planned_outage_neither_begins_nor_ends_an_alert),
	JT_RUN(expired_one_time_event_is_not_stored),
	JT_RUN(alert_above_the_limit_does_not_resolve_others),
	JT_RUN(resolved_alerts_are_evicted_at_the_limit))
