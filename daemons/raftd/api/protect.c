/* SPDX-License-Identifier: Apache-2.0
 *
 * protect.c - serves backup.protect, which makes protect the default of the cluster.
 * admission/data/cover.h then protects the existing deployments. */
#include "daemons/raftd/api/storage.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/daemon/keys.h"

/* Returns the name of a confined token, or NULL. */
static const char *protect_find_confined(struct raftd *raftd, uint64_t now_ms,
					 struct jaco_arena *arena)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_token token;

	while (store_next(&raftd->node.store, jaco_keys_token(arena, ""), key, &wire_token_desc,
			  arena, &token, NULL, &JACO_ERR_INIT) > 0)
		if (token.deployments.n > 0 && !token.read_only && !token.revoked &&
		    (token.expires == 0 || token.expires > now_ms))
			return token.identity;
	return NULL;
}

/* A confined token may not have backups that expose the password (admit_confined.c).  The default
 * must neither give it those, nor make each of its applies fail. */
static int protect_check(struct raftd *raftd, struct jaco_arena *arena, struct jaco_err *err)
{
	const struct api_facts *facts = api_read_facts(raftd, "", arena, err);
	const char *token;

	if (!facts)
		return jaco_err_pass(err);
	if (!storage_exists(raftd))
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"the cluster has no storage for backups. Run: jaco backup setup "
			"REPOSITORY --protect-all");
	token = storage_exposes_password(raftd) ? protect_find_confined(raftd, facts->now_ms, arena)
						: NULL;
	if (token)
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"backups send the storage's password over HTTP, so the services "
			"of the token %s could read it. Set up a storage with HTTPS",
			token);
	return 0;
}

int raftd_on_backup_protect(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_cluster_protect *req, struct jaco_err *err)
{
	const char *key = jaco_keys_cluster_protect(call->arena, "");
	struct draft txn = api_begin(raftd, call);

	if (req->all && protect_check(raftd, call->arena, err) < 0)
		return jaco_err_pass(err);
	if (req->all)
		draft_put(&txn, key, &wire_cluster_protect_desc, req);
	else
		draft_delete(&txn, key);
	draft_audit(&txn, JACO_AUDIT_BACKUP_STORAGE, call->identity,
		    (const char *const[]){"protect_all", req->all ? "on" : "off", NULL});
	return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
}
