/* SPDX-License-Identifier: Apache-2.0
 *
 * backup_open.c - serves backup.open: a session with restic, which reads the backups of a part. */
#include <string.h>

#include "daemons/runtimed/backup/browse.h"
#include "daemons/runtimed/session/session.h"
#include "daemons/runtimed/volume/transfer.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/wire/records.h"

struct backup_session {
	struct session session;
	const struct wire_backup_open *req; /* owned by the call */
	const struct slot *job;             /* the backup job; in the call's arena */
	struct transfer *transfer;          /* the volume that restic fills; NULL: none */
	struct jaco_err why;                /* kept while that volume is released */
	int status;                         /* likewise */
};

static void backup_open_on_released(void *ctx)
{
	struct backup_session *backup = ctx;

	backup->transfer = NULL;
	session_reply(&backup->session, &backup->status, backup->why.code ? &backup->why : NULL);
}

/* The reply follows the cleanup. */
static void backup_open_end_transfer(struct backup_session *backup, const struct jaco_err *err)
{
	if (err)
		backup->why = *err;
	transfer_end(backup->transfer, !err && !backup->status, backup_open_on_released, backup);
}

static void backup_open_on_end(struct session *session, int status, const struct jaco_err *err)
{
	struct backup_session *backup = (struct backup_session *)session;

	backup->status = status;
	if (backup->transfer)
		backup_open_end_transfer(backup, err);
	else
		session_reply(session, &status, err);
}

static void backup_open_release(struct session *session)
{
	transfer_end(((struct backup_session *)session)->transfer, false, NULL, NULL);
}

static const struct session_kind backup_open_kind = {.size = sizeof(struct backup_session),
						     .on_end = backup_open_on_end,
						     .release = backup_open_release};

/* Run restic in a one-off container. */
static void backup_open_run(struct backup_session *backup)
{
	const struct wire_backup_open *req = backup->req;
	struct session *session = &backup->session;
	struct jaco_arena *arena = session->call->arena;
	/* needs the "inside" layout */
	bool is_podman = engine_info(session->rt->engine)->is_podman;
	bool has_more = req->volume ? req->volume[0] == '/' : is_podman;
	const char *argv[] = {
		req->create     ? "create"
		: req->confirm  ? "confirm"
		: req->spans    ? "log-spans"
		: req->restores ? "restores"
		: req->volume   ? "restore"
		: req->snapshot ? "read"
				: "list",
		req->images ? jaco_arena_printf(arena, "%s:images", req->deployment)
			    : jaco_arena_printf(arena, "%s/%s", req->deployment, req->part),
		req->snapshot, req->volume ? req->volume : "inside"};
	struct jaco_strings command = {.items = argv,
				       .n = !req->snapshot ? 2
					    : has_more     ? 4
							   : 3},
			    env = {.n = 0};

	if (req->path)
		command = browse_make_command(req, arena);
	session->once = once_begin(backup->job,
				   &(struct engine_attach_spec){.command = &command, .env = &env},
				   &session_ops, session);
	if (req->volume)
		once_mount_target(session->once, req->part, req->volume);
	once_set_storage(session->once, &req->storage);
	if (req->put)
		once_mount_current(session->once);
}

static void backup_open_on_volume_ready(void *ctx, const char *container,
					const struct jaco_err *err)
{
	if (err)
		backup_open_end_transfer(ctx, err);
	else
		backup_open_run(ctx);
}

static int backup_open_check(struct runtimed *rt, const struct wire_backup_open *req,
			     struct jaco_arena *arena, struct jaco_err *err)
{
	if (req->snapshot && !jaco_str_eq(req->snapshot, "latest") &&
	    req->snapshot[strspn(req->snapshot, "0123456789abcdef")])
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the id of a backup has only the digits 0-9 and a-f");
	if (req->storage.n && jaco_records_check_storage(&req->storage, err) < 0)
		return jaco_err_pass(err);
	if (req->volume && !req->snapshot)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "volume: name a snapshot");
	if (req->volume && req->volume[0] == '/' &&
	    (!req->volume[1] || strchr(req->volume, ':') ||
	     !jaco_str_eq(req->volume, jaco_compose_clean_path(arena, req->volume))))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "volume: %s is not the path of a directory below /",
				    req->volume);
	return browse_check(rt, req, err) < 0 ? jaco_err_pass(err) : runtimed_need_engine(rt, err);
}

/* A deleted deployment has no job.  That of the cluster's state can list its backups, which were
 * made with the same storage; to read them, the deployment must be applied again. */
static const struct slot *backup_open_find_lister(struct runtimed *rt,
						  const struct wire_backup_open *req,
						  struct jaco_arena *arena)
{
	if (req->snapshot || req->volume || req->create || req->confirm || req->images ||
	    !jaco_view_getf(rt->view, "/expected/%s/%s", req->deployment, req->part))
		return NULL;
	return once_find_service(rt, JACO_BACKUP_DEPLOYMENT, JACO_BACKUP_JOB "state", arena);
}

int runtimed_on_backup_open(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_backup_open *req, struct jaco_err *err)
{
	const struct slot *job = once_find_service(
		rt, req->deployment,
		jaco_arena_printf(call->arena, JACO_BACKUP_JOB "%s", req->part), call->arena);
	struct backup_session *backup;

	if (!job)
		job = backup_open_find_lister(rt, req, call->arena);
	if (!job)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "jaco.yaml of %s does not list %s under backup:",
				    req->deployment, req->part);
	if (backup_open_check(rt, req, call->arena, err) < 0)
		return jaco_err_pass(err);
	backup = session_new(rt, call, req->session, &backup_open_kind, err);
	if (!backup)
		return jaco_err_pass(err);
	backup->req = req;
	backup->job = job;
	if (req->volume && req->volume[0] != '/')
		backup->transfer = transfer_begin(
			rt,
			&(struct transfer_spec){.volume = req->volume,
						.deployment =
							req->owner ? req->owner : req->deployment,
						.name = req->part,
						.is_new = true},
			backup_open_on_volume_ready, backup);
	else
		backup_open_run(backup);
	return 0;
}
