/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/lookup.h"

#include "libjaco/model/faults.h"
#include "tests/lib/test.h"

struct rig {
	struct jaco_loop loop;
	struct jaco_client client;
	struct jaco_view view;
	struct jaco_arena arena;
};

static void begin(struct rig *rig)
{
	static const char *const prefixes[] = {"/node/", NULL};
	struct jaco_err err = JACO_ERR_INIT;

	*rig = (struct rig){.arena = JACO_ARENA_INIT};
	JT_OK(jaco_loop_open(&rig->loop, &err), &err);
	jaco_view_open(&rig->view, &rig->loop, &rig->client, prefixes, 20, "", NULL, NULL);
}

static void end(struct rig *rig)
{
	jaco_view_close(&rig->view);
	jaco_loop_close(&rig->loop);
	jaco_arena_fini(&rig->arena);
}

static void put_node(struct rig *rig, const char *host, const char *address)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_node node = {.host = host, .raft_id = 1, .peer_addr = address};

	JT_OK(jaco_pack(&raw, &wire_node_desc, &node, &err), &err);
	JT_OK(jaco_view_put(&rig->view, jaco_arena_printf(&rig->arena, "/node/%s", host), 1,
			    raw.data, raw.n, &err),
	      &err);
}

static const char *judge(struct rig *rig, const char *address, bool is_refused)
{
	struct jaco_err err = JACO_ERR_INIT, why = JACO_ERR_INIT;

	(void)jaco_err_set(&err, JACO_UNAVAILABLE, "no");
	if (address)
		jaco_err_detail(&err, "address", "%s", address);
	if (is_refused)
		jaco_err_detail(&err, "refused", "yes");
	JT_TRUE(lookup_diagnose(&rig->view, "a.org", "x", NULL, &err, &why) < 0);
	return jaco_arena_strdup(&rig->arena, why.text);
}

JT_CASE(suggested_a_record_lists_only_public_addresses)
{
	struct rig rig;

	begin(&rig);
	put_node(&rig, "n1", "10.0.0.1:7001");
	JT_STR(judge(&rig, NULL, false), "a.org has no address; create an A record with the public "
					 "address of these nodes, or "
					 "of the proxy in front of them");
	put_node(&rig, "n2", "9.9.9.10:7001");
	put_node(&rig, "n3", "9.9.9.11:7001");
	JT_STR(judge(&rig, NULL, false),
	       "a.org has no address; create an A record with 9.9.9.10, 9.9.9.11");
	JT_STR(judge(&rig, "9.9.9.12", false), "a.org resolves to 9.9.9.12, where port 80 is not "
					       "responding; open it there, or create an "
					       "A record with 9.9.9.10, 9.9.9.11. If only the "
					       "nodes cannot reach it, run `jaco cert renew "
					       "a.org --force`; if it must stay closed, validate "
					       "the name through DNS: `jaco cert dns a.org`");
	JT_STR(judge(&rig, "10.0.0.1", true),
	       "a.org resolves to 10.0.0.1, which no public authority can reach; create an A "
	       "record with "
	       "9.9.9.10, 9.9.9.11, or validate it through DNS: `jaco cert dns a.org`");
	end(&rig);
}

JT_CASE(aaaa_record_is_suggested_without_a_public_ipv4_address)
{
	struct rig rig;

	begin(&rig);
	put_node(&rig, "n1", "[2a00:1450::1]:7001");
	put_node(&rig, "n2", "[fd00::2]:7001");
	JT_STR(judge(&rig, NULL, false),
	       "a.org has no address; create an AAAA record with 2a00:1450::1");
	put_node(&rig, "n3", "9.9.9.11:7001");
	JT_STR(judge(&rig, NULL, false), "a.org has no address; create an A record with 9.9.9.11");
	end(&rig);
}

/* Redirected there, its clients would find nobody. */
JT_CASE(timeout_on_port_443_blocks_an_order)
{
	struct jaco_err err = JACO_ERR_INIT, why = JACO_ERR_INIT;

	(void)jaco_err_set(&err, JACO_TIMEOUT, "no");
	JT_TRUE(lookup_diagnose_https("a.org", &err, &why) < 0);
	JT_EQ(jaco_faults_of(&why), JACO_FAULTS_DOMAIN_SLOW);
	jaco_err_detail(&err, "address", "9.9.9.9");
	JT_TRUE(lookup_diagnose_https("a.org", &err, &why) < 0);
	JT_EQ(jaco_faults_of(&why), JACO_FAULTS_HTTPS_CLOSED);
	jaco_err_detail(&err, "connected", "yes");
	JT_EQ(lookup_diagnose_https("a.org", &err, &why), 0);
	(void)jaco_err_set(&err, JACO_UNAVAILABLE, "refused");
	jaco_err_detail(&err, "address", "9.9.9.9");
	JT_EQ(lookup_diagnose_https("a.org", &err, &why), 0);
	JT_EQ(lookup_diagnose_https("a.org", NULL, &why), 0);
}

JT_MAIN(JT_RUN(suggested_a_record_lists_only_public_addresses),
	JT_RUN(aaaa_record_is_suggested_without_a_public_ipv4_address),
	JT_RUN(timeout_on_port_443_blocks_an_order))
