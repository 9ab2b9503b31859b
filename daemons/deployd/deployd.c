/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/deployd.h"

#include "daemons/deployd/operation/refresh.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/base/str.h"

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct deployd, deployd, m, in)
#include "daemons/deployd/request/handlers.def"
#include "libjaco/wire/def/deployd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) {&wire_##d##_##m, deployd_thunk_##m},
static const struct jaco_service_row deployd_handlers[] = {
#include "daemons/deployd/request/handlers.def"
	{NULL, NULL}};
const struct jaco_service_row deployd_methods[] = {
#include "libjaco/wire/def/deployd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

/* In the arena of its call. */
struct deployd_question {
	struct deployd *deployd;
	struct jaco_call *call;
	jaco_handler *handler;
	void *req;
};

static int deployd_resume(void *ctx, struct jaco_err *err)
{
	struct deployd_question *question = ctx;

	question->deployd->n_decisions++;
	return question->handler(question->deployd, question->call, question->req, err);
}

static void deployd_take_caller(struct jaco_call *call, const struct wire_decide *req)
{
	(void)jaco_str_copy(call->identity, sizeof(call->identity), req->identity);
	call->login = req->login;
	call->role = req->role;
	call->read_only = req->read_only;
	call->allow_privileged = req->allow_privileged;
	call->scope = req->deployments.n > 0 ? &req->deployments : NULL;
	call->networks = &req->networks;
}

int deployd_on_decide(struct deployd *deployd, struct jaco_call *call,
		      const struct wire_decide *req, struct jaco_err *err)
{
	struct deployd_question *question = jaco_arena_alloc(call->arena, sizeof(*question));
	struct wire_bin params = req->params.n ? req->params : (struct wire_bin){"\x80", 1};
	const struct jaco_service_row *row = deployd_handlers;

	while (row->method && !jaco_str_eq(row->method->name, req->method))
		row++;
	if (!row->method)
		return jaco_err_set(err, JACO_UNKNOWN_METHOD, "deployd does not decide %s",
				    req->method);
	*question = (struct deployd_question){deployd, call, row->handler,
					      jaco_arena_alloc(call->arena, row->method->in->size)};
	if (jaco_unpack(row->method->in, params.data, params.n, call->arena, question->req, err) <
	    0)
		return jaco_err_pass(err);
	deployd_take_caller(call, req);
	basis_await_call(deployd, call, deployd_resume, question);
	return 0;
}

void deployd_open(struct deployd *deployd, struct jaco_daemon *daemon)
{
	deployd->daemon = daemon;
	deployd->refresh = refresh_new(deployd);
	jaco_daemon_set_status(daemon, "ready", "ready");
}

void deployd_close(struct deployd *deployd)
{
	struct jaco_daemon *daemon = deployd->daemon;

	/* calls in flight wait for raftd's client, which closes with the daemon */
	if (daemon && daemon->has_server) {
		jaco_server_close(&daemon->server);
		daemon->has_server = false;
	}
	refresh_free(deployd->refresh);
	*deployd = (struct deployd){};
}

void deployd_metrics(void *self, struct jaco_buf *out)
{
	const struct deployd *deployd = self;

	jaco_metrics_value(out, "jaco_deployd_decisions_total", "counter",
			   "Calls that were decided, including repetitions after a conflict.",
			   (double)deployd->n_decisions);
}
