/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/commit.h"

#include <string.h>

#include "daemons/raftd/data/directory.h"
#include "daemons/raftd/deploy/certificate.h"
#include "daemons/raftd/admission/inherit.h"
#include "daemons/raftd/admission/rerun.h"
#include "daemons/raftd/admission/revision.h"
#include "daemons/raftd/admission/secret.h"
#include "daemons/raftd/admission/upgrade.h"
#include "libjaco/base/log.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/removed_names.h"
#include "libjaco/wire/records.h"

/* --- routes and ports ---
 *
 * The transaction compares each of them, so two applies that race for one port cannot both win. */

#define PORTS_NAMED_MAX 1024 /* each takes up to three of JACO_TXN_OPS_MAX conditions */

static void take_key(struct draft *txn, struct raftd *raftd, const char *key)
{
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t revision = 0;

	/* absent, or as admission has found it */
	(void)machine_get(&raftd->node.store.machine, KV_TEXT(key), NULL, &revision, &err);
	draft_compare(txn, key, revision);
}

/* The first deployment with a loopback port has the plain key; the others append their name. */
static const char *claim_port_key(struct draft *txn, const struct jaco_port *port, const char *name)
{
	const char *key = jaco_records_tcproute_key(port, txn->arena);
	struct jaco_err ignored = JACO_ERR_INIT; /* admission has just read the record */
	struct wire_tcproute first;
	int rc = store_get(&txn->raftd->node.store, key, &wire_tcproute_desc, txn->arena, &first,
			   NULL, &ignored);

	return rc > 0 && strcmp(first.deployment, name) != 0
		       ? jaco_arena_printf(txn->arena, "%s/%s", key, name)
		       : key;
}

/* Each address has a key of its own.  If the port has any, another deployment can add one, which
 * changes the mark of guard_ranges(). */
static int take_port(struct draft *txn, struct raftd *raftd, const struct jaco_port *port,
		     struct jaco_err *err)
{
	const char *whole = jaco_records_tcproute_prefix(port, txn->arena);
	const char *prefix = jaco_arena_printf(txn->arena, "%s/", whole);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_tcproute any;
	int rc = store_next(&raftd->node.store, prefix, key, &wire_tcproute_desc, txn->arena, &any,
			    NULL, err);

	if (rc < 0)
		return rc;
	if (port->host_ip)
		take_key(txn, raftd, whole);
	if (rc > 0)
		take_key(txn, raftd, jaco_keys_publishing(txn->arena, "ports"));
	else
		draft_compare_empty(txn, prefix);
	return 0;
}

/* A range and a port in it have different keys.  So each kind leaves a mark: ports depend on the
 * ranges that were seen, ranges on both.  Ports do not wait for other ports, but where they are too
 * many to name each. */
static void guard_ranges(struct draft *txn, const struct apply *apply)
{
	static const char ports[] = "/publishing/ports", ranges[] = "/publishing/ranges";
	const struct jaco_manifest *manifest = apply->manifest;
	const struct wire_counter mark = {.next = 0}; /* its revision is what counts */
	size_t n_ranges = 0;

	for (size_t i = 0; i < manifest->n_published; i++)
		n_ranges += manifest->published[i].port.more > 0;
	if (manifest->n_published > 0)
		take_key(txn, apply->raftd, ranges);
	if (n_ranges > 0 || manifest->n_published > PORTS_NAMED_MAX)
		take_key(txn, apply->raftd, ports);
	if (n_ranges > 0)
		draft_put(txn, ranges, &wire_counter_desc, &mark);
	if (n_ranges < manifest->n_published)
		draft_put(txn, ports, &wire_counter_desc, &mark);
}

static int take_ports(struct draft *txn, const struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;

	guard_ranges(txn, apply);
	if (manifest->n_published > PORTS_NAMED_MAX)
		return 0;
	for (size_t i = 0; i < manifest->n_published; i++)
		if (manifest->published[i].port.more == 0 &&
		    take_port(txn, apply->raftd, &manifest->published[i].port, err) < 0)
			return -(int)err->code;
	return 0;
}

/* Write the routes and ports of @revision, and delete those that it no longer has.
 * Errors: internal. */
static int claim_ingress(struct draft *txn, const struct apply *apply, uint64_t revision,
			 struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;
	struct jaco_arena *arena = txn->arena;
	const char **keys = jaco_arena_alloc_n(
		arena, manifest->n_routes + manifest->n_published + 1, sizeof(*keys));
	size_t n = 0;

	for (size_t i = 0; i < manifest->n_routes; i++)
		keys[n++] = jaco_records_route_key(manifest->routes[i].domain,
						   manifest->routes[i].path, arena);
	for (size_t i = 0; i < manifest->n_published; i++)
		keys[n++] = claim_port_key(txn, &manifest->published[i].port, manifest->deployment);
	if (deploy_drop_ingress(txn, apply->raftd, manifest->deployment, keys, n, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n; i++)
		take_key(txn, apply->raftd, keys[i]);
	if (manifest->n_routes > 0)
		take_key(txn, apply->raftd,
			 jaco_keys_publishing(arena, JACO_RECORDS_DASHBOARD_MARKER));
	if (take_ports(txn, apply, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < manifest->n_routes; i++)
		draft_put(txn, keys[i], &wire_route_desc,
			  jaco_records_route(manifest, i, revision, arena));
	for (size_t i = 0; i < manifest->n_published; i++)
		draft_put(txn, keys[manifest->n_routes + i], &wire_tcproute_desc,
			  jaco_records_tcproute(&manifest->published[i], manifest->deployment,
						arena));
	return 0;
}

/* --- the revision --- */

static const char *commit_author(const struct apply *apply)
{
	return apply->cause->author ? apply->cause->author : apply->call->identity;
}

static void put_revision(struct draft *txn, const struct apply *apply,
			 const struct wire_deployment *now)
{
	const struct wire_apply *req = apply->req;
	struct wire_revision revision = {.deployment = now->name,
					 .number = now->revision,
					 .previous = now->previous,
					 .skips = apply->next.skips,
					 .jaco = req->jaco,
					 .compose = apply->stored,
					 .volumes = apply->volumes,
					 .specs = apply->next.specs,
					 .networks = sharing_names(apply->manifest, txn->arena),
					 .pooled = is_pooled(apply->manifest),
					 .author = commit_author(apply),
					 .time = (uint64_t)jaco_time_wall_ms(),
					 .message = req->message};

	if (!apply->may_record)
		volume_append_list(&revision, txn->arena);
	draft_put(txn, deploy_revision_key(txn->arena, now->name, now->revision),
		  &wire_revision_desc, &revision);
	revision_prune(txn, apply->had_old ? apply->old.previous : 0, now);
}

/* Names of services that needed the right to be privileged, for the audit record. */
static const char *gated_services(const struct apply *apply)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(512);

	for (size_t i = 0; i < apply->manifest->n_services; i++)
		if (apply->manifest->services[i].is_privileged)
			jaco_buf_printf(&names, "%s%s", names.n ? "," : "",
					apply->manifest->services[i].name);
	return names.n ? jaco_arena_strdup(apply->call->arena, jaco_buf_str(&names)) : NULL;
}

static void put_audit(struct draft *txn, const struct apply *apply, uint64_t number)
{
	struct wire_strs shared = sharing_names(apply->manifest, txn->arena);
	const char *pairs[11], *networks = NULL;
	const char *gated = gated_services(apply);
	size_t n = 0;

	pairs[n++] = "deployment";
	pairs[n++] = apply->manifest->deployment;
	pairs[n++] = "revision";
	pairs[n++] = jaco_arena_printf(txn->arena, "%llu", (unsigned long long)number);
	if (apply->req->message) {
		pairs[n++] = "message";
		pairs[n++] = apply->req->message;
	}
	if (gated) {
		pairs[n++] = "privileged_services";
		pairs[n++] = gated;
	}
	for (size_t i = 0; i < shared.n; i++)
		networks = i ? jaco_arena_printf(txn->arena, "%s,%s", networks, shared.v[i])
			     : shared.v[0];
	if (networks) {
		pairs[n++] = "shared_networks";
		pairs[n++] = networks;
	}
	pairs[n] = NULL;
	draft_audit(txn, apply->cause->audit, commit_author(apply), pairs);
}

static void on_applied(struct raftd *raftd, struct jaco_call *call, uint64_t revision, void *ctx)
{
	struct wire_applied *answer = ctx;

	jaco_log_notice("applied", KV_STR(deployment, answer->deployment),
			KV_STR(identity, call->identity), KV_INT(revision, answer->revision));
	answer->store_revision = revision;
	jaco_call_reply(call, raftd_deploy_apply, answer);
}

/* What holds for this apply alone. */
static void note_apply(const struct apply *apply, struct wire_deployment *deployment)
{
	const struct jaco_manifest *manifest = apply->manifest;

	deployment->asked = (uint64_t)jaco_time_wall_ms();
	deployment->by_user = apply->cause->is_by_user;
	deployment->renamed = apply->req->renamed || apply->old.renamed;
	deployment->pushed = apply->req->pushed || (apply->old.pushed && !apply->old.deleting);
	deployment->expires =
		manifest->preview_of ? deployment->asked + (uint64_t)manifest->preview_ms : 0;
}

static void commit_copy_placement(const struct apply *apply, struct wire_deployment *deployment)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		service->together = apply->after->services.v[i].together;
		if (wire_dict_get(&apply->moves, service->name))
			service->restart_nonce++; /* its spec may be the same */
	}
}

int commit_revision(struct apply *apply, struct wire_applied *answer, struct jaco_err *err)
{
	struct jaco_call *call = apply->call;
	struct draft txn = api_begin(apply->raftd, call);
	struct wire_deployment *deployment = jaco_records_deployment(apply->manifest, call->arena);
	const char *key = deploy_key(call->arena, apply->manifest->deployment);
	const struct volume_change change = {.old = apply->old_manifest,
					     .manifest = apply->manifest,
					     .volumes = apply->req->volumes,
					     .adopted = apply->adopted,
					     .node = apply->req->volumes_at,
					     .keeps_old = apply->cause->upgrade != NULL};

	note_apply(apply, deployment);
	if (apply->may_seal) {
		struct rerun_release release = {apply->old_manifest, apply->manifest, &apply->diff,
						&apply->old, apply->cause->restored};

		secret_hide_hashes(apply->raftd->seal_key, apply->manifest, &apply->old,
				   apply->cause->restored, deployment, call->arena,
				   &apply->next.specs);
		rerun_set_hashes(&release, deployment, &apply->next.specs, call->arena);
	}
	deployment->revision = 1;
	deployment->undoes = apply->cause->undoes;
	deployment->message = apply->req->message;
	deployment->created = deployment->updated = deployment->asked;
	if (apply->had_old && inherit_revision(apply, deployment, &txn, err) < 0)
		return -(int)err->code;
	commit_copy_placement(apply, deployment);
	sharing_put(&apply->sharing, deployment, &txn);
	if (apply->had_old && !apply->is_born)
		jaco_removed_names_update(deployment, &apply->old, call->arena);
	answer->revision = deployment->revision;
	certificate_put(&txn, deployment, &apply->old);
	draft_replace(&txn, key, apply->old_revision, &wire_deployment_desc, deployment);
	put_revision(&txn, apply, deployment);
	if (!apply->had_old && volume_inherit(&txn, deployment->name, err) < 0)
		return -(int)err->code;
	if (directory_adopt(&txn, apply->had_old ? &apply->old : NULL, deployment,
			    apply->req->volumes_at, err) < 0)
		return -(int)err->code;
	if (volume_put(&txn, deployment, &change, err) < 0 ||
	    claim_ingress(&txn, apply, deployment->revision, err) < 0)
		return -(int)err->code;
	upgrade_put(&txn, apply, deployment);
	put_audit(&txn, apply, deployment->revision);
	api_request_id(&txn, call, apply->req->request_id);
	if (apply->may_seal && secret_seal_older(&txn, deployment, err) < 0)
		return -(int)err->code;
	return api_commit(&txn, call, apply->cause->req,
			  apply->cause->upgrade ? api_reply_changed : on_applied, answer, err);
}

int commit_resume(struct apply *apply, struct wire_applied *answer, struct jaco_err *err)
{
	struct draft txn = api_begin(apply->raftd, apply->call);
	const char *key = deploy_key(apply->call->arena, apply->old.name);
	struct wire_deployment *fresh = jaco_records_deployment(apply->manifest, txn.arena);
	size_t n = 0;

	for (size_t i = 0; i < apply->old.services.n; i++) {
		int rc = deploy_resume(&txn, apply->call, &apply->old,
				       apply->old.services.v[i].name, err);

		if (rc < 0)
			return rc;
		n += (size_t)rc;
	}
	draft_compare(&txn, key, apply->old_revision);
	/* Nodes take that for a request: an image that was missing may be there by now, and one
	 * that was built anew under its name is a change, though the text is the same. */
	note_apply(apply, &apply->old);
	/* a later version may read more in the same text */
	sharing_put(&apply->sharing, fresh, &txn);
	apply->old.networks = fresh->networks;
	for (size_t i = 0; i < apply->manifest->n_published; i++) {
		const struct jaco_published *published = &apply->manifest->published[i];

		if (published->port.is_ipv4_only)
			draft_put(&txn,
				  jaco_records_tcproute_key(&published->port, apply->call->arena),
				  &wire_tcproute_desc,
				  jaco_records_tcproute(published, apply->old.name,
							apply->call->arena));
	}
	n += apply->old.stopped;
	apply->old.stopped = false;
	if (n > 0 || deploy_waits_for_image(apply->raftd, apply->call, apply->old.name)) {
		JACO_SET(answer, applied, resumed, n > 0);
		apply->old.updated = apply->old.asked;
		put_audit(&txn, apply, apply->old.revision);
	}
	draft_put(&txn, key, &wire_deployment_desc, &apply->old);
	return api_commit(&txn, apply->call, apply->cause->req, on_applied, answer, err);
}
