/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/commit.h"

#include <string.h>

#include "daemons/deployd/admission/data/original.h"
#include "daemons/deployd/admission/data/renamed.h"
#include "daemons/deployd/admission/data/together.h"
#include "daemons/deployd/admission/data/update.h"
#include "daemons/deployd/admission/data/upgrade.h"
#include "daemons/deployd/admission/expand.h"
#include "daemons/deployd/admission/inherit.h"
#include "daemons/deployd/admission/rerun.h"
#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/admission/rollback.h"
#include "daemons/deployd/admission/routes/claim.h"
#include "daemons/deployd/admission/routes/claim_certificate.h"
#include "daemons/deployd/admission/variables/variables.h"
#include "libjaco/api/secret.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/rules/provenance.h"
#include "libjaco/rules/removed_names.h"
#include "libjaco/wire/records.h"

static const char *commit_author(const struct apply *apply)
{
	return apply->cause->author ? apply->cause->author : apply->call->identity;
}

/* A deployment of an earlier version may run with a limit that its engine has dropped.  Its
 * containers must still start, so it never becomes strict. */
static void put_revision(struct draft *txn, const struct apply *apply,
			 const struct wire_deployment *now)
{
	struct wire_revision revision = {.deployment = now->name,
					 .number = now->revision,
					 .previous = now->previous,
					 .release = now->release,
					 .skips = apply->next.skips,
					 .converts = apply->next.converts,
					 .values_of = apply->next.values_of,
					 .jaco = apply->files.jaco,
					 .compose = apply->stored,
					 .masked = apply->masked,
					 .variables = variables_seal(apply, false),
					 .provenance = apply->provenance,
					 .volumes = apply->files.volumes,
					 .specs = apply->next.specs,
					 .images = apply->next.images,
					 .networks = sharing_names(apply->manifest, txn->arena),
					 .pooled = is_pooled(apply->manifest),
					 .strict = !apply->old_manifest || apply->old_text.strict,
					 .author = commit_author(apply),
					 .time = apply->facts->now_ms,
					 .message = apply->req->message};

	if (apply->cause->group) {
		revision.group = apply->cause->group;
		revision.data_of = apply->cause->restored->number;
		revision.converts = apply->cause->replaced;
	}
	draft_put(txn, deploy_revision_key(txn->arena, now->name, now->revision),
		  &wire_revision_desc, &revision);
	revision_prune(txn, apply->facts, now, apply->cause->restored);
}

/* Names of services that needed the right to be privileged, for the audit record. */
static const char *gated_services(const struct apply *apply)
{
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(512);

	for (size_t i = 0; i < apply->manifest->n_services; i++)
		if (apply->manifest->services[i].is_privileged)
			jaco_buf_printf(&names, "%s%s", names.n ? "," : "",
					apply->manifest->services[i].name);
	return names.n ? jaco_arena_strdup(apply->arena, jaco_buf_str(&names)) : NULL;
}

static void put_audit(struct draft *txn, const struct apply *apply, uint64_t number)
{
	struct wire_strs shared = sharing_names(apply->manifest, txn->arena);
	const char *pairs[15], *networks = NULL;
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
	if (apply->provenance->commit) {
		pairs[n++] = "commit";
		pairs[n++] = jaco_provenance_name_commit(apply->provenance, txn->arena);
	}
	if (apply->provenance->login) {
		pairs[n++] = "claimed_login";
		pairs[n++] = apply->provenance->login;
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
	draft_audit_at(txn, apply->facts->now_ms, apply->cause->audit, commit_author(apply), pairs);
}

/* What holds for this apply alone. */
static void note_apply(const struct apply *apply, struct wire_deployment *deployment)
{
	const struct jaco_manifest *manifest = apply->manifest;

	deployment->asked = apply->facts->now_ms;
	deployment->expanded = manifest->is_protected && expand_is_complete(apply->facts);
	deployment->opts_out =
		!manifest->is_protected && !jaco_load_takes_default(apply->files.jaco_tree);
	deployment->by_user = apply->cause->is_by_user;
	deployment->renamed = apply->req->renamed || apply->old.renamed;
	deployment->original = original_find(apply->req, apply_find_current(apply));
	deployment->pushed = apply->req->pushed || (apply->old.pushed && !apply->old.deleting);
	deployment->expires =
		manifest->preview_of ? deployment->asked + (uint64_t)manifest->preview_ms : 0;
}

static void commit_copy_placement(const struct apply *apply, struct wire_deployment *deployment)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		together_copy(service, &apply->after->services.v[i]);
		if (wire_dict_get(&apply->moves, service->name))
			service->restart_nonce++; /* its spec may be the same */
	}
}

static void commit_set_hashes(struct apply *apply, struct wire_deployment *deployment)
{
	struct rerun_release release = {apply->old_manifest,    apply->manifest,
					&apply->diff,           &apply->old,
					apply->cause->restored, &apply->refilled};

	secret_hide_hashes(apply->facts->seal_key, apply->manifest, &apply->old,
			   apply->refilled.n ? NULL : apply->cause->restored, apply->masked.n > 0,
			   deployment, apply->arena, &apply->next.specs);
	/* the others return to the hash that they had */
	for (size_t i = 0; apply->refilled.n && i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		if (!wire_strs_has(&apply->refilled, service->name) &&
		    !wire_dict_get(&apply->cause->restored->specs, service->name))
			service->spec_hash =
				jaco_manifest_service(apply->manifest, service->name)->spec_hash;
	}
	rerun_set_hashes(&release, deployment, &apply->next.specs, apply->arena);
}

/* The record of the deployment at its new revision. */
static struct wire_deployment *commit_make_deployment(struct apply *apply, struct draft *txn)
{
	struct wire_deployment *deployment = jaco_records_deployment(apply->manifest, apply->arena);

	note_apply(apply, deployment);
	commit_set_hashes(apply, deployment);
	deployment->revision = 1;
	deployment->undoes = apply->cause->undoes;
	deployment->message = apply->req->message;
	deployment->provenance = apply->provenance;
	deployment->stopped = apply->cause->env && apply->old.stopped;
	deployment->jobs_off = apply->after->jobs_off;
	deployment->jobs_except = apply->after->jobs_except;
	deployment->created = deployment->updated = deployment->asked;
	if (apply->had_old)
		inherit_revision(apply, deployment, txn);
	update_put(apply, deployment);
	commit_copy_placement(apply, deployment);
	sharing_put(&apply->sharing, deployment, txn);
	if (apply_find_current(apply))
		jaco_removed_names_update(deployment, &apply->old, apply->arena);
	claim_certificate_put(txn, apply->facts, deployment, &apply->old);
	return deployment;
}

static int commit_put_data(const struct apply *apply, struct wire_deployment *deployment,
			   struct draft *txn, struct jaco_err *err)
{
	const struct volume_change change = {.old = apply->old_manifest,
					     .manifest = apply->manifest,
					     .volumes = apply->req->volumes,
					     .adopted = apply->adopted,
					     .node = apply->req->volumes_at,
					     .keeps_old = apply->cause->upgrade != NULL};

	return volume_put(txn, apply->facts, deployment, &change, err);
}

int commit_revision(struct apply *apply, struct wire_applied *answer, struct draft *txn,
		    struct jaco_err *err)
{
	struct wire_deployment *deployment = commit_make_deployment(apply, txn);

	if (commit_put_data(apply, deployment, txn, err) < 0)
		return jaco_err_pass(err);
	answer->revision = deployment->revision;
	draft_replace(txn, deploy_key(apply->arena, deployment->name), apply->old_revision,
		      &wire_deployment_desc, deployment);
	put_revision(txn, apply, deployment);
	env_put(txn, apply->facts, &apply->env);
	renamed_put(txn, apply);
	rollback_put(apply, txn);
	claim_ingress(txn, apply, deployment);
	upgrade_put(txn, apply, deployment);
	put_audit(txn, apply, deployment->revision);
	secret_seal_older(txn, apply->facts, deployment);
	return 0;
}

/* The same files may have come from other variables, or from a command that did not send them. */
static void commit_keep_variables(const struct apply *apply, struct draft *txn)
{
	const char *key = deploy_revision_key(apply->arena, apply->old.name, apply->old.revision);
	struct wire_revision revision = apply->old_text;
	struct wire_bin old = revision.variables;

	env_put(txn, apply->facts, &apply->env);
	revision.variables = variables_seal(apply, true);
	if (revision.variables.n && (old.n != revision.variables.n ||
				     memcmp(old.data, revision.variables.data, old.n) != 0))
		draft_replace(txn, key, api_facts_get_version(apply->facts, key),
			      &wire_revision_desc, &revision);
}

void commit_resume(struct apply *apply, struct wire_applied *answer, struct draft *txn)
{
	const char *key = deploy_key(apply->arena, apply->old.name);
	struct wire_deployment *fresh = jaco_records_deployment(apply->manifest, apply->arena);
	size_t n = 0;

	commit_keep_variables(apply, txn);
	draft_compare(txn, key, apply->old_revision);
	if (apply->cause->env) {
		env_audit(txn, apply->facts, apply->cause->env, apply->call->identity);
		return;
	}
	for (size_t i = 0; i < apply->old.services.n; i++)
		n += deploy_resume(txn, apply->facts, &apply->old, apply->old.services.v[i].name);
	/* Nodes take that for a request: an image that was missing may be there by now. */
	note_apply(apply, &apply->old);
	/* a later version may read more in the same text */
	sharing_put(&apply->sharing, fresh, txn);
	apply->old.networks = fresh->networks;
	for (size_t i = 0; i < apply->manifest->n_published; i++) {
		const struct jaco_published *published = &apply->manifest->published[i];

		if (published->port.is_ipv4_only)
			draft_put(txn, jaco_records_tcproute_key(&published->port, apply->arena),
				  &wire_tcproute_desc,
				  jaco_records_tcproute(published, apply->old.name, apply->arena));
	}
	n += apply->old.stopped;
	apply->old.stopped = false;
	if (n > 0 || deploy_waits_for_image(apply->facts, apply->old.name)) {
		JACO_SET(answer, applied, resumed, n > 0);
		apply->old.updated = apply->old.asked;
		put_audit(txn, apply, apply->old.revision);
	}
	draft_put(txn, key, &wire_deployment_desc, &apply->old);
}
