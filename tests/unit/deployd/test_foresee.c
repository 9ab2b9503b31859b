/* SPDX-License-Identifier: Apache-2.0
 *
 * Growth beyond a limit is refused, and nothing else. */
#include "daemons/deployd/admission/foresee.h"

#include "tests/lib/test.h"

#define POOL_ADDRESSES (15 * UINT64_C(256)) /* of 16 /24, one is the nodes' */

static struct foresee_network networks[2];

static struct foresee make(uint64_t n_used)
{
	networks[0] = (struct foresee_network){"front", .hosts = {0, 1}, .replicas = {0, 3}};
	networks[1] = (struct foresee_network){"back", .hosts = {0, 3}, .replicas = {0, 3}};
	return (struct foresee){.pool = {10u << 24, 20},
				.bits = 24,
				.n_used = n_used,
				.n_members = 3,
				.deployment = "shop",
				.networks = networks,
				.n_networks = 2,
				.descriptors = 20000};
}

JT_CASE(each_new_subnet_needs_16_free_addresses)
{
	struct foresee fits = make(POOL_ADDRESSES - 64), full = make(POOL_ADDRESSES - 48);
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(foresee_check(&fits, &err), &err);
	JT_FAILS_WITH(foresee_check(&full, &err), SUBNET_POOL_EXHAUSTED,
		      "needs 64 more addresses for its subnets, but ipam_pool 10.0.0.0/20 has 48",
		      &err);
}

JT_CASE(what_is_claimed_is_not_wanted_again)
{
	struct foresee foresee = make(POOL_ADDRESSES);
	struct jaco_err err = JACO_ERR_INIT;

	networks[0].n_claimed = 1;
	networks[1].n_claimed = 5;
	networks[0].room = networks[1].room = 13;
	JT_OK(foresee_check(&foresee, &err), &err);
}

JT_CASE(replicas_that_no_number_of_subnets_holds)
{
	struct foresee foresee = make(0);
	struct jaco_err err = JACO_ERR_INIT;

	foresee.bits = 28; /* 13 containers each */
	networks[1].replicas.after = 39;
	JT_OK(foresee_check(&foresee, &err), &err);
	networks[1].replicas.after = 40;
	JT_FAILS_WITH(foresee_check(&foresee, &err), ADDRESS_POOL_EXHAUSTED,
		      "network shop/back: 40 replicas, but a /28 has room for 13 containers", &err);
}

JT_CASE(full_small_subnets_are_refused_with_the_way_to_larger_ones)
{
	struct foresee foresee = make(0);
	struct jaco_err err = JACO_ERR_INIT;

	networks[1].n_claimed = 3;
	networks[1].room = 39;
	networks[1].replicas.after = 40;
	JT_FAILS_WITH(foresee_check(&foresee, &err), ADDRESS_POOL_EXHAUSTED,
		      "room for 39. To get larger subnets, run jaco stop shop --wait", &err);
}

JT_CASE(replicas_and_ports_of_all_deployments_count)
{
	struct foresee foresee = make(0);
	struct jaco_err err = JACO_ERR_INIT;

	foresee.other_replicas = JACO_CLUSTER_REPLICAS_MAX - 3;
	foresee.replicas.after = 3;
	foresee.other_ports = 10000;
	foresee.ports.after = 7952;
	JT_OK(foresee_check(&foresee, &err), &err);
	foresee.ports.after++;
	JT_FAILS_WITH(foresee_check(&foresee, &err), LIMIT_EXCEEDED, "17953 ports", &err);
	foresee.replicas.after++;
	JT_FAILS_WITH(foresee_check(&foresee, &err), LIMIT_EXCEEDED, "fewer replicas", &err);
}

JT_CASE(a_change_that_does_not_grow_passes_above_every_limit)
{
	struct foresee foresee = make(POOL_ADDRESSES);
	struct jaco_err err = JACO_ERR_INIT;

	foresee.replicas = foresee.ports = (struct foresee_use){900000, 900000};
	for (size_t i = 0; i < 2; i++) {
		networks[i].hosts = (struct foresee_use){3, 3};
		networks[i].replicas = (struct foresee_use){900000, 800000};
	}
	JT_OK(foresee_check(&foresee, &err), &err);
}

JT_MAIN(JT_RUN(each_new_subnet_needs_16_free_addresses),
	JT_RUN(what_is_claimed_is_not_wanted_again),
	JT_RUN(replicas_that_no_number_of_subnets_holds),
	JT_RUN(full_small_subnets_are_refused_with_the_way_to_larger_ones),
	JT_RUN(replicas_and_ports_of_all_deployments_count),
	JT_RUN(a_change_that_does_not_grow_passes_above_every_limit))
