/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/kv/access.h"

#include "tests/lib/test.h"

JT_CASE(nobody_reads_or_writes_secrets_and_tokens)
{
	struct jaco_err err = JACO_ERR_INIT;
	const char *const prefixes[] = {"/secret/", "/secret/ca", "/token/", "/jointoken/"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++) {
		JT_FAILS_WITH(access_read(ROLE_ALL & ~ROLE_RAFTD, prefixes[i], &err),
			      PERMISSION_DENIED, prefixes[i], &err);
		JT_FAILS_WITH(access_write(ROLE_DAEMONS, prefixes[i], &err), PERMISSION_DENIED,
			      prefixes[i], &err);
	}
}

JT_CASE(a_prefix_above_a_forbidden_keyspace_is_forbidden)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_FAILS_WITH(access_read(ROLE_SCHEDD, "/", &err), PERMISSION_DENIED, "/", &err);
	JT_FAILS_WITH(access_read(ROLE_SCHEDD, "/s", &err), PERMISSION_DENIED, "/s", &err);
	JT_OK(access_read(ROLE_SCHEDD, "/replica/", &err), &err);
	JT_OK(access_read(ROLE_SCHEDD, "/replica/shop/web/1", &err), &err);
	JT_OK(access_read(ROLE_DNSD, "/obs/", &err), &err);
	JT_OK(access_read(ROLE_PROXYD, "/acme/challenge/", &err), &err);
	JT_FAILS_WITH(access_read(ROLE_PROXYD, "/acme/", &err), PERMISSION_DENIED, "/acme/", &err);
	JT_FAILS_WITH(access_read(ROLE_ADMIN, "/cert/", &err), PERMISSION_DENIED, "/cert/", &err);
	JT_FAILS_WITH(access_read(ROLE_SCHEDD, "/nowhere/", &err), VALIDATION_FAILED,
		      "no keys below", &err);
}

/* The whole table, once: who may write what is a decision, and a change of it must be seen. */
JT_CASE(the_writers_are_as_designed)
{
	static const struct {
		const char *key;
		uint32_t writers;
	} rows[] = {
		{"/cluster/meta", 0},
		{"/node/n1", ROLE_MESHD | ROLE_SCHEDD},
		{"/deployment/d", ROLE_SCHEDD},
		{"/revision/d/1", 0},
		{"/replica/d/s/1", ROLE_SCHEDD},
		{"/rollout/d/s", ROLE_SCHEDD},
		{"/counter/d/s", ROLE_SCHEDD},
		{"/restart/d-s-1", ROLE_SCHEDD},
		{"/subnet/d/n/h", ROLE_IPAMD},
		{"/route/example.com/", ROLE_SCHEDD},
		{"/tcproute/6379/tcp", 0},
		{"/cert/example.com", ROLE_CERTD},
		{"/acme/account/1", ROLE_CERTD},
		{"/acme/challenge/token", ROLE_CERTD},
		{"/acme/domain/example.com", ROLE_CERTD},
		{"/acme/ledger/1/name/example.com", ROLE_CERTD},
		{"/obs/node/n1/firewall", ROLE_FWD},
		{"/obs/node/n1/dns", ROLE_DNSD},
		{"/obs/replica/d-s-1@n1", ROLE_RUNTIMED},
	};
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		for (uint32_t role = 1; role <= ROLE_CERTD; role <<= 1)
			JT_EQ(access_write(role, rows[i].key, &err) == 0,
			      (rows[i].writers & role) != 0);
}

JT_CASE(a_member_is_deleted_by_no_daemon)
{
	struct jaco_err err = JACO_ERR_INIT;
	const char *const keys[] = {"/node/", "/node/n1", "/node/n1/"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++)
		for (uint32_t role = 1; role <= ROLE_CERTD; role <<= 1)
			JT_FAILS_WITH(access_delete(role, keys[i], &err), PERMISSION_DENIED,
				      keys[i], &err);
	JT_OK(access_delete(ROLE_SCHEDD, "/replica/d/s/1", &err), &err);
	JT_FAILS_WITH(access_delete(ROLE_MESHD, "/replica/d/s/1", &err), PERMISSION_DENIED,
		      "/replica/", &err);
}

static const struct jaco_cidr pool = {0x0af40000, 16}; /* 10.244.0.0/16 */

static struct wire_node member(void)
{
	struct wire_node node = {.host = "n3",
				 .raft_id = 3,
				 .intent = JACO_NODE_INTENT_DRAINING,
				 .key_fingerprint = "abcd",
				 .wg_public_key = "old",
				 .drain_started = 5};

	JACO_SET(&node, node, wg_rotated, 0);
	return node;
}

static int change(uint32_t role, const struct wire_node *after, struct jaco_err *err)
{
	struct wire_node before = member();

	return access_change_node(role, &before, after, pool, err);
}

JT_CASE(meshd_has_the_wireguard_fields)
{
	struct jaco_err err = JACO_ERR_INIT;
	const char *endpoints[] = {"192.0.2.1:51820"};
	struct wire_node after = member();

	JT_OK(change(ROLE_MESHD, &after, &err), &err);
	after.wg_public_key = "new";
	after.wg_endpoints = (struct wire_strs){.v = endpoints, .n = 1};
	after.wg_rotated = 4;
	after.mesh_addr = "10.244.255.3";
	JT_OK(change(ROLE_MESHD, &after, &err), &err);
	JT_FAILS_WITH(change(ROLE_SCHEDD, &after, &err), PERMISSION_DENIED,
		      "drain fields of /node/n3", &err);
	after.mesh_addr = "10.244.255.4"; /* of its neighbour */
	JT_FAILS_WITH(change(ROLE_MESHD, &after, &err), PERMISSION_DENIED, "is 10.244.255.3",
		      &err);
	after = member();
	after.key_fingerprint = "ef";
	JT_FAILS_WITH(change(ROLE_MESHD, &after, &err), PERMISSION_DENIED, "WireGuard", &err);
	after = member();
	after.drain_started = 0;
	JT_FAILS_WITH(change(ROLE_MESHD, &after, &err), PERMISSION_DENIED, "WireGuard", &err);
}

JT_CASE(schedd_has_what_becomes_of_a_drain)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_node after = member();

	after.intent = JACO_NODE_INTENT_CORDONED;
	after.drain_left = 1;
	after.drain_progress = after.lost = 7;
	after.drain_code = "drain_timeout";
	after.drain_message = "still there";
	JT_OK(change(ROLE_SCHEDD, &after, &err), &err);
	JT_FAILS_WITH(change(ROLE_MESHD, &after, &err), PERMISSION_DENIED, "WireGuard", &err);
	after.key_fingerprint = "ef";
	JT_FAILS_WITH(change(ROLE_SCHEDD, &after, &err), PERMISSION_DENIED, "drain", &err);
	after = member();
	after.wg_public_key = NULL;
	JT_FAILS_WITH(change(ROLE_SCHEDD, &after, &err), PERMISSION_DENIED, "drain", &err);
}

JT_CASE(a_key_belongs_to_the_host_in_its_name)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(access_owner("/node/n1", "n1", &err), &err);
	JT_FAILS_WITH(access_owner("/node/n10", "n1", &err), PERMISSION_DENIED, "n10", &err);
	JT_FAILS_WITH(access_owner("/node/n1/x", "n1", &err), PERMISSION_DENIED, "n1/x", &err);
	JT_OK(access_owner("/obs/node/n1/dns", "n1", &err), &err);
	JT_OK(access_owner("/obs/replica/d-s-1@n1", "n1", &err), &err);
	JT_OK(access_owner("/obs/replica/d-s@x-1@n1", "n1", &err), &err);
	JT_FAILS_WITH(access_owner("/obs/node/n10/dns", "n1", &err), PERMISSION_DENIED, "n10",
		      &err);
	JT_FAILS_WITH(access_owner("/obs/replica/d-s-1@n", "n1", &err), PERMISSION_DENIED, "@n",
		      &err);
	JT_FAILS_WITH(access_owner("/obs/replica/d-s-1", "n1", &err), PERMISSION_DENIED, "d-s-1",
		      &err);
}

JT_MAIN(JT_RUN(nobody_reads_or_writes_secrets_and_tokens),
	JT_RUN(a_prefix_above_a_forbidden_keyspace_is_forbidden),
	JT_RUN(the_writers_are_as_designed),
	JT_RUN(a_member_is_deleted_by_no_daemon), JT_RUN(meshd_has_the_wireguard_fields),
	JT_RUN(schedd_has_what_becomes_of_a_drain), JT_RUN(a_key_belongs_to_the_host_in_its_name))
