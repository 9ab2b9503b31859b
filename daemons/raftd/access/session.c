/* SPDX-License-Identifier: Apache-2.0
 *
 * session.c - sessions of the dashboard.  Signing in exchanges a user's token for a session token,
 * which is part of the same record, so all nodes accept it with the same rights.  A session ends
 * with the user's token, after 12 hours, or at sign-out. */
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/auth.h"
#include "libjaco/base/log.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"

#define SECRET_BYTES 32
#define SESSION_MS   (12ull * 3600 * 1000)
#define SESSIONS_MAX 32 /* per token; a new session evicts the oldest */

static int session_read(struct raftd *raftd, struct jaco_call *call, struct wire_token *out_token,
			uint64_t *out_revision, struct jaco_err *err)
{
	const char *key = jaco_keys_token(call->arena, call->identity);
	int rc = 0;

	*out_token = (struct wire_token){.has = 0};
	*out_revision = 0;
	if (call->is_remote)
		rc = store_get(&raftd->node.store, key, &wire_token_desc, call->arena, out_token,
			       out_revision, err);
	return rc ? rc : jaco_err_set(err, JACO_TOKEN_INVALID, "sign in with a token");
}

/* Keep the newest @most unexpired sessions, except the one whose hash is @but.  The resulting array
 * has room for one more. */
static void session_prune(struct wire_token *token, const char *but, size_t most,
			  struct jaco_arena *arena)
{
	struct wire_token_session *kept =
		jaco_arena_alloc_n(arena, SESSIONS_MAX + 1, sizeof(*kept));
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	size_t n = 0;

	for (size_t i = 0; i < token->sessions.n; i++)
		if (token->sessions.v[i].expires > now &&
		    !jaco_str_eq(token->sessions.v[i].hash, but))
			kept[n++] = token->sessions.v[i];
	token->sessions.v = kept + (n > most ? n - most : 0);
	token->sessions.n = JACO_MIN(n, most);
}

/* Sessions are not audited, just like CLI connections: a read-only token could otherwise flood the
 * audit log and push out all other entries. */
static int session_commit(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_token *token, uint64_t revision, const void *req,
			  api_committed_fn *on_committed, void *ctx, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);

	draft_replace(&txn, jaco_keys_token(call->arena, call->identity), revision,
		      &wire_token_desc, token);
	return api_commit(&txn, call, req, on_committed, ctx, err);
}

static void session_on_begun(struct raftd *raftd, struct jaco_call *call, uint64_t revision,
			     void *ctx)
{
	struct wire_token_issued answer = {.identity = call->identity, .token = ctx};

	jaco_log_notice("signed in to the dashboard", KV_STR(identity, call->identity));
	jaco_call_reply(call, raftd_session_begin, &answer);
}

int raftd_on_session_begin(struct raftd *raftd, struct jaco_call *call,
			   const struct wire_nothing *req, struct jaco_err *err)
{
	char *secret = jaco_arena_alloc(call->arena, 2 * SECRET_BYTES + 1);
	char hash[JACO_SHA256_TEXT_BYTES];
	struct wire_token token;
	uint64_t revision;

	if (session_read(raftd, call, &token, &revision, err) < 0)
		return -(int)err->code;
	if (!jaco_str_eq(call->proof, token.hash)) /* else a session could extend itself */
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "a session cannot start another one. Sign in with the token %s",
				    call->identity);
	jaco_random_hex(secret, SECRET_BYTES);
	jaco_sha256_text(secret, 2 * SECRET_BYTES, hash);
	session_prune(&token, "", SESSIONS_MAX - 1, call->arena);
	token.sessions.v[token.sessions.n++] = (struct wire_token_session){
		.hash = hash, .expires = (uint64_t)jaco_time_wall_ms() + SESSION_MS};
	return session_commit(raftd, call, &token, revision, req, session_on_begun, secret, err);
}

/* This also ends the caller's connection, which may get TOKEN_REVOKED instead of the reply. */
int raftd_on_session_end(struct raftd *raftd, struct jaco_call *call,
			 const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_token token;
	uint64_t revision;

	if (session_read(raftd, call, &token, &revision, err) < 0)
		return -(int)err->code;
	if (!auth_find_session(&token, call->proof))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "this token is not a session. To revoke it, run: "
				    "jaco token revoke %s",
				    call->identity);
	session_prune(&token, call->proof, SESSIONS_MAX, call->arena);
	return session_commit(raftd, call, &token, revision, req, api_reply_changed, NULL, err);
}
