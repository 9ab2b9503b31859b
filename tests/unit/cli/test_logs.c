/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/logs.c"
#include "tests/lib/test.h"

JT_CASE(timestamps_compare_correctly_at_any_precision)
{
	JT_EQ(compare_times("2026-11-21T23:40:31.12Z", "2026-11-21T23:40:31.120000000Z"), 0);
	JT_EQ(compare_times("2026-11-21T23:40:31Z", "2026-11-21T23:40:31.1Z") < 0, true);
	JT_EQ(compare_times("2026-11-21T23:40:31.2Z", "2026-11-21T23:40:31.19Z") > 0, true);
	JT_EQ(compare_times("2026-11-21T23:40:32Z", "2026-11-21T23:40:31.9Z") > 0, true);
}

JT_CASE(lines_of_several_replicas_come_in_order_of_time)
{
	static const char *const lines[][3] = {{"web-0", "2026-11-21T23:40:31.1Z", "first"},
					       {"web-0", "2026-11-21T23:40:33Z", "fourth"},
					       {"web-1", "2026-11-21T23:40:31.2Z", "second"},
					       {"web-1", "2026-11-21T23:40:32Z", "third"}};
	struct cli cli = {.format = CLI_TABLE};
	struct logs logs = {.cli = &cli};
	char text[256] = "";
	FILE *was = stdout;

	stdout = fmemopen(text, sizeof(text), "w");
	for (size_t i = 0; i < JACO_ARRAY_SIZE(lines); i++)
		on_line(&logs, &(struct wire_log_line){.replica = lines[i][0],
						       .host = "n1",
						       .time = lines[i][1],
						       .text = lines[i][2]});
	release(&logs, logs.n);
	fclose(stdout);
	stdout = was;
	jaco_free(logs.held);
	JT_STR(text, "[web-0@n1] first\n[web-1@n1] second\n[web-1@n1] third\n[web-0@n1] fourth\n");
}

JT_MAIN(JT_RUN(timestamps_compare_correctly_at_any_precision),
	JT_RUN(lines_of_several_replicas_come_in_order_of_time))
