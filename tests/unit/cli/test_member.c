/* SPDX-License-Identifier: Apache-2.0
 *
 * What a machine says of itself, and what is not believed. */
#include "cli/fleet/member.h"

#include "tests/lib/test.h"

#define CLUSTER "\"initialised\": true, \"cluster_id\": \"0c-1\", \"name\": \"prod\", "

static int read_text(const char *text, struct member *out, struct jaco_err *err)
{
	static struct jaco_arena arena = JACO_ARENA_INIT;

	*err = JACO_ERR_INIT;
	return member_read(text, &arena, out, err);
}

JT_CASE(member_status_provides_host_and_cluster)
{
	struct jaco_err err;
	struct member member;

	JT_OK(read_text("{" CLUSTER "\"host\": \"n1\", \"members\": [{}, {}]}", &member, &err),
	      &err);
	JT_STR(member.host, "n1");
	JT_STR(member.cluster, "0c-1");
	JT_STR(member.name, "prod");
	JT_EQ(member.n_members, 2);
}

JT_CASE(removed_member_has_no_cluster)
{
	struct jaco_err err;
	struct member member;

	JT_OK(read_text("{" CLUSTER "\"host\": \"n1\", \"removed\": \"n1 was removed\"}", &member,
			&err),
	      &err);
	JT_STR(member.host, "n1");
	JT_NULL(member.cluster);
	JT_OK(read_text("{\"initialised\": false, \"host\": \"n1\"}", &member, &err), &err);
	JT_NULL(member.cluster);
}

JT_CASE(empty_output_means_no_member)
{
	struct jaco_err err;
	struct member member;

	JT_OK(read_text("", &member, &err), &err);
	JT_NULL(member.host);
}

/* They get into commands for other machines. */
JT_CASE(invalid_host_name_or_cluster_id_is_rejected)
{
	struct jaco_err err;
	struct member member;

	JT_FAILS_WITH(read_text("{\"initialised\": true, \"host\": \"n1; reboot\"}", &member, &err),
		      VALIDATION_FAILED, "is not a host name", &err);
	JT_FAILS_WITH(
		read_text("{\"initialised\": true, \"host\": \"n1\", \"cluster_id\": \"a b\"}",
			  &member, &err),
		VALIDATION_FAILED, "is not a cluster id", &err);
	JT_FAILS_WITH(read_text("sh: syntax error", &member, &err), INTERNAL,
		      "does not report its identity", &err);
}

JT_MAIN(JT_RUN(member_status_provides_host_and_cluster), JT_RUN(removed_member_has_no_cluster),
	JT_RUN(empty_output_means_no_member), JT_RUN(invalid_host_name_or_cluster_id_is_rejected))
