/* SPDX-License-Identifier: Apache-2.0
 *
 * test_edge.c - the addresses of the public zone, and the records of its delegation. */
#include "libjaco/rules/edge.h"

#include "libjaco/rules/delegation.h"
#include "tests/lib/test.h"

#define N    4
#define ZONE "edge.example.com"

static const char *addresses[N][2] = {{"a", "a:"}, {"b", "b:"}, {"c", "c:"}, {"d", "d:"}};
static struct wire_node nodes[N];
static struct wire_obs_edge reports[N];
static struct wire_edge_probe probes[N][2 * N];
static struct jaco_edge edge;
static struct jaco_arena arena;

/* @n nodes with IPv4, which all reach each other. */
static void begin(size_t n)
{
	edge.n = n;
	for (size_t i = 0; i < n; i++) {
		nodes[i] = (struct wire_node){.host = addresses[i][0]};
		reports[i] = (struct wire_obs_edge){.addresses = {addresses[i], 1},
						    .probes.v = probes[i],
						    .http_port = 80,
						    .https_port = 443,
						    .serving = true};
		edge.v[i] = (struct jaco_edge_node){&nodes[i], &reports[i], .is_witness = true};
		for (size_t k = 0; k < 2 * n; k++)
			if (k / 2 != i)
				probes[i][reports[i].probes.n++] =
					(struct wire_edge_probe){.address = addresses[k / 2][0],
								 .port = k % 2 ? 443 : 80,
								 .open = true};
	}
}

/* @port 0: both. */
static void block(const char *from, const char *to, uint32_t port)
{
	for (; *from; from++)
		for (size_t k = 0; k < reports[*from - 'a'].probes.n; k++) {
			struct wire_edge_probe *probe = &probes[*from - 'a'][k];

			if (strstr(to, probe->address) && (!port || port == probe->port))
				probe->open = false;
		}
}

static void lose(size_t i)
{
	edge.v[i].is_lost = true;
	edge.v[i].is_witness = false;
}

static const char *answer(void)
{
	struct wire_strs list = jaco_edge_answer(&edge, &arena);
	const char *text = "";

	for (size_t i = 0; i < list.n; i++)
		text = jaco_arena_printf(&arena, "%s%s", text, list.v[i]);
	return text;
}

JT_CASE(the_best_nodes_stay_so_the_answer_is_never_empty)
{
	begin(3);
	nodes[0].intent = JACO_NODE_INTENT_CORDONED;
	JT_STR(answer(), "abc");
	nodes[0].drain_started = 1;
	JT_STR(answer(), "bc");
	reports[1].serving = false;
	JT_STR(answer(), "c");
	lose(2);
	JT_STR(answer(), "a");
	reports[0].serving = false;
	JT_STR(answer(), "b");
}

JT_CASE(a_port_is_blocked_if_no_node_reaches_it)
{
	begin(3);
	block("a", "c", 443);
	JT_STR(answer(), "abc");
	block("b", "c", 443);
	JT_STR(answer(), "ab");
}

JT_CASE(failures_everywhere_prove_nothing)
{
	begin(3);
	block("abc", "abc", 80);
	JT_EQ(jaco_edge_port(&edge, "a", 80, false), JACO_EDGE_UNKNOWN);
	block("ab", "abc", 0); /* behind a router */
	JT_STR(answer(), "abc");
}

JT_CASE(a_node_that_is_cut_off_lists_the_majority_while_that_responds)
{
	begin(3);
	lose(1);
	lose(2);
	JT_STR(answer(), "bc");
	block("a", "bc", 0);
	JT_STR(answer(), "a");
}

JT_CASE(a_dead_ipv6_address_goes_even_if_it_is_the_last)
{
	begin(3);
	reports[2].addresses.n = 2;
	JT_STR(answer(), "abcc:");
	lose(2);
	JT_STR(answer(), "ab");
}

static struct jaco_delegation compare(struct wire_obs_delegation check)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, &wire_obs_delegation_desc, &check, &err), &err);
	JT_OK(jaco_view_put(&view, "/obs/node/a/delegation", 1, raw.data, raw.n, &err), &err);
	return jaco_delegation_read(&view, &edge, ZONE, &arena);
}

JT_CASE(only_the_removal_of_a_name_server_changes_the_records)
{
	struct wire_obs_delegation check = {.name = ZONE};
	struct jaco_delegation got;

	begin(3);
	got = compare(check);
	JT_EQ(got.state, JACO_DELEGATION_MISSING);
	check.records.v = got.missing.v;
	check.records.n = got.missing.n;
	begin(4);
	JT_EQ(compare(check).state, JACO_DELEGATION_OK);
	edge.v[2].report = NULL;
	JT_EQ(compare(check).state, JACO_DELEGATION_OK);
	edge.v[2] = edge.v[--edge.n];
	got = compare(check);
	JT_EQ(got.state, JACO_DELEGATION_STALE);
	JT_EQ(got.stale.n, 2);
	JT_EQ(got.missing.n, 2);
	JT_STR(jaco_delegation_format(got.missing.v, 0, &arena), ZONE ". NS d-" ZONE ".");
}

JT_CASE(names_are_distinct)
{
	assert_string_not_equal(jaco_domain_server(ZONE, "web.one", &arena),
				jaco_domain_server(ZONE, "web.two", &arena));
	assert_string_not_equal(jaco_domain_challenge_target(ZONE, "*.a.org", &arena),
				jaco_domain_challenge_target(ZONE, "b.a.org", &arena));
	/* users have this target in their zones */
	JT_STR(jaco_domain_challenge_target(ZONE, "*.a.org", &arena),
	       "a8cf4477d2f9ee1effa47f160022726e." ZONE);
	JT_FALSE(jaco_domain_contains(ZONE, "n1-" ZONE));
}

JT_MAIN(JT_RUN(the_best_nodes_stay_so_the_answer_is_never_empty),
	JT_RUN(a_port_is_blocked_if_no_node_reaches_it), JT_RUN(failures_everywhere_prove_nothing),
	JT_RUN(a_node_that_is_cut_off_lists_the_majority_while_that_responds),
	JT_RUN(a_dead_ipv6_address_goes_even_if_it_is_the_last),
	JT_RUN(only_the_removal_of_a_name_server_changes_the_records), JT_RUN(names_are_distinct))
