/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/report/changes.h"

#include "tests/lib/test.h"

static struct wire_change add_port(struct wire_change_ports *ports)
{
	return (struct wire_change){.kind = JACO_DIFF_ADDED,
				    .object = "any text",
				    .subject = JACO_SUBJECT_PORT,
				    .ports = ports};
}

JT_CASE(adjacent_ports_are_merged_into_a_range)
{
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_change_ports ports[] = {
		{.first = 9000, .last = 9000},
		{.first = 9001, .last = 9002},
		{.first = 9003, .last = 9003, .protocol = JACO_PROTOCOL_UDP},
		{.first = 9004, .last = 9004, .protocol = JACO_PROTOCOL_UDP, .local = true},
		{.first = 9005, .last = 9005, .protocol = JACO_PROTOCOL_UDP, .local = true},
		{.first = 9006,
		 .last = 9006,
		 .protocol = JACO_PROTOCOL_UDP,
		 .local = true,
		 .address = "127.0.0.1"},
	};
	struct wire_change rows[JACO_ARRAY_SIZE(ports)];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ports); i++)
		rows[i] = add_port(&ports[i]);
	JT_EQ(jaco_changes_join(rows, JACO_ARRAY_SIZE(rows), &arena), 4);
	JT_STR(rows[0].object, "port 9000-9002/tcp");
	JT_STR(rows[2].object, "port 9004-9005/udp at its node");
	JT_EQ(ports[0].last, 9000); /* -o json prints the rows as they came */
	jaco_arena_fini(&arena);
}

JT_CASE(service_is_found_by_its_values_or_by_the_text_of_the_previous_release)
{
	struct wire_change rows[] = {
		{.object = "service db", .subject = JACO_SUBJECT_OTHER, .name = "db"},
		{.object = "any text", .subject = JACO_SUBJECT_SERVICE, .name = "db"},
		{.object = "job web"},
		{.object = "service web"},
	};
	struct wire_applied plan = {.changes = {rows, JACO_ARRAY_SIZE(rows)}};

	JT_TRUE(jaco_changes_find_service(&plan, "db") == &rows[1]);
	JT_TRUE(jaco_changes_find_service(&plan, "web") == &rows[3]);
	JT_NULL(jaco_changes_find_service(&plan, "cache"));
}

JT_CASE(ports_of_the_previous_release_are_merged_too)
{
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_change rows[] = {
		{.kind = JACO_DIFF_REMOVED, .object = "port 9000-9002/tcp"},
		{.kind = JACO_DIFF_ADDED, .object = "port 9000/tcp"},
		{.kind = JACO_DIFF_ADDED, .object = "port 9001/tcp"},
		{.kind = JACO_DIFF_ADDED, .object = "port 9002/tcp"},
		{.kind = JACO_DIFF_ADDED, .object = "port 9003/udp"},
		{.kind = JACO_DIFF_ADDED, .object = "port 9004/udp at 127.0.0.1"},
		{.kind = JACO_DIFF_ADDED, .object = "network a"},
	};

	JT_EQ(jaco_changes_join(rows, JACO_ARRAY_SIZE(rows), &arena), 5);
	JT_STR(rows[0].object, "port 9000-9002/tcp");
	JT_STR(rows[1].object, "port 9000-9002/tcp");
	JT_STR(rows[2].object, "port 9003/udp");
	JT_STR(rows[3].object, "port 9004/udp at 127.0.0.1");
	JT_STR(rows[4].object, "network a");
	jaco_arena_fini(&arena);
}

JT_CASE(long_field_list_is_truncated)
{
	struct jaco_arena arena = JACO_ARENA_INIT;
	const char *few[9], *many[100];
	struct wire_change rows[] = {{.object = "service a", .fields = {few, 9}},
				     {.object = "service b", .fields = {many, 100}}};

	for (size_t i = 0; i < 100; i++)
		many[i] = few[i % 9] = "image";
	JT_EQ(jaco_changes_join(rows, 2, &arena), 2);
	JT_EQ(rows[0].fields.n, 9);
	JT_STR(rows[0].fields.v[8], "image");
	JT_EQ(rows[1].fields.n, JACO_CHANGES_FIELDS + 1);
	JT_STR(rows[1].fields.v[JACO_CHANGES_FIELDS], "92 more");
	jaco_arena_fini(&arena);
}

JT_MAIN(JT_RUN(adjacent_ports_are_merged_into_a_range),
	JT_RUN(service_is_found_by_its_values_or_by_the_text_of_the_previous_release),
	JT_RUN(ports_of_the_previous_release_are_merged_too), JT_RUN(long_field_list_is_truncated))
