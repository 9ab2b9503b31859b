/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/session/service_run.h"

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/oneoff.h"
#include "libjaco/rules/takeover.h"
#include "libjaco/wire/records.h"

#define CHECK_MS 2000
/* The container has been killed before a promotion stops waiting for this node. */
#define CUT_OFF_MS (JACO_TAKEOVER_FENCE_MS - ONCE_GRACE_MS - 2 * CHECK_MS)

static int service_run_fail_changed(const char *deployment, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT, "%s has just changed. Try again", deployment);
}

/* Another revision may have more privileges than raftd checked the caller for, or other data. */
const struct slot *service_run_find(struct runtimed *rt, const struct wire_exec_open *req,
				    struct jaco_arena *arena, struct jaco_err *err)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(rt->view, req->deployment);

	if (runtimed_need_engine(rt, err) < 0)
		return NULL;
	if (!rt->view->is_current || !deployment || deployment->revision != req->revision) {
		(void)service_run_fail_changed(req->deployment, err);
		return NULL;
	}
	if (jaco_oneoff_check(deployment, jaco_records_service(deployment, req->service), err) < 0)
		return NULL;
	return once_find_service(rt, req->deployment, req->service, arena);
}

static void service_run_on_reply(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct service_run *run = ctx;

	run->call = NULL;
	if (!err)
		run->confirmed_ms = run->sent_ms;
}

/* Only a node that reaches the majority learns of a promotion, which then stops the container. */
static int service_run_check_contact(struct service_run *run, const struct slot *slot,
				     struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_get req = {.key = jaco_keys_cluster_meta(&arena, ""), .linearizable = true};
	int64_t now_ms = runtimed_now(slot->rt);

	if (now_ms - run->confirmed_ms >= CUT_OFF_MS)
		return jaco_err_set(
			err, JACO_UNAVAILABLE,
			"the command was stopped: %s has lost contact with the cluster, "
			"and a standby may take over the data of %s",
			slot->rt->daemon->host, slot->service_name);
	if (run->call)
		return 0;
	run->sent_ms = now_ms;
	run->call = jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_kv_get, &req,
				     2 * CHECK_MS, service_run_on_reply, run);
	return 0;
}

static int service_run_check(struct service_run *run, struct jaco_err *err)
{
	const struct slot *slot = once_slot(run->once);
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);
	const struct wire_service *service = jaco_records_service(deployment, slot->service_name);

	if (once_is_stuck(run->once, err))
		return jaco_err_pass(err);
	if (!slot_may_run(slot) &&
	    (!deployment || deployment->revision != slot->revision || slot_is_replaced(slot)))
		return service_run_fail_changed(slot->deployment, err);
	if (service && (service->standby || service->standby_of))
		return service_run_check_contact(run, slot, err);
	run->confirmed_ms = runtimed_now(slot->rt);
	return 0;
}

static void service_run_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct service_run *run = ctx;

	if (service_run_check(run, &err) < 0)
		once_fail(run->once, &err);
	else
		jaco_timer_arm(timer, CHECK_MS);
}

/* raftd has just committed the audit entry, which counts as the first confirmation. */
void service_run_start(struct service_run *run, struct once *once, const struct wire_exec_open *req)
{
	struct runtimed *rt = once_slot(once)->rt;
	char replica[JACO_REPLICA_ID_BYTES] = "";

	if (JACO_HAS(req, exec_open, index))
		(void)jaco_replica_id_render(replica, req->deployment, req->service, req->index);
	once_stand_in(once, replica);
	*run = (struct service_run){.once = once, .confirmed_ms = runtimed_now(rt)};
	jaco_timer_init(rt->loop, &run->timer, service_run_on_timer, run);
	jaco_timer_arm(&run->timer, CHECK_MS);
}

void service_run_stop(struct service_run *run)
{
	if (!run->once)
		return;
	jaco_timer_fini(&run->timer);
	jaco_client_cancel(run->call);
	*run = (struct service_run){.once = NULL};
}
