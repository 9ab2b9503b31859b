/* SPDX-License-Identifier: Apache-2.0
 *
 * auth.h - authenticates operator tokens and their sessions. */
#pragma once

#include "daemons/raftd/raftd.h"
#include "libjaco/base/digest.h"

/* Find the token that @plaintext belongs to, directly or as one of its sessions (session.c).
 * @out_hash is the hash of @plaintext.  Errors: TOKEN_INVALID, TOKEN_REVOKED, TOKEN_EXPIRED. */
int auth_find_token(struct raftd *raftd, const char *plaintext, struct jaco_arena *arena,
		    struct wire_token *out_token, char out_hash[static JACO_SHA256_TEXT_BYTES],
		    struct jaco_err *err);

/* The unexpired session of @token that has @hash, or NULL. */
const struct wire_token_session *auth_find_session(const struct wire_token *token,
						   const char *hash);

/* Check that @token is still valid.  Errors: TOKEN_REVOKED, TOKEN_EXPIRED. */
int auth_check_token(const struct wire_token *token, struct jaco_err *err);
