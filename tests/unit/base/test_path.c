/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/path.h"

#include "tests/lib/test.h"

JT_CASE(a_path_is_below_a_directory_only_at_a_slash)
{
	static const struct {
		const char *path, *dir;
		bool is_below;
	} rows[] = {
		{"/srv", "/srv", true},
		{"/srv/", "/srv", true},
		{"/srv/a/b", "/srv", true},
		{"/srv2", "/srv", false},
		{"/sr", "/srv", false},
		{"/srv", "/srv/a", false},
		{"/x/srv", "/srv", false},
		{"./data/a", "./data", true},
		{"./data", ".", true},
		{"../data", ".", false},
		{"/srv/../etc", "/srv", true},
		{"/srv/a", "/srv/", false},
		{"/", "/", true},
		{"/srv", "/", false},
		{"/srv", "", true},
		{"srv", "", false},
		{"", "/srv", false},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		if (jaco_path_is_below(rows[i].path, rows[i].dir) != rows[i].is_below)
			fail_msg("'%s' below '%s'", rows[i].path, rows[i].dir);
}

JT_CASE(the_directory_can_be_a_part_of_a_text)
{
	JT_TRUE(jaco_path_is_below_n("/data/db", "/data /var/lib", 5));
	JT_FALSE(jaco_path_is_below_n("/database", "/data /var/lib", 5));
}

JT_MAIN(JT_RUN(a_path_is_below_a_directory_only_at_a_slash),
	JT_RUN(the_directory_can_be_a_part_of_a_text))
