/* SPDX-License-Identifier: Apache-2.0
 *
 * Which names the members of a shared network have for each other. */
#include "daemons/dnsd/zone/zone.h"

#include "tests/lib/test.h"

enum { SHOP_DB = 1, SHOP_WEB, DATA_DB, DATA_TASKS, OLD_WEB, OLD_CACHE, NEW_DB, NEW_CACHE, ZOO_API };

#define SERVICE(deployment, service, address, ...)                                                 \
	{                                                                                          \
		.name = service, .n_replicas = 1,                                                  \
		.replicas = &(const struct zone_replica_spec){.id = deployment "-" service "-0",   \
							      .slot = "0",                         \
							      .host = "n1",                        \
							      .addr = (address),                   \
							      .addr6 = {{0xfd, [15] = (address)}}, \
							      .is_eligible = true},                \
		__VA_ARGS__                                                                        \
	}

static const char *const greedy[] = {"db.data", "api.example.com", "shop-db-0", "web"};
static const struct zone_service_spec shop_own[] = {SERVICE("shop", "db", SHOP_DB)};
static const struct zone_service_spec shop[] = {SERVICE("shop", "web", SHOP_WEB)};
static const struct zone_service_spec data[] = {SERVICE("data", "db", DATA_DB),
						SERVICE("data", "tasks", DATA_TASKS)};
static const struct zone_service_spec older[] = {SERVICE("old", "data", OLD_WEB),
						 SERVICE("old", "cache", OLD_CACHE)};
static const struct zone_service_spec newer[] = {
	SERVICE("new", "db", NEW_DB, .aliases = greedy, .n_aliases = JACO_ARRAY_SIZE(greedy)),
	SERVICE("new", "cache", NEW_CACHE), SERVICE("new", "x.com", NEW_CACHE)};
static const struct zone_service_spec zoo[] = {SERVICE("zoo", "api", ZOO_API)};
static const struct jaco_netmatch data_net = {{{[10] = 0xff, 0xff, 10, 2, 0}}, 96 + 24};

#define SCOPE(d, n, list, ...)                                                                     \
	{                                                                                          \
		.deployment = (d), .network = (n), .services = (list),                             \
		.n_services = JACO_ARRAY_SIZE(list), __VA_ARGS__                                   \
	}

static const struct zone_spec scopes[] = {
	SCOPE("new", "net", newer, .shared = "databases", .rank = 30),
	SCOPE("old", "net", older, .shared = "databases", .rank = 10, .is_served = true),
	SCOPE("shop", "net", shop, .shared = "databases", .rank = 20, .is_served = true,
	      .has_ipv6 = true),
	SCOPE("shop", "own", shop_own, .is_served = true),
	SCOPE("data", "net", data, .shared = "databases", .subnets = &data_net, .n_subnets = 1),
	SCOPE("zoo", "net", zoo, .shared = "other", .is_served = true),
};

static struct zone_table *table;

static int build(void **state)
{
	struct zone_table_spec spec = {.scopes = scopes, .n_scopes = JACO_ARRAY_SIZE(scopes)};
	struct jaco_err err = JACO_ERR_INIT;

	return zone_table_build(&spec, &table, &err);
}

static int drop(void **state)
{
	zone_table_free(table);
	return 0;
}

static const struct zone_entry *find(const char *deployment, const char *network, const char *text)
{
	uint8_t name[PACKET_NAME_MAX + PACKET_SLACK];

	return zone_find(zone_table_find(table, deployment, network), name,
			 packet_name_from_text(text, name));
}

/* The only address of @text for @deployment in the shared network; 0: no such name. */
static uint32_t address(const char *deployment, const char *text)
{
	const struct zone_entry *entry = find(deployment, "net", text);

	if (!entry)
		return 0;
	JT_EQ(entry->a.n, 1);
	return entry->members[0].addr;
}

JT_CASE(own_names_of_any_network_are_never_a_neighbours)
{
	JT_EQ(address("shop", "web"), SHOP_WEB);
	JT_EQ(address("shop", "db"), 0); /* the client's other zone answers */
	JT_EQ(address("shop", "db.jaco.internal"), 0);
	JT_EQ(address("shop", "shop-db-0"), 0);
}

JT_CASE(qualified_names_belong_to_their_deployment)
{
	JT_EQ(address("shop", "db.data"), DATA_DB);
	JT_EQ(address("shop", "db.data.jaco.internal"), DATA_DB);
	JT_EQ(address("shop", "db.new"), NEW_DB);
	JT_EQ(address("old", "tasks.data"), DATA_TASKS); /* not Swarm's name for old/data */
}

JT_CASE(contested_short_name_belongs_to_the_declarer_then_the_oldest_member)
{
	JT_EQ(address("old", "db"), DATA_DB);
	JT_EQ(address("old", "web"), SHOP_WEB);
	JT_EQ(address("shop", "cache"), OLD_CACHE);
}

JT_CASE(dotted_name_of_a_neighbour_cannot_take_a_domain)
{
	JT_EQ(address("shop", "api.example.com"), 0);
	JT_EQ(address("shop", "x.com"), 0);
	JT_EQ(address("shop", "new_x.com"), 0);
	JT_EQ(address("shop", "api.example.com.new"), NEW_DB);
}

JT_CASE(names_stay_inside_the_shared_network)
{
	JT_EQ(address("zoo", "db.data"), 0);
	JT_EQ(address("shop", "api.zoo"), 0);
	JT_EQ(address("old", "db.shop"), 0);
	JT_TRUE(!find("shop", "own", "db.data"));
}

JT_CASE(member_without_ipv6_gets_no_ipv6_addresses_of_neighbours)
{
	JT_EQ(find("shop", "net", "db.data")->aaaa.n, 1);
	JT_EQ(find("old", "net", "db.data")->aaaa.n, 0);
}

JT_CASE(source_in_a_subnet_of_another_member_is_a_neighbour)
{
	JT_TRUE(zone_is_neighbour(zone_table_find(table, "shop", "net"), 0x0a020007));
	JT_FALSE(zone_is_neighbour(zone_table_find(table, "shop", "net"), 0x0a030007));
	JT_FALSE(zone_is_neighbour(zone_table_find(table, "zoo", "net"), 0x0a020007));
}

int main(void)
{
	const struct CMUnitTest cases[] = {
		JT_RUN(own_names_of_any_network_are_never_a_neighbours),
		JT_RUN(qualified_names_belong_to_their_deployment),
		JT_RUN(contested_short_name_belongs_to_the_declarer_then_the_oldest_member),
		JT_RUN(dotted_name_of_a_neighbour_cannot_take_a_domain),
		JT_RUN(names_stay_inside_the_shared_network),
		JT_RUN(member_without_ipv6_gets_no_ipv6_addresses_of_neighbours),
		JT_RUN(source_in_a_subnet_of_another_member_is_a_neighbour),
	};

	return cmocka_run_group_tests(cases, build, drop);
}
