/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/cron.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/time.h"
#include "libjaco/base/zone.h"
#include "tests/lib/test.h"

/* The next @n times after @after, "2026-03-29T01:00:00Z ...". */
static const char *next(const char *schedule, const char *zone, const char *after, int n)
{
	static char out[512];
	struct jaco_err err = JACO_ERR_INIT;
	char text[JACO_RFC3339_BYTES];
	struct jaco_cron cron;
	int64_t ms;

	*out = '\0';
	if (jaco_cron_parse(schedule, &cron, &err) < 0)
		return strcpy(out, err.text);
	JT_TRUE(jaco_rfc3339_parse(after, &ms));
	while (n-- > 0) {
		ms = jaco_cron_next(&cron, zone, ms);
		if (ms == INT64_MAX)
			return strcat(out, "never");
		jaco_rfc3339_render(text, ms);
		text[strlen("2026-03-29T01:00")] = '\0';
		strcat(strcat(out, *out ? " " : ""), text);
	}
	return out;
}

JT_CASE(fields_follow_crontab_syntax)
{
	JT_STR(next("*/20 * * * *", "UTC", "2026-12-20T21:25:30Z", 3),
		  "2026-12-20T21:40 2026-12-20T22:00 2026-12-20T22:20");
	JT_STR(next("30 3 * * *", "UTC", "2026-12-31T03:30:00Z", 1), "2027-01-01T03:30");
	JT_STR(next("0 9-17/4 * * mon-fri", "UTC", "2026-12-18T13:00:00Z", 2),
		  "2026-12-18T17:00 2026-12-21T09:00");
	JT_STR(next("0 0 * * 7", "UTC", "2026-12-20T00:00:00Z", 1), "2026-12-27T00:00");
	JT_STR(next("5,10 4 1,15 JAN,jul *", "UTC", "2026-12-20T00:00:00Z", 3),
		  "2027-01-01T04:05 2027-01-01T04:10 2027-01-15T04:05");
	JT_STR(next("0 0 29 2 *", "UTC", "2026-12-20T00:00:00Z", 2),
		  "2028-02-29T00:00 2032-02-29T00:00");
}

JT_CASE(day_of_month_or_day_of_week_matches)
{
	JT_STR(next("0 0 13 * fri", "UTC", "2026-12-05T00:00:00Z", 3),
		  "2026-12-11T00:00 2026-12-13T00:00 2026-12-18T00:00");
	JT_STR(next("0 0 */2 * fri", "UTC", "2026-12-05T00:00:00Z", 1), "2026-12-11T00:00");
}

JT_CASE(aliases_such_as_daily_are_supported)
{
	JT_STR(next("@daily", "Europe/Berlin", "2026-12-20T00:00:00Z", 1), "2026-12-20T23:00");
	JT_STR(next("@hourly", "UTC", "2026-12-20T00:00:00Z", 1), "2026-12-20T01:00");
	JT_STR(next("@weekly", "UTC", "2026-12-20T00:00:00Z", 1), "2026-12-27T00:00");
	JT_STR(next("@monthly", "UTC", "2026-12-20T00:00:00Z", 1), "2027-01-01T00:00");
	JT_STR(next("@yearly", "UTC", "2027-01-01T00:00:00Z", 1), "2028-01-01T00:00");
}

/* On 2026-03-29 there is no time from 02:00 to 03:00 in Berlin: 03:00 is at 01:00 UTC. */
JT_CASE(time_skipped_by_dst_runs_at_the_end_of_the_gap)
{
	JT_STR(next("30 2 * * *", "Europe/Berlin", "2026-03-28T00:00:00Z", 3),
		  "2026-03-28T01:30 2026-03-29T01:00 2026-03-30T00:30");
	JT_STR(next("0,30 2 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", 2),
		  "2026-03-29T01:00 2026-03-30T00:00");
	JT_STR(next("0 3 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", 2),
		  "2026-03-29T01:00 2026-03-30T01:00");
	JT_STR(next("30 * * * *", "Europe/Berlin", "2026-03-29T00:00:00Z", 2),
		  "2026-03-29T00:30 2026-03-29T01:30");
}

/* On 2026-10-25 02:00 to 03:00 is there twice in Berlin: from 00:00 and from 01:00 UTC. */
JT_CASE(time_repeated_by_dst_runs_once)
{
	JT_STR(next("30 2 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", 2),
		  "2026-10-25T00:30 2026-10-26T01:30");
	JT_STR(next("*/30 * * * *", "Europe/Berlin", "2026-10-25T00:00:00Z", 4),
		  "2026-10-25T00:30 2026-10-25T01:00 2026-10-25T01:30 2026-10-25T02:00");
	JT_STR(next("0 3 * * *", "Europe/Berlin", "2026-10-24T12:00:00Z", 1),
		  "2026-10-25T02:00");
}

/* Lord Howe Island moves its clocks by half an hour; Havana at midnight, which is then missing. */
JT_CASE(half_hour_and_midnight_dst_changes_are_handled)
{
	JT_STR(next("15 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00:00Z", 2),
		  "2026-10-03T15:30 2026-10-04T15:15");
	JT_STR(next("@daily", "America/Havana", "2026-03-07T12:00:00Z", 2),
		  "2026-03-08T05:00 2026-03-09T04:00");
	JT_STR(next("0 0 8 3 *", "America/Havana", "2026-03-01T12:00:00Z", 1),
		  "2026-03-08T05:00");
}

JT_CASE(invalid_schedules_are_rejected)
{
	static const char *const none[] = {
		"", "* * * *", "* * * * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *",
		"* * * * 8", "5-1 * * * *", "*/0 * * * *", "1, * * * *", ",1 * * * *",
		"1,,2 * * * *",
		"a * * * *", "-1 * * * *", "*-5 * * * *", "1- * * * *", "1/ * * * *", "@reboot",
		"@every 5m", "0 0 30 2 *", "0 0 31 4,6 *",
	};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cron cron;
	char text[2 * JACO_CRON_MAX];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(none); i++)
		if (jaco_cron_parse(none[i], &cron, &err) >= 0)
			fail_msg("\"%s\" was taken", none[i]);
	memset(text, '1', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	JT_TRUE(jaco_cron_parse(text, &cron, &err) < 0);
}

JT_CASE(only_known_time_zones_are_accepted)
{
	JT_EQ(jaco_zone_check("UTC"), JACO_ZONE_KNOWN);
	JT_EQ(jaco_zone_check("Europe/Berlin"), JACO_ZONE_KNOWN);
	JT_EQ(jaco_zone_check("Europe/Bonn"), JACO_ZONE_UNKNOWN);
	JT_EQ(jaco_zone_check("Europe"), JACO_ZONE_UNKNOWN);
	JT_EQ(jaco_zone_check("../../../etc/passwd"), JACO_ZONE_UNKNOWN);
	JT_EQ(jaco_zone_check(""), JACO_ZONE_UNKNOWN);
}

/* Who reads a schedule is afterwards in the zone in which it was. */
JT_CASE(process_time_zone_is_unchanged)
{
	JT_EQ(setenv("TZ", "Asia/Tokyo", 1), 0);
	(void)next("@daily", "Europe/Berlin", "2026-12-20T00:00:00Z", 1);
	JT_STR(getenv("TZ"), "Asia/Tokyo");
	JT_EQ(unsetenv("TZ"), 0);
	(void)next("@daily", "Europe/Berlin", "2026-12-20T00:00:00Z", 1);
	JT_TRUE(getenv("TZ") == NULL);
}

JT_MAIN(JT_RUN(fields_follow_crontab_syntax), JT_RUN(day_of_month_or_day_of_week_matches),
	JT_RUN(aliases_such_as_daily_are_supported),
	JT_RUN(time_skipped_by_dst_runs_at_the_end_of_the_gap),
	JT_RUN(time_repeated_by_dst_runs_once),
	JT_RUN(half_hour_and_midnight_dst_changes_are_handled),
	JT_RUN(invalid_schedules_are_rejected), JT_RUN(only_known_time_zones_are_accepted),
	JT_RUN(process_time_zone_is_unchanged))
