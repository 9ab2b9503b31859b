/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/history/load_file.h"

#include <sys/mman.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "tests/lib/test.h"

#define MINUTE UINT64_C(60)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)
#define START  (20000 * DAY)

static void add(int fd, uint64_t time_s, const char *name, double requests)
{
	struct load_entry entry = {.name = name, .sums.v[LOAD_REQUESTS] = requests};
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(load_file_add(fd, time_s, &entry, 1, &err), &err);
}

/* The sum of the requests; -1 if there is no such series. */
static long count(int fd, const char *name, uint64_t since_s, uint64_t until_s, uint64_t now_s)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct load_span span = load_file_span(since_s, until_s, 0, now_s);
	struct load_sums *sums = jaco_arena_alloc_n(&arena, span.n + 1, sizeof(*sums));
	size_t n, at = 0;
	const struct load_name *names = load_file_names(fd, &arena, &n);
	long sum = 0;

	while (at < n && !jaco_str_eq(names[at].text, name))
		at++;
	if (at == n)
		return -1;
	load_file_read(fd, at, name, &span, sums);
	for (size_t i = 0; i < span.n; i++)
		sum += (long)sums[i].v[LOAD_REQUESTS];
	return sum;
}

JT_CASE(a_day_is_kept_by_the_minute_and_a_week_by_ten_minutes)
{
	jaco_auto(jaco_fd) int fd = memfd_create("load", MFD_CLOEXEC);

	add(fd, START + 5, "shop/web", 1);
	add(fd, START + 55, "shop/web", 2);
	add(fd, START + 65, "shop/web", 4);
	add(fd, START + 65, "shop/db", 8);
	JT_EQ(count(fd, "shop/web", START, START + MINUTE, START + DAY), 3);
	JT_EQ(count(fd, "shop/web", START + MINUTE, START + HOUR, START + DAY), 4);
	JT_EQ(count(fd, "shop/web", START, START + MINUTE, START + 7 * DAY), 7);
	JT_EQ(count(fd, "shop/web", 0, UINT64_MAX, START + 8 * DAY), 0);
}

JT_CASE(a_month_of_samples_fits_one_block_and_old_rounds_do_not_count)
{
	jaco_auto(jaco_fd) int fd = memfd_create("load", MFD_CLOEXEC);
	uint64_t now = START + 30 * DAY;

	for (uint64_t time = START; time < now; time += HOUR)
		add(fd, time, "shop/web", 1);
	JT_TRUE(lseek(fd, 0, SEEK_END) <= 10 << 20);
	JT_EQ(count(fd, "shop/web", now - DAY, now, now), 24);
	JT_EQ(count(fd, "shop/web", now - 7 * DAY, now, now), 7 * 24);
	JT_EQ(count(fd, "shop/web", now + 10 * DAY, now + 20 * DAY, now + 20 * DAY), 0);
}

JT_CASE(a_full_file_replaces_only_series_without_a_sample_today)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_fd) int fd = memfd_create("load", MFD_CLOEXEC);
	struct load_entry *all = jaco_arena_alloc_n(&arena, LOAD_FILE_SERIES_MAX, sizeof(*all));
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t now = START + DAY;

	for (int i = 0; i < LOAD_FILE_SERIES_MAX; i++)
		all[i] = (struct load_entry){.name = jaco_arena_printf(&arena, "d%d/web", i),
					     .sums.v[LOAD_REQUESTS] = 5};
	JT_OK(load_file_add(fd, START, all, LOAD_FILE_SERIES_MAX, &err), &err);
	add(fd, START, "new/web", 1);
	JT_EQ(count(fd, "new/web", START, now, now), -1);
	all[LOAD_FILE_SERIES_MAX - 1] = all[0];
	all[0].name = "new/web";
	JT_OK(load_file_add(fd, now, all, LOAD_FILE_SERIES_MAX, &err), &err);
	JT_EQ(count(fd, "new/web", START, now + 1, now), 5);
	JT_EQ(count(fd, "d0/web", START, now + 1, now), 10);
	JT_EQ(count(fd, "d2047/web", START, now + 1, now), -1);
	JT_TRUE(lseek(fd, 0, SEEK_END) <= 160 << 20);
}

JT_CASE(a_series_without_samples_for_a_week_makes_room)
{
	jaco_auto(jaco_fd) int fd = memfd_create("load", MFD_CLOEXEC);

	add(fd, START, "pr-1/web", 1);
	add(fd, START + 7 * DAY, "pr-2/web", 1);
	JT_EQ(count(fd, "pr-1/web", 0, UINT64_MAX, START + 7 * DAY), 1);
	add(fd, START + 9 * DAY, "pr-3/web", 1);
	JT_EQ(count(fd, "pr-1/web", 0, UINT64_MAX, START + 9 * DAY), -1);
}

JT_CASE(any_query_fits_one_message)
{
	const uint64_t agos[] = {0, 1, DAY, 25 * HOUR - 61, 25 * HOUR, 7 * DAY, START};
	const uint64_t steps[] = {0, 1, 61, 600, DAY, UINT64_MAX};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(agos); i++)
		for (size_t k = 0; k < JACO_ARRAY_SIZE(steps); k++) {
			struct load_span span = load_file_span(START + 59 - agos[i], UINT64_MAX,
							       steps[k], START + 59);

			assert_in_range(span.n, 1, 1501);
			JT_EQ(span.start_s % span.step_s, 0);
		}
	JT_EQ(load_file_span(START + HOUR, UINT64_MAX, 0, START).n, 0);
}

JT_MAIN(JT_RUN(a_day_is_kept_by_the_minute_and_a_week_by_ten_minutes),
	JT_RUN(a_month_of_samples_fits_one_block_and_old_rounds_do_not_count),
	JT_RUN(a_full_file_replaces_only_series_without_a_sample_today),
	JT_RUN(a_series_without_samples_for_a_week_makes_room), JT_RUN(any_query_fits_one_message))
