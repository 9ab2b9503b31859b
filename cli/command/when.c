/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/command/when.h"

#include <string.h>
#include <time.h>

#include "libjaco/base/time.h"

#define DAY_S 86400

static bool when_parse_local(const char *text, time_t now, time_t *out)
{
	static const struct {
		const char *format;
		bool has_day;
	} forms[] = {{"%Y-%m-%d %H:%M:%S", true},
		     {"%Y-%m-%d %H:%M", true},
		     {"%Y-%m-%dT%H:%M:%S", true},
		     {"%Y-%m-%dT%H:%M", true},
		     {"%Y-%m-%d", true},
		     {"%H:%M:%S", false},
		     {"%H:%M", false}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(forms); i++) {
		struct tm at;
		const char *end;

		(void)localtime_r(&now, &at);
		at.tm_hour = at.tm_min = at.tm_sec = 0;
		at.tm_isdst = -1;
		end = strptime(text, forms[i].format, &at);
		if (!end || *end)
			continue;
		*out = mktime(&at);
		if (!forms[i].has_day && *out > now)
			*out -= DAY_S;
		return true;
	}
	return false;
}

int when_option(const struct cli *cli, const char *name, uint64_t *out_ms, struct jaco_err *err)
{
	const char *text = cli_opt(cli, name);
	int64_t now_ms = jaco_time_wall_ms(), ms;
	time_t at;

	*out_ms = 0;
	if (!text)
		return 0;
	if (jaco_duration_parse(text, &ms))
		*out_ms = (uint64_t)(now_ms - JACO_MIN(ms, now_ms - 1));
	else if (jaco_rfc3339_parse(text, &ms))
		*out_ms = (uint64_t)ms;
	else if (when_parse_local(text, (time_t)(now_ms / 1000), &at))
		*out_ms = (uint64_t)at * 1000;
	else
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--%s %s is not a time. Write 10m, 03:00, 2026-12-21 or "
				    "\"2026-12-21 03:00\"",
				    name, text);
	return 0;
}

void when_render(char out[static WHEN_BYTES], uint64_t ms)
{
	time_t at = (time_t)(ms / 1000);
	struct tm day;

	(void)localtime_r(&at, &day);
	if (strftime(out, WHEN_BYTES, "%Y-%m-%d %H:%M:%S", &day) == 0)
		out[0] = '\0';
}
