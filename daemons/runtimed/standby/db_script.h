/* SPDX-License-Identifier: Apache-2.0
 *
 * db_script.h - runs an action of a standby's script, or of a recipe, in a container. */
#pragma once

#include "libjaco/engine/attach.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/wire.h"

#define DB_NAME_BYTES  64
#define DB_OFFER_BYTES (240 << 10) /* see standby_source */

struct db_script;

struct db_script_spec {
	const char *text;
	const char *container;
	const char *user; /* NULL: the container's */
	const char *action, *mounts, *name;
	const char *argument;         /* may be NULL */
	const struct jaco_buf *input; /* all of stdin; may be NULL */
	bool is_session;              /* stdin stays open for db_script_send() */
	/* Each line, without its end.  May be NULL, and must not stop the script. */
	void (*on_line)(void *ctx, bool is_stderr, const char *line);
	/* Called once, from the loop.  @err: CONTAINER_EXITED - the action has failed, with its
	 * reason.  After an error of the engine, the action may still be running. */
	void (*on_end)(void *ctx, const struct jaco_err *err);
	void *ctx;
};

/* Starts zeroed, and must not move while it runs. */
struct db_script {
	struct engine_attach *attach; /* NULL: it is not running */
	struct db_script_spec spec;   /* only its callbacks and flags */
	struct jaco_buf input, lines[2];
	bool has_started;
	char error[JACO_ERR_TEXT_MAX]; /* the last error on stderr, or else its last line */
	bool is_error_marked;
};

/* The script for the primary's container, which has @service. */
const char *db_script_for_primary(const struct jaco_service *service, struct jaco_arena *arena);

/* @spec is borrowed for this call.  @script must not be running. */
void db_script_begin(struct db_script *script, struct engine *engine,
		     const struct db_script_spec *spec);

/* Write @line and a newline to a session. */
void db_script_send(struct db_script *script, const char *line);

/* Disconnect and release all; no callback follows.  The action only sees the end of stdin. */
void db_script_stop(struct db_script *script);

/* Copy the rest of the line of @offer that begins with the word @key.  False if there is none. */
bool db_script_find_line(const struct jaco_buf *offer, const char *key, char *out, size_t size);

/* The name of @record's standby in the database.  No other record ever has it. */
void db_script_name(const struct wire_standby *record, char out[static DB_NAME_BYTES]);

/* The mount of @service that has the original data of @record; NULL: none.  Accepts NULL. */
const struct jaco_mount *db_script_find_mount(const struct jaco_service *service,
					      const struct wire_standby *record);

/* The scripts, embedded by the build. */
extern const char db_script_pg_primary_sh[], db_script_pg_follower_sh[];
