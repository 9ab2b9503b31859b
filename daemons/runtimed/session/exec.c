/* SPDX-License-Identifier: Apache-2.0
 *
 * exec.c - serves exec.open: a session with a command, a port or the files of a local container. */
#include "daemons/runtimed/session/program_user.h"
#include "daemons/runtimed/session/service_run.h"
#include "daemons/runtimed/session/session.h"
#include "daemons/runtimed/slot/attended.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"

struct exec {
	struct session session;
	struct attended attended;
	struct service_run run; /* of its one-off container, if that has no replica */
};

static void exec_release(struct session *session)
{
	struct exec *exec = (struct exec *)session;

	attended_end(&exec->attended, session->rt);
	service_run_stop(&exec->run);
}

static const struct session_kind exec_kind = {.size = sizeof(struct exec), .release = exec_release};

/* raftd has checked the caller for the replica, unless that is "-". */
static bool exec_is_for_service(const struct wire_exec_open *req)
{
	return jaco_str_eq(req->replica, "-") && req->once && req->deployment && req->service;
}

/* The newest running generation.  Skip those without a record: they may have more privileges than
 * raftd checked the caller for. */
static const struct slot *exec_find_slot(struct runtimed *rt, const char *replica, bool may_be_down)
{
	const struct slot *slot, *found = NULL;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (jaco_str_eq(slot->id, replica) && slot->intent != PLAN_REMOVE &&
		    (may_be_down || (slot->has_container && engine_container_is_up(&slot->c))) &&
		    (!found || slot->generation > found->generation))
			found = slot;
	return found;
}

static struct engine_attach *exec_attach_command(struct runtimed *rt, const struct slot *slot,
						 const struct wire_exec_open *req,
						 struct session *session)
{
	struct jaco_strings command = {.items = (const char **)req->command.v, .n = req->command.n};
	struct jaco_strings env = {.items = (const char **)req->env.v, .n = req->env.n};

	struct engine_attach_spec spec = {.command = &command,
					  .env = &env,
					  .user = req->user,
					  .workdir = req->workdir,
					  .has_terminal = req->terminal};

	if (!req->once)
		return engine_attach(rt->engine, slot->c.id, &spec, &session_ops, session);
	session->once = once_begin(slot, &spec, &session_ops, session);
	if (exec_is_for_service(req))
		service_run_start(&((struct exec *)session)->run, session->once, req);
	return NULL; /* attached later */
}

static struct engine_attach *exec_attach(struct runtimed *rt, const struct slot *slot,
					 const struct wire_exec_open *req, struct session *session)
{
	if (req->port)
		return engine_attach_port(rt->engine, slot_address(slot), (uint16_t)req->port,
					  &session_ops, session);
	if (req->path)
		return engine_archive(rt->engine, slot->c.id,
				      &(struct engine_archive_spec){.path = req->path,
								    .is_written = req->into,
								    .is_followed = req->follow,
								    .on_kind = session_on_kind},
				      &session_ops, session);
	return exec_attach_command(rt, slot, req, session);
}

static void exec_report_user(struct session *session, const struct slot *slot)
{
	uint32_t uid, gid;

	if (!program_user_find(slot, &uid, &gid))
		return;
	JACO_SET(&session->first, exec_said, uid, uid);
	JACO_SET(&session->first, exec_said, gid, gid);
}

static int exec_check_request(const struct wire_exec_open *req, struct jaco_err *err)
{
	if ((req->command.n > 0) + (req->port > 0) + (req->path != NULL) != 1 ||
	    req->port > UINT16_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "name a command, a port or a path");
	if (req->once && req->command.n == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "once: name a command");
	if (req->path && req->path[0] != '/')
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%.400s does not begin with /",
				    req->path);
	return 0;
}

int runtimed_on_exec_open(struct runtimed *rt, struct jaco_call *call,
			  const struct wire_exec_open *req, struct jaco_err *err)
{
	const struct slot *slot = exec_is_for_service(req)
					  ? service_run_find(rt, req, call->arena, err)
					  : exec_find_slot(rt, req->replica, req->once);
	struct session *session;

	if (!slot && exec_is_for_service(req))
		return jaco_err_pass(err);
	if (!slot)
		return jaco_err_set(err, JACO_REPLICA_NOT_FOUND,
				    "no container of %s runs on this node", req->replica);
	if (exec_check_request(req, err) < 0)
		return -(int)err->code;
	if (slot->service && slot->service->backup)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "cannot run a command in %s: it has the keys to all backups",
				    slot->id);
	if (req->once && slot->expected.missing[0]) /* the engine would create it, empty */
		return jaco_err_set(err, JACO_CONFLICT,
				    "cannot run a command in %s: its data is missing. See jaco "
				    "status %s",
				    slot->id, slot->deployment);
	if (req->port && !slot_address(slot))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s has no address of its own",
				    slot->id);
	session = session_new(rt, call, req->session, &exec_kind, err);
	if (!session)
		return jaco_err_pass(err);
	session->rows = req->rows;
	session->columns = req->columns;
	if (req->path && req->into)
		exec_report_user(session, slot);
	if (!req->port)
		jaco_log_notice(req->path ? "copying files" : "running a command in a container",
				KV_STR(replica, slot->id), KV_STR(identity, call->identity),
				KV_STR(reason, req->path ? req->path : req->command.v[0]));
	if (!req->port && !req->once)
		attended_begin(&((struct exec *)session)->attended, slot);
	session->attach = exec_attach(rt, slot, req, session);
	return 0;
}
