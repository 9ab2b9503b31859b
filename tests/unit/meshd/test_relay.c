/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/meshd/relay.h"

#include "libjaco/base/str.h"
#include "libjaco/wire/wire.h"
#include "tests/lib/test.h"

#define NOW 1000000

static struct jaco_view view;

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	JT_OK(jaco_view_put(&view, key, 1, raw.data, raw.n, &err), &err);
}

/* Does @host receive packets from the two others: "+" yes, "-" no longer, "?" never so far. */
static void hears(const char *host, const char *a, char of_a, const char *b, char of_b)
{
	const char *const others[] = {a, b};
	const char what[] = {of_a, of_b};
	struct wire_obs_peer peers[2];
	struct wire_obs_mesh mesh = {.state = "ready", .peers.v = peers, .peers.n = 2};
	struct wire_node node = {.host = host, .raft_id = 1, .intent = JACO_NODE_INTENT_ACTIVE};
	char key[64];

	for (int i = 0; i < 2; i++)
		peers[i] = (struct wire_obs_peer){.host = others[i],
						  .hears = what[i] == '+',
						  .heard = what[i] == '?' ? 0 : NOW - 20000,
						  .silent = what[i] == '+' ? 0 : NOW - 20000};
	(void)jaco_str_format(key, sizeof(key), "/node/%s", host);
	put(key, &wire_node_desc, &node);
	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/mesh", host);
	put(key, &wire_obs_mesh_desc, &mesh);
}

static void expect(const char *host, const char *peer, const char *relay)
{
	const char *found = relay_find(&view, host, peer, NOW);

	if (relay)
		JT_STR(found, relay);
	else
		JT_NULL(found);
}

JT_CASE(both_ends_choose_the_same_relay)
{
	hears("n1", "n2", '+', "n3", '+');
	hears("n2", "n1", '+', "n3", '+');
	hears("n3", "n1", '+', "n2", '+');
	expect("n1", "n2", NULL);
	hears("n1", "n2", '-', "n3", '+'); /* in one direction is enough */
	expect("n1", "n2", "n3");
	expect("n2", "n1", "n3");
	expect("n1", "n3", NULL);
}

JT_CASE(node_that_reaches_only_one_end_is_not_a_relay)
{
	hears("n1", "n2", '-', "n3", '+');
	hears("n2", "n1", '-', "n3", '-');
	hears("n3", "n1", '+', "n2", '+');
	expect("n1", "n2", NULL);
}

JT_CASE(starting_node_is_relayed_only_after_a_grace_period)
{
	hears("n1", "n2", '?', "n3", '+');
	hears("n2", "n1", '?', "n3", '+');
	hears("n3", "n1", '+', "n2", '+');
	expect("n1", "n2", NULL);
	JT_STR(relay_find(&view, "n1", "n2", NOW + 20000), "n3");
}

JT_MAIN(JT_RUN(both_ends_choose_the_same_relay),
	JT_RUN(node_that_reaches_only_one_end_is_not_a_relay),
	JT_RUN(starting_node_is_relayed_only_after_a_grace_period))
