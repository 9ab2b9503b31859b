/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/data/expected.h"

#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/records.h"

/* The job that backs up @part, or NULL. */
static const struct wire_service *expected_find_job(const struct wire_deployment *deployment,
						    const char *part, struct jaco_arena *arena)
{
	const struct wire_service *job =
		deploy_service(deployment, jaco_arena_printf(arena, JACO_BACKUP_JOB "%s", part));

	return job && job->job && job->job->backup ? job : NULL;
}

static bool expected_has_any(const struct wire_service *job, const struct wire_strs *names)
{
	for (size_t i = 0; i < names->n; i++)
		if (wire_strs_has(&job->job->data, names->v[i]))
			return true;
	return false;
}

/* Replace the entries for @names with ones on @node; if that is NULL, with none. */
static void expected_replace(struct wire_expected *record, const struct wire_service *job,
			     const struct wire_strs *names, const struct wire_node *node,
			     struct jaco_arena *arena)
{
	const struct wire_strs *all = &job->job->data;
	struct wire_expected_data *next = jaco_arena_alloc_n(arena, all->n + 1, sizeof(*next));
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++) {
		bool is_named = wire_strs_has(names, all->v[i]);
		size_t k = 0;

		while (k < record->data.n && !jaco_str_eq(record->data.v[k].name, all->v[i]))
			k++;
		if (is_named && node)
			next[n++] = (struct wire_expected_data){
				.name = all->v[i], .node = node->host, .node_id = node->raft_id};
		else if (!is_named && k < record->data.n)
			next[n++] = record->data.v[k];
	}
	record->data.v = next;
	record->data.n = n;
}

static int expected_change(struct draft *txn, const struct wire_deployment *deployment,
			   const struct wire_strs *names, const struct wire_node *node,
			   struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(txn->arena, "/expected/%s/", deployment->name);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_expected record;
	uint64_t revision;
	int rc;

	while ((rc = store_next(&txn->raftd->node.store, prefix, key, &wire_expected_desc,
				txn->arena, &record, &revision, err)) > 0) {
		const struct wire_service *job =
			expected_find_job(deployment, record.part, txn->arena);

		if (!job || !expected_has_any(job, names))
			continue;
		expected_replace(&record, job, names, node, txn->arena);
		record.deleted = 0;
		record.accepted = (uint64_t)jaco_time_wall_ms();
		draft_replace(txn, key, revision, &wire_expected_desc, &record);
	}
	return rc;
}

int expected_accept(struct draft *txn, const struct wire_deployment *deployment,
		    const struct wire_strs *names, struct jaco_err *err)
{
	return expected_change(txn, deployment, names, NULL, err);
}

int expected_accept_on(struct draft *txn, const struct wire_deployment *deployment,
		       const struct wire_strs *paths, const char *host, struct jaco_err *err)
{
	struct wire_node node;
	int rc = store_get(&txn->raftd->node.store, jaco_keys_node(txn->arena, host),
			   &wire_node_desc, txn->arena, &node, NULL, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "%s is no longer a member", host);
	return rc < 0 ? rc : expected_change(txn, deployment, paths, &node, err);
}

/* Host directories are not deleted, so they stay expected. */
int expected_delete_volumes(struct draft *txn, const char *deployment, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(txn->arena, "/expected/%s/", deployment);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_expected record;
	uint64_t revision;
	int rc;

	while ((rc = store_next(&txn->raftd->node.store, prefix, key, &wire_expected_desc,
				txn->arena, &record, &revision, err)) > 0) {
		if (record.data.n > 0 && record.data.v[0].name[0] == '/')
			continue;
		record.data.n = 0;
		record.accepted = 0;
		if (record.saved >= record.deleted)
			record.deleted = (uint64_t)jaco_time_wall_ms();
		draft_replace(txn, key, revision, &wire_expected_desc, &record);
	}
	return rc;
}

/* --- deploy.start_empty --- */

/* A replica waits for the node that has its data, even after its removal.  Drop such replicas, and
 * schedd places new ones. */
static int expected_drop_stranded(struct draft *txn, const struct wire_deployment *deployment,
				  const struct wire_service *job, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(txn->arena, "/replica/%s/", deployment->name);
	struct store *store = &txn->raftd->node.store;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_replica replica;
	struct wire_node node;
	int rc;

	while ((rc = store_next(store, prefix, key, &wire_replica_desc, txn->arena, &replica, NULL,
				err)) > 0) {
		const struct wire_service *service = deploy_service(deployment, replica.service);
		bool is_stranded = false;

		for (size_t i = 0; service && i < job->job->data.n; i++)
			is_stranded |= jaco_records_uses_data(job, service, job->job->data.v[i]);
		for (size_t i = 0; is_stranded && i < replica.generations.n; i++) {
			rc = store_get(store,
				       jaco_keys_node(txn->arena, replica.generations.v[i].host),
				       &wire_node_desc, txn->arena, &node, NULL, err);
			if (rc < 0)
				return rc;
			is_stranded = rc == 0;
		}
		if (is_stranded && replica.generations.n > 0)
			draft_delete(txn, key);
	}
	return rc;
}

int raftd_on_deploy_start_empty(struct raftd *raftd, struct jaco_call *call,
				const struct wire_part_ref *req, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_deployment deployment;
	const struct wire_service *job;
	uint64_t revision;

	if (deploy_read(raftd, call, req->deployment, &deployment, &revision, err) < 0)
		return -(int)err->code;
	job = expected_find_job(&deployment, req->part, call->arena);
	if (!job)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "jaco.yaml of %s does not list %s under backup:",
				    req->deployment, req->part);
	if (expected_accept(&txn, &deployment, &job->job->data, err) < 0 ||
	    expected_drop_stranded(&txn, &deployment, job, err) < 0)
		return -(int)err->code;
	draft_compare(&txn, deploy_key(call->arena, req->deployment), revision);
	draft_audit(&txn, JACO_AUDIT_RESTART, call->identity,
		    (const char *const[]){"deployment", req->deployment, "start_empty", req->part,
					  NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}
