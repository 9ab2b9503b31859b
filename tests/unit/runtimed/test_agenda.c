/* SPDX-License-Identifier: Apache-2.0
 *
 * On a node with many replicas: which slots an event wakes, and what is written for it. */
#include "daemons/runtimed/reconcile/agenda.h"
#include "daemons/runtimed/reconcile/state.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/run.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define N_SLOTS 100 /* two of each deployment */

static struct jaco_daemon host;
static struct runtimed rt;
static const struct jaco_service service = {.name = "web"};

static struct slot *slot_at(unsigned i)
{
	char id[32];

	(void)jaco_str_format(id, sizeof(id), "d%u-web-%u", i / 2, i % 2);
	return slot_find(&rt, id, 1) ? slot_find(&rt, id, 1) : slot_new(&rt, id, 1);
}

/* Returns the number of slots that the pass would visit. */
static size_t pass(void)
{
	struct jaco_changes changes = agenda_begin(&rt, 0);
	struct slot *slot, *next;
	size_t n = 0;

	jaco_changes_fini(&changes);
	for (slot = TAILQ_FIRST(&rt.awake); slot; slot = next, n++) {
		next = TAILQ_NEXT(slot, awake);
		slot->is_woken = false;
		agenda_try_rest(slot);
	}
	return n;
}

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	JT_OK(jaco_view_put(rt.view, key, 1, raw.data, raw.n, &err), &err);
}

static const char *path_of(const char *name)
{
	static char path[sizeof(host.cache_dir) + 32];

	(void)jaco_str_format(path, sizeof(path), "%s/%s", host.cache_dir, name);
	return path;
}

static void set_up(void)
{
	static const char *const prefixes[] = {NULL};
	struct jaco_err err = JACO_ERR_INIT;

	host = (struct jaco_daemon){.cache_dir = "/tmp/jaco-test-agenda-XXXXXX"};
	JT_TRUE(mkdtemp(host.cache_dir));
	JT_OK(jaco_loop_open(&host.loop, &err), &err);
	jaco_view_open(&host.view, &host.loop, &host.raftd, prefixes, 20, "", NULL, NULL);
	host.view.sift = agenda_sift;
	host.view.trim = agenda_trim;
	host.view.is_current = true;
	rt = (struct runtimed){.parts = {.reconcile = jaco_alloc(reconcile_part.size),
					 .slot = jaco_alloc(slot_part.size),
					 .transfer = jaco_alloc(transfer_part.size)},
			       .daemon = &host,
			       .loop = &host.loop,
			       .view = &host.view,
			       .is_engine_up = true};
	rt.parts.reconcile->sweep_ms = INT64_MAX;
	transfer_part.open(&rt);
	TAILQ_INIT(&rt.slots);
	TAILQ_INIT(&rt.awake);
	memory_open(&rt);
	for (unsigned i = 0; i < N_SLOTS; i++) {
		struct slot *slot = slot_at(i);

		(void)jaco_str_format(slot->deployment, sizeof(slot->deployment), "d%u", i / 2);
		slot->service = &service;
		slot->intent = PLAN_RUN;
		slot->r.state = JACO_REPLICA_RUNNING;
		slot->is_planned = true;
		slot->answered = 0;
	}
	JT_EQ(pass(), N_SLOTS);
	JT_EQ(pass(), 0);
}

static void tear_down(void)
{
	memory_close(&rt);
	slot_part.stop(&rt, NULL);
	jaco_life_settle(rt.loop);
	jaco_free(rt.parts.reconcile);
	jaco_free(rt.parts.slot);
	jaco_free(rt.parts.transfer);
	jaco_view_close(&host.view);
	jaco_loop_close(&host.loop);
	(void)unlink(path_of("replicas.json"));
	JT_EQ(rmdir(host.cache_dir), 0);
}

JT_CASE(an_event_wakes_one_slot_until_it_is_healthy_again)
{
	set_up();
	slot_at(7)->r.state = JACO_REPLICA_DEGRADED;
	slot_wake(slot_at(7));
	JT_EQ(pass(), 1);
	slot_at(7)->r.state = JACO_REPLICA_RUNNING;
	JT_EQ(pass(), 1);
	JT_EQ(pass(), 0);
	tear_down();
}

JT_CASE(a_record_wakes_its_deployment_and_one_without_wakes_all)
{
	set_up();
	put("/deployment/d3", &wire_deployment_desc, &(struct wire_deployment){.name = "d3"});
	JT_EQ(pass(), 2);
	put("/node/n2", &wire_node_desc, &(struct wire_node){.host = "n2"});
	JT_EQ(pass(), N_SLOTS);
	tear_down();
}

JT_CASE(a_report_of_requests_wakes_only_deployments_with_failures)
{
	struct wire_request_counts counts = {.ok = 5};
	struct wire_replica_requests row = {
		.deployment = "d3", .service = "web", .replica = "d3-web-0", .counts = &counts};
	struct wire_obs_requests report = {.replicas = {&row, 1}};

	set_up();
	put("/obs/node/n1/requests", &wire_obs_requests_desc, &report);
	JT_EQ(pass(), 0);
	counts.failed = 1;
	put("/obs/node/n1/requests", &wire_obs_requests_desc, &report);
	JT_EQ(pass(), 2);
	tear_down();
}

/* What a start after a crash would find; -1: nothing. */
static int saved_restarts(const char *id)
{
	struct runtimed next = {.daemon = &host, .loop = &host.loop};
	const struct memory_item *item;
	int restarts;

	memory_open(&next);
	item = memory_find(&next, id, 1);
	restarts = item ? (int)item->restarts : -1;
	memory_close(&next);
	return restarts;
}

JT_CASE(the_health_state_of_many_replicas_is_saved_by_the_change)
{
	struct stat log;

	set_up();
	memory_flush(slot_at(0));
	memory_forget(&rt, "d0-web-1", 1);
	slot_end(slot_at(1));
	slot_at(0)->r.restarts = 3;
	memory_flush(slot_at(0));
	JT_EQ(stat(path_of("replicas.log"), &log), 0);
	JT_TRUE(log.st_size < 512);
	JT_EQ(saved_restarts("d0-web-0"), 3);
	JT_EQ(saved_restarts("d0-web-1"), -1);
	JT_EQ(saved_restarts("d1-web-0"), 0);
	JT_EQ(truncate(path_of("replicas.log"), log.st_size - 2), 0);
	JT_EQ(saved_restarts("d0-web-0"), 0);
	tear_down();
}

JT_MAIN(JT_RUN(an_event_wakes_one_slot_until_it_is_healthy_again),
	JT_RUN(a_record_wakes_its_deployment_and_one_without_wakes_all),
	JT_RUN(a_report_of_requests_wakes_only_deployments_with_failures),
	JT_RUN(the_health_state_of_many_replicas_is_saved_by_the_change))
