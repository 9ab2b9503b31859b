/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/access/exec.h"

#include "daemons/raftd/access/veil.h"
#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/forward/submit.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/network_members.h"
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

static bool exec_is_own_data(const struct jaco_service *service, const struct jaco_gate *gate)
{
	for (size_t i = 0; gate->bound && i < service->n_mounts; i++)
		if (service->mounts[i].directory &&
		    jaco_str_eq(service->mounts[i].source, gate->bound))
			return true;
	return false;
}

/* Same rule as in admission: access that only reaches other deployments needs no privilege if the
 * token is unscoped. */
static bool exec_has_shut_gate(const struct jaco_service *service, const struct jaco_strings *scope,
			       bool allows_own_data)
{
	for (size_t i = 0; i < service->n_gates; i++)
		if (!service->gates[i].is_of_engine &&
		    !(allows_own_data && exec_is_own_data(service, &service->gates[i])) &&
		    jaco_gate_is_shut(&service->gates[i], scope))
			return true;
	return false;
}

static const char *exec_next_in_chain(const struct jaco_service *service)
{
	return service->copy_of           ? service->copy_of
	       : service->network_service ? service->network_service
					  : service->beside;
}

/* A job has the access of its service, and a container has that of the services whose namespaces it
 * joins.  Each of those is one chain, since a service shares with only one other. */
bool exec_is_privileged(const struct jaco_call *call, const struct jaco_manifest *manifest,
			const char *name, bool allows_own_data)
{
	const struct jaco_strings *scope = scope_names(call);

	for (size_t i = 0; name && i <= manifest->n_services; i++) {
		const struct jaco_service *service = jaco_manifest_service(manifest, name);

		if (!service || exec_has_shut_gate(service, scope, allows_own_data))
			return true;
		name = exec_next_in_chain(service);
	}
	return false;
}

/* As in an apply, a network that leads to nobody needs no right. */
static int exec_check_network(const struct jaco_view *census, struct jaco_call *call,
			      const struct wire_deployment *deployment, const char *name,
			      struct jaco_err *err)
{
	const struct wire_network *network = jaco_records_membership(deployment, name);
	struct network_members others;

	if (!network || scope_has_network(call, network->shared))
		return 0;
	others = network_members_read(census, network->shared, deployment->name);
	return network_members_exist(&others) ? scope_refuse_network(call, network->shared, err)
					      : 0;
}

int exec_check_networks(struct raftd *raftd, struct jaco_call *call,
			const struct jaco_manifest *manifest, const char *name,
			struct jaco_err *err)
{
	const struct wire_deployment *deployment;
	const struct jaco_view *census;

	if (!call->scope)
		return 0;
	census = store_census(&raftd->node.store, err);
	if (!census)
		return jaco_err_pass(err);
	deployment = jaco_keys_find_deployment(census, manifest->deployment);
	for (size_t i = 0; deployment && name && i <= manifest->n_services; i++) {
		const struct jaco_service *service = jaco_manifest_service(manifest, name);

		for (size_t k = 0; service && k < service->n_attachments; k++)
			if (exec_check_network(census, call, deployment,
					       service->attachments[k].network, err) < 0)
				return jaco_err_pass(err);
		name = service ? exec_next_in_chain(service) : NULL;
	}
	return 0;
}

/* Would the caller need privileges to deploy the service as it was in @revision?  Assumes so if the
 * revision is no longer stored.  Fails if the caller may not use one of its networks. */
static int exec_needs_privilege(struct raftd *raftd, struct jaco_call *call,
				const struct wire_replica *replica, uint64_t revision, bool *out,
				struct jaco_err *err)
{
	const struct jaco_manifest *manifest;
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
	*out = exec_is_privileged(call, manifest, replica->service, false);
	return exec_check_networks(raftd, call, manifest, replica->service, err);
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
	const struct api_facts *facts = api_facts_read(raftd, NULL, call->arena, err);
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
