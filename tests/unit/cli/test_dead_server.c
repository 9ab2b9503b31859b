/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/dead_server.h"

#include <string.h>

#include "tests/lib/test.h"

#define ADVICE "if it is gone, run `jaco node remove n3 --force`"

static const char *advise(const char *text, const char *one, const char *other,
			  struct jaco_arena *arena)
{
	struct wire_member member = {.host = "n3", .peer_addr = "10.0.0.3:7001"};
	const struct wire_cluster_info info = {.members = {&member, 1}};
	const char *const servers[] = {one, other};

	return dead_server_advice(text, servers, one ? 2 : 0, &info, arena);
}

JT_CASE(a_server_with_the_name_or_address_of_the_node_is_named)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(advise(ADVICE, "root@10.0.0.30", "root@10.0.0.3:2222", &arena),
	       "if it is gone, run `jaco server remove root@10.0.0.3:2222 --force`");
	JT_STR(advise(ADVICE, "n3", "[fd00::3]:22", &arena),
	       "if it is gone, run `jaco server remove n3 --force`");
}

JT_CASE(an_unknown_or_ambiguous_server_is_not_guessed)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_TRUE(strstr(advise(ADVICE, "a", "b", &arena), ADVICE "; then use jaco server remove"));
	JT_TRUE(strstr(advise(ADVICE, "n3:1", "n3:2", &arena), ADVICE "; then"));
}

JT_CASE(other_advice_is_unchanged)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(advise(ADVICE, NULL, NULL, &arena), ADVICE);
	JT_STR(advise(ADVICE " on n1", "n1", "n3", &arena), ADVICE " on n1");
	JT_STR(advise("`jaco node remove n3`", "n1", "n3", &arena), "`jaco node remove n3`");
}

JT_MAIN(JT_RUN(a_server_with_the_name_or_address_of_the_node_is_named),
	JT_RUN(an_unknown_or_ambiguous_server_is_not_guessed), JT_RUN(other_advice_is_unchanged))
