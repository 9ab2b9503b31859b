/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/when.h"

#include <string.h>
#include <time.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define TEXT_MAX  64
#define DIGITS    "0123456789"
#define MINUTE_MS INT64_C(60000)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)

/* A time as it was written. */
struct written {
	struct tm tm;
	int ms;
	enum { LACKS_NOTHING, LACKS_YEAR, LACKS_DAY } lacks;
	int days_ago;
	bool has_clock;
	bool has_offset;
	int offset_s;
	const char *local_zone; /* a name that the local zone must have; or NULL */
};

/* --- durations --- */

/* "10 minutes", "an hour", "1 hour 30 min". */
static bool when_parse_words(const char *text, int64_t *out_ms)
{
	static const struct {
		const char *name;
		int64_t ms;
	} units[] = {{"seconds", 1000},    {"secs", 1000},     {"minutes", MINUTE_MS},
		     {"mins", MINUTE_MS},  {"hours", HOUR_MS}, {"days", DAY_MS},
		     {"weeks", 7 * DAY_MS}};

	for (*out_ms = 0; *text; text += strspn(text, " ")) {
		size_t n = strspn(text, DIGITS), i = 0;
		int64_t count = 0;

		if (jaco_str_starts(text, "a ") || jaco_str_starts(text, "an ")) {
			count = 1;
			text += strcspn(text, " ");
		} else if (n == 0 || n > 6) {
			return false;
		}
		while (n-- > 0)
			count = count * 10 + (*text++ - '0');
		text += strspn(text, " ");
		n = strcspn(text, " " DIGITS);
		while (i < JACO_ARRAY_SIZE(units) && strncmp(units[i].name, text, n) != 0)
			i++;
		if (n == 0 || i == JACO_ARRAY_SIZE(units))
			return false;
		*out_ms += count * units[i].ms;
		text += n;
	}
	return *out_ms > 0;
}

static bool when_parse_age(char *text, int64_t *out_ms)
{
	if (jaco_str_ends(text, " ago"))
		text[strlen(text) - strlen(" ago")] = '\0';
	else if (*text == '-')
		text++;
	return jaco_duration_parse(text, out_ms) || when_parse_words(text, out_ms);
}

/* --- dates --- */

/* Read @format at *@at, and the spaces after it.  Changes nothing if it does not match. */
static bool when_take(const char **at, const char *format, struct tm *tm)
{
	struct tm read = *tm;
	const char *end = strptime(*at, format, &read);

	if (!end)
		return false;
	*tm = read;
	*at = end + strspn(end, " ");
	return true;
}

static void when_take_day(const char **at, struct written *out)
{
	struct tm ignored = out->tm;

	if (when_take(at, "yesterday", &ignored)) {
		out->days_ago = 1;
	} else if (when_take(at, "%Y-%m-%d", &out->tm) || when_take(at, "%a %Y-%m-%d", &out->tm)) {
		out->days_ago = -1;
		*at += **at == 'T' && jaco_ascii_is_digit((*at)[1]);
	} else if (when_take(at, "%b %d ", &out->tm)) {
		out->days_ago = -1;
		out->lacks = LACKS_YEAR;
	} else if (!when_take(at, "today", &ignored)) {
		out->lacks = LACKS_DAY;
	}
}

static void when_take_clock(const char **at, struct written *out)
{
	out->has_clock = when_take(at, "%I:%M:%S %p", &out->tm) ||
			 when_take(at, "%I:%M %p", &out->tm) || when_take(at, "%I %p", &out->tm);
	if (out->has_clock)
		return;
	out->has_clock = when_take(at, "%H:%M", &out->tm);
	if (!out->has_clock || !when_take(at, ":%S", &out->tm) || (**at != '.' && **at != ','))
		return;
	for (int unit = 100; jaco_ascii_is_digit(*++*at); unit /= 10)
		out->ms += (**at - '0') * unit;
	*at += strspn(*at, " ");
}

/* Names that mean the same everywhere, or nearly so; CST and IST do not. */
static bool when_take_zone(const char *text, struct written *out)
{
	static const struct {
		const char *name;
		int hours;
	} zones[] = {{"Z", 0},    {"UTC", 0},  {"GMT", 0},  {"WET", 0},  {"WEST", 1}, {"BST", 1},
		     {"CET", 1},  {"CEST", 2}, {"EET", 2},  {"EEST", 3}, {"JST", 9},  {"EST", -5},
		     {"EDT", -4}, {"MST", -7}, {"MDT", -6}, {"PST", -8}, {"PDT", -7}};
	struct tm tm = {0};

	tzset();
	if (!*text || jaco_str_eq(text, tzname[0]) || jaco_str_eq(text, tzname[1])) {
		out->local_zone = *text ? text : NULL;
		return true;
	}
	out->has_offset = true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(zones); i++)
		if (jaco_str_eq_nocase(text, zones[i].name)) {
			out->offset_s = zones[i].hours * 3600;
			return true;
		}
	if ((*text != '+' && *text != '-') || !when_take(&text, "%z", &tm) || *text)
		return false;
	out->offset_s = (int)tm.tm_gmtoff;
	return true;
}

/* mktime() and timegm() move @tm to a time that exists. */
static int64_t when_convert(const struct written *written, struct tm *tm)
{
	const char *zone = written->local_zone;

	tm->tm_isdst =
		!zone || jaco_str_eq(tzname[0], tzname[1]) ? -1 : jaco_str_eq(zone, tzname[1]);
	return (written->has_offset ? timegm(tm) - written->offset_s : mktime(tm)) * INT64_C(1000) +
	       written->ms;
}

/* Fill in what was not written, from @now_ms.  False if that day or hour does not exist. */
static bool when_resolve(const struct written *written, int64_t now_ms, int back, struct when *out)
{
	time_t now = (time_t)(now_ms / 1000) + written->offset_s;
	struct tm tm = written->tm, today;

	(void)(written->has_offset ? gmtime_r(&now, &today) : localtime_r(&now, &today));
	if (written->days_ago >= 0) {
		tm.tm_mon = today.tm_mon;
		tm.tm_mday = today.tm_mday - written->days_ago - back;
	}
	if (written->days_ago >= 0 || written->lacks == LACKS_YEAR)
		tm.tm_year = today.tm_year - (written->lacks == LACKS_YEAR ? back : 0);
	out->ms = out->end_ms = when_convert(written, &tm);
	if (written->days_ago < 0 && written->has_clock && !written->local_zone &&
	    tm.tm_hour != written->tm.tm_hour)
		return false;
	if (written->days_ago < 0 && tm.tm_mon != written->tm.tm_mon)
		return false;
	if (!written->has_clock) {
		tm.tm_mday++;
		tm.tm_hour = 0;
		out->end_ms = when_convert(written, &tm);
	}
	return out->ms > 0;
}

bool when_parse(const char *text, int64_t now_ms, struct when *out)
{
	struct written written = {.lacks = LACKS_NOTHING};
	char copy[TEXT_MAX + 1];
	int64_t age_ms = 0;
	uint64_t seconds;

	if (!jaco_str_copy(copy, sizeof(copy), text))
		return false;
	if (*text == '@' && jaco_str_to_u64(text + 1, UINT32_MAX, &seconds)) {
		out->ms = out->end_ms = (int64_t)seconds * 1000;
		return seconds > 0;
	}
	if (jaco_str_eq(text, "now") || when_parse_age(copy, &age_ms)) {
		out->ms = out->end_ms = now_ms - JACO_MIN(age_ms, now_ms - 1);
		return true;
	}
	when_take_day(&text, &written);
	when_take_clock(&text, &written);
	if ((written.lacks == LACKS_DAY && !written.has_clock) || !when_take_zone(text, &written) ||
	    !when_resolve(&written, now_ms, 0, out))
		return false;
	/* a year is not guessed for a time that another zone explains */
	if (written.lacks == LACKS_NOTHING ||
	    out->ms <= now_ms + (written.lacks == LACKS_YEAR ? DAY_MS : 0))
		return true;
	return when_resolve(&written, now_ms, 1, out);
}

int when_read(const char *name, const char *text, struct when *out, struct jaco_err *err)
{
	if (when_parse(text, jaco_time_wall_ms(), out))
		return 0;
	return jaco_err_set(
		err, JACO_VALIDATION_FAILED,
		"--%s %.100s is not a time. Write \"10 minutes ago\", 22:31, yesterday, "
		"\"2026-12-21 03:00\" or \"2026-12-21 03:00 +01:00\"",
		name, text);
}

int when_option(const struct cli *cli, const char *name, uint64_t *out_ms, struct jaco_err *err)
{
	const char *text = cli_opt(cli, name);
	struct when when = {.ms = 0};

	if (text && when_read(name, text, &when, err) < 0)
		return jaco_err_pass(err);
	*out_ms = (uint64_t)when.ms;
	return 0;
}

void when_render(char out[static WHEN_BYTES], uint64_t ms)
{
	time_t at = (time_t)(ms / 1000);
	struct tm day;

	if (!localtime_r(&at, &day) || strftime(out, WHEN_BYTES, "%Y-%m-%d %H:%M:%S %Z", &day) == 0)
		out[0] = '\0';
}
