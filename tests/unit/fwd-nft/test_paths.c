/* SPDX-License-Identifier: Apache-2.0
 *
 * test_paths.c - how traces become the path of a packet, and paths become faults. */
#include "daemons/fwd-nft/host/paths.h"

#include <linux/netfilter.h>

#include "libjaco/model/faults.h"
#include "tests/unit/fwd-nft/cluster.h"

static const struct trace_step start = {7, NFPROTO_INET, TRACE_TABLE, "forward", 1};
static const struct trace_step end = {7, NFPROTO_INET, TRACE_TABLE, "end", 2, true};
static const struct trace_step policy = {7, NFPROTO_IPV6, "filter", "FORWARD", 0, true};
static const struct trace_step rule = {7, NFPROTO_IPV4, "filter", "DOCKER-USER", 12, true};

static struct paths_result diagnose(enum paths_way way, const struct trace_step *last)
{
	struct paths_result result = {.fault = JACO_ERR_INIT};
	struct trace_path path = {.end = TRACE_LOST};

	trace_add_step(&path, &start);
	if (last)
		trace_add_step(&path, last);
	paths_diagnose(&result, way, true, &path);
	return result;
}

JT_CASE(traces_of_other_packets_are_ignored)
{
	struct trace_path path = {.end = TRACE_LOST};
	struct trace_step other = rule;

	other.id = 0;
	trace_add_step(&path, &other);
	trace_add_step(&path, &start);
	trace_add_step(&path, &other);
	JT_EQ(path.end, TRACE_LOST);
	trace_add_step(&path, &end);
	trace_add_step(&path, &rule);
	JT_EQ(path.end, TRACE_PASSED);
}

JT_CASE(each_wrong_path_has_its_fault)
{
	static const struct {
		enum paths_way way;
		enum jaco_faults_id fault;
		const struct trace_step *last;
		bool may_be_intended;
	} rows[] = {
		{PATHS_INWARDS, JACO_FAULTS_CONTAINERS_OPEN, &end},
		{PATHS_INWARDS, JACO_FAULTS_NONE, &rule},
		{PATHS_INWARDS, JACO_FAULTS_NONE, NULL},
		{PATHS_BETWEEN, JACO_FAULTS_NONE, &end},
		{PATHS_BETWEEN, JACO_FAULTS_FORWARD_RULE, &rule},
		{PATHS_BETWEEN, JACO_FAULTS_FORWARD_LOST, NULL},
		{PATHS_OUTWARDS, JACO_FAULTS_NONE, &end},
		{PATHS_OUTWARDS, JACO_FAULTS_FORWARD_POLICY, &policy},
		{PATHS_OUTWARDS, JACO_FAULTS_FORWARD_RULE, &rule, true},
		{PATHS_OUTWARDS, JACO_FAULTS_FORWARD_LOST, NULL, true},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		struct paths_result result = diagnose(rows[i].way, rows[i].last);

		JT_EQ(jaco_faults_of(&result.fault), rows[i].fault);
		JT_EQ(result.may_be_intended, rows[i].may_be_intended);
	}
}

JT_MAIN(JT_RUN(traces_of_other_packets_are_ignored), JT_RUN(each_wrong_path_has_its_fault))
