/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/dead_server.h"

#include "tests/lib/test.h"

static const char *find(const char *node, const char *one, const char *other,
			struct jaco_arena *arena)
{
	struct wire_member members[] = {
		{.host = "n1", .state = JACO_NODE_READY},
		{.host = "n3", .state = JACO_NODE_UNREACHABLE, .peer_addr = "10.0.0.3:7001"}};
	const struct wire_cluster_info info = {.members = {members, 2}};
	const char *const servers[] = {one, other};
	struct wire_dict list = dead_server_list(servers, one ? 2 : 0, &info, arena);

	return wire_dict_get(&list, node);
}

JT_CASE(a_server_with_the_name_or_address_of_the_node_is_named)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(find("n3", "root@10.0.0.30", "root@10.0.0.3:2222", &arena), "root@10.0.0.3:2222");
	JT_STR(find("n3", "n3", "[fd00::3]:22", &arena), "n3");
}

JT_CASE(an_unknown_or_ambiguous_server_is_not_guessed)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(find("n3", "a", "b", &arena), "");
	JT_STR(find("n3", "n3:1", "n3:2", &arena), "");
}

JT_CASE(other_advice_is_unchanged)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_NULL(find("n3", NULL, NULL, &arena));
	JT_NULL(find("n1", "n1", "n3", &arena));
}

JT_MAIN(JT_RUN(a_server_with_the_name_or_address_of_the_node_is_named),
	JT_RUN(an_unknown_or_ambiguous_server_is_not_guessed), JT_RUN(other_advice_is_unchanged))
