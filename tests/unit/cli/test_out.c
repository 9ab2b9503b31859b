/* SPDX-License-Identifier: Apache-2.0
 *
 * What people see: nothing a container wrote may command their terminal. */
#include "cli/terminal/out.h"

#include "tests/lib/test.h"

JT_CASE(control_characters_lose_their_power)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(out_printable(&arena, "a\033[2Jb\007\177"), "a?[2Jb??");
	JT_STR(out_printable(&arena, "c1: \xc2\x9b" "31m"), "c1: ??31m");
	JT_STR(out_printable(&arena, "two\nlines\tand\r"), "two lines and ");
}

JT_CASE(direction_characters_and_stray_bytes_are_replaced)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(out_printable(&arena, "\xe2\x80\xae" "a\xe2\x80\xac\xe2\x80\x8f\xd8\x9c"), "?a???");
	JT_STR(out_printable(&arena, "\x9b" "2J\xe2\x80"), "?2J??");
	JT_STR(text_lines(&arena, "one\n\033[Atwo\xe2\x80\xa8"), "one\n?[Atwo?");
}

JT_CASE(colors_of_a_log_line_end_with_it)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	static const char line[] = "\033[1;32mINFO\033[m\033[K \033[38;5;11ma\033[48;2;8;8;8mb";

	JT_STR(text_log_line(&arena, line, true),
	       "\033[1;32mINFO\033[m \033[38;5;11ma\033[48;2;8;8;8mb\033[0m");
	JT_STR(text_log_line(&arena, line, false), "INFO ab");
	JT_STR(text_log_line(&arena, "\033[8ma\033[31;11mb\033[38;5mc\033[2Kd\033[3", true),
	       "abc?[2Kd?[3");
}

JT_CASE(letters_of_all_languages_stay)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	static const char text[] = "Gr\xc3\xbc\xc3\x9f\x65 \xe2\x82\xac \xc2\xa9 \xf0\x9f\x98\x80";

	JT_STR(out_printable(&arena, text), text);
}

JT_CASE(a_message_of_several_lines_stays_in_its_row)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {
		{"CHECK", "check"}, {"FOUND", "message"}, {NULL, NULL}};
	struct wire_doctor_row row = {.check = "x", .result = "ok", .message = "one\ntwo\033[31m"};
	struct cli cli = {.format = CLI_TABLE};

	out_table(&table, &cli, &wire_doctor_row_desc, &row, 1, columns);
	JT_STR(table.data, "CHECK  FOUND\nx      one two?[31m\n");
}

JT_CASE(a_state_has_a_color_and_a_title_none)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {{"READY", "result"}, {NULL, NULL}};
	struct wire_doctor_row row = {.check = "x", .result = "READY", .message = "m"};
	struct cli cli = {.format = CLI_TABLE, .has_color = true};

	out_table(&table, &cli, &wire_doctor_row_desc, &row, 1, columns);
	JT_STR(table.data, "READY\n\033[32mREADY\033[0m\n");
}

JT_CASE(a_number_is_shown_in_the_unit_its_field_is_named_after)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {
		{"RTT", "rtt_us"}, {"LOSS", "loss_permille"}, {"MTU", "mtu"}, {NULL, NULL}};
	static const struct out_column memory[] = {
		{"CPU", "cpu_ms"}, {"RSS", "rss_bytes"}, {NULL, NULL}};
	struct wire_mesh_row paths[] = {
		{.from = "a", .to = "b", .verdict = "ok", .rtt_us = 700, .mtu = 1420},
		{.from = "b", .to = "a", .verdict = "ok", .rtt_us = 1500000, .loss_permille = 55},
	};
	struct wire_daemon_status daemons[] = {
		{.name = "a", .cpu_ms = 999, .rss_bytes = 1023},
		{.name = "b", .cpu_ms = 90061, .rss_bytes = 11411456},
		{.name = "c", .rss_bytes = 3ull << 40},
	};
	struct cli cli = {.format = CLI_TABLE};

	out_table(&table, &cli, &wire_mesh_row_desc, paths, 2, columns);
	JT_STR(table.data, "RTT    LOSS  MTU\n"
			   "700us  0.0%  1420\n"
			   "1.5s   5.5%  0\n");
	jaco_buf_reset(&table);
	out_table(&table, &cli, &wire_daemon_status_desc, daemons, 3, memory);
	JT_STR(table.data, "CPU    RSS\n"
			   "999ms  1023B\n"
			   "90.1s  10.9MiB\n"
			   "0ms    3072.0GiB\n");
}

static const char long_text[] = "cannot pull registry.example.com/web:2 on n2: 401 unauthorized. "
				"Run: jaco registry login registry.example.com";

JT_CASE(a_long_last_column_is_wrapped_between_words)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {
		{"CHECK", "check"}, {"RESULT", "result"}, {"FOUND", "message"}, {NULL, NULL}};
	struct wire_doctor_row rows[] = {{.check = "x", .result = "ok", .message = long_text},
					 {.check = "y", .result = "ok", .message = "-"}};
	struct cli cli = {.format = CLI_TABLE, .width = 80};

	out_table(&table, &cli, &wire_doctor_row_desc, rows, 2, columns);
	JT_STR(table.data,
	       "CHECK  RESULT  FOUND\n"
	       "x      ok      cannot pull registry.example.com/web:2 on n2: 401 unauthorized.\n"
	       "               Run: jaco registry login registry.example.com\n"
	       "y      ok      -\n");
	jaco_buf_reset(&table);
	cli.width = 50;
	out_table(&table, &cli, &wire_doctor_row_desc, rows, 2, columns);
	JT_STR(table.data, "CHECK  RESULT\n"
			   "x      ok\n"
			   "    cannot pull registry.example.com/web:2 on n2:\n"
			   "    401 unauthorized. Run: jaco registry login\n"
			   "    registry.example.com\n"
			   "y      ok\n");
}

JT_CASE(a_narrow_terminal_hides_columns_from_the_right)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {
		{"A", "check"}, {"B", "result"}, {"C", "message"}, {"D", "check"}, {NULL, NULL}};
	struct wire_doctor_row row = {
		.check = "0123456789abcdef", .result = "-", .message = "0123456789"};
	struct cli cli = {.format = CLI_TABLE, .width = 46};

	out_table(&table, &cli, &wire_doctor_row_desc, &row, 1, columns);
	JT_STR(table.data, "A                 C           D\n"
			   "0123456789abcdef  0123456789  0123456789abcdef\n");
	jaco_buf_reset(&table);
	cli.width = 20;
	out_table(&table, &cli, &wire_doctor_row_desc, &row, 1, columns);
	JT_STR(table.data, "A\n0123456789abcdef\n");
}

JT_CASE(an_extra_column_needs_values_and_room)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {{"ADDRESS", "address"},
						    {"IPV6", "address6", .is_extra = true},
						    {"REASON", "message"},
						    {NULL, NULL}};
	struct wire_replica_row row = {.address = "10.244.0.2", .message = "none"};
	struct cli cli = {.format = CLI_TABLE};

	out_table(&table, &cli, &wire_replica_row_desc, &row, 1, columns);
	JT_STR(table.data, "ADDRESS     REASON\n10.244.0.2  none\n");
	jaco_buf_reset(&table);
	row.address6 = "fd5c:1b2a:90e7::af4:2";
	out_table(&table, &cli, &wire_replica_row_desc, &row, 1, columns);
	JT_STR(table.data, "ADDRESS     IPV6                   REASON\n"
			   "10.244.0.2  fd5c:1b2a:90e7::af4:2  none\n");
	jaco_buf_reset(&table);
	cli.width = 40;
	out_table(&table, &cli, &wire_replica_row_desc, &row, 1, columns);
	JT_STR(table.data, "ADDRESS     REASON\n10.244.0.2  none\n");
}

JT_CASE(a_route_without_a_canary_has_no_weight)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	static const struct out_column columns[] = {
		{"DOMAIN", "domain"}, {"PORT", "port"}, {"WEIGHT", "weight"}, {NULL, NULL}};
	struct wire_route_row row = {.domain = "a.b", .port = 80};
	struct cli cli = {.format = CLI_TABLE};

	out_table(&table, &cli, &wire_route_row_desc, &row, 1, columns);
	JT_STR(table.data, "DOMAIN  PORT  WEIGHT\na.b     80    -\n");
}

JT_CASE(a_long_message_breaks_between_words_on_a_terminal)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	out_add_message(&out, 20, "Error: ", "one two three four");
	out_add_message(&out, 0, "Error: ", "one two three four");
	JT_STR(jaco_buf_str(&out), "Error: one two three\n       four\n"
				   "Error: one two three four\n");
}

JT_MAIN(JT_RUN(control_characters_lose_their_power), JT_RUN(letters_of_all_languages_stay),
	JT_RUN(direction_characters_and_stray_bytes_are_replaced),
	JT_RUN(colors_of_a_log_line_end_with_it),
	JT_RUN(a_message_of_several_lines_stays_in_its_row),
	JT_RUN(a_state_has_a_color_and_a_title_none),
	JT_RUN(a_number_is_shown_in_the_unit_its_field_is_named_after),
	JT_RUN(a_long_last_column_is_wrapped_between_words),
	JT_RUN(a_narrow_terminal_hides_columns_from_the_right),
	JT_RUN(an_extra_column_needs_values_and_room),
	JT_RUN(a_route_without_a_canary_has_no_weight),
	JT_RUN(a_long_message_breaks_between_words_on_a_terminal))
