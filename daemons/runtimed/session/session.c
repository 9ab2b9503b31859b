/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/session/session.h"

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define SESSIONS_MAX 64 /* concurrent, per node */
#define SENDS_MAX    16 /* queued per session */
#define WATER_HIGH   (256u << 10)
#define WATER_LOW    (64u << 10)
#define POLL_MS      10

TAILQ_HEAD(sessions, session);

struct session_send { /* in the arena of its call */
	TAILQ_ENTRY(session_send) entry;
	struct session *session;
	struct jaco_call *call;
	const struct wire_exec_send *req;
};

static void session_drop_send(struct session_send *send)
{
	TAILQ_REMOVE(&send->session->sends, send, entry);
	send->session->n_sends--;
}

/* The caller has been answered or has disconnected, so session->call is not used. */
static void session_end(struct session *session)
{
	struct jaco_err over = JACO_ERR_INIT;
	struct session_send *send;

	jaco_err_set(&over, JACO_CONTAINER_EXITED, "the command has ended");
	while ((send = TAILQ_FIRST(&session->sends))) {
		session_drop_send(send);
		jaco_call_fail(send->call, &over);
	}
	if (!session->once) /* else @once owns the attachment */
		engine_attach_cancel(session->attach);
	once_end(session->once);
	session->kind->release(session);
	TAILQ_REMOVE(session->rt->parts.session, session, entry);
	jaco_life_end(&session->life);
}

static void session_on_cancel(struct jaco_call *call, void *ctx)
{
	session_end(ctx);
}

/* --- input --- */

static void session_apply_send(struct session *session, const struct wire_exec_send *req)
{
	if (req->rows && req->columns)
		engine_attach_resize(session->attach, req->rows, req->columns);
	if (req->data.n)
		engine_attach_write(session->attach, req->data.data, req->data.n);
	if (session->input_bytes)
		*session->input_bytes += req->data.n;
	if (req->end)
		engine_attach_finish(session->attach);
	session->next++;
}

static struct session_send *session_next_send(struct session *session)
{
	struct session_send *send;

	TAILQ_FOREACH(send, &session->sends, entry)
		if (send->req->number == session->next)
			return send;
	return NULL;
}

static void session_drain_sends(struct session *session)
{
	struct session_send *send;

	while (session->is_started && (send = session_next_send(session))) {
		if (!engine_attach_has_room(session->attach)) {
			jaco_timer_arm_if_idle(&session->poll, POLL_MS);
			return;
		}
		session_apply_send(session, send->req);
		session_drop_send(send);
		jaco_call_end(send->call);
	}
}

static void session_on_send_cancel(struct jaco_call *call, void *ctx)
{
	session_drop_send(ctx);
}

void session_send_status(struct session *session, int status)
{
	struct wire_exec_said event = {.is_stderr = false};

	JACO_SET(&event, exec_said, status, (uint32_t)status);
	(void)jaco_call_event(session->call, runtimed_exec_open, &event, NULL);
}

void session_reply(struct session *session, const int *status, const struct jaco_err *err)
{
	if (!err && status)
		session_send_status(session, *status);
	if (err)
		jaco_call_fail(session->call, err);
	else
		jaco_call_end(session->call);
	session_end(session);
}

static struct session *session_find(struct runtimed *rt, const struct jaco_call *call,
				    const char *name)
{
	struct session *session;

	TAILQ_FOREACH(session, rt->parts.session, entry)
		if (jaco_str_eq(session->name, name) &&
		    jaco_str_eq(session->identity, call->identity))
			return session;
	return NULL;
}

int runtimed_on_exec_send(struct runtimed *rt, struct jaco_call *call,
			  const struct wire_exec_send *req, struct jaco_err *err)
{
	struct session *session = session_find(rt, call, req->session);
	struct session_send *send;

	if (!session)
		return jaco_err_set(err, JACO_CONTAINER_EXITED, "the command has ended");
	if (req->gone) {
		jaco_call_end(call);
		session_reply(session, NULL, NULL);
		return 0;
	}
	if (session->n_sends >= SENDS_MAX || req->number < session->next)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "exec.send %llu is out of order",
				    (unsigned long long)req->number);
	send = jaco_arena_alloc(call->arena, sizeof(*send));
	*send = (struct session_send){.session = session, .call = call, .req = req};
	TAILQ_INSERT_TAIL(&session->sends, send, entry);
	session->n_sends++;
	jaco_call_on_cancel(call, session_on_send_cancel, send);
	session_drain_sends(session);
	return 0;
}

/* --- output --- */

static void session_emit(struct session *session, const struct wire_exec_said *event)
{
	/* The call's queue limit is far above ours. */
	(void)jaco_call_event(session->call, runtimed_exec_open, event, NULL);
	if (session->is_paused || jaco_call_queued(session->call) <= WATER_HIGH)
		return;
	session->is_paused = true;
	engine_attach_pause(session->attach, true);
	jaco_timer_arm_if_idle(&session->poll, POLL_MS);
}

static void session_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct session *session = ctx;

	if (session->is_paused && jaco_call_queued(session->call) <= WATER_LOW) {
		session->is_paused = false;
		engine_attach_pause(session->attach, false);
	}
	if (session->is_paused)
		jaco_timer_arm(timer, POLL_MS);
	session_drain_sends(session);
}

static void session_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	session_emit(ctx, &(struct wire_exec_said){.data = {.data = data, .n = n},
						   .is_stderr = is_stderr});
}

void session_on_kind(void *ctx, bool is_dir)
{
	((struct session *)ctx)->first.is_dir = is_dir;
}

static void session_on_start(void *ctx)
{
	struct session *session = ctx;

	session->is_started = true;
	if (session->once)
		session->attach = once_attached(session->once);
	engine_attach_resize(session->attach, session->rows, session->columns);
	session_emit(session, &session->first);
	session_drain_sends(session);
}

static void session_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct session *session = ctx;

	session->attach = NULL;
	session->once = NULL;
	/* input that arrives from now on stays queued until the end */
	session->is_started = session->is_paused = false;
	if (session->kind->on_end)
		session->kind->on_end(session, status, err);
	else
		session_reply(session, &status, err);
}

const struct engine_attach_ops session_ops = {
	.on_output = session_on_output, .on_start = session_on_start, .on_end = session_on_end};

/* --- the list --- */

void *session_new(struct runtimed *rt, struct jaco_call *call, const char *name,
		  const struct session_kind *kind, struct jaco_err *err)
{
	struct session *session;
	size_t n = 0;

	TAILQ_FOREACH(session, rt->parts.session, entry)
		n++;
	if (n >= SESSIONS_MAX || session_find(rt, call, name)) {
		jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
			     "%d commands are already attached on this node", SESSIONS_MAX);
		return NULL;
	}
	session = jaco_alloc(kind->size);
	session->kind = kind;
	session->rt = rt;
	session->call = call;
	jaco_str_copy(session->name, sizeof(session->name), name);
	jaco_str_copy(session->identity, sizeof(session->identity), call->identity);
	TAILQ_INIT(&session->sends);
	TAILQ_INSERT_TAIL(rt->parts.session, session, entry);
	jaco_life_begin(&session->life, rt->loop, jaco_life_free);
	jaco_life_timer(&session->life, &session->poll, session_on_poll, session);
	jaco_call_on_cancel(call, session_on_cancel, session);
	return session;
}

static void session_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	struct session *session;

	while ((session = TAILQ_FIRST(rt->parts.session)))
		session_reply(session, NULL, why);
}

static void session_init(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.session);
}

const struct part session_part = {
	.size = sizeof(struct sessions), .open = session_init, .stop = session_stop_all};
