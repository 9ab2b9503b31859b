/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/refresh.h"

#include "daemons/deployd/admission/data/cover.h"
#include "daemons/deployd/data/legacy.h"
#include "daemons/deployd/request/basis.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"

#define SOON_MS   1000 /* after an election, or a lost connection */
#define IDLE_MS   3000 /* for more data to protect */
#define RETRY_MS  60000
#define COMMIT_MS 60000

struct refresh {
	struct deployd *deployd;
	struct jaco_timer timer, resubscribe;
	struct jaco_pending *leader, *rpc;
	struct basis_wait wait;
	bool is_leader;
	bool is_rebuilt; /* since it became the leader; the one before may have an older version */

	/* One round. */
	struct jaco_arena arena;
	struct wire_strs due;
	struct wire_refresh step;
	size_t n_asked;
	int64_t pause_ms; /* after it */
};

/* --- a round --- */

static jaco_reply_fn refresh_on_reply;

static void refresh_ask_next(struct refresh *refresh)
{
	if (refresh->n_asked == refresh->due.n) {
		jaco_timer_arm(&refresh->timer, refresh->pause_ms);
		return;
	}
	refresh->step.deployment = refresh->due.v[refresh->n_asked++];
	refresh->rpc =
		jaco_client_call(&refresh->deployd->daemon->raftd, &wire_raftd_deploy_refresh,
				 &refresh->step, COMMIT_MS, refresh_on_reply, refresh);
}

/* raftd refuses every write during an election, and while its own upgrade can be undone. */
static bool refresh_is_passing(const struct jaco_err *err)
{
	return err->code == JACO_UNAVAILABLE || err->code == JACO_NO_LEADER ||
	       err->code == JACO_QUORUM_LOST || err->code == JACO_CONFLICT;
}

static void refresh_on_reply(void *ctx, const void *out, const struct jaco_err *err)
{
	struct refresh *refresh = ctx;

	refresh->rpc = NULL;
	if (out && ((const struct wire_changed *)out)->effect)
		jaco_log_notice("record updated", KV_STR(deployment, refresh->step.deployment));
	if (err && refresh_is_passing(err) && refresh->step.rebuild) {
		refresh->n_asked--;
		jaco_timer_arm(&refresh->timer, IDLE_MS);
		return;
	}
	if (err && !refresh_is_passing(err)) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot update the deployment's record", err,
				 KV_STR(deployment, refresh->step.deployment));
		refresh->pause_ms = refresh->step.rebuild ? SOON_MS : RETRY_MS;
	}
	refresh_ask_next(refresh);
}

static struct wire_strs refresh_list_due(const struct api_facts *facts, struct wire_refresh *step)
{
	struct wire_strs due = step->rebuild ? (struct wire_strs){} : legacy_list_due(facts);

	step->convert = due.n > 0;
	JACO_VIEW_FOREACH_RECORD(facts->view, "/deployment/", wire_deployment, deployment)
		if (step->rebuild || (!step->convert && cover_is_due(facts, deployment)))
			*JACO_ARENA_APPEND(facts->arena, due.v, due.n) = deployment->name;
	for (size_t i = 0; i < due.n; i++)
		due.v[i] = jaco_arena_strdup(facts->arena, due.v[i]);
	return due;
}

static void refresh_on_basis(void *ctx, const struct jaco_err *err)
{
	struct refresh *refresh = ctx;
	const struct api_facts *facts;

	jaco_arena_reset(&refresh->arena);
	facts = err ? NULL
		    : basis_read_facts(refresh->deployd, NULL, &refresh->arena, &JACO_ERR_INIT);
	refresh->step = (struct wire_refresh){.rebuild = !refresh->is_rebuilt};
	refresh->due = facts ? refresh_list_due(facts, &refresh->step) : (struct wire_strs){};
	refresh->n_asked = 0;
	refresh->pause_ms = refresh->step.rebuild ? SOON_MS : IDLE_MS;
	refresh->is_rebuilt |= facts != NULL;
	refresh_ask_next(refresh);
}

static void refresh_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct refresh *refresh = ctx;

	if (refresh->n_asked < refresh->due.n)
		refresh_ask_next(refresh);
	else
		basis_await(&refresh->wait, refresh->deployd, refresh_on_basis, refresh);
}

/* --- who leads --- */

static void refresh_set_leader(struct refresh *refresh, bool is_leader)
{
	if (is_leader == refresh->is_leader)
		return;
	refresh->is_leader = is_leader;
	refresh->is_rebuilt = false;
	refresh->n_asked = refresh->due.n;
	basis_cancel(&refresh->wait);
	jaco_client_cancel(refresh->rpc);
	refresh->rpc = NULL;
	jaco_timer_disarm(&refresh->timer);
	if (is_leader)
		jaco_timer_arm(&refresh->timer, SOON_MS);
}

static void refresh_on_leadership(void *ctx, const void *event)
{
	refresh_set_leader(ctx, ((const struct wire_leadership *)event)->is_leader);
}

static void refresh_on_leadership_lost(void *ctx, const void *out, const struct jaco_err *err)
{
	struct refresh *refresh = ctx;

	refresh->leader = NULL;
	refresh_set_leader(refresh, false);
	jaco_timer_arm(&refresh->resubscribe, SOON_MS);
}

static void refresh_follow(struct jaco_timer *timer, void *ctx)
{
	struct refresh *refresh = ctx;

	refresh->leader =
		jaco_client_stream(&refresh->deployd->daemon->raftd, &wire_raftd_leader_watch,
				   &(struct wire_nothing){}, refresh_on_leadership,
				   refresh_on_leadership_lost, refresh);
}

struct refresh *refresh_new(struct deployd *deployd)
{
	struct refresh *refresh = jaco_alloc(sizeof(*refresh));

	refresh->deployd = deployd;
	jaco_timer_init(&deployd->daemon->loop, &refresh->timer, refresh_on_timer, refresh);
	jaco_timer_init(&deployd->daemon->loop, &refresh->resubscribe, refresh_follow, refresh);
	refresh_follow(&refresh->resubscribe, refresh);
	return refresh;
}

void refresh_free(struct refresh *refresh)
{
	if (!refresh)
		return;
	refresh_set_leader(refresh, false);
	jaco_client_cancel(refresh->leader);
	jaco_timer_fini(&refresh->timer);
	jaco_timer_fini(&refresh->resubscribe);
	jaco_arena_fini(&refresh->arena);
	jaco_free(refresh);
}
