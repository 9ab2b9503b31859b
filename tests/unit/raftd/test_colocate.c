/* SPDX-License-Identifier: Apache-2.0
 *
 * Services that share data end on one node, and data is never left behind for that. */
#include "daemons/raftd/deploy/colocate_rule.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define OLD(index, volume, host)                                                                   \
	{                                                                                          \
		index, volume, volume, volume, {host}, false                                       \
	}
#define NEW(index, volume, host)                                                                   \
	{                                                                                          \
		index, volume, volume, volume, {host}, true                                        \
	}
#define TIE(index, host)                                                                           \
	{                                                                                          \
		index, "/srv", NULL, NULL, {host}, false                                           \
	}

struct row {
	const char *name;
	const char *runs_on[3];
	struct colocate_mount mounts[5];
	const char *expected; /* where each service goes, then the conflict */
};

static const struct row rows[] = {
	{"follows", {"n1", "n2"}, {OLD(0, "a", "n1"), NEW(1, "a", "n1")}, "- n1 -"},
	{"is there", {"n1", "n1"}, {OLD(0, "a", "n1"), NEW(1, "a", "n1")}, "- - -"},
	{"no data yet", {"n1", "n2", "n3"}, {NEW(1, "a", NULL), NEW(2, "a", NULL)}, "- - n2"},
	{"starts there", {NULL, "n2"}, {NEW(0, "a", NULL), NEW(1, "a", NULL)}, "n2 - -"},
	{"chain",
	 {"n1", "n2", "n3"},
	 {NEW(0, "a", NULL), NEW(1, "a", NULL), NEW(1, "b", "n3"), OLD(2, "b", "n3")},
	 "n3 n3 -"},
	{"unrelated", {"n1", "n2"}, {OLD(0, "a", "n1"), NEW(1, "b", NULL), TIE(1, "n2")}, "- - -"},
	{"two ties", {"n1", "n2"}, {NEW(0, "a", NULL), TIE(0, "n1"), TIE(1, "n2")}, "- - -"},
	{"nothing new", {"n1"}, {OLD(0, "a", "n1"), OLD(0, "b", "n2")}, "- - -"},
	{"own data",
	 {"n1", "n2"},
	 {OLD(0, "a", "n1"), OLD(1, "b", "n2"), NEW(1, "a", "n1")},
	 "- - -; move b to n1"},
	{"tied",
	 {"n1", "n2"},
	 {OLD(0, "a", "n1"), NEW(1, "a", "n1"), TIE(1, "n2")},
	 "- - -; move a to n2"},
	{"both tied",
	 {"n1", "n2"},
	 {OLD(0, "a", "n1"), TIE(0, "n1"), NEW(1, "a", "n1"), TIE(1, "n2")},
	 "- - -; /srv cannot move to n1"},
	{"several copies",
	 {"n1", "n2"},
	 {{0, "a", "a", "a", {"n1", true}, false}, NEW(1, "a", "n1"), OLD(1, "b", "n2")},
	 "- - -"},
};

static const char *decide(struct row row, struct jaco_arena *arena)
{
	struct colocate_service services[3] = {0};
	struct colocate all = {services, 3, row.mounts, 0};
	const struct colocate_conflict *conflict;
	const char *text = "";
	size_t n;

	while (row.mounts[all.n_mounts].name)
		all.n_mounts++;
	for (size_t i = 0; i < 3; i++)
		services[i].site.node = row.runs_on[i];
	conflict = colocate_rule_apply(&all, arena, &n);
	for (size_t i = 0; i < 3; i++)
		text = jaco_arena_printf(arena, "%s%s%s", text, i ? " " : "",
					 services[i].goes_to ? services[i].goes_to : "-");
	return n == 0 ? text
		      : jaco_arena_printf(arena,
					  conflict->away->movable ? "%s; move %s to %s"
								  : "%s; %s cannot move to %s",
					  text, conflict->away->name, conflict->home->site.node);
}

JT_CASE(services_follow_their_data_or_the_conflict_is_named)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		const char *result = decide(rows[i], &arena);

		if (!jaco_str_eq(result, rows[i].expected))
			fail_msg("%s: %s instead of %s", rows[i].name, result, rows[i].expected);
	}
}

JT_MAIN(JT_RUN(services_follow_their_data_or_the_conflict_is_named))
