/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/pressure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/fault.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define WITHHELD_PERCENT 20 /* of the time, on a busy node */
#define GROUP_BYTES      512
#define STAT_MAX         (1u << 20)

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

static bool pressure_is_load_high(int percent)
{
	double load;

	return getloadavg(&load, 1) == 1 &&
	       load * PRESSURE_SOME_PERCENT >
		       PRESSURE_LOAD_MAX * percent * (double)sysconf(_SC_NPROCESSORS_ONLN);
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

static bool pressure_reaches(int limit)
{
	int most = (int)CHAOS_NUMBER(pressure_percent, -1);

	for (size_t i = 0; most < 0 && i < JACO_ARRAY_SIZE(files); i++) {
		int percent = pressure_read(files[i]);

		if (percent >= limit)
			return true;
		if (percent < 0 && i == 0)
			return pressure_is_load_high(limit);
	}
	return most >= limit;
}

bool pressure_is_high(void)
{
	return pressure_reaches(PRESSURE_SOME_PERCENT);
}

int64_t pressure_parse_steal(const char *text)
{
	unsigned long long ticks;

	return sscanf(text, "cpu %*s %*s %*s %*s %*s %*s %*s %12llu", &ticks) == 1
		       ? (int64_t)JACO_MIN(ticks, (unsigned long long)INT32_MAX * 1000)
		       : 0;
}

static int64_t pressure_read_group_ms(const char *group)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char path[GROUP_BYTES + 16];
	unsigned long long time;
	const char *at;

	(void)jaco_str_format(path, sizeof(path), "%s/cpu.stat", group);
	if (jaco_fs_read(path, PRESSURE_FILE_MAX, &text, NULL) < 0 ||
	    !(at = strstr(jaco_buf_str(&text), "\nthrottled_")))
		return 0;
	if (sscanf(at, " throttled_usec %llu", &time) == 1)
		return (int64_t)(time / 1000);
	return sscanf(at, " throttled_time %llu", &time) == 1 ? (int64_t)(time / 1000000) : 0;
}

int64_t pressure_read_throttled_ms(const char *root, const char *groups)
{
	static const struct {
		const char *mark, *mount;
	} trees[] = {{":cpu,cpuacct:", "/cpu"}, {":cpu:", "/cpu"}, {"0::", ""}};
	char path[GROUP_BYTES], *end;
	int64_t most_ms = 0;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(trees); i++) {
		const char *own = strstr(groups, trees[i].mark);

		if (!own)
			continue;
		own += strlen(trees[i].mark);
		if (!jaco_str_format(path, sizeof(path), "%s%s%.*s/", root, trees[i].mount,
				     (int)strcspn(own, "\n"), own))
			return 0;
		while ((end = strrchr(path, '/')) &&
		       end >= path + strlen(root) + strlen(trees[i].mount)) {
			int64_t ms;

			*end = '\0';
			ms = pressure_read_group_ms(path);
			most_ms = JACO_MAX(most_ms, ms);
		}
		break;
	}
	return most_ms;
}

static int64_t pressure_read_withheld_ms(void)
{
	jaco_auto(jaco_buf) struct jaco_buf stat = JACO_BUF_INIT, groups = JACO_BUF_INIT;
	int64_t ticks_per_s = sysconf(_SC_CLK_TCK) * sysconf(_SC_NPROCESSORS_ONLN), ms = 0;

	if (ticks_per_s > 0 && jaco_fs_read("/proc/stat", STAT_MAX, &stat, NULL) >= 0)
		ms = pressure_parse_steal(jaco_buf_str(&stat)) * 1000 / ticks_per_s;
	if (jaco_fs_read("/proc/self/cgroup", PRESSURE_FILE_MAX, &groups, NULL) >= 0)
		ms += pressure_read_throttled_ms("/sys/fs/cgroup", jaco_buf_str(&groups));
	return ms;
}

bool pressure_is_busy(struct pressure_look *look, int64_t now_ms)
{
	struct pressure_look before = *look;

	*look = (struct pressure_look){.ms = now_ms};
	if (CHAOS_NUMBER(pressure_percent, -1) < 0)
		look->withheld_ms = pressure_read_withheld_ms();
	return pressure_reaches(PRESSURE_BUSY_PERCENT) ||
	       (before.ms && (look->withheld_ms - before.withheld_ms) * 100 >
				     (now_ms - before.ms) * WITHHELD_PERCENT);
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
