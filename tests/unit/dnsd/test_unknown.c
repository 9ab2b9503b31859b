/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/stats/unknown.h"

#include "tests/lib/test.h"

static bool add(struct unknown *unknown, uint32_t source, const char *name, int64_t now_ms)
{
	return unknown_add(unknown, "shop", source, (const uint8_t *)name, false, now_ms);
}

JT_CASE(a_name_is_kept_once_and_expires)
{
	static struct unknown unknown;

	JT_TRUE(add(&unknown, 1, "\2DB\4shop", 1000));
	JT_FALSE(add(&unknown, 1, "\2db\4shop", 2000));
	JT_STR(unknown.v[0].name, "db.shop");
	JT_TRUE(unknown_is_recent(&unknown.v[0], 1000 + UNKNOWN_KEEP_MS));
	JT_FALSE(unknown_is_recent(&unknown.v[0], 2000 + UNKNOWN_KEEP_MS));
}

JT_CASE(names_that_no_service_can_have_are_ignored)
{
	static struct unknown unknown;

	JT_FALSE(add(&unknown, 1, "\2db\4jaco\10internal", 1000));
	JT_FALSE(add(&unknown, 1, "\3a`b", 1000));
	JT_FALSE(add(&unknown, 1, "\11localhost", 1000));
	JT_FALSE(add(&unknown, 1, "", 1000));
}

JT_CASE(one_container_cannot_displace_the_others)
{
	static struct unknown unknown;

	JT_TRUE(add(&unknown, 1, "\2db", 1000));
	for (int i = 0; i < 26 * 26; i++)
		JT_TRUE(add(&unknown, 2,
			    (char[]){3, 'x', (char)('a' + i / 26), (char)('a' + i % 26), 0},
			    2000 + i));
	JT_FALSE(add(&unknown, 1, "\2db", 5000));
}

JT_CASE(only_queries_that_are_well_apart_are_rounds)
{
	static struct unknown unknown;

	for (int64_t s = 1; s <= 60; s++)
		JT_EQ(add(&unknown, 1, "\2db", s * 1000), s == 1 || s == 21 || s == 51);
	JT_EQ(unknown.v[0].rounds, UNKNOWN_ROUNDS);
	JT_TRUE(unknown_add(&unknown, "shop", 1, (const uint8_t *)"\2db", true, 61000));
	JT_EQ(unknown.v[0].rounds, 1);
}

JT_MAIN(JT_RUN(only_queries_that_are_well_apart_are_rounds),
	JT_RUN(a_name_is_kept_once_and_expires), JT_RUN(names_that_no_service_can_have_are_ignored),
	JT_RUN(one_container_cannot_displace_the_others))
