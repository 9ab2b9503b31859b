/* SPDX-License-Identifier: Apache-2.0
 *
 * What runtimed does before a pass.  Neither the pass nor the engine's observer runs. */
#define reconcile     record_pass
#define observe_start skip_observer
#define parts_stop    skip_stop
#include "daemons/runtimed/reconcile/runtimed.c"

#include "tests/lib/test.h"

static const char *cluster_of_pass;

void record_pass(struct runtimed *rt)
{
	cluster_of_pass = rt->cluster_id;
}

void skip_stop(struct runtimed *rt, const struct jaco_err *why)
{
}

void skip_observer(struct runtimed *rt)
{
}

/* The view announces changes after a delay.  A pass that still had the old cluster's id would stop
 * its containers as unwanted. */
JT_CASE(pass_from_a_timer_takes_the_cluster_id_from_the_view)
{
	static const char *const prefixes[] = {NULL};
	static struct jaco_daemon host;
	static struct runtimed rt = {.daemon = &host, .loop = &host.loop, .view = &host.view};
	const struct wire_cluster_meta meta = {
		.id = "0e400000-0000-4000-8000-000000000002", .name = "other", .ca_cert = "x"};
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_loop_open(&host.loop, &err), &err);
	jaco_view_open(&host.view, &host.loop, &host.raftd, prefixes, 20, "", NULL, NULL);
	JT_OK(jaco_pack(&raw, &wire_cluster_meta_desc, &meta, &err), &err);
	JT_OK(jaco_view_put(&host.view, "/cluster/meta", 1, raw.data, raw.n, &err), &err);
	on_pass(NULL, &rt);
	JT_STR(cluster_of_pass, meta.id);
	jaco_view_close(&host.view);
	jaco_loop_close(&host.loop);
}

JT_MAIN(JT_RUN(pass_from_a_timer_takes_the_cluster_id_from_the_view))
