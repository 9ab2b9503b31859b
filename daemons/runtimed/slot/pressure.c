/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/pressure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/fault.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

int pressure_parse(const char *text, const char *span)
{
	const char *at = jaco_str_starts(text, "some ") ? strstr(text, span) : NULL;
	char number[8];
	uint64_t percent;

	if (!at)
		return -1;
	at += strlen(span);
	jaco_str_format(number, sizeof(number), "%.*s", (int)JACO_MIN(strcspn(at, ". "), (size_t)7),
			at);
	return jaco_str_to_u64(number, 100, &percent) ? (int)percent : -1;
}

int64_t pressure_parse_total(const char *text)
{
	static const char before[] = " total=";
	const char *at = strstr(text, before);
	char number[24];
	uint64_t us;

	if (!at)
		return 0;
	at += strlen(before);
	jaco_str_format(number, sizeof(number), "%.*s", (int)JACO_MIN(strcspn(at, "\n"), 23u), at);
	return jaco_str_to_u64(number, INT64_MAX, &us) ? (int64_t)(us / 1000) : 0;
}

static int pressure_read(const char *path)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	return jaco_fs_read(path, PRESSURE_FILE_MAX, &text, NULL) < 0
		       ? -1
		       : pressure_parse(jaco_buf_str(&text), " avg10=");
}

static bool pressure_is_load_high(void)
{
	double load;

	return getloadavg(&load, 1) == 1 &&
	       load > PRESSURE_LOAD_MAX * (double)sysconf(_SC_NPROCESSORS_ONLN);
}

static const char *const files[] = {"/proc/pressure/cpu", "/proc/pressure/memory",
				    "/proc/pressure/io"};

int64_t pressure_waited_ms(void)
{
	int64_t sum_ms = 0;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(files); i++) {
		jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

		if (jaco_fs_read(files[i], PRESSURE_FILE_MAX, &text, NULL) >= 0)
			sum_ms += pressure_parse_total(jaco_buf_str(&text));
	}
	return sum_ms;
}

bool pressure_is_high(void)
{
	int most = (int)CHAOS_NUMBER(pressure_percent, -1);

	for (size_t i = 0; most < 0 && i < JACO_ARRAY_SIZE(files); i++) {
		int percent = pressure_read(files[i]);

		if (percent >= PRESSURE_SOME_PERCENT)
			return true;
		if (percent < 0 && i == 0)
			return pressure_is_load_high();
	}
	return most >= PRESSURE_SOME_PERCENT;
}

static double pressure_parse_meminfo(const char *text, const char *name)
{
	const char *at = strstr(text, name);
	unsigned long long kib;

	return at && sscanf(at + strlen(name), " %llu", &kib) == 1 ? (double)kib * 1024 : 0;
}

bool pressure_memory(double *out_total, double *out_used)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (jaco_fs_read("/proc/meminfo", 65536, &text, NULL) < 0)
		return false;
	*out_total = pressure_parse_meminfo(jaco_buf_str(&text), "MemTotal:");
	*out_used = *out_total - pressure_parse_meminfo(jaco_buf_str(&text), "MemAvailable:");
	return *out_total > 0;
}
