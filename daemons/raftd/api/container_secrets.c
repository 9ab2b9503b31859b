/* SPDX-License-Identifier: Apache-2.0
 *
 * container_secrets.c - serves deploy.secrets: gives a node the secrets of its services.
 *
 * It reads only the records of that deployment, so that a damaged record of another one keeps no
 * container from starting. */
#include "daemons/raftd/access/exec.h"
#include "daemons/raftd/api/certificate.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/secret.h"
#include "libjaco/base/str.h"
#include "libjaco/model/standby_kind.h"

/* Returns 1 if a restore or an upgrade loads a dump into a copy of the service on this node. */
static int secret_is_restored_here(struct raftd *raftd, struct jaco_arena *arena,
				   const struct wire_secrets_query *req, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/operation/%s/", req->deployment);
	int rc;

	RAFTD_FOREACH(raftd, prefix, wire_operation, one, arena, rc, err)
		if (one.phase <= JACO_PHASE_HOLD &&
		    (one.source == JACO_SOURCE_DUMP || one.source == JACO_SOURCE_SERVER) &&
		    jaco_str_eq(one.node, raftd->node.host) &&
		    wire_strs_has(&one.services, req->service))
			return 1;
	return rc;
}

/* Returns 1 if a standby needs a container of the service on this node. */
static int secret_has_standby_here(struct raftd *raftd, struct jaco_arena *arena,
				   const struct wire_secrets_query *req, struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/standby/%s/", req->deployment);
	int rc;

	RAFTD_FOREACH(raftd, prefix, wire_standby, one, arena, rc, err)
		if (JACO_STANDBY_WAITS(&one) && !one.retired &&
		    jaco_str_eq(one.service, req->service) &&
		    (jaco_str_eq(one.node, raftd->node.host) ||
		     jaco_str_eq(one.from_node, raftd->node.host)))
			return 1;
	return rc;
}

/* Returns 1 if a replica of @service is on this node.  A finished one needs @may_be_done. */
static int secret_has_replica_here(struct raftd *raftd, struct jaco_arena *arena,
				   const char *deployment, const char *service, bool may_be_done,
				   struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/%s/", deployment, service);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_replica replica;
	int rc;

	while ((rc = store_next(&raftd->node.store, prefix, key, &wire_replica_desc, arena,
				&replica, NULL, err)) > 0)
		for (size_t i = 0; (may_be_done || !replica.done) && i < replica.generations.n; i++)
			if (jaco_str_eq(replica.generations.v[i].host, raftd->node.host))
				return 1;
	return rc;
}

/* A drill runs a copy of its database, perhaps on another node. */
static int secret_check_host(struct raftd *raftd, struct jaco_call *call,
			     const struct wire_secrets_query *req, struct jaco_err *err)
{
	const char *drill = jaco_arena_printf(call->arena, JACO_DRILL_JOB "%s", req->service);
	int rc = secret_has_replica_here(raftd, call->arena, req->deployment, req->service, true,
					 err);

	if (rc == 0)
		rc = exec_is_running_here(raftd, req);
	if (rc == 0)
		rc = secret_is_restored_here(raftd, call->arena, req, err);
	if (rc == 0)
		rc = secret_has_standby_here(raftd, call->arena, req, err);
	if (rc == 0)
		rc = secret_has_replica_here(raftd, call->arena, req->deployment, drill, false,
					     err);
	if (rc != 0)
		return JACO_MIN(rc, 0);
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "no replica of %s/%s is on %s",
			    req->deployment, req->service, raftd->node.host);
}

static void secret_list(const struct jaco_service *service, struct jaco_arena *arena,
			struct wire_secrets *out)
{
	out->items.v = jaco_arena_alloc_n(arena, service->n_files + 1, sizeof(*out->items.v));
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];
		bool is_listed = false;

		for (size_t k = 0; k < out->items.n; k++)
			is_listed |= jaco_str_eq(out->items.v[k].name, file->name);
		if (file->is_secret && file->content && !is_listed)
			out->items.v[out->items.n++] = (struct wire_secret){
				.name = file->name,
				.content = {file->content, file->content_bytes}};
	}
}

int raftd_on_deploy_secrets(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_secrets_query *req, struct jaco_err *err)
{
	const struct jaco_manifest *manifest;
	const struct jaco_service *service;
	struct wire_secrets secrets = {.has = 0};
	struct wire_revision text;
	int rc;

	if (secret_check_host(raftd, call, req, err) < 0)
		return jaco_err_pass(err);
	rc = store_get(&raftd->node.store,
		       deploy_revision_key(call->arena, req->deployment, req->revision),
		       &wire_revision_desc, call->arena, &text, NULL, err);
	if (rc <= 0)
		return rc ? rc : deploy_refuse_revision(req->deployment, req->revision, err);
	manifest = secret_read_revision(raftd->seal_key, &text, call->arena, err);
	if (!manifest)
		return -(int)err->code;
	service = jaco_manifest_service(manifest, req->service);
	if (service)
		secret_list(service, call->arena, &secrets);
	if (service && certificate_list(raftd, call, manifest, service, &secrets, err) < 0)
		return jaco_err_pass(err);
	jaco_call_reply(call, raftd_deploy_secrets, &secrets);
	return 0;
}
