/* SPDX-License-Identifier: Apache-2.0
 *
 * session.h - connects a caller, possibly through another node, to an attachment of the engine.
 * exec.open, volume.open and backup.open begin sessions, and exec.send has their input.
 *
 * Both directions have flow control.  A slow caller pauses the output.  Unread input delays the
 * replies to exec.send, and a caller has only a few of those in flight.  They may arrive in any
 * order and are processed by sequence number. */
#pragma once

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/io/life.h"

struct session;

struct session_kind {
	size_t size; /* of its own struct, which begins with the session */
	/* The attachment has ended; session_reply() must follow.  NULL: reply with @status. */
	void (*on_end)(struct session *session, int status, const struct jaco_err *err);
	/* The session is over, for any reason. */
	void (*release)(struct session *session);
};

struct session {
	struct jaco_life life;
	struct runtimed *rt;
	struct jaco_call *call;

	/* Its kind sets these, and passes session_ops with the session to the engine. */
	struct engine_attach *attach;
	struct once *once; /* a one-off container, which owns the attachment; NULL: none */
	uint32_t rows, columns;
	struct wire_exec_said first; /* the event that reports the start */
	uint64_t *input_bytes;       /* counts the input; may be NULL */

	TAILQ_ENTRY(session) entry;
	const struct session_kind *kind;
	char name[65];
	char identity[JACO_IDENTITY_MAX];
	bool is_started, is_paused;
	struct jaco_timer poll;
	uint64_t next; /* sequence number of the next exec.send */
	size_t n_sends;
	TAILQ_HEAD(, session_send) sends;
};

extern const struct engine_attach_ops session_ops;

/* Returns the struct of @kind; or NULL.  Errors: TOO_MANY_REQUESTS. */
void *session_new(struct runtimed *rt, struct jaco_call *call, const char *name,
		  const struct session_kind *kind, struct jaco_err *err);

/* For engine_archive_spec.on_kind. */
void session_on_kind(void *ctx, bool is_dir);

void session_send_status(struct session *session, int status);

/* End the session and its call.  @status: the exit status of a command, else NULL. */
void session_reply(struct session *session, const int *status, const struct jaco_err *err);
