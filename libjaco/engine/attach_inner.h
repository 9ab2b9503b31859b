/* SPDX-License-Identifier: Apache-2.0
 *
 * attach_inner.h - the internals of an attachment, shared by attach.c and archive.c. */
#pragma once

#include "libjaco/engine/attach.h"
#include "libjaco/engine/call.h"
#include "libjaco/engine/owners.h"
#include "libjaco/wire/chan.h"

#define ENGINE_HANGUP_MARK  64
#define ENGINE_ATTACH_PART  32768        /* most bytes per on_output call */
#define ENGINE_ATTACH_INPUT (256u << 10) /* input buffer: a response header, or part of a chunk */

struct engine_archive;

enum engine_attach_kind {
	ATTACH_COMMAND,
	ATTACH_CONTAINER, /* its main process */
	ATTACH_PORT,
	ATTACH_READ, /* download or upload an archive */
	ATTACH_WRITE,
};
enum engine_attach_stage { STAGE_CREATING, STAGE_REQUESTED, STAGE_STREAMING, STAGE_ENDED };

struct engine_attach {
	struct jaco_life life;
	struct engine *engine;
	enum engine_attach_stage stage;
	enum engine_attach_kind kind;
	bool has_terminal;
	struct engine_archive *archive; /* NULL for other kinds */
	struct owners owners;           /* for downloads from an engine with userns-remap */
	struct jaco_io connecting;
	int fd;            /* while connecting; else -1 */
	bool is_finishing; /* close stdin when the queue is empty */
	char id[ENGINE_ID_BYTES];
	struct {
		char container[ENGINE_ID_BYTES], *user, mark[ENGINE_HANGUP_MARK];
	} terminal;               /* if the command has a terminal */
	struct engine_call *call; /* creates the exec, or fetches its exit status */
	struct engine_call *resize;
	struct jaco_chan chan;
	bool has_chan;
	struct jaco_timer timer; /* next poll */
	unsigned n_polls;
	size_t left; /* bytes left in the current chunk */
	bool is_stderr;
	int status;
	struct jaco_err why; /* why the setup failed */
	const struct engine_attach_ops *ops;
	void *ctx;
};

/* Allocate an attachment, with only the members set that its cleanup needs. */
struct engine_attach *engine_attach_new(struct engine *engine, enum engine_attach_kind kind,
					const struct engine_attach_ops *ops, void *ctx);

/* Enter STAGE_STREAMING, and notify the owner. */
void engine_attach_start(struct engine_attach *attach);

/* End the attachment and its calls, without a callback. */
void engine_attach_release(struct engine_attach *attach);

/* End the attachment and call on_end, unless it has already ended.  @err is NULL on success. */
void engine_attach_complete(struct engine_attach *attach, const struct jaco_err *err);

/* Send @request to the engine on a new connection.  Errors: UNAVAILABLE. */
int engine_attach_request(struct engine_attach *attach, const struct jaco_buf *request,
			  const struct jaco_chan_ops *chan_ops, struct jaco_err *err);

/* Parse the response header.  Returns its length, or 0 if it is incomplete.  If the engine rejected
 * the request, the result is negative and @err has the engine's message. */
int64_t engine_attach_head(const struct engine_attach *attach, const struct jaco_buf *in,
			   struct jaco_err *err);

/* engine_attach_write() and engine_attach_finish() for archives; in archive.c. */
void engine_archive_write(struct engine_attach *attach, const void *data, size_t n);
void engine_archive_finish(struct engine_attach *attach);
