/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/loss/former_call.h"

#include <unistd.h>

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/loss/comparison.h"
#include "daemons/runtimed/operation/relay.h"
#include "daemons/runtimed/outside/kept.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/outside/retained_export.h"
#include "daemons/runtimed/volume/transfer.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/name.h"
#include "libjaco/rules/operation.h"

#define CALLS_MAX   16
#define PIECE_BYTES 65536
#define QUEUED_MAX  (512u << 10)

LIST_HEAD(former_calls, former_call);

struct former_call {
	struct jaco_life life;
	LIST_ENTRY(former_call) link;
	struct runtimed *rt;
	struct relay_out out; /* it borrows one of the next two copiers */
	struct comparison comparison;
	struct copier *copier;

	/* for a copy to a new volume; the call owns the first two */
	const struct wire_volume_former *req;
	const char *volume;
	struct transfer *transfer;
	struct jaco_timer room;

	int fd; /* of kept files, or -1 */
	struct jaco_timer read;
	struct retained_export *export; /* of a container that has them instead */
};

static const struct wire_operation *former_call_find(const struct runtimed *rt,
						     struct jaco_call *call, const char *deployment,
						     uint64_t id)
{
	return jaco_view_get(rt->view, jaco_operation_key(deployment, id, call->arena));
}

/* Answers the caller, if there still is one. */
static void former_call_end(void *ctx, const struct jaco_err *err)
{
	struct former_call *own = ctx;

	relay_out_finish(&own->out, err);
	comparison_end(&own->comparison);
	copier_end(own->copier);
	jaco_fd_close(&own->fd);
	retained_export_end(own->export);
	transfer_end(own->transfer, false, NULL, NULL);
	LIST_REMOVE(own, link);
	jaco_life_end(&own->life);
}

static void former_call_on_cancel(struct jaco_call *call, void *ctx)
{
	struct former_call *own = ctx;

	own->out.call = NULL;
	former_call_end(own, NULL);
}

static void former_call_on_output(void *ctx, const void *data, size_t n)
{
	struct former_call *own = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (relay_out_send(&own->out, data, n, &err) < 0)
		former_call_end(own, &err);
}

static const struct copier_ops stream_ops = {.on_output = former_call_on_output,
					     .on_failure = former_call_end};

/* NULL on error. */
static struct former_call *former_call_new(struct runtimed *rt, struct jaco_call *call,
					   struct jaco_err *err)
{
	struct former_call *own;
	size_t n = 0;

	LIST_FOREACH(own, rt->parts.former_call, link)
		n++;
	if (n >= CALLS_MAX) {
		jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "%s is already reading %d copies",
			     rt->daemon->host, CALLS_MAX);
		return NULL;
	}
	own = jaco_alloc(sizeof(*own));
	own->rt = rt;
	own->fd = -1;
	jaco_life_begin(&own->life, rt->loop, jaco_life_free);
	relay_out_init(&own->out, &own->life);
	own->out.call = call;
	jaco_call_on_cancel(call, former_call_on_cancel, own);
	LIST_INSERT_HEAD(rt->parts.former_call, own, link);
	return own;
}

int former_call_send_digests(struct runtimed *rt, struct jaco_call *call,
			     const struct wire_volume_send *req, struct jaco_err *err)
{
	const struct wire_operation *takeover =
		former_call_find(rt, call, req->deployment, req->id);
	struct former_call *own;

	if (runtimed_need_engine(rt, err) < 0)
		return jaco_err_pass(err);
	if (!rt->view->is_current || !takeover || !takeover->rewound ||
	    !jaco_str_eq(former_find_successor(rt, takeover), rt->daemon->host))
		return jaco_err_set(err, JACO_UNAVAILABLE, "it does not have the data in use");
	own = former_call_new(rt, call, err);
	if (!own)
		return jaco_err_pass(err);
	own->out.copier = own->copier = former_begin_digests(rt, takeover, &stream_ops, own);
	return 0;
}

/* --- a copy to a new volume --- */

static void former_call_on_released(void *ctx)
{
	struct former_call *own = ctx;

	own->transfer = NULL;
	former_call_end(own, NULL);
}

static void former_call_on_copied(void *ctx, char *line)
{
	struct former_call *own = ctx;

	jaco_timer_disarm(&own->room);
	copier_end(own->copier);
	own->copier = NULL;
	transfer_end(own->transfer, true, former_call_on_released, own);
}

static void former_call_on_room(struct jaco_timer *timer, void *ctx)
{
	struct former_call *own = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (disk_check_copy(own->rt, NULL, 0, &err) < 0)
		former_call_end(own, &err);
	else
		jaco_timer_arm(timer, DISK_COPY_MS);
}

static void former_call_on_volume(void *ctx, const char *container, const struct jaco_err *failure)
{
	static const struct copier_ops ops = {.on_line = former_call_on_copied,
					      .on_failure = former_call_end};
	struct former_call *own = ctx;
	const struct wire_operation *takeover =
		former_call_find(own->rt, own->out.call, own->req->deployment, own->req->id);
	struct jaco_err err = JACO_ERR_INIT;

	if (failure || former_check(own->rt, takeover, &err) < 0) {
		former_call_end(own, failure ? failure : &err);
		return;
	}
	own->copier =
		former_begin_duplicate(own->rt, takeover, own->req->index, own->volume, &ops, own);
	jaco_life_timer(&own->life, &own->room, former_call_on_room, own);
	jaco_timer_arm(&own->room, 0);
}

static int former_call_duplicate(struct runtimed *rt, struct jaco_call *call,
				 const struct wire_volume_former *req, struct jaco_err *err)
{
	struct transfer_spec spec = {.deployment = req->owner, .name = req->name, .is_new = true};
	struct former_call *own;

	if (jaco_name_check_deployment(req->owner, err) < 0 ||
	    jaco_name_check_volume(req->name ? req->name : "", err) < 0)
		return jaco_err_pass(err);
	spec.volume = jaco_arena_printf(call->arena, "jaco_%s_%s", req->owner, req->name);
	if (jaco_keys_find_deployment(rt->view, req->owner) || transfer_is_active(rt, spec.volume))
		return jaco_err_set(err, JACO_CONFLICT, "the name %s is in use. Choose another one",
				    req->owner);
	own = former_call_new(rt, call, err);
	if (!own)
		return jaco_err_pass(err);
	own->req = req;
	own->volume = spec.volume;
	own->transfer = transfer_begin(rt, &spec, former_call_on_volume, own);
	return 0;
}

/* --- the files of a removed container --- */

static void former_call_on_read(struct jaco_timer *timer, void *ctx)
{
	struct former_call *own = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	char data[PIECE_BYTES];

	for (size_t sent = 0; sent < QUEUED_MAX && jaco_call_queued(own->out.call) < QUEUED_MAX;) {
		ssize_t n = read(own->fd, data, sizeof(data));

		if (n < 0)
			(void)jaco_err_errno(&err, "cannot read the kept files");
		if (n <= 0 || relay_out_send(&own->out, data, (size_t)n, &err) < 0) {
			former_call_end(own, n ? &err : NULL);
			return;
		}
		sent += (size_t)n;
	}
	jaco_timer_arm(timer, 2);
}

static int former_call_send_kept(struct runtimed *rt, struct jaco_call *call, int take_fd,
				 struct jaco_err *err)
{
	struct former_call *own = former_call_new(rt, call, err);

	if (!own) {
		jaco_fd_close(&take_fd);
		return jaco_err_pass(err);
	}
	own->fd = take_fd;
	jaco_life_timer(&own->life, &own->read, former_call_on_read, own);
	jaco_timer_arm(&own->read, 0);
	return 0;
}

static bool former_call_is_slow(void *ctx)
{
	const struct former_call *own = ctx;

	return jaco_call_queued(own->out.call) >= QUEUED_MAX;
}

static int former_call_send_retained(struct runtimed *rt, struct jaco_call *call,
				     const char *container, struct jaco_err *err)
{
	static const struct retained_export_ops ops = {.on_data = former_call_on_output,
						       .is_slow = former_call_is_slow,
						       .on_end = former_call_end};
	struct former_call *own =
		runtimed_need_engine(rt, err) < 0 ? NULL : former_call_new(rt, call, err);

	if (!own)
		return jaco_err_pass(err);
	own->export = retained_export_begin(rt, container, &ops, own);
	return 0;
}

int runtimed_on_volume_former(struct runtimed *rt, struct jaco_call *call,
			      const struct wire_volume_former *req, struct jaco_err *err)
{
	const struct wire_operation *takeover =
		former_call_find(rt, call, req->deployment, req->id);
	struct former_call *own;
	int fd = takeover || req->owner
			 ? -1
			 : kept_open_archive(rt, req->deployment, req->id, &JACO_ERR_INIT);
	const char *container = retained_find(rt, req->deployment, req->id), *node;

	if (fd >= 0)
		return former_call_send_kept(rt, call, fd, err);
	if (container && !takeover && !req->owner)
		return former_call_send_retained(rt, call, container, err);
	if (req->rewound && (!takeover || takeover->rewound < req->rewound))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s has not heard of the takeover yet",
				    rt->daemon->host);
	if (former_check(rt, takeover, err) < 0)
		return jaco_err_pass(err);
	JACO_ASSERT(takeover);
	if (req->index >= takeover->volumes.n)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "index: there is no such volume");
	if (req->owner)
		return former_call_duplicate(rt, call, req, err);
	node = former_find_successor(rt, takeover);
	if (!node)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "no reachable node has the data in use, to compare it with");
	own = former_call_new(rt, call, err);
	if (!own)
		return jaco_err_pass(err);
	comparison_begin(&own->comparison, rt, takeover, node, &stream_ops, own);
	own->out.copier = own->comparison.copier;
	return 0;
}

static void former_call_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	while (!LIST_EMPTY(rt->parts.former_call))
		former_call_end(LIST_FIRST(rt->parts.former_call), why);
}

const struct part former_call_part = {.size = sizeof(struct former_calls),
				      .stop = former_call_stop_all};
