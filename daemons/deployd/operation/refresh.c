/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/operation/refresh.h"

#include <string.h>

#include "daemons/deployd/admission/data/cover.h"
#include "daemons/deployd/data/ledger.h"
#include "daemons/deployd/data/legacy.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/group.h"
#include "libjaco/wire/records.h"

#define POLL_MS  1000 /* for this node to lead */
#define IDLE_MS  3000 /* for it to lead no longer, and for more data to protect */
#define RETRY_MS 60000

static void refresh_on_committed(void *ctx, const struct machine_result *result,
				 const struct jaco_err *err)
{
	if (result)
		return;
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot update the deployment's record", err);
	((struct raftd *)ctx)->is_refreshed = false;
}

static bool refresh_propose(struct raftd *raftd, struct draft *txn, const char *deployment)
{
	if (txn->err.code == JACO_OK)
		(void)store_propose(&raftd->node.store, &txn->txn, refresh_on_committed, raftd,
				    &txn->err);
	if (txn->err.code != JACO_OK)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot update the deployment's record",
				 &txn->err, KV_STR(deployment, deployment));
	return txn->err.code == JACO_OK;
}

static bool refresh_is_backup(const char *service)
{
	return jaco_str_starts(service, JACO_BACKUP_JOB) ||
	       jaco_str_starts(service, JACO_DRILL_JOB);
}

/* Build the deployment record from the current manifest with this version; NULL if unreadable. */
static const struct wire_deployment *refresh_resolve(struct raftd *raftd,
						     const struct jaco_view *view,
						     struct jaco_arena *arena,
						     const struct wire_deployment *old)
{
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_revision revision;

	if (store_get(&raftd->node.store, deploy_revision_key(arena, old->name, old->revision),
		      &wire_revision_desc, arena, &revision, NULL, &err) <= 0)
		return NULL;
	manifest = deploy_manifest(&revision, arena, &err);
	if (!manifest)
		return NULL;
	deploy_resolve(view, old, manifest, arena);
	return jaco_records_deployment(manifest, arena);
}

static bool refresh_is_equal(const struct wire_deployment *a, const struct wire_deployment *b)
{
	jaco_auto(jaco_buf) struct jaco_buf one = JACO_BUF_INIT, other = JACO_BUF_INIT;

	return jaco_pack(&one, &wire_deployment_desc, a, NULL) >= 0 &&
	       jaco_pack(&other, &wire_deployment_desc, b, NULL) >= 0 && one.n == other.n &&
	       memcmp(one.data, other.data, one.n) == 0;
}

/* Returns @old with the table of data and the backup jobs of @fresh. */
static struct wire_deployment refresh_merge(const struct wire_deployment *old,
					    const struct wire_deployment *fresh,
					    struct jaco_arena *arena)
{
	struct wire_deployment now = *old;

	now.services.v = jaco_arena_alloc_n(arena, old->services.n + fresh->services.n + 1,
					    sizeof(*now.services.v));
	now.pieces = fresh->pieces;
	now.has_pieces = true;
	now.protect = fresh->protect;
	for (size_t i = 0; i < old->services.n; i++)
		now.services.v[i] = old->services.v[i];
	for (size_t i = 0; i < fresh->services.n; i++) {
		struct wire_service *job = &fresh->services.v[i];
		struct wire_service *before = deploy_service(&now, job->name);

		if (before) {
			job->epoch = before->epoch;
			before->disposable = job->disposable;
			before->needs = job->needs;
			before->covers = job->covers;
			before->covers_empty = job->covers_empty;
		}
		if (!job->job || !refresh_is_backup(job->name))
			continue;
		if (before && before->job)
			job->job->asked = before->job->asked;
		if (before)
			*before = *job;
		else if (now.services.n < JACO_SERVICES_MAX)
			now.services.v[now.services.n++] = *job;
	}
	return now;
}

static void refresh_deployment(struct raftd *raftd, const struct jaco_view *view, const char *key,
			       const struct wire_deployment *old, uint64_t revision,
			       struct jaco_arena *arena)
{
	struct draft txn = {.raftd = raftd, .arena = arena};
	const struct wire_deployment *fresh;
	struct wire_deployment now;

	fresh = old->deleting ? NULL : refresh_resolve(raftd, view, arena, old);
	if (!fresh)
		return;
	now = refresh_merge(old, fresh, arena);
	now.sharers = jaco_group_list_sharers(view, &now, arena);
	if (refresh_is_equal(old, &now))
		return;
	jaco_log_notice("record updated", KV_STR(deployment, old->name));
	draft_replace(&txn, key, revision, &wire_deployment_desc, &now);
	(void)refresh_propose(raftd, &txn, old->name);
}

/* The spec hashes stay, so no container is replaced. */
static int refresh_convert(struct draft *txn, const struct api_facts *facts, const char *name,
			   struct jaco_err *err)
{
	const char *key = deploy_key(txn->arena, name);
	struct wire_deployment record = {.name = name};
	struct ledger ledger = ledger_open(txn, facts);
	uint64_t version = 0;

	(void)deploy_read(facts, name, &record, &version, &JACO_ERR_INIT); /* it may be deleted */
	ledger_enter(&ledger, &record, deploy_read_manifest(facts, &record, &JACO_ERR_INIT));
	ledger_leave(&ledger, &record);
	ledger_close(&ledger);
	draft_compare(txn, key, version);
	if (version)
		draft_put(txn, key, &wire_deployment_desc, &record);
	return 0;
}

static bool refresh_each(struct raftd *raftd, struct wire_strs deployments,
			 int (*update)(struct draft *txn, const struct api_facts *facts,
				       const char *name, struct jaco_err *err))
{
	bool is_good = true;

	for (size_t i = 0; i < deployments.n; i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct draft txn = {.raftd = raftd, .arena = &arena};
		const struct api_facts *facts =
			api_facts_read(raftd, deployments.v[i], &arena, &txn.err);

		if (facts)
			(void)update(&txn, facts, deployments.v[i], &txn.err);
		is_good &= refresh_propose(raftd, &txn, deployments.v[i]);
	}
	return is_good;
}

/* Reading the facts again ends the life of @facts. */
static bool refresh_data(struct raftd *raftd, const struct api_facts *facts)
{
	struct wire_strs due = legacy_list_due(facts);

	if (due.n > 0)
		return refresh_each(raftd, due, refresh_convert);
	JACO_VIEW_FOREACH_RECORD(facts->view, "/deployment/", wire_deployment, deployment)
		if (cover_is_due(facts, deployment))
			wire_strs_add(&due, deployment->name, facts->arena);
	return refresh_each(raftd, due, cover_put);
}

static void refresh_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	const struct jaco_view_entry *entry;
	const struct api_facts *facts;

	jaco_timer_arm(timer, raftd->is_refreshed ? IDLE_MS : POLL_MS);
	if (!raftd->node.is_initialised || !store_is_leader(&raftd->node.store) ||
	    raftd->node.store.refusal) {
		raftd->is_refreshed = false; /* the leader may have an older version */
		return;
	}
	facts = api_facts_read(raftd, NULL, &arena, &err);
	if (!facts)
		return;
	if (raftd->is_refreshed) {
		if (!refresh_data(raftd, facts))
			jaco_timer_arm(timer, RETRY_MS);
		return;
	}
	raftd->is_refreshed = true;
	JACO_VIEW_FOREACH(facts->view, "/deployment/", entry) {
		jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;

		refresh_deployment(raftd, facts->view, entry->key, entry->msg, entry->revision,
				   &scratch);
	}
}

void refresh_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->refresh, refresh_on_timer, raftd);
	jaco_timer_arm(&raftd->refresh, POLL_MS);
}
