/* SPDX-License-Identifier: Apache-2.0
 *
 * storage.c - keeps the backup repository and its credentials sealed in the store. */
#include <string.h>

#include "daemons/raftd/api/storage.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/records.h"

#define KEY "/secret/backup"

int raftd_on_backup_setup(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_backup_storage *req, struct jaco_err *err)
{
	struct wire_sealed record = {.updated = (uint64_t)jaco_time_wall_ms()};
	struct draft txn = api_begin(raftd, call);

	draft_audit(&txn, JACO_AUDIT_BACKUP_STORAGE, call->identity, (const char *const[]){NULL});
	if (req->env.n == 0) {
		draft_delete(&txn, KEY);
		return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
	}
	if (jaco_records_check_storage(&req->env, err) < 0 ||
	    api_seal(raftd, KEY, &wire_backup_storage_desc, req, call->arena, &record.data, err) <
		    0)
		return -(int)err->code;
	draft_put(&txn, KEY, &wire_sealed_desc, &record);
	return api_commit(&txn, call, NULL, api_reply_changed, NULL, err);
}

static int storage_read(struct raftd *raftd, struct jaco_arena *arena,
			struct wire_backup_storage *out, struct jaco_err *err)
{
	int rc = api_get_sealed(raftd, KEY, &wire_backup_storage_desc, arena, out, NULL, err);

	return rc != 0 ? rc : deploy_refuse_storage(err);
}

bool storage_exists(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_backup_storage storage;

	return storage_read(raftd, &arena, &storage, &JACO_ERR_INIT) > 0;
}

/* S3 signs its requests, and sends no secret. */
bool storage_exposes_password(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_backup_storage storage = {.env = {.n = 0}};
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *repository;

	if (storage_read(raftd, &arena, &storage, &ignored) < 0)
		return false;
	repository = wire_dict_get(&storage.env, "RESTIC_REPOSITORY");
	return repository && jaco_str_starts(repository, "rest:http://") &&
	       (strchr(repository, '@') || wire_dict_get(&storage.env, "RESTIC_REST_PASSWORD"));
}

static void storage_reply(struct raftd *raftd, struct jaco_call *call, uint64_t revision, void *ctx)
{
	const struct wire_backup_storage *storage = ctx;

	jaco_call_reply(call, raftd_backup_storage, storage);
}

/* Reads by users are audited; reads by runtimed are not. */
int raftd_on_backup_storage(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_backup_storage *storage = jaco_arena_alloc(call->arena, sizeof(*storage));
	struct draft txn;

	if (storage_read(raftd, call->arena, storage, err) < 0)
		return -(int)err->code;
	if (call->role == ROLE_RUNTIMED) {
		storage_reply(raftd, call, 0, storage);
		return 0;
	}
	txn = api_begin(raftd, call);
	draft_audit(&txn, JACO_AUDIT_BACKUP_STORAGE, call->identity,
		    (const char *const[]){"read", "keys", NULL});
	return api_commit(&txn, call, NULL, storage_reply, storage, err);
}
