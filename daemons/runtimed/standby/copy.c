/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/copy.h"

#include "daemons/runtimed/loss/former_call.h"
#include "daemons/runtimed/operation/move_send.h"
#include "daemons/runtimed/standby/copy_follow.h"
#include "daemons/runtimed/standby/copy_serve.h"
#include "libjaco/base/str.h"

static bool copy_is_here(const struct standby *standby)
{
	return jaco_str_eq(standby->record->node, standby->rt->daemon->host);
}

static void copy_end(struct standby *standby)
{
	if (copy_is_here(standby))
		copy_follow_end(standby);
	else
		copy_serve_end(standby);
}

/* The journal is in the copy, and the executor deletes the file of the state. */
static bool copy_retire(struct standby *standby)
{
	return true;
}

const struct standby_driver copy_driver = {.serve = copy_serve_step,
					   .follow = copy_follow_step,
					   .seal = copy_follow_seal,
					   .retire = copy_retire,
					   .end = copy_end};

int runtimed_on_volume_send(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_volume_send *req, struct jaco_err *err)
{
	struct standby *standby = standby_find(rt, req->deployment, req->id);

	if (req->digests)
		return former_call_send_digests(rt, call, req, err);
	if (!req->standby)
		return move_send_open(rt, call, req, err);
	if (!standby || standby->record->retired || standby->record->kind != JACO_STANDBY_COPY ||
	    copy_is_here(standby) != req->standby->describe)
		return jaco_err_set(err, JACO_UNAVAILABLE, "it has no record of this standby");
	if (runtimed_need_engine(rt, err) < 0)
		return jaco_err_pass(err);
	standby->asked_ms = runtimed_now(rt);
	return req->standby->describe ? copy_follow_describe(standby, call, req->standby, err)
				      : copy_serve_open(standby, call, req->standby, err);
}
