/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/metrics.h"

#include <stdio.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/common.h"
#include "libjaco/daemon/daemon.h"
#include "tests/lib/test.h"

#define N_LINES 40000

static void count_much(void *self, struct jaco_buf *out)
{
	char label[64];

	(void)self;
	for (int i = 0; i < N_LINES; i++) {
		(void)jaco_str_format(label, sizeof(label), "domain=\"shop-%d.example.com\"", i);
		jaco_metrics_sample(out, "jaco_proxyd_requests_total", label, i);
	}
}

JT_CASE(oversized_metrics_are_truncated_at_a_line_end)
{
	static const struct jaco_daemon_spec spec = {.name = "proxyd", .metrics = count_much};
	static struct jaco_daemon daemon = {.spec = &spec, .self = &daemon};
	static const struct wire_metrics_filter all;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_metrics_text told;
	struct jaco_client client;
	char path[108];

	(void)jaco_str_format(path, sizeof(path), "/tmp/jaco-test-metrics-%d.sock", (int)getpid());
	JT_OK(jaco_loop_open(&daemon.loop, &err), &err);
	jaco_server_init(&daemon.server, &daemon.loop);
	jaco_server_add(&daemon.server, jaco_common_methods, &daemon);
	JT_OK(jaco_server_listen(&daemon.server, path, 0600, NULL, ROLE_ADMIN, &err), &err);
	jaco_client_open(&client, &daemon.loop, path, NULL, NULL);
	JT_OK(jaco_client_sync(&client, &wire_daemon_metrics, &all, 0, &arena, &told, &err),
	      &err);
	JT_TRUE(strstr(told.text, "\njaco_proxyd_open_fds ") != NULL);
	JT_TRUE(strstr(told.text, "shop-9999.example.com\"} 9999\n") != NULL);
	JT_TRUE(strlen(told.text) > 700000);
	JT_EQ(told.text[strlen(told.text) - 1], '\n');
	jaco_client_close(&client);
	jaco_server_close(&daemon.server);
	jaco_loop_close(&daemon.loop);
	(void)unlink(path);
}

JT_MAIN(JT_RUN(oversized_metrics_are_truncated_at_a_line_end))
