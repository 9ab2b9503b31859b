/* SPDX-License-Identifier: Apache-2.0
 *
 * exec.c - serves exec.open and exec.send, which connect a caller, possibly through another node,
 * to a command, a port or the files of a local container.
 *
 * Both directions have flow control.  A slow caller pauses the command's output.  Unread input
 * delays the replies to exec.send, and a caller has only a few of those in flight.  They may arrive
 * in any order and are processed by sequence number. */
#include "daemons/runtimed/session/exec.h"

#include <string.h>

#include "daemons/runtimed/backup/browse.h"
#include "daemons/runtimed/create/tar.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/fill_local.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/session/program_user.h"
#include "daemons/runtimed/session/service_run.h"
#include "daemons/runtimed/slot/attended.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/records.h"
#include "libjaco/io/life.h"
#include "libjaco/model/manifest/compose/compose.h"

#define SESSIONS_MAX 64 /* concurrent, per node */
#define SENDS_MAX    16 /* queued per session */
#define WATER_HIGH   (256u << 10)
#define WATER_LOW    (64u << 10)
#define POLL_MS      10

struct exec_send { /* in the arena of its call */
	TAILQ_ENTRY(exec_send) entry;
	struct exec_session *session;
	struct jaco_call *call;
	const struct wire_exec_send *req;
};

struct exec_session {
	struct jaco_life life;
	TAILQ_ENTRY(exec_session) entry;
	struct runtimed *rt;
	struct jaco_call *call; /* exec.open */
	char name[65];
	char identity[JACO_IDENTITY_MAX];
	uint32_t rows, columns;
	struct engine_attach *attach;
	struct attended attended;
	struct once *once;         /* its one-off container; NULL: none */
	struct service_run run;    /* of that container, if it has no replica */
	struct transfer *transfer; /* the volume being copied; NULL: none */
	struct engine_call *flush; /* of that volume, once it is filled */
	struct engine_call *chown; /* of its directory, before that */
	const struct wire_volume_open *open; /* owned by the call */
	const char *helper;                  /* the container of the transfer */
	struct fill *import;       /* that waits for this archive; NULL: none */
	bool is_filling, is_holding;
	struct jaco_err why;                   /* final error, kept while the volume is released */
	int status;                            /* exit status of a restore, kept likewise */
	const struct wire_backup_open *backup; /* owned by the call */
	const struct slot *job;                /* the backup job; in the call's arena */
	bool is_started, is_paused;
	struct wire_exec_said first; /* the event that reports the start */
	struct jaco_timer poll;
	uint64_t next; /* sequence number of the next exec.send */
	size_t n_sends;
	TAILQ_HEAD(, exec_send) sends;
};

static void session_drop_send(struct exec_send *send)
{
	TAILQ_REMOVE(&send->session->sends, send, entry);
	send->session->n_sends--;
}

/* The caller has been answered or has disconnected, so session->call is not used. */
static void session_end(struct exec_session *session)
{
	struct jaco_err over = JACO_ERR_INIT;
	struct exec_send *send;

	jaco_err_set(&over, JACO_CONTAINER_EXITED, "the command has ended");
	while ((send = TAILQ_FIRST(&session->sends))) {
		session_drop_send(send);
		jaco_call_fail(send->call, &over);
	}
	if (!session->once) /* else @once owns the attachment */
		engine_attach_cancel(session->attach);
	attended_end(&session->attended, session->rt);
	service_run_stop(&session->run);
	once_end(session->once);
	engine_cancel(session->flush);
	engine_cancel(session->chown);
	if (session->import)
		fill_local_finish(session->import, &over);
	transfer_end(session->transfer, false, NULL, NULL);
	TAILQ_REMOVE(&session->rt->sessions, session, entry);
	jaco_life_end(&session->life);
}

static void session_on_cancel(struct jaco_call *call, void *ctx)
{
	session_end(ctx);
}

/* --- input --- */

static void session_apply_send(struct exec_session *session, const struct wire_exec_send *req)
{
	if (req->rows && req->columns)
		engine_attach_resize(session->attach, req->rows, req->columns);
	if (req->data.n)
		engine_attach_write(session->attach, req->data.data, req->data.n);
	if (session->import)
		session->import->bytes += req->data.n;
	if (req->end)
		engine_attach_finish(session->attach);
	session->next++;
}

static struct exec_send *session_next_send(struct exec_session *session)
{
	struct exec_send *send;

	TAILQ_FOREACH(send, &session->sends, entry)
		if (send->req->number == session->next)
			return send;
	return NULL;
}

static void session_drain_sends(struct exec_session *session)
{
	struct exec_send *send;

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

static void session_send_status(struct exec_session *session, int status)
{
	struct wire_exec_said event = {.is_stderr = false};

	JACO_SET(&event, exec_said, status, (uint32_t)status);
	(void)jaco_call_event(session->call, runtimed_exec_open, &event, NULL);
}

/* End the session and its exec.open call.  @status: the exit status of a command, else NULL. */
static void session_reply(struct exec_session *session, const int *status,
			  const struct jaco_err *err)
{
	if (!err && status)
		session_send_status(session, *status);
	if (err)
		jaco_call_fail(session->call, err);
	else
		jaco_call_end(session->call);
	session_end(session);
}

static struct exec_session *session_find(struct runtimed *rt, const struct jaco_call *call,
					 const char *name)
{
	struct exec_session *session;

	TAILQ_FOREACH(session, &rt->sessions, entry)
		if (jaco_str_eq(session->name, name) &&
		    jaco_str_eq(session->identity, call->identity))
			return session;
	return NULL;
}

int runtimed_on_exec_send(struct runtimed *rt, struct jaco_call *call,
			  const struct wire_exec_send *req, struct jaco_err *err)
{
	struct exec_session *session = session_find(rt, call, req->session);
	struct exec_send *send;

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
	*send = (struct exec_send){.session = session, .call = call, .req = req};
	TAILQ_INSERT_TAIL(&session->sends, send, entry);
	session->n_sends++;
	jaco_call_on_cancel(call, session_on_send_cancel, send);
	session_drain_sends(session);
	return 0;
}

/* --- output --- */

static void session_emit(struct exec_session *session, const struct wire_exec_said *event)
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
	struct exec_session *session = ctx;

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

static void session_on_kind(void *ctx, bool is_dir)
{
	((struct exec_session *)ctx)->first.is_dir = is_dir;
}

static void session_on_start(void *ctx)
{
	struct exec_session *session = ctx;

	session->is_started = true;
	if (session->once)
		session->attach = once_attached(session->once);
	engine_attach_resize(session->attach, session->rows, session->columns);
	session_emit(session, &session->first);
	session_drain_sends(session);
}

static void session_on_released(void *ctx)
{
	struct exec_session *session = ctx;

	session->transfer = NULL;
	if (session->import)
		fill_local_finish(session->import, session->why.code ? &session->why : NULL);
	session->import = NULL;
	session_reply(session, session->backup ? &session->status : NULL,
		      session->why.code ? &session->why : NULL);
}

/* Release the volume, and reply only after the cleanup has finished. */
static void session_release_volume(struct exec_session *session, const struct jaco_err *err)
{
	if (session->is_holding && !err) {
		session_send_status(session, 0);
		return; /* keep the volume until the caller disconnects */
	}
	if (err)
		session->why = *err;
	transfer_end(session->transfer, !err && !session->status, session_on_released, session);
}

static void session_on_flushed(void *ctx, const struct jaco_err *err)
{
	((struct exec_session *)ctx)->flush = NULL;
	session_release_volume(ctx, err);
}

static void session_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct exec_session *session = ctx;

	session->attach = NULL;
	session->once = NULL;
	session->status = session->backup ? status : 0;
	/* input that arrives while the volume is released stays queued until the end */
	session->is_started = session->is_paused = false;
	if (session->transfer && session->is_filling && !err)
		session->flush = engine_flush(session->rt->engine, session_on_flushed, session);
	else if (session->transfer)
		session_release_volume(session, err);
	else
		session_reply(session, &status, err);
}

static const struct engine_attach_ops ops = {
	.on_output = session_on_output, .on_start = session_on_start, .on_end = session_on_end};

/* --- opening a session --- */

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

static int session_check_limit(struct runtimed *rt, const struct jaco_call *call, const char *name,
			       struct jaco_err *err)
{
	const struct exec_session *session;
	size_t n = 0;

	TAILQ_FOREACH(session, &rt->sessions, entry)
		n++;
	if (n < SESSIONS_MAX && !session_find(rt, call, name))
		return 0;
	return jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
			    "%d commands are already attached on this node", SESSIONS_MAX);
}

static struct exec_session *session_new(struct runtimed *rt, struct jaco_call *call,
					const char *name)
{
	struct exec_session *session = jaco_alloc(sizeof(*session));

	session->rt = rt;
	session->call = call;
	jaco_str_copy(session->name, sizeof(session->name), name);
	jaco_str_copy(session->identity, sizeof(session->identity), call->identity);
	TAILQ_INIT(&session->sends);
	TAILQ_INSERT_TAIL(&rt->sessions, session, entry);
	jaco_life_begin(&session->life, rt->loop, jaco_life_free);
	jaco_life_timer(&session->life, &session->poll, session_on_poll, session);
	jaco_call_on_cancel(call, session_on_cancel, session);
	return session;
}

static struct engine_attach *session_attach_command(struct runtimed *rt, const struct slot *slot,
						    const struct wire_exec_open *req,
						    struct exec_session *session)
{
	struct jaco_strings command = {.items = (const char **)req->command.v, .n = req->command.n};
	struct jaco_strings env = {.items = (const char **)req->env.v, .n = req->env.n};

	struct engine_attach_spec spec = {.command = &command,
					  .env = &env,
					  .user = req->user,
					  .workdir = req->workdir,
					  .has_terminal = req->terminal};

	if (!req->once)
		return engine_attach(rt->engine, slot->c.id, &spec, &ops, session);
	session->once = once_begin(slot, &spec, &ops, session);
	if (exec_is_for_service(req))
		service_run_start(&session->run, session->once, req);
	return NULL; /* attached later */
}

static struct engine_attach *session_attach(struct runtimed *rt, const struct slot *slot,
					    const struct wire_exec_open *req,
					    struct exec_session *session)
{
	if (req->port)
		return engine_attach_port(rt->engine, slot_address(slot), (uint16_t)req->port, &ops,
					  session);
	if (req->path)
		return engine_archive(rt->engine, slot->c.id,
				      &(struct engine_archive_spec){.path = req->path,
								    .is_written = req->into,
								    .is_followed = req->follow,
								    .on_kind = session_on_kind},
				      &ops, session);
	return session_attach_command(rt, slot, req, session);
}

static void session_report_user(struct exec_session *session, const struct slot *slot)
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
	struct exec_session *session;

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
	if (session_check_limit(rt, call, req->session, err) < 0)
		return -(int)err->code;
	session = session_new(rt, call, req->session);
	session->rows = req->rows;
	session->columns = req->columns;
	if (req->path && req->into)
		session_report_user(session, slot);
	if (!req->port)
		jaco_log_notice(req->path ? "copying files" : "running a command in a container",
				KV_STR(replica, slot->id), KV_STR(identity, call->identity),
				KV_STR(reason, req->path ? req->path : req->command.v[0]));
	if (!req->port && !req->once)
		attended_begin(&session->attended, slot);
	session->attach = session_attach(rt, slot, req, session);
	return 0;
}

/* --- backups --- */

/* Run restic in a one-off container. */
static void backup_run(struct exec_session *session)
{
	const struct wire_backup_open *req = session->backup;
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
	session->once = once_begin(session->job,
				   &(struct engine_attach_spec){.command = &command, .env = &env},
				   &ops, session);
	if (req->volume)
		once_mount_target(session->once, req->part, req->volume);
	once_set_storage(session->once, &req->storage);
	if (req->put)
		once_mount_current(session->once);
}

static void backup_on_volume_ready(void *ctx, const char *container, const struct jaco_err *err)
{
	if (err)
		session_release_volume(ctx, err);
	else
		backup_run(ctx);
}

static int backup_check(struct runtimed *rt, const struct wire_backup_open *req,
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
static const struct slot *backup_find_lister(struct runtimed *rt,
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
	struct exec_session *session;

	if (!job)
		job = backup_find_lister(rt, req, call->arena);
	if (!job)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "jaco.yaml of %s does not list %s under backup:",
				    req->deployment, req->part);
	if (backup_check(rt, req, call->arena, err) < 0 ||
	    session_check_limit(rt, call, req->session, err) < 0)
		return -(int)err->code;
	session = session_new(rt, call, req->session);
	session->backup = req;
	session->job = job;
	if (req->volume && req->volume[0] != '/')
		session->transfer = transfer_begin(
			rt,
			&(struct transfer_spec){.volume = req->volume,
						.deployment =
							req->owner ? req->owner : req->deployment,
						.name = req->part,
						.is_new = true},
			backup_on_volume_ready, session);
	else
		backup_run(session);
	return 0;
}

/* --- volumes --- */

static void session_open_archive(void *ctx, const struct jaco_err *err)
{
	struct exec_session *session = ctx;

	session->chown = NULL;
	if (err) {
		session_release_volume(session, err);
		return;
	}
	session->attach = engine_archive(
		session->rt->engine, session->helper,
		&(struct engine_archive_spec){.path = session->is_filling && !session->open->inside
							      ? TRANSFER_PARENT
							      : TRANSFER_PATH,
					      .is_written = session->is_filling,
					      .on_kind = session_on_kind},
		&ops, session);
}

/* Docker ignores the entry "." of an archive, so the directory would belong to root. */
static void session_on_volume_ready(void *ctx, const char *container, const struct jaco_err *err)
{
	struct exec_session *session = ctx;
	const struct wire_volume_open *req = session->open;
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;

	if (!err)
		session->helper = jaco_arena_strdup(session->call->arena, container);
	if (!err && req->into && req->inside && req->uid &&
	    !engine_info(session->rt->engine)->is_podman &&
	    tar_directory(&tar, TRANSFER_PATH, req->mode, req->uid, req->gid))
		session->chown = engine_container_put(session->rt->engine, container, &tar,
						      session_open_archive, session);
	else
		session_open_archive(session, err);
}

static void session_on_import_end(void *ctx)
{
	struct exec_session *session = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONTAINER_EXITED, "the import has ended");
	session->import = NULL;
	session_reply(session, NULL, &err);
}

/* The import has created the volume or directory, and removes it after a failure. */
static int session_claim_import(struct exec_session *session, const struct wire_volume_open *req,
				struct transfer_spec *spec, struct jaco_err *err)
{
	struct fill *fill = operation_find_fill(session->rt, req->operation);

	if (fill_local_claim(fill, req, session->identity, session_on_import_end, session, err) < 0)
		return jaco_err_pass(err);
	session->import = fill;
	spec->path = fill->record->volumes.v[0].bound ? fill->record->volumes.v[0].to : NULL;
	spec->is_new = false;
	spec->is_live = true;
	return 0;
}

int runtimed_on_volume_open(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_volume_open *req, struct jaco_err *err)
{
	struct transfer_spec spec = {.volume = req->volume,
				     .deployment = req->deployment,
				     .name = req->name,
				     .is_new = req->into,
				     .is_live = req->live,
				     .is_leaving = req->hold && !req->into};
	struct exec_session *session;

	if (runtimed_need_engine(rt, err) < 0)
		return -(int)err->code;
	if (req->into && !req->inside && engine_info(rt->engine)->is_podman)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "Podman cannot unpack an archive whose files are below data/. "
				    "Pack them without it: tar -C data -c .");
	if (transfer_is_active(rt, req->volume))
		return jaco_err_set(
			err, JACO_CONFLICT,
			"volume %.200s is being copied. Try again when the copy is complete",
			req->volume);
	if (!req->live && !req->into &&
	    transfer_would_end_command(rt, req->deployment, req->volume))
		return jaco_err_set(err, JACO_CONFLICT,
				    "a command started by jaco run uses volume %.200s. Wait until "
				    "it exits, or add --live",
				    req->volume);
	if (session_check_limit(rt, call, req->session, err) < 0)
		return -(int)err->code;
	session = session_new(rt, call, req->session);
	session->is_filling = req->into;
	session->open = req;
	session->is_holding = spec.is_leaving;
	jaco_log_notice(req->into ? "writing to a volume" : "reading a volume",
			KV_STR(deployment, req->deployment), KV_STR(identity, call->identity),
			KV_STR(reason, req->volume));
	if (req->operation && session_claim_import(session, req, &spec, &session->why) < 0)
		session_reply(session, NULL, &session->why);
	else
		session->transfer = transfer_begin(rt, &spec, session_on_volume_ready, session);
	return 0;
}

void exec_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	struct exec_session *session;

	while ((session = TAILQ_FIRST(&rt->sessions)))
		session_reply(session, NULL, why);
}
