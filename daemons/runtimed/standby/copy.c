/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/copy.h"

#include "daemons/runtimed/loss/former_call.h"
#include "daemons/runtimed/operation/move_send.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/standby/copy_follow.h"
#include "daemons/runtimed/standby/copy_serve.h"
#include "daemons/runtimed/standby/copy_tail.h"
#include "daemons/runtimed/standby/db_helper.h"
#include "daemons/runtimed/standby/db_primary.h"
#include "libjaco/base/str.h"
#include "libjaco/model/standby_kind.h"

static bool copy_is_here(const struct standby *standby)
{
	return jaco_str_eq(standby->record->node, standby->rt->daemon->host);
}

static void copy_serve(struct standby *standby)
{
	if (standby->record->tail)
		db_primary_serve(standby);
	else
		db_primary_end(standby);
	copy_serve_step(standby);
}

static void copy_follow(struct standby *standby)
{
	copy_follow_step(standby);
	copy_tail_follow(standby);
}

static void copy_seal(struct standby *standby)
{
	if (standby->report.sealed != standby->promotion->id &&
	    copy_tail_seal(standby, copy_follow_seal(standby))) {
		standby->report.sealed = standby->promotion->id;
		standby_changed(standby);
	}
}

static void copy_end(struct standby *standby)
{
	copy_tail_end(standby);
	db_primary_end(standby);
	if (copy_is_here(standby))
		copy_follow_end(standby);
	else
		copy_serve_end(standby);
}

/* The journal and the tail are in the copy, and the executor deletes the file of the state. */
static bool copy_retire(struct standby *standby)
{
	const struct slot *database = db_primary_find_slot(standby);

	copy_tail_end(standby);
	if (copy_is_here(standby))
		return !standby->has_helper || !db_helper_has_leftovers(standby);
	return !database || !database->service || !database->service->has_binary_log ||
	       db_primary_retire(standby);
}

const struct standby_driver copy_driver = {.serve = copy_serve,
					   .follow = copy_follow,
					   .seal = copy_seal,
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
	if (!standby || standby->record->retired || !JACO_STANDBY_COPIES_FILES(standby->record) ||
	    copy_is_here(standby) != req->standby->describe)
		return jaco_err_set(err, JACO_UNAVAILABLE, "it has no record of this standby");
	if (runtimed_need_engine(rt, err) < 0)
		return jaco_err_pass(err);
	standby->asked_ms = runtimed_now(rt);
	return req->standby->describe ? copy_follow_describe(standby, call, req->standby, err)
				      : copy_serve_open(standby, call, req->standby, err);
}
