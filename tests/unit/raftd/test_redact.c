/* SPDX-License-Identifier: Apache-2.0
 *
 * No secret of a manifest survives, wherever people write one. */
#include "daemons/raftd/access/redact.h"

#include <string.h>

#include "tests/lib/test.h"

static const char compose[] = "x-env: &env {ONE: secret-1}\n"
			      "services:\n"
			      "  web:\n"
			      "    image: busybox\n"
			      "    environment: {<<: *env, TWO: \"secret-2==\"}\n"
			      "    annotations: {three: secret-3}\n"
			      "    logging: {driver: syslog, options: {tag: secret-4}}\n"
			      "    command: server --password secret-5 --size=1\n"
			      "    x-mine: {a: secret-6}\n"
			      "    key_of_a_later_version: secret-14\n"
			      "    hostname: {unexpected: secret-15}\n"
			      "    build: {context: \"https://me:secret-16@git.example/a\"}\n"
			      "    sysctls: {net.core.somaxconn: 1024}\n"
			      "    ulimits: {nproc: 4321, nofile: {soft: 5432}}\n"
			      "  db:\n"
			      "    image: busybox\n"
			      "    environment: [\"SEVEN=secret-7\", \"no secret-8 name=x\"]\n"
			      "    healthcheck: {test: [CMD, \"a=secret-9\"]}\n"
			      "configs: {c: {content: \"secret-10\\nb=2\"}}\n";
static const char jaco[] = "deployment: shop\n"
			   "routes:\n"
			   "  - domain: a.example\n"
			   "    headers: {request: {set: {Authorization: secret-11}}}\n"
			   "    basic_auth: [{user: bob, password_hash: secret-12}]\n"
			   "    forward_auth: http://login:80/short?key=secret-17\n"
			   "  - forward_auth: {url: \"http://login:80/long?secret-18\"}\n"
			   "    health: {path: \"/ready?secret-19\"}\n"
			   "backup: {databases: [{dump: secret-20, load: [secret-21], "
			   "check: secret-22}]}\n"
			   "services: [{name: web, health: {cmd: [probe, secret-13]}}]\n";

JT_CASE(a_revision_keeps_names_and_no_values)
{
	static const char *const kept[] = {"ONE", "TWO", "three", "SEVEN=", "busybox", "web",
					   "Authorization", "bob", "a.example", "syslog",
					   "git.example", "1024", "4321", "5432", "login:80/short",
					   "login:80/long", "/ready"};
	struct wire_revision revision = {.deployment = "shop", .number = 1, .author = "a",
					 .jaco = {jaco, sizeof(jaco) - 1},
					 .compose = {compose, sizeof(compose) - 1}};
	jaco_auto(jaco_buf) struct jaco_buf in = JACO_BUF_INIT, out = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&in, &wire_revision_desc, &revision, &err), &err);
	JT_OK(redact_packed(redact_revision, &wire_revision_desc, (struct wire_bin){in.data, in.n},
			    &arena, &out, &err), &err);
	JT_FALSE(memmem(out.data, out.n, "secret", 6));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(kept); i++)
		JT_TRUE(memmem(out.data, out.n, kept[i], strlen(kept[i])));
}

JT_CASE(a_route_keeps_names_and_no_values)
{
	struct wire_pair header = {"Authorization", "secret"};
	struct wire_basic_user user = {.user = "bob", .password_hash = "secret"};
	struct wire_route route = {.deployment = "shop", .domain = "a.example", .path = "/",
				   .request_set = {&header, 1}, .response_set = {&header, 1},
				   .basic_auth = {&user, 1}, .health_path = "/ready?secret"};
	jaco_auto(jaco_buf) struct jaco_buf in = JACO_BUF_INIT, out = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&in, &wire_route_desc, &route, &err), &err);
	JT_OK(redact_packed(redact_route, &wire_route_desc, (struct wire_bin){in.data, in.n},
			    &arena, &out, &err), &err);
	JT_FALSE(memmem(out.data, out.n, "secret", 6));
	JT_TRUE(memmem(out.data, out.n, "Authorization", 13));
	JT_TRUE(memmem(out.data, out.n, "bob", 3));
}

static void expect_no_words(redact_fn *redact, const struct jaco_desc *desc, const void *record,
			    const char *kept)
{
	jaco_auto(jaco_buf) struct jaco_buf in = JACO_BUF_INIT, out = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&in, desc, record, &err), &err);
	JT_TRUE(memmem(in.data, in.n, "secret", 6));
	JT_OK(redact_packed(redact, desc, (struct wire_bin){in.data, in.n}, &arena, &out, &err),
	      &err);
	JT_FALSE(memmem(out.data, out.n, "secret", 6));
	JT_TRUE(memmem(out.data, out.n, kept, strlen(kept)));
}

JT_CASE(a_failure_keeps_its_code_and_no_words)
{
	struct wire_obs_gen gens[] = {{.state = JACO_REPLICA_FAILED, .code = "exited",
				       .message = "secret"},
				      {.state = JACO_REPLICA_RUNNING},
				      {.state = JACO_REPLICA_FAILED, .message = "secret"}};
	struct wire_obs_replica replica = {.id = "shop-web-0", .deployment = "shop",
					   .service = "web", .host = "n1",
					   .generations = {gens, JACO_ARRAY_SIZE(gens)}};
	struct wire_rollout rollout = {.deployment = "shop", .service = "web",
				       .code = "health_gate_failed", .reason = "secret"};
	struct wire_restart restart = {.count = 3, .reason = "secret"};
	struct wire_told_hook told = {
		.about = "deployment shop", .event = "alarm", .text = "secret"};
	struct wire_obs_hooks hooks = {.told = {&told, 1}, .message = "no way to https://a/..."};

	expect_no_words(redact_obs_replica, &wire_obs_replica_desc, &replica, "exited");
	expect_no_words(redact_rollout, &wire_rollout_desc, &rollout, "health_gate_failed");
	expect_no_words(redact_restart, &wire_restart_desc, &restart, "count");
	expect_no_words(redact_obs_hooks, &wire_obs_hooks_desc, &hooks, "no way");
}

JT_MAIN(JT_RUN(a_revision_keeps_names_and_no_values), JT_RUN(a_route_keeps_names_and_no_values),
	JT_RUN(a_failure_keeps_its_code_and_no_words))
