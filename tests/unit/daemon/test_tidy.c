/* SPDX-License-Identifier: Apache-2.0
 *
 * Who rests gives back what only work needs; who works keeps it. */
#include "libjaco/daemon/tidy.h"

#include <stdio.h>
#include <stdlib.h>

#include "libjaco/base/time.h"
#include "tests/lib/test.h"

JT_CASE(busy_daemon_does_not_release_memory)
{
	JT_TRUE(jaco_tidy_is_due(20 * JACO_MS, JACO_S));
	JT_FALSE(jaco_tidy_is_due(JACO_TIDY_MS * JACO_MS / 2, JACO_S));
}

JT_CASE(daemon_idle_since_the_last_release_skips_it)
{
	JT_FALSE(jaco_tidy_is_due(0, JACO_MS));
}

static unsigned long resident_kb(void)
{
	FILE *f = fopen("/proc/self/smaps_rollup", "re");
	unsigned long kb = 0;
	char line[256];

	JT_NOT_NULL(f);
	while (kb == 0 && fgets(line, sizeof(line), f))
		(void)sscanf(line, "Rss: %lu", &kb);
	(void)fclose(f);
	return kb;
}

static int twice(int n)
{
	return 2 * n;
}

static int (*volatile const relocated[])(int) = {twice, abs};

JT_CASE(release_lowers_resident_memory_and_keeps_relocations)
{
	unsigned long before = resident_kb();

	jaco_tidy_now();
	JT_TRUE(resident_kb() < before);
	JT_EQ(relocated[0](21), 42);
	JT_EQ(relocated[1](-1), 1);
}

JT_MAIN(JT_RUN(busy_daemon_does_not_release_memory),
	JT_RUN(daemon_idle_since_the_last_release_skips_it),
	JT_RUN(release_lowers_resident_memory_and_keeps_relocations))
