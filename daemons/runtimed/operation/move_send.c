/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/move_send.h"

#include <inttypes.h>

#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/operation/relay.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/rules/operation.h"

TAILQ_HEAD(move_sends, move_send);

enum send_stage {
	SEND_CHECKING,
	SEND_STARTING,
	SEND_WARM,       /* the writers may run */
	SEND_RECHECKING, /* they have stopped */
	SEND_LAST,
};

struct move_send {
	struct jaco_life life;
	TAILQ_ENTRY(move_send) entry;
	struct runtimed *rt;
	struct relay_out out;
	const struct wire_volume_send *req; /* owned by the call, like @volumes and @names */
	const char **volumes, **names;      /* in the engine, and in the compose file */
	size_t n_volumes;
	bool has_host_users;
	enum send_stage stage;
	size_t at; /* the volume that is being checked */
	struct engine_call *engine;
	struct jaco_err refusal; /* the result of that check */
};

/* The stream ends when its reader has what it needs and disconnects. */
static void move_send_on_cancel(struct jaco_call *call, void *ctx)
{
	struct move_send *send = ctx;

	engine_cancel(send->engine);
	copier_end(send->out.copier);
	TAILQ_REMOVE(send->rt->parts.move_send, send, entry);
	jaco_life_end(&send->life);
}

static void move_send_fail(void *ctx, const struct jaco_err *err)
{
	struct move_send *send = ctx;

	relay_out_finish(&send->out, err);
	move_send_on_cancel(NULL, send);
}

/* --- the stream --- */

static void move_send_on_output(void *ctx, const void *data, size_t n)
{
	struct move_send *send = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (relay_out_send(&send->out, data, n, &err) < 0)
		move_send_fail(send, &err);
}

static void move_send_on_start(void *ctx)
{
	struct move_send *send = ctx;

	send->stage = SEND_WARM;
	copier_write(send->out.copier, "w", 1);
}

static void move_send_proceed(struct move_send *send)
{
	static const struct copier_ops ops = {.on_start = move_send_on_start,
					      .on_output = move_send_on_output,
					      .on_failure = move_send_fail};
	struct copier_spec spec = {.is_sender = true,
				   .volumes = send->volumes,
				   .n_volumes = send->n_volumes,
				   .has_host_users = send->has_host_users};

	if (send->stage == SEND_CHECKING) {
		send->stage = SEND_STARTING;
		send->out.copier = copier_begin(send->rt, &spec, &ops, send);
	} else {
		send->stage = SEND_LAST;
		copier_write(send->out.copier, "l", 1);
	}
}

/* --- writers that JACO cannot stop; checked before the first pass and before the last --- */

static void move_send_check_next(struct move_send *send);

static void move_send_on_user(void *ctx, const char *volume, const char *container)
{
	struct move_send *send = ctx;

	jaco_err_set(&send->refusal, JACO_CONFLICT,
		     "%.100s was not started by JACO and uses %s. Stop it on %s first", container,
		     send->volumes[send->at], send->rt->daemon->host);
}

static void move_send_on_checked(void *ctx, const struct jaco_err *err)
{
	struct move_send *send = ctx;

	send->engine = NULL;
	send->at++;
	if (err || send->refusal.code != JACO_OK)
		move_send_fail(send, err ? err : &send->refusal);
	else
		move_send_check_next(send);
}

static void move_send_check_users(void *ctx, const struct jaco_err *err)
{
	struct move_send *send = ctx;

	if (err)
		move_send_on_checked(send, err);
	else
		send->engine = engine_volume_users(send->rt->engine, send->rt->cluster_id,
						   send->volumes[send->at], move_send_on_user,
						   move_send_on_checked, send);
}

static void move_send_on_remote(void *ctx, const char *server)
{
	struct move_send *send = ctx;

	jaco_err_set(&send->refusal, JACO_CONFLICT,
		     "volume %s is on a server (%.63s) that every node can reach. To move its "
		     "service, set failover: reschedule and drain the node",
		     send->names[send->at], server);
}

static void move_send_check_next(struct move_send *send)
{
	if (send->at == send->n_volumes)
		move_send_proceed(send);
	else if (send->stage == SEND_RECHECKING || send->volumes[send->at][0] == '/')
		move_send_check_users(send, NULL);
	else
		send->engine =
			engine_volume_remote(send->rt->engine, send->volumes[send->at],
					     move_send_on_remote, move_send_check_users, send);
}

/* The hold leaves a paused container alone, and would kill a command for good. */
static int move_send_check_slots(const struct runtimed *rt, const char *deployment,
				 const char *volume, struct jaco_err *err)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry) {
		if (!slot_may_run(slot) || slot_writes(slot, deployment, volume) != JACO_WRITER_YES)
			continue;
		if (slot->once)
			return jaco_err_set(err, JACO_CONFLICT,
					    "a command started by jaco run uses volume %s. Wait "
					    "until it exits",
					    volume);
		if (slot->c.state == ENGINE_PAUSED)
			return jaco_err_set(err, JACO_CONFLICT,
					    "the container of %s is paused. Unpause it first",
					    slot->id);
	}
	return 0;
}

/* --- the record --- */

/* Returns NULL unless this node's view has the attempt of a move that @req names. */
static const struct jaco_view_entry *move_send_find_record(const struct runtimed *rt,
							   const struct wire_volume_send *req)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_view_entry *entry =
		jaco_view_entry(rt->view, jaco_operation_key(req->deployment, req->id, &arena));
	const struct wire_operation *record = entry ? entry->msg : NULL;

	return record && record->source == JACO_SOURCE_NODE && record->attempt == req->attempt &&
			       jaco_operation_is_pending(record) &&
			       jaco_str_eq(record->from_node, rt->daemon->host)
		       ? entry
		       : NULL;
}

static int move_send_advance(struct move_send *send, struct jaco_err *err)
{
	struct runtimed *rt = send->rt;
	const struct jaco_view_entry *entry = move_send_find_record(rt, send->req);

	if (!entry)
		return jaco_err_set(err, JACO_UNAVAILABLE, "this attempt of the move has ended");
	if (send->stage != SEND_WARM || !jaco_operation_holds(entry->msg, rt->daemon->host))
		return 0;
	if (stale_set(rt, entry->revision, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < send->n_volumes; i++)
		if (move_send_check_slots(rt, send->req->deployment, send->volumes[i], err) < 0)
			return -(int)err->code;
	if (!rt->is_engine_up || operation_has_writers(rt, entry->msg))
		return 0;
	send->stage = SEND_RECHECKING;
	send->at = 0;
	move_send_check_next(send);
	return 0;
}

static void move_send_sweep(struct runtimed *rt, struct pass *pass)
{
	for (struct move_send *send = TAILQ_FIRST(rt->parts.move_send), *next; send; send = next) {
		struct jaco_err err = JACO_ERR_INIT;

		next = TAILQ_NEXT(send, entry);
		if (move_send_advance(send, &err) < 0)
			move_send_fail(send, &err);
	}
}

static void move_send_begin(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_volume_send *req, const struct wire_operation *record)
{
	struct move_send *send = jaco_alloc(sizeof(*send));

	*send = (struct move_send){
		.rt = rt,
		.out = {.call = call},
		.req = req,
		.volumes = jaco_arena_alloc_n(call->arena, record->volumes.n + 1, sizeof(char *)),
		.names = jaco_arena_alloc_n(call->arena, record->volumes.n + 1, sizeof(char *)),
		.n_volumes = record->volumes.n};
	send->has_host_users = copier_needs_host_users(rt, record->deployment, record->volumes.v,
						       record->volumes.n);
	for (size_t i = 0; i < record->volumes.n; i++) {
		send->volumes[i] = jaco_arena_strdup(call->arena, record->volumes.v[i].from);
		send->names[i] = jaco_arena_strdup(call->arena, record->volumes.v[i].name);
	}
	TAILQ_INSERT_TAIL(rt->parts.move_send, send, entry);
	jaco_life_begin(&send->life, rt->loop, jaco_life_free);
	relay_out_init(&send->out, &send->life);
	jaco_call_on_cancel(call, move_send_on_cancel, send);
	move_send_check_next(send);
}

int move_send_open(struct runtimed *rt, struct jaco_call *call, const struct wire_volume_send *req,
		   struct jaco_err *err)
{
	const struct jaco_view_entry *entry = move_send_find_record(rt, req);
	const struct wire_operation *record = entry ? entry->msg : NULL;
	const struct move_send *other;

	if (!record)
		return jaco_err_set(err, JACO_UNAVAILABLE, "it has no record of move %" PRIu64,
				    req->id);
	TAILQ_FOREACH(other, rt->parts.move_send, entry)
		if (other->req->id == req->id)
			return jaco_err_set(err, JACO_UNAVAILABLE,
					    "it is already sending this data");
	for (size_t i = 0; i < record->volumes.n; i++)
		if (move_send_check_slots(rt, record->deployment, record->volumes.v[i].from, err) <
		    0)
			return -(int)err->code;
	if (runtimed_need_engine(rt, err) < 0)
		return -(int)err->code;
	jaco_log_notice("sending volumes to another node", KV_STR(deployment, record->deployment),
			KV_STR(host, record->node));
	move_send_begin(rt, call, req, record);
	return 0;
}

static void move_send_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	while (!TAILQ_EMPTY(rt->parts.move_send))
		move_send_fail(TAILQ_FIRST(rt->parts.move_send), why);
}

static void move_send_init(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.move_send);
}

const struct part move_send_part = {.size = sizeof(struct move_sends),
				    .open = move_send_init,
				    .sweep = move_send_sweep,
				    .stop = move_send_stop_all};
