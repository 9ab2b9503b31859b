/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/access/exec.h"

#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/forward/submit.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/privilege.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/oneoff.h"
#include "libjaco/wire/records.h"

static int exec_find_replica(struct raftd *raftd, struct jaco_call *call, const char *id,
			     struct wire_replica *out, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	int rc;

	while ((rc = store_next(&raftd->node.store, "/replica/", key, &wire_replica_desc,
				call->arena, out, NULL, err)) > 0)
		if (jaco_str_eq(out->id, id))
			return 0;
	return rc < 0 ? rc : jaco_err_set(err, JACO_REPLICA_NOT_FOUND, "no replica %s", id);
}

/* Would the caller need privileges to deploy the service as it was in @revision?  Assumes so if the
 * revision is no longer stored.  Fails if the caller may not use one of its networks. */
static int exec_needs_privilege(struct raftd *raftd, struct jaco_call *call,
				const struct wire_replica *replica, uint64_t revision, bool *out,
				struct jaco_err *err)
{
	const struct jaco_manifest *manifest;
	const struct jaco_view *census;
	struct wire_revision text;
	int rc = store_get(&raftd->node.store,
			   deploy_revision_key(call->arena, replica->deployment, revision),
			   &wire_revision_desc, call->arena, &text, NULL, err);

	*out = true;
	if (rc <= 0)
		return rc;
	manifest = deploy_manifest(&text, call->arena, err);
	if (!manifest)
		return -(int)err->code;
	*out = privilege_is_needed(call, manifest, replica->service, false);
	if (!call->scope)
		return 0;
	census = store_census(&raftd->node.store, err);
	return census ? privilege_check_networks(census, call, manifest, replica->service, err)
		      : jaco_err_pass(err);
}

static int exec_check_privilege(struct raftd *raftd, struct jaco_call *call,
				const struct wire_replica *replica, struct jaco_err *err)
{
	for (size_t i = 0; !call->allow_privileged && i < replica->generations.n; i++) {
		bool is_needed;

		if (exec_needs_privilege(raftd, call, replica, replica->generations.v[i].revision,
					 &is_needed, err) < 0)
			return -(int)err->code;
		if (is_needed)
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "%s/%s has access outside of its deployment, and the "
					    "token of %s was issued without --allow-privileged",
					    replica->deployment, replica->service, call->identity);
	}
	return 0;
}

int exec_check_service(struct raftd *raftd, struct jaco_call *call, const char *deployment,
		       const char *service, uint64_t revision, struct jaco_err *err)
{
	struct wire_replica_gen gen = {.revision = revision};
	struct wire_replica like = {
		.deployment = deployment, .service = service, .generations = {&gen, 1}};

	return exec_check_privilege(raftd, call, &like, err);
}

/* A service without replicas always needs a majority: this node may not know that the service has
 * been started elsewhere, or that its data has moved. */
static int exec_admit_service(struct raftd *raftd, struct jaco_call *call,
			      const struct wire_exec_open *open, api_committed_fn *then,
			      struct jaco_err *err)
{
	const char *key = jaco_keys_deployment(call->arena, open->deployment);
	const struct api_facts *facts = api_read_facts(raftd, NULL, call->arena, err);
	const struct wire_deployment *deployment = facts ? jaco_view_get(facts->view, key) : NULL;
	struct draft txn = api_begin(raftd, call);

	if (!facts ||
	    jaco_oneoff_check(deployment, jaco_records_service(deployment, open->service), err) < 0)
		return jaco_err_pass(err);
	if (deployment->revision != open->revision)
		return jaco_err_set(err, JACO_CONFLICT, "%s has just changed. Try again",
				    open->deployment);
	draft_compare(&txn, key, api_facts_get_version(facts, key));
	if (exec_check_service(raftd, call, open->deployment, open->service, open->revision, err) <
	    0)
		return jaco_err_pass(err);
	draft_audit(&txn, JACO_AUDIT_EXEC, call->identity,
		    (const char *const[]){"deployment", open->deployment, "service", open->service,
					  "node", open->node, "run", open->command.v[0], NULL});
	return api_commit(&txn, call, NULL, then, NULL, err);
}

int exec_admit(struct raftd *raftd, struct jaco_call *call, const struct wire_exec_open *open,
	       api_committed_fn *then, struct jaco_err *err)
{
	struct draft txn = api_begin(raftd, call);
	struct wire_replica replica;
	const char *what;

	if (jaco_str_eq(open->replica, "-") && open->deployment && open->service && open->once &&
	    open->command.n > 0)
		return exec_admit_service(raftd, call, open, then, err);
	if (exec_find_replica(raftd, call, open->replica, &replica, err) < 0 ||
	    exec_check_privilege(raftd, call, &replica, err) < 0)
		return -(int)err->code;
	/* Without quorum the audit log cannot be written, but that is when operators most need to
	 * inspect containers.  runtimed still logs the caller. */
	if (!call->is_remote && jaco_str_eq(open->node, raftd->node.host) &&
	    !submit_has_quorum(&raftd->submits)) {
		then(raftd, call, 0, NULL);
		return 0;
	}
	what = open->port    ? "port"
	       : open->once  ? "run"
	       : !open->path ? "command"
	       : open->into  ? "write"
			     : "read";
	draft_audit(&txn, JACO_AUDIT_EXEC, call->identity,
		    (const char *const[]){"replica", open->replica, "node", open->node, what,
					  open->port
						  ? jaco_arena_printf(call->arena, "%u", open->port)
					  : open->path      ? open->path
					  : open->command.n ? open->command.v[0]
							    : "",
					  NULL});
	return api_commit(&txn, call, NULL, then, NULL, err);
}

bool exec_is_running_here(const struct raftd *raftd, const struct wire_secrets_query *query)
{
	return relay_has_run(raftd->relay, query);
}
