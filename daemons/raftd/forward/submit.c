/* SPDX-License-Identifier: Apache-2.0
 *
 * submit.c - waiting, asking, waiting for the answer to arrive in this node's own state. */
#include "daemons/raftd/forward/submit.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/wire/faults.h"

#define RETRY_MS   50
#define SILENCE_MS 2500 /* beats come every second */
#define LOOK_MS    500  /* is who was asked still the leader, and alive? */
#define APPLY_MS   30000 /* after the time for asking, until a caller stops waiting */
#define WAITING_MAX 4096

enum phase {
	WAITING,  /* for a leader */
	ASKED,    /* the leader, here or elsewhere; for as long as it leads and is heard */
	APPLYING, /* answered; this node's state is not there yet */
};

/* One question to a leader elsewhere.  Its answer may come when nobody waits for it any more. */
struct asked {
	struct submit *submit; /* NULL: asked again, or given up */
	uint64_t leader;
};

struct submit {
	TAILQ_ENTRY(submit) next;
	struct submits *of;
	enum phase phase;
	bool is_read;
	bool was_asked;
	struct asked *asked; /* the question that is open */
	bool has_own_id; /* the request id is the caller's, not made here */
	uint64_t since;  /* revision of this node before the first attempt */
	struct jaco_buf packed;
	store_done_fn *on_done;
	store_read_fn *on_read;
	void *ctx; /* NULL: the caller went away */
	struct machine_result result;
	uint64_t index; /* this node has to have applied */
	struct jaco_timer timer;
	struct jaco_time give_up;
};

static void let_go(struct submit *submit)
{
	if (submit->asked)
		submit->asked->submit = NULL;
	submit->asked = NULL;
}

static void submit_free(struct submit *submit)
{
	let_go(submit);
	TAILQ_REMOVE(&submit->of->waiting, submit, next);
	submit->of->n--;
	jaco_timer_fini(&submit->timer);
	jaco_buf_fini(&submit->packed);
	jaco_free(submit);
}

static void finish(struct submit *submit, const struct jaco_err *err)
{
	store_done_fn *on_done = submit->on_done;
	store_read_fn *on_read = submit->on_read;
	struct machine_result result = submit->result;
	void *ctx = submit->ctx;

	submit_free(submit);
	if (ctx && on_done)
		on_done(ctx, err->code == JACO_OK ? &result : NULL, err);
	else if (ctx && on_read)
		on_read(ctx, err);
}

bool submit_has_quorum(struct submits *submits)
{
	struct core_status status = store_status(&submits->node->store);
	size_t n_reached = 0, n_voters = 0;

	for (size_t i = 0; i < status.conf->n; i++) {
		const struct core_member *member = &status.conf->members[i];
		struct link_peer *peer = link_find_id(submits->link, member->id);

		if (!member->is_voter)
			continue;
		n_voters++;
		/* a start counts as heard: the connections are being made */
		if (member->id == submits->node->store.raft_id ||
		    (peer && link_is_heard(peer, SILENCE_MS)))
			n_reached++;
	}
	return n_reached > n_voters / 2;
}

static void no_leader(struct submits *submits, struct jaco_err *err)
{
	if (!submit_has_quorum(submits))
		(void)jaco_err_set(err, JACO_QUORUM_LOST,
				   "this node cannot reach a majority of the voters");
	else if (submits->node->behind.code)
		(void)jaco_err_set(err, JACO_NO_LEADER, "%s is behind the cluster: %s",
				   submits->node->host, submits->node->behind.text);
	else
		(void)jaco_err_set(err, JACO_NO_LEADER, "no leader is known");
}

/* --- asking --- */

static void wait_again(struct submit *submit)
{
	let_go(submit);
	submit->phase = WAITING;
	jaco_timer_arm(&submit->timer, RETRY_MS);
}

static bool is_transient(const struct jaco_err *err)
{
	return err->code == JACO_NO_LEADER || err->code == JACO_UNAVAILABLE ||
	       err->code == JACO_QUORUM_LOST;
}

static bool is_over(const struct submit *submit)
{
	return jaco_time_before(submit->give_up, jaco_loop_now(&submit->of->node->daemon->loop));
}

/* The last reason there was to wait.  An earlier attempt may have got through all the same. */
static void give_up(struct submit *submit, const struct jaco_err *why)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (why->code == JACO_UNAVAILABLE)
		jaco_err_set(&err, why->code, "%s", why->text);
	else
		no_leader(submit->of, &err);
	if (submit->was_asked)
		jaco_faults_mark_uncertain(&err);
	finish(submit, &err);
}

static void on_failed(struct submit *submit, const struct jaco_err *err)
{
	if (!is_transient(err))
		finish(submit, err);
	else if (is_over(submit))
		give_up(submit, err);
	else
		wait_again(submit);
}

static void settle(struct submit *submit)
{
	struct jaco_err fine = JACO_ERR_INIT;

	if (submit->of->node->store.machine.applied >= submit->index) {
		finish(submit, &fine);
		return;
	}
	submit->phase = APPLYING;
	jaco_timer_arm(&submit->timer, LOOK_MS);
}

static void on_outcome(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_raft_outcome *outcome = out;
	struct asked *asked = ctx;
	struct submit *submit = asked->submit;

	jaco_free(asked);
	if (!submit)
		return;
	submit->asked = NULL;
	if (!outcome) {
		on_failed(submit, err);
		return;
	}
	submit->result = (struct machine_result){.is_committed = outcome->committed,
						 .revision = outcome->revision,
						 .failed_compare = outcome->failed_compare,
						 .actual = outcome->actual,
						 .is_repeat = outcome->repeat &&
							      submit->has_own_id};
	submit->index = outcome->revision;
	settle(submit);
}

/* This node became the leader meanwhile. */
static void on_own_done(void *ctx, const struct machine_result *result, const struct jaco_err *err)
{
	struct submit *submit = ctx;

	if (!result) {
		on_failed(submit, err);
		return;
	}
	submit->result = *result;
	finish(submit, err);
}

static void on_own_read(void *ctx, const struct jaco_err *err)
{
	if (err->code != JACO_OK)
		on_failed(ctx, err);
	else
		finish(ctx, err);
}

/* A retry whose first attempt may have been applied and forgotten would be applied again. */
static int check_memory(const struct store *store, uint64_t since, struct jaco_err *err)
{
	if (machine_remembers(since, store_status(store).last_index + 1))
		return 0;
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "too much was written since then to tell whether it was applied");
}

static int ask_self(struct submit *submit, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct store *store = &submit->of->node->store;
	struct txn txn;

	if (submit->is_read)
		return store_read(store, on_own_read, submit, err);
	if (submit->was_asked && check_memory(store, submit->since, err) < 0)
		return -(int)err->code;
	if (txn_unpack((struct kv_bytes){submit->packed.data, submit->packed.n}, &arena, &txn,
		       err) < 0)
		return -(int)err->code;
	return store_propose(store, &txn, on_own_done, submit, err);
}

static int ask_leader(struct submit *submit, uint64_t leader, struct jaco_err *err)
{
	struct link_peer *peer = link_find_id(submit->of->link, leader);
	struct wire_raft_submit msg = {.txn = {submit->packed.data, submit->packed.n}};
	struct wire_nothing nothing = {.has = 0};
	struct asked *asked;
	int rc;

	if (!peer)
		return jaco_err_set(err, JACO_NO_LEADER, "this node does not know the leader");
	if (submit->was_asked)
		JACO_SET(&msg, raft_submit, since, submit->since);
	asked = jaco_alloc(sizeof(*asked));
	*asked = (struct asked){.submit = submit, .leader = leader};
	rc = submit->is_read ? link_ask(peer, "raft.read", &wire_nothing_desc, &nothing,
					&wire_raft_outcome_desc, on_outcome, asked, err)
			     : link_ask(peer, "raft.submit", &wire_raft_submit_desc, &msg,
					&wire_raft_outcome_desc, on_outcome, asked, err);
	if (rc < 0) {
		jaco_free(asked);
		return rc;
	}
	submit->asked = asked;
	jaco_timer_arm(&submit->timer, LOOK_MS);
	return 0;
}

static void try(struct submit *submit)
{
	struct submits *submits = submit->of;
	struct core_status status = store_status(&submits->node->store);
	struct jaco_err err = JACO_ERR_INIT;
	int rc = -JACO_NO_LEADER;

	if (status.leader != 0) {
		submit->phase = ASKED;
		rc = status.role == CORE_LEADER ? ask_self(submit, &err)
						: ask_leader(submit, status.leader, &err);
	}
	if (rc >= 0) {
		submit->was_asked = true;
		return;
	}
	if (status.leader == 0)
		err.code = JACO_NO_LEADER;
	on_failed(submit, &err);
}

/* A leader that stands still (a paused machine, a disk that hangs) keeps its connections and never
 * answers.  When the others have chosen a new one, that one is asked, under the same request id. */
static void look_after(struct submit *submit)
{
	struct submits *submits = submit->of;
	struct link_peer *peer = link_find_id(submits->link, submit->asked->leader);
	uint64_t leader = store_status(&submits->node->store).leader;
	struct jaco_err err = JACO_ERR_INIT;

	if (leader == submit->asked->leader && peer && link_is_heard(peer, SILENCE_MS)) {
		jaco_timer_arm(&submit->timer, LOOK_MS);
	} else if (leader != 0 && leader != submit->asked->leader) {
		wait_again(submit);
		jaco_timer_arm(&submit->timer, 0);
	} else if (is_over(submit)) {
		jaco_err_set(&err, JACO_NO_LEADER, "the leader stopped responding");
		give_up(submit, &err);
	} else {
		jaco_timer_arm(&submit->timer, LOOK_MS);
	}
}

/* A node that has a full disk or receives no changes cannot apply what the leader has answered. */
static void submit_check_progress(struct submit *submit)
{
	struct node *node = submit->of->node;
	const char *outcome = submit->result.is_committed ? "the change was made, do not repeat it"
							  : "nothing was changed";
	int64_t overdue = jaco_time_diff_ms(jaco_loop_now(&node->daemon->loop), submit->give_up);
	struct jaco_err err = JACO_ERR_INIT;

	if (is_over(submit) && store_has_room(&node->store, &err) < 0) {
		jaco_err_set(&err, JACO_UNAVAILABLE,
			     "%s is behind the cluster because its disk is full; %s. Free space "
			     "there, and use another node meanwhile",
			     node->host, outcome);
	} else if (is_over(submit) && (node->behind.code || overdue >= APPLY_MS)) {
		jaco_err_set(&err, JACO_UNAVAILABLE,
			     "%s is behind the cluster; %s. Run `jaco status` on another node",
			     node->host, outcome);
	} else {
		jaco_timer_arm(&submit->timer, LOOK_MS);
		return;
	}
	finish(submit, &err);
}

static void on_timer(struct jaco_timer *timer, void *ctx)
{
	struct submit *submit = ctx;

	if (submit->phase == WAITING)
		try(submit);
	else if (submit->phase == ASKED && submit->asked)
		look_after(submit);
	else if (submit->phase == APPLYING)
		submit_check_progress(submit);
}

/* --- from callers --- */

static bool is_alone(struct submits *submits)
{
	return TAILQ_EMPTY(&submits->link->peers);
}

static struct submit *begin(struct submits *submits, void *ctx, struct jaco_err *err)
{
	struct submit *submit;

	if (store_status(&submits->node->store).leader == 0 && !submit_has_quorum(submits)) {
		no_leader(submits, err);
		return NULL;
	}
	if (submits->n >= WAITING_MAX) {
		jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "%d requests are waiting for the leader",
			     WAITING_MAX);
		return NULL;
	}
	submit = jaco_alloc(sizeof(*submit));
	*submit = (struct submit){.of = submits, .ctx = ctx};
	submit->give_up = jaco_time_add_ms(jaco_loop_now(&submits->node->daemon->loop), SUBMIT_MS);
	jaco_timer_init(&submits->node->daemon->loop, &submit->timer, on_timer, submit);
	TAILQ_INSERT_TAIL(&submits->waiting, submit, next);
	submits->n++;
	jaco_timer_soon(&submit->timer); /* from the loop: callers are never answered from inside */
	return submit;
}

int submit_txn(struct submits *submits, const struct txn *txn, store_done_fn *on_done, void *ctx,
	       struct jaco_err *err)
{
	struct txn identified = *txn;
	struct submit *submit;

	if (store_is_leader(&submits->node->store) || is_alone(submits))
		return store_propose(&submits->node->store, txn, on_done, ctx, err);
	if (txn_check(txn, err) < 0)
		return -(int)err->code;
	submit = begin(submits, ctx, err);
	if (!submit)
		return -(int)err->code;
	if (!txn->has_request) {
		identified.has_request = true;
		jaco_random_bytes(identified.request, sizeof(identified.request));
	}
	txn_pack(&identified, &submit->packed);
	submit->since = submits->node->store.machine.applied;
	submit->has_own_id = txn->has_request;
	submit->on_done = on_done;
	return 0;
}

int submit_read(struct submits *submits, store_read_fn *on_read, void *ctx, struct jaco_err *err)
{
	struct submit *submit;

	if (store_is_leader(&submits->node->store) || is_alone(submits))
		return store_read(&submits->node->store, on_read, ctx, err);
	submit = begin(submits, ctx, err);
	if (!submit)
		return -(int)err->code;
	submit->is_read = true;
	submit->on_read = on_read;
	return 0;
}

void submit_forget(struct submits *submits, void *ctx)
{
	struct submit *submit;

	TAILQ_FOREACH(submit, &submits->waiting, next)
		if (submit->ctx == ctx)
			submit->ctx = NULL;
	store_forget(&submits->node->store, ctx);
}

void submit_pump(struct submits *submits)
{
	struct submit *submit;

	TAILQ_FOREACH(submit, &submits->waiting, next)
		if (submit->phase == WAITING)
			jaco_timer_arm(&submit->timer, 0);
	/* answering may submit again: from the start each time */
	do {
		TAILQ_FOREACH(submit, &submits->waiting, next)
			if (submit->phase == APPLYING &&
			    submits->node->store.machine.applied >= submit->index)
				break;
		if (submit)
			settle(submit);
	} while (submit);
}

void submit_init(struct submits *submits, struct node *node, struct link *link)
{
	*submits = (struct submits){.node = node, .link = link};
	TAILQ_INIT(&submits->waiting);
}

void submit_fini(struct submits *submits)
{
	struct submit *submit;

	while ((submit = TAILQ_FIRST(&submits->waiting)))
		submit_free(submit);
}

/* --- the leader's side --- */

struct served {
	struct submits *of;
	struct link_call *call;
};

static void on_served(void *ctx, const struct machine_result *result, const struct jaco_err *err)
{
	struct served *served = ctx;

	if (result) {
		struct wire_raft_outcome outcome = {.committed = result->is_committed,
						    .revision = result->revision,
						    .failed_compare = result->failed_compare,
						    .actual = result->actual,
						    .repeat = result->is_repeat};

		/* its caller waits until its own state holds it */
		store_tell(&served->of->node->store, link_call_from(served->call));
		link_answer(served->call, &wire_raft_outcome_desc, &outcome);
	} else {
		link_refuse(served->call, err);
	}
	jaco_free(served);
}

static void on_confirmed(void *ctx, const struct jaco_err *err)
{
	struct served *served = ctx;
	struct machine_result result = {.revision = served->of->node->store.machine.applied};

	on_served(served, err->code == JACO_OK ? &result : NULL, err);
}

static struct served *serve(struct submits *submits, struct link_call *call)
{
	struct served *served = jaco_alloc(sizeof(*served));

	*served = (struct served){.of = submits, .call = call};
	return served;
}

void submit_on_txn(struct submits *submits, struct link_call *call,
		   const struct wire_raft_submit *msg)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct served *served = serve(submits, call);
	struct txn txn;

	if (!submits->node->store.is_open)
		jaco_err_set(&err, JACO_NO_LEADER, "this node has no state");
	else if ((!JACO_HAS(msg, raft_submit, since) ||
		  check_memory(&submits->node->store, msg->since, &err) >= 0) &&
		 txn_unpack((struct kv_bytes){msg->txn.data, msg->txn.n}, &arena, &txn, &err) >= 0)
		(void)store_propose(&submits->node->store, &txn, on_served, served, &err);
	if (err.code != JACO_OK)
		on_served(served, NULL, &err);
}

void submit_on_read(struct submits *submits, struct link_call *call)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct served *served = serve(submits, call);

	if (!submits->node->store.is_open)
		jaco_err_set(&err, JACO_NO_LEADER, "this node has no state");
	else
		(void)store_read(&submits->node->store, on_confirmed, served, &err);
	if (err.code != JACO_OK)
		on_served(served, NULL, &err);
}
