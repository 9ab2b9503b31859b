/* SPDX-License-Identifier: Apache-2.0
 *
 * rebalance_api.c - serves schedd.rebalance on any node by marking the replicas that should move.
 * The leader checks each one again and moves it through the usual phases. */
#include "daemons/schedd/fill.h"
#include "daemons/schedd/place/rebalance.h"
#include "daemons/schedd/schedd.h"
#include "daemons/schedd/world/record.h"
#include "libjaco/wire/txn.h"

#define MOVES_MAX   400
#define DEADLINE_MS 5000

static void rebalance_on_marked(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_txn_result *result = out;
	struct schedd *schedd = ctx;
	struct jaco_call *call = schedd->asker;
	struct jaco_err conflict = JACO_ERR_INIT;

	schedd->marking = NULL;
	schedd->asker = NULL;
	if (!call)
		return;
	if (result && result->succeeded) {
		jaco_call_reply(call, schedd_rebalance, schedd->moves);
		return;
	}
	jaco_err_set(&conflict, JACO_CONFLICT, "the replicas changed in the meantime. Try again");
	jaco_call_fail(call, result ? &conflict : err);
}

static void rebalance_on_cancel(struct jaco_call *call, void *ctx)
{
	((struct schedd *)ctx)->asker = NULL;
}

static void rebalance_mark(const struct jaco_view *view, const struct world_replica *moving,
			   struct jaco_arena *arena, struct wire_txn *txn)
{
	const char *key = record_replica_key(moving, arena);
	const struct jaco_view_entry *entry = jaco_view_entry(view, key);
	struct wire_replica record = *(const struct wire_replica *)entry->msg;

	JACO_SET(&record, replica, moves, true);
	(void)jaco_txn_put(txn, arena, key, entry->revision, &wire_replica_desc, &record, NULL);
}

static void rebalance_list_moves(const struct world *world, struct jaco_arena *arena,
				 struct wire_rebalanced *out, struct rebalance_move **out_moves)
{
	struct rebalance_move *moves;
	size_t n;

	moves = rebalance_find(world, arena, &n);
	out->moves.n = JACO_MIN(n, (size_t)MOVES_MAX);
	out->moves.v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->moves.v));
	for (size_t i = 0; i < out->moves.n; i++)
		out->moves.v[i] = (struct wire_rebalance_row){
			.replica = jaco_arena_strdup(arena, moves[i].replica->id),
			.from = jaco_arena_strdup(arena, moves[i].replica->now.host),
			.to = jaco_arena_strdup(arena, moves[i].to)};
	*out_moves = moves;
}

static void rebalance_commit(struct schedd *schedd, struct jaco_call *call,
			     const struct rebalance_move *moves)
{
	size_t n = schedd->moves->moves.n;
	struct wire_pair *pairs = jaco_arena_alloc_n(call->arena, 2, sizeof(*pairs));
	struct wire_audit audit = {.identity = "system:schedd",
				   .type = JACO_AUDIT_REBALANCE_MOVED};
	struct wire_txn txn = {.audit = &audit};

	for (size_t i = 0; i < n; i++)
		rebalance_mark(&schedd->daemon->view, moves[i].replica, call->arena, &txn);
	pairs[0] = (struct wire_pair){"replicas", jaco_arena_printf(call->arena, "%zu", n)};
	pairs[1] = (struct wire_pair){"asked_by", call->identity};
	audit.payload.v = pairs;
	audit.payload.n = call->identity[0] ? 2 : 1;
	schedd->asker = call;
	jaco_call_on_cancel(call, rebalance_on_cancel, schedd);
	schedd->marking = jaco_client_call(&schedd->daemon->raftd, &wire_raftd_kv_txn, &txn,
					   DEADLINE_MS, rebalance_on_marked, schedd);
}

int schedd_on_rebalance(struct schedd *schedd, struct jaco_call *call,
			const struct wire_rebalance *req, struct jaco_err *err);
int schedd_on_rebalance(struct schedd *schedd, struct jaco_call *call,
			const struct wire_rebalance *req, struct jaco_err *err)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct wire_rebalanced *answer = jaco_arena_alloc(call->arena, sizeof(*answer));
	struct rebalance_move *moves;
	struct world world;

	if (!daemon->view.is_live)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "raftd is not responding on this server");
	if (schedd->marking)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "the same request was just made");
	fill_world(&world, &daemon->view, daemon->host, jaco_time_wall_ms(), -1, call->arena);
	rebalance_list_moves(&world, call->arena, answer, &moves);
	if (req->plan || answer->moves.n == 0) {
		jaco_call_reply(call, schedd_rebalance, answer);
		return 0;
	}
	schedd->moves = answer;
	rebalance_commit(schedd, call, moves);
	return 0;
}
