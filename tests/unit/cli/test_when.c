/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/when.h"

#include <stdlib.h>
#include <time.h>

#include "libjaco/base/time.h"
#include "tests/lib/test.h"

#define NEW_YORK "EST5EDT,M3.2.0,M11.1.0"
#define NOW      "2026-12-30T20:00:00Z" /* 15:00 there */

static int64_t utc(const char *text)
{
	int64_t ms = 0;

	JT_TRUE(jaco_rfc3339_parse(text, &ms));
	return ms;
}

static void use_zone(const char *zone)
{
	JT_EQ(setenv("TZ", zone, 1), 0);
	tzset();
}

JT_CASE(times_of_other_programs_are_read)
{
	static const char *const table[][2] = {
		{"2026-12-30 14:02:03.456 UTC", "2026-12-30T14:02:03.456Z"}, /* PostgreSQL's log */
		{"2026-12-30 14:02:03.456789+01", "2026-12-30T13:02:03.456Z"}, /* select now() */
		{"2026-12-30 14:02:03+05:30", "2026-12-30T08:32:03Z"},
		{"2026-12-30 14:02:03 CET", "2026-12-30T13:02:03Z"},
		{"Dec 30 14:02:03", "2026-12-30T19:02:03Z"}, /* journalctl */
		{"Jan 02 14:02:03.250000", "2026-01-02T19:02:03.250Z"},
		{"Dec 30 19:02:03", "2026-12-31T00:02:03Z"}, /* in the future, not last year */
		{"2026-12-30T14:02:03-0500", "2026-12-30T19:02:03Z"},
		{"Wed 2026-12-30 14:02:03 EST", "2026-12-30T19:02:03Z"},
		{"2026-12-30T14:02:03Z", "2026-12-30T14:02:03Z"},
		{"2026-12-30 14:02 UTC", "2026-12-30T14:02:00Z"},
		{"2026-12-30 14:02", "2026-12-30T19:02:00Z"},
		{"2026-11-01 01:30:00 EDT", "2026-11-01T05:30:00Z"}, /* that hour comes twice */
		{"2026-11-01 01:30:00 EST", "2026-11-01T06:30:00Z"},
		{"14:31", "2026-12-30T19:31:00Z"},
		{"22:31", "2026-12-30T03:31:00Z"},
		{"19:31 UTC", "2026-12-30T19:31:00Z"},
		{"yesterday 14:31", "2026-12-29T19:31:00Z"},
		{"10 minutes ago", "2026-12-30T19:50:00Z"},
		{"1 hour 30 min ago", "2026-12-30T18:30:00Z"},
		{"an hour ago", "2026-12-30T19:00:00Z"},
		{"a day ago", "2026-12-29T20:00:00Z"},
		{"2:14pm", "2026-12-30T19:14:00Z"},
		{"12:14:05 AM UTC", "2026-12-30T00:14:05Z"},
		{"yesterday 4pm", "2026-12-29T21:00:00Z"},
		{"10m", "2026-12-30T19:50:00Z"},
		{"-2h", "2026-12-30T18:00:00Z"},
		{"now", NOW},
		{"@1798660800", NOW},
	};
	struct when when;

	use_zone(NEW_YORK);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(table); i++) {
		if (!when_parse(table[i][0], utc(NOW), &when) || when.ms != utc(table[i][1]))
			fail_msg("%s is not %s", table[i][0], table[i][1]);
		JT_EQ(when.end_ms, when.ms);
	}
}

JT_CASE(day_has_a_start_and_an_end)
{
	struct when when;

	use_zone(NEW_YORK);
	JT_TRUE(when_parse("yesterday", utc(NOW), &when));
	JT_EQ(when.ms, utc("2026-12-29T05:00:00Z"));
	JT_EQ(when.end_ms, utc("2026-12-30T05:00:00Z"));
	JT_TRUE(when_parse("2026-11-01", utc(NOW), &when));
	JT_EQ(when.end_ms - when.ms, 25 * 3600 * 1000);
}

JT_CASE(time_that_does_not_exist_is_refused)
{
	static const char *const table[] = {"",
					    "soon",
					    "16:14am",
					    "a ago",
					    "10",
					    "10 months ago",
					    "25:00",
					    "2026-02-30",
					    "2026-03-08 02:30",
					    "14:02 CST",
					    "14:02 +",
					    "2026-12-30 14",
					    "2026-02-30 14:02 EST"};
	struct when when;

	use_zone(NEW_YORK);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(table); i++)
		if (when_parse(table[i], utc(NOW), &when))
			fail_msg("%s is a time", table[i]);
}

JT_CASE(printed_time_is_read_back_in_any_zone)
{
	static const char *const zones[] = {"UTC0", NEW_YORK, "IST-5:30", "<-03>3", "CST-8"};
	char text[WHEN_BYTES];
	struct when when;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(zones); i++) {
		use_zone(zones[i]);
		when_render(text, (uint64_t)utc(NOW));
		JT_TRUE(when_parse(text, 1, &when));
		JT_EQ(when.ms, utc(NOW));
	}
}

JT_MAIN(JT_RUN(times_of_other_programs_are_read), JT_RUN(day_has_a_start_and_an_end),
	JT_RUN(time_that_does_not_exist_is_refused), JT_RUN(printed_time_is_read_back_in_any_zone))
