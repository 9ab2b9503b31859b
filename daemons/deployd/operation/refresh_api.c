/* SPDX-License-Identifier: Apache-2.0
 *
 * refresh_api.c - decides deploy.refresh: one step of refresh.h for one deployment. */
#include <string.h>

#include "daemons/deployd/admission/data/cover.h"
#include "daemons/deployd/data/ledger.h"
#include "daemons/deployd/data/legacy.h"
#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/group.h"
#include "libjaco/wire/records.h"

static bool refresh_is_backup(const char *service)
{
	return jaco_str_starts(service, JACO_BACKUP_JOB) ||
	       jaco_str_starts(service, JACO_DRILL_JOB);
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

/* Build the record from the current manifest with this version, if that can be read. */
static void refresh_rebuild(struct draft *txn, const struct api_facts *facts,
			    const struct wire_deployment *old)
{
	const struct jaco_manifest *manifest = deploy_read_manifest(facts, old, &JACO_ERR_INIT);
	const char *key = deploy_key(txn->arena, old->name);
	struct wire_deployment now;

	if (!manifest)
		return;
	now = refresh_merge(old, jaco_records_deployment(manifest, txn->arena), txn->arena);
	now.sharers = jaco_group_list_sharers(facts->view, &now, txn->arena);
	if (refresh_is_equal(old, &now))
		return;
	draft_replace(txn, key, api_facts_get_version(facts, key), &wire_deployment_desc, &now);
}

/* The spec hashes stay, so no container is replaced. */
static void refresh_convert(struct draft *txn, const struct api_facts *facts, const char *name)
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
}

int deployd_on_deploy_refresh(struct deployd *deployd, struct jaco_call *call,
			      const struct wire_refresh *req, struct jaco_err *err)
{
	const struct api_facts *facts =
		basis_read_facts(deployd, req->deployment, call->arena, err);
	struct draft txn = decision_begin(call);
	const struct wire_deployment *record;
	struct wire_strs due = {};

	if (!facts)
		return jaco_err_pass(err);
	record = jaco_keys_find_deployment(facts->view, req->deployment);
	if (req->rebuild && record && !record->deleting)
		refresh_rebuild(&txn, facts, record);
	if (req->convert)
		due = legacy_list_due(facts);
	if (wire_strs_has(&due, req->deployment))
		refresh_convert(&txn, facts, req->deployment);
	if (!req->rebuild && !req->convert && record && cover_is_due(facts, record) &&
	    cover_put(&txn, facts, req->deployment, err) < 0)
		return jaco_err_pass(err);
	if (txn.txn.n_ops == 0)
		return decision_reply_unchanged(call, facts, err);
	return decision_commit(&txn, call, raftd_deploy_refresh,
			       &(struct wire_changed){.effect = req->rebuild ? "rebuilt" : NULL},
			       err);
}
