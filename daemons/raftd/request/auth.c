/* SPDX-License-Identifier: Apache-2.0
 *
 * auth.c - looks up tokens and sessions by their hash, in constant time. */
#include "daemons/raftd/request/auth.h"

#include <string.h>

#include "daemons/raftd/store/read.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

int auth_check_token(const struct wire_token *token, struct jaco_err *err)
{
	if (token->revoked)
		return jaco_err_set(err, JACO_TOKEN_REVOKED, "the token of %s was revoked",
				    token->identity);
	if (token->expires != 0 && token->expires <= (uint64_t)jaco_time_wall_ms())
		return jaco_err_set(err, JACO_TOKEN_EXPIRED, "the token of %s has expired",
				    token->identity);
	return 0;
}

static bool auth_hash_eq(const char *a, const char *b)
{
	return strlen(a) == strlen(b) && jaco_secret_eq(a, b, strlen(b));
}

const struct wire_token_session *auth_find_session(const struct wire_token *token, const char *hash)
{
	const struct wire_token_session *found = NULL;
	uint64_t now = (uint64_t)jaco_time_wall_ms();

	for (size_t i = 0; i < token->sessions.n; i++)
		if (auth_hash_eq(token->sessions.v[i].hash, hash) &&
		    token->sessions.v[i].expires > now)
			found = &token->sessions.v[i];
	return found;
}

int auth_find_token(struct raftd *raftd, const char *plaintext, struct jaco_arena *arena,
		    struct wire_token *out_token, char out_hash[static JACO_SHA256_TEXT_BYTES],
		    struct jaco_err *err)
{
	bool is_found = false;
	int rc;

	jaco_sha256_text(plaintext, strlen(plaintext), out_hash);
	/* compare all tokens, so that timing does not reveal which one matched */
	RAFTD_FOREACH(raftd, "/token/", wire_token, token, arena, rc, err) {
		bool is_session = auth_find_session(&token, out_hash) != NULL;

		if (auth_hash_eq(token.hash, out_hash) || is_session) {
			*out_token = token;
			is_found = true;
		}
	}
	if (rc < 0)
		return rc;
	if (!is_found)
		return jaco_err_set(err, JACO_TOKEN_INVALID, "the token is unknown");
	return auth_check_token(out_token, err);
}
