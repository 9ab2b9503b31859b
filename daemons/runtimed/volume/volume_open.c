/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_open.c - serves volume.open: a session that reads or fills a volume as a tar archive. */
#include "daemons/runtimed/session/session.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/volume/volume_import.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/create/tar.h"

struct volume_session {
	struct session session;
	const struct wire_volume_open *req; /* owned by the call */
	struct transfer *transfer;
	const char *helper;           /* the container of the transfer */
	struct engine_call *call;     /* sets the directory's owner first, and flushes last */
	struct volume_import *import; /* that waits for this archive; NULL: none */
	struct jaco_err why;          /* final error, kept while the volume is released */
};

/* --- imports --- */

static void volume_open_on_import_end(void *ctx)
{
	struct volume_session *volume = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONTAINER_EXITED, "the import has ended");
	volume->import = NULL;
	session_reply(&volume->session, NULL, &err);
}

/* The import has created the volume or directory, and removes it after a failure. */
static int volume_open_claim(struct volume_session *volume, struct transfer_spec *spec,
			     struct jaco_err *err)
{
	struct session *session = &volume->session;
	struct fill *fill;

	volume->import = volume_import_claim(session->rt, volume->req, session->identity,
					     volume_open_on_import_end, volume, err);
	if (!volume->import)
		return jaco_err_pass(err);
	fill = volume->import->fill;
	session->input_bytes = &fill->bytes;
	spec->path = fill->record->volumes.v[0].bound ? fill->record->volumes.v[0].to : NULL;
	spec->is_new = false;
	spec->is_live = true;
	return 0;
}

/* --- the end of a session --- */

static void volume_open_on_released(void *ctx)
{
	struct volume_session *volume = ctx;
	const struct jaco_err *why = volume->why.code ? &volume->why : NULL;

	volume->transfer = NULL;
	if (volume->import)
		volume_import_finish(volume->import, why);
	volume->import = NULL;
	session_reply(&volume->session, NULL, why);
}

/* The reply follows the cleanup. */
static void volume_open_end_transfer(void *ctx, const struct jaco_err *err)
{
	struct volume_session *volume = ctx;

	volume->call = NULL;
	if (volume->req->hold && !volume->req->into && !err) {
		session_send_status(&volume->session, 0);
		return; /* keep the volume until the caller disconnects */
	}
	if (err)
		volume->why = *err;
	transfer_end(volume->transfer, !err, volume_open_on_released, volume);
}

static void volume_open_on_end(struct session *session, int status, const struct jaco_err *err)
{
	struct volume_session *volume = (struct volume_session *)session;

	if (volume->req->into && !err)
		volume->call = engine_flush(session->rt->engine, volume_open_end_transfer, volume);
	else
		volume_open_end_transfer(volume, err);
}

static void volume_open_release(struct session *session)
{
	struct volume_session *volume = (struct volume_session *)session;
	struct jaco_err over = JACO_ERR_INIT;

	jaco_err_set(&over, JACO_CONTAINER_EXITED, "the command has ended");
	engine_cancel(volume->call);
	if (volume->import)
		volume_import_finish(volume->import, &over);
	transfer_end(volume->transfer, false, NULL, NULL);
}

static const struct session_kind volume_open_kind = {.size = sizeof(struct volume_session),
						     .on_end = volume_open_on_end,
						     .release = volume_open_release};

/* --- its start --- */

static void volume_open_archive(void *ctx, const struct jaco_err *err)
{
	struct volume_session *volume = ctx;
	const struct wire_volume_open *req = volume->req;
	struct engine_archive_spec spec = {.path = req->into && !req->inside ? TRANSFER_PARENT
									     : TRANSFER_PATH,
					   .is_written = req->into,
					   .on_kind = session_on_kind};

	volume->call = NULL;
	if (err)
		volume_open_end_transfer(volume, err);
	else
		volume->session.attach = engine_archive(volume->session.rt->engine, volume->helper,
							&spec, &session_ops, volume);
}

/* Docker ignores the entry "." of an archive, so the directory would belong to root. */
static void volume_open_on_ready(void *ctx, const char *container, const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;
	struct volume_session *volume = ctx;
	const struct wire_volume_open *req = volume->req;
	struct engine *engine = volume->session.rt->engine;

	if (!err)
		volume->helper = jaco_arena_strdup(volume->session.call->arena, container);
	if (!err && req->into && req->inside && req->uid && !engine_info(engine)->is_podman &&
	    tar_directory(&tar, TRANSFER_PATH, req->mode, req->uid, req->gid))
		volume->call =
			engine_container_put(engine, container, &tar, volume_open_archive, volume);
	else
		volume_open_archive(volume, err);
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
	struct volume_session *volume;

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
	volume = session_new(rt, call, req->session, &volume_open_kind, err);
	if (!volume)
		return jaco_err_pass(err);
	volume->req = req;
	jaco_log_notice(req->into ? "writing to a volume" : "reading a volume",
			KV_STR(deployment, req->deployment), KV_STR(identity, call->identity),
			KV_STR(reason, req->volume));
	if (req->operation && volume_open_claim(volume, &spec, &volume->why) < 0)
		session_reply(&volume->session, NULL, &volume->why);
	else
		volume->transfer = transfer_begin(rt, &spec, volume_open_on_ready, volume);
	return 0;
}
