/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/grant.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/backup/backup.h"
#include "daemons/runtimed/backup/expired.h"
#include "daemons/runtimed/prepare/files.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define KEY         "/grant/storage"
#define EXPIRED_KEY "/grant/expired"
#define DEADLINE_MS 5000
#define RENEW_MS    10000
#define RETRY_MS    1000
#define LAPSE_MS    60000

struct grant {
	struct runtimed *rt;
	struct slot *slot; /* has the right or asks for it, with a reference; or NULL */
	char id[JACO_REPLICA_ID_BYTES]; /* of the last such slot */
	bool is_removal, is_revoked;
	int64_t sent_ms, confirmed_ms; /* when the last write was sent; and the last good one */
	struct jaco_pending *write, *list;
	struct jaco_timer renew;
	uint64_t seen_revision; /* of the record */
	int64_t seen_ms;
};

static const struct wire_cluster_meta *grant_find_cluster(const struct runtimed *rt)
{
	return jaco_view_get(rt->view, "/cluster/meta");
}

void grant_name_cluster(const struct runtimed *rt, char out[static GRANT_NAME_BYTES])
{
	const struct wire_cluster_meta *meta = grant_find_cluster(rt);

	(void)jaco_str_format(out, GRANT_NAME_BYTES, "jaco-%.8s-%" PRIu64 "-", rt->cluster_id,
			      meta ? meta->cluster_epoch : 0);
}

void grant_print_restores(const struct runtimed *rt, struct jaco_buf *out)
{
	const struct wire_cluster_meta *meta = grant_find_cluster(rt);

	for (size_t i = 0; meta && i < meta->restores.n; i++)
		jaco_buf_printf(out, "%s%s", i ? " " : "", meta->restores.v[i]);
}

/* Replace the record that the view has at @key; with NULL, delete it. */
static struct jaco_pending *grant_store(struct grant *grant, const char *key,
					const struct wire_grant *record,
					void (*done)(void *, const void *, const struct jaco_err *))
{
	jaco_auto(jaco_buf) struct jaco_buf value = JACO_BUF_INIT;
	const struct jaco_view_entry *entry = jaco_view_entry(grant->rt->view, key);
	struct wire_compare compare = {.key = key, .revision = entry ? entry->revision : 0};
	struct wire_txn txn = {.compares = {.v = &compare, .n = 1}};
	struct wire_put put = {.key = key};

	if (record && jaco_pack(&value, &wire_grant_desc, record, NULL) < 0)
		return NULL;
	put.value = (struct wire_bin){value.data, value.n};
	txn.puts.v = &put;
	txn.puts.n = record != NULL;
	txn.deletes = (struct wire_strs){.v = &key, .n = record == NULL};
	return jaco_client_call(&grant->rt->daemon->raftd, &wire_raftd_kv_txn, &txn, DEADLINE_MS,
				done, grant);
}

/* --- the right --- */

static bool grant_is_recorded(const struct grant *grant)
{
	const struct wire_grant *record = jaco_view_get(grant->rt->view, KEY);

	return record && jaco_str_eq(record->holder, grant->id);
}

static bool grant_has_restore(const struct runtimed *rt)
{
	JACO_VIEW_FOREACH_RECORD(rt->view, "/operation/", wire_operation, record)
		if (record->kind == JACO_OPERATION_RESTORE && record->phase == JACO_PHASE_FILL)
			return true;
	return false;
}

/* The script ends restic within a second, and then releases the right. */
static void grant_revoke(struct grant *grant)
{
	char path[FILES_PATH_BYTES];

	files_path(grant->slot, BACKUP_GRANT, path);
	(void)unlink(path);
	grant->is_revoked = true;
}

static void grant_drop_slot(struct grant *grant)
{
	if (!grant->slot)
		return;
	grant_revoke(grant);
	jaco_life_release(&grant->slot->life);
	grant->slot = NULL;
}

static void grant_on_written(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_txn_result *result = reply;
	struct grant *grant = ctx;
	char path[FILES_PATH_BYTES], text[32];

	grant->write = NULL;
	jaco_timer_arm(&grant->renew, RETRY_MS);
	if (err || !result->succeeded || !grant->slot || grant->is_revoked)
		return;
	files_path(grant->slot, BACKUP_GRANT, path);
	(void)jaco_str_format(text, sizeof(text), "%" PRIu64 "\n", result->revision);
	if (jaco_fs_replace(path, text, strlen(text), 0644, &JACO_ERR_INIT) < 0)
		return;
	grant->confirmed_ms = grant->sent_ms;
	jaco_timer_arm(&grant->renew, RENEW_MS);
}

static void grant_write(struct grant *grant)
{
	grant->sent_ms = runtimed_now(grant->rt);
	grant->write = grant_store(grant, KEY,
				   grant->slot ? &(struct wire_grant){.holder = grant->id} : NULL,
				   grant_on_written);
}

/* Renew the right, or delete its record after the release. */
static void grant_on_renew(struct jaco_timer *timer, void *ctx)
{
	struct grant *grant = ctx;

	if (!grant->write && grant_is_recorded(grant) && (!grant->slot || !grant->is_revoked))
		grant_write(grant);
	else if (!grant->write && !grant_is_recorded(grant) && !grant->confirmed_ms)
		grant_drop_slot(grant); /* another node was first */
}

static void grant_refresh(struct runtimed *rt);

const char *grant_take(struct slot *slot, bool is_removal)
{
	struct runtimed *rt = slot->rt;
	struct grant *grant = rt->parts.grant;
	int64_t now = runtimed_now(rt);

	if (!grant || (is_removal && grant_has_restore(rt)))
		return "no";
	grant_refresh(rt);
	if (grant->slot && (grant->slot != slot || grant->is_revoked))
		return "no";
	if (grant->write)
		return "wait";
	if (grant->slot && grant->confirmed_ms && now - grant->confirmed_ms < RENEW_MS)
		return grant_is_recorded(grant) ? "yes" : "wait";
	if (grant->seen_revision && !grant_is_recorded(grant) && now - grant->seen_ms < LAPSE_MS)
		return "no";
	if (!grant->slot)
		jaco_life_hold(&slot->life);
	grant->slot = slot;
	grant->is_removal = is_removal;
	grant->is_revoked = false;
	grant->confirmed_ms = 0;
	(void)jaco_str_copy(grant->id, sizeof(grant->id), slot->id);
	grant_write(grant);
	return "wait";
}

void grant_release(struct slot *slot)
{
	struct grant *grant = slot->rt->parts.grant;

	if (!grant || grant->slot != slot)
		return;
	grant_drop_slot(grant);
	jaco_timer_arm(&grant->renew, 0);
}

/* --- expired snapshots --- */

static void grant_on_listed(void *ctx, const void *reply, const struct jaco_err *err)
{
	((struct grant *)ctx)->list = NULL;
}

static struct wire_strs grant_get_expired(const struct runtimed *rt)
{
	const struct wire_grant *record = jaco_view_get(rt->view, EXPIRED_KEY);

	return record ? record->expired : (struct wire_strs){.n = 0};
}

/* False, and "wait" in @out, until the view has @wanted. */
static bool grant_store_expired(struct runtimed *rt, struct wire_strs wanted, struct jaco_buf *out)
{
	if (wanted.n == grant_get_expired(rt).n)
		return true;
	if (rt->parts.grant && !rt->parts.grant->list)
		rt->parts.grant->list = grant_store(
			rt->parts.grant, EXPIRED_KEY,
			wanted.n ? &(struct wire_grant){.expired = wanted} : NULL, grant_on_listed);
	jaco_buf_add_str(out, "wait\n");
	return false;
}

void grant_expire(struct runtimed *rt, const char *text, struct jaco_buf *out)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_strs all =
		expired_add(grant_get_expired(rt), expired_read(text, &arena), &arena);

	if (grant_store_expired(rt, all, out))
		for (size_t i = 0; i < all.n; i++)
			jaco_buf_printf(out, "%s\n", all.v[i]);
}

void grant_note_removed(struct runtimed *rt, const char *text, struct jaco_buf *out)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	(void)grant_store_expired(
		rt, expired_drop(grant_get_expired(rt), expired_read(text, &arena), &arena), out);
}

/* --- for the daemon --- */

static void grant_refresh(struct runtimed *rt)
{
	const struct jaco_view_entry *entry = jaco_view_entry(rt->view, KEY);
	uint64_t revision = entry ? entry->revision : 0;
	struct grant *grant = rt->parts.grant;
	struct slot *slot;

	if (!grant) {
		grant = rt->parts.grant = jaco_alloc(sizeof(*grant));
		grant->rt = rt;
		jaco_timer_init(rt->loop, &grant->renew, grant_on_renew, grant);
	}
	if (revision != grant->seen_revision)
		grant->seen_ms = runtimed_now(rt);
	grant->seen_revision = revision;
	slot = grant->slot;
	if (slot && (jaco_life_is_over(&slot->life) || !slot_may_run(slot)))
		grant_release(slot);
	else if (slot && grant->is_removal && grant_has_restore(rt))
		grant_revoke(grant);
}

static void grant_fini(struct runtimed *rt, const struct jaco_err *why)
{
	struct grant *grant = rt->parts.grant;

	if (!grant)
		return;
	grant_drop_slot(grant);
	jaco_client_cancel(grant->write);
	jaco_client_cancel(grant->list);
	jaco_timer_fini(&grant->renew);
	jaco_free(grant);
	rt->parts.grant = NULL;
}

static void grant_sweep(struct runtimed *rt, struct pass *pass)
{
	grant_refresh(rt);
}

const struct part grant_part = {.sweep = grant_sweep, .stop = grant_fini};
