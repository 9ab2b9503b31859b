/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/fence/resume.h"

#include <limits.h>
#include <unistd.h>

#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/rules/loss.h"

#define FILE_MAX  65536
#define REPORT_MS 5000
#define RETRY_MS  1000

struct resume {
	struct runtimed *rt;
	struct jaco_arena arena;
	struct wire_node_resumed report;
	struct jaco_pending *call;
	struct jaco_timer retry;
	bool is_recorded; /* it ends once the view shows that */
};

static void resume_format_path(const struct runtimed *rt, char out[static PATH_MAX])
{
	(void)jaco_str_format(out, PATH_MAX, "%s/resumed", rt->daemon->state_dir);
}

static void resume_on_reported(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct resume *resume = ctx;

	resume->call = NULL;
	if (err) {
		jaco_timer_arm(&resume->retry, RETRY_MS);
		return;
	}
	resume->is_recorded = true;
	jaco_view_await(resume->rt->view, ((const struct wire_changed *)reply)->revision);
	jaco_timer_arm(&resume->retry, 0);
}

/* The view may catch up without a change that causes a pass. */
static void resume_on_retry(struct jaco_timer *timer, void *ctx)
{
	struct resume *resume = ctx;

	if (resume->is_recorded) {
		runtimed_poke(resume->rt);
		jaco_timer_arm(timer, RETRY_MS);
	} else {
		resume->call =
			jaco_client_call(&resume->rt->daemon->raftd, &wire_raftd_node_resumed,
					 &resume->report, REPORT_MS, resume_on_reported, resume);
	}
}

static void resume_close(struct runtimed *rt)
{
	struct resume *resume = rt->parts.resume;

	if (!resume)
		return;
	jaco_client_cancel(resume->call);
	jaco_timer_fini(&resume->retry);
	jaco_arena_fini(&resume->arena);
	jaco_free(resume);
	rt->parts.resume = NULL;
}

static int resume_begin(struct runtimed *rt, const struct jaco_buf *packed, struct jaco_err *err)
{
	struct resume *resume = rt->parts.resume = jaco_alloc(sizeof(*resume));

	resume->rt = rt;
	jaco_timer_init(rt->loop, &resume->retry, resume_on_retry, resume);
	if (jaco_unpack(&wire_node_resumed_desc,
			jaco_arena_memdup(&resume->arena, packed->data, packed->n), packed->n,
			&resume->arena, &resume->report, err) < 0) {
		resume_close(rt);
		return jaco_err_pass(err);
	}
	jaco_timer_arm(&resume->retry, RETRY_MS);
	jaco_log_warning("services run without a majority, as requested");
	return 0;
}

/* Read what an earlier process has stored. */
static void resume_open(struct runtimed *rt)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char path[PATH_MAX];

	resume_format_path(rt, path);
	if (jaco_fs_exists(path) && (jaco_fs_read(path, FILE_MAX, &packed, &err) < 0 ||
				     resume_begin(rt, &packed, &err) < 0))
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot read the state of node resume", &err);
}

static void resume_sweep(struct runtimed *rt, struct pass *pass)
{
	char path[PATH_MAX];

	if (!rt->parts.resume || !rt->parts.resume->is_recorded || jaco_view_is_behind(rt->view))
		return;
	resume_format_path(rt, path);
	(void)unlink(path);
	(void)jaco_fs_sync_dir(rt->daemon->state_dir, NULL);
	resume_close(rt);
	jaco_log_notice("services need a majority again");
}

bool resume_is_in_force(const struct runtimed *rt)
{
	return rt->parts.resume && !rt->parts.resume->is_recorded;
}

bool resume_releases(const struct runtimed *rt, const struct wire_standby *record)
{
	for (size_t i = 0; resume_is_in_force(rt) && i < rt->parts.resume->report.standbys.n; i++) {
		const struct wire_resumed_standby *one = &rt->parts.resume->report.standbys.v[i];

		if (one->id == record->id && jaco_str_eq(one->deployment, record->deployment))
			return true;
	}
	return false;
}

bool resume_keeps(const struct runtimed *rt, const struct wire_standby *record)
{
	return rt->parts.resume && record->reuses && jaco_str_eq(record->node, rt->daemon->host);
}

/* --- node.resume --- */

static bool resume_is_needed(const struct runtimed *rt)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->fence.ms && slot->fence.has_failed && !slot->fence.is_denied &&
		    slot->intent == PLAN_RUN)
			return true;
	return false;
}

static int resume_store(struct runtimed *rt, const char *author, struct jaco_arena *arena,
			struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct wire_node_resumed report = {.author = author,
					   .since = (uint64_t)jaco_time_wall_ms()};
	char path[PATH_MAX];

	JACO_VIEW_FOREACH_RECORD(rt->view, "/standby/", wire_standby, one)
		if (jaco_str_eq(one->from_node, rt->daemon->host) &&
		    report.standbys.n < JACO_LOSS_STANDBYS_MAX)
			*JACO_ARENA_APPEND(arena, report.standbys.v, report.standbys.n) =
				(struct wire_resumed_standby){.deployment = one->deployment,
							      .id = one->id};
	resume_format_path(rt, path);
	if (jaco_pack(&packed, &wire_node_resumed_desc, &report, err) < 0 ||
	    jaco_fs_replace(path, packed.data, packed.n, 0600, err) < 0)
		return jaco_err_pass(err);
	resume_close(rt);
	return resume_begin(rt, &packed, err);
}

int runtimed_on_node_resume(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_node_resume *req, struct jaco_err *err)
{
	const struct wire_nothing nothing = {.has = 0};

	if (!resume_is_in_force(rt)) {
		if (!resume_is_needed(rt))
			return jaco_err_set(err, JACO_CONFLICT,
					    "no service there is waiting for a majority");
		if (resume_store(rt, req->author ? req->author : call->identity, call->arena, err) <
		    0)
			return jaco_err_pass(err);
	}
	runtimed_poke(rt);
	jaco_call_reply(call, runtimed_node_resume, &nothing);
	return 0;
}

const struct part resume_part = {.open = resume_open, .sweep = resume_sweep, .close = resume_close};
