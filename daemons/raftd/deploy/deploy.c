/* SPDX-License-Identifier: Apache-2.0
 *
 * deploy.c - admission: what a deployment is to be, checked against all others and written as one
 * transaction.
 *
 * The compares of that transaction name the deployment and every route and port it takes, so two
 * applies that race for one port cannot both win. */
#include <stdlib.h>
#include <string.h>

#include "daemons/raftd/access/scope.h"
#include "daemons/raftd/deploy/certificate.h"
#include "daemons/raftd/deploy/directory.h"
#include "daemons/raftd/deploy/facts.h"
#include "daemons/raftd/deploy/feature_gate.h"
#include "daemons/raftd/deploy/followed.h"
#include "daemons/raftd/deploy/foresee.h"
#include "daemons/raftd/deploy/plan_answer.h"
#include "daemons/raftd/deploy/rerun.h"
#include "daemons/raftd/deploy/revision.h"
#include "daemons/raftd/deploy/secret.h"
#include "daemons/raftd/deploy/sharing.h"
#include "daemons/raftd/deploy/volume.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/rerun.h"
#include "libjaco/wire/fits.h"
#include "libjaco/wire/records.h"

#define PLAN_DIGITS_MIN 12 /* of its hash: what jaco diff shows people */

#define PREVIEWS_MAX 20 /* of one deployment */

#define FIRST_ANCHOR "- &env1\n" /* of variables that services share, see yaml_render.c */

#define RETIRED_MAX 64 /* of its list in the record */

#define PORTS_NAMED_MAX 1024 /* each takes up to three of JACO_TXN_OPS_MAX conditions */

struct apply {
	struct raftd *raftd;
	struct jaco_call *call;
	const struct wire_apply *req;
	const struct deploy_cause *cause;
	struct jaco_findings findings;
	const struct jaco_manifest *manifest;
	struct wire_deployment old; /* when had_old */
	uint64_t old_revision;      /* of its key; 0 absent */
	bool had_old;
	bool is_born; /* the old one is being deleted: only its numbers are gone on from */
	struct wire_revision old_text, next;      /* next: what others set */
	const struct jaco_manifest *old_manifest; /* NULL: none, or no longer readable */
	struct wire_bin stored;                   /* the compose document, with secrets sealed */
	struct wire_dict volumes;                 /* the engine names chosen for its data */
	bool may_record;                          /* all members read them from the revision */
	bool may_seal;                            /* all members can open them */
	struct wire_strs kept_secrets;
	struct sharing sharing;
	struct jaco_diff diff;
	char plan[JACO_HASH_MAX + 1];
};

static void add_findings(const struct jaco_findings *findings, struct jaco_err *err)
{
	struct jaco_findings copy = *findings;
	size_t n = 0;

	for (size_t i = 0; i < findings->n; i++) {
		char key[24];

		if (findings->items[i].severity != JACO_SEVERITY_ERROR || ++n < 2)
			continue;
		(void)jaco_str_format(key, sizeof(key), "finding_%zu", n);
		jaco_err_detail(err, key, "%s: %s", jaco_code_name(findings->items[i].code),
				jaco_finding_text(&copy, &findings->items[i]));
	}
}

/* Who acts on some deployments only may not mount what belongs to another one. */
static int check_volumes(const struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;
	const char *own = jaco_arena_printf(apply->call->arena, "jaco_%s_", manifest->deployment);

	for (size_t i = 0; apply->call->scope && i < manifest->n_volumes; i++) {
		const char *name = manifest->volumes[i].engine_name;

		if (!manifest->volumes[i].is_kept && jaco_str_starts(name, "jaco_") &&
		    !jaco_str_starts(name, own))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "the token of %s does not cover volume %s",
					    apply->call->identity, name);
	}
	return 0;
}

static int load(struct apply *apply, struct jaco_err *err)
{
	const struct wire_apply *req = apply->req;
	struct wire_revision files = {
		.jaco = req->jaco, .compose = req->compose, .volumes = apply->volumes};
	struct jaco_cluster_facts facts;

	apply->findings = JACO_FINDINGS_INIT(apply->call->arena);
	if (jaco_records_manifest(&files, &apply->findings, &apply->manifest, err) < 0) {
		add_findings(&apply->findings, err);
		return -(int)err->code;
	}
	if (scope_check(apply->call, apply->manifest->deployment, err) < 0 ||
	    check_volumes(apply, err) < 0 ||
	    facts_gather(apply->raftd, apply->call, apply->manifest->deployment, &facts, err) < 0)
		return -(int)err->code;
	facts.is_pooled = apply->cause->is_pooled;
	if (facts.other_services + apply->manifest->n_services > JACO_SERVICES_MAX &&
	    ability_check_request(apply->raftd, apply->call->arena, ABILITY_MANY_SERVICES, err) < 0)
		return jaco_err_pass(err);
	if (jaco_manifest_admit(apply->manifest, &facts, &apply->findings, err) == 0)
		return 0;
	add_findings(&apply->findings, err);
	return -(int)err->code;
}

/* A preview and another deployment never replace each other, since the volumes of a preview are
 * deleted with it.  The number of previews is limited. */
static int check_previews(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_deployment other, oldest = {.name = ""};
	size_t n = 0;
	int rc;

	if (apply->had_old && !apply->is_born &&
	    !jaco_str_eq(apply->old.preview_of, manifest->preview_of))
		return manifest->preview_of
			       ? jaco_err_set(err, JACO_CONFLICT,
					      "%s is not a preview of %s. Choose another name for "
					      "the preview",
					      manifest->deployment, manifest->preview_of)
			       : jaco_err_set(err, JACO_CONFLICT,
					      "%s is a preview of %s. Choose another name for the "
					      "deployment, or run: jaco delete %s",
					      manifest->deployment, apply->old.preview_of,
					      manifest->deployment);
	if (!manifest->preview_of)
		return 0;
	while ((rc = store_next(&apply->raftd->node.store, "/deployment/", key,
				&wire_deployment_desc, apply->call->arena, &other, NULL, err)) >
	       0) {
		if (!jaco_str_eq(other.preview_of, manifest->preview_of) || other.deleting ||
		    jaco_str_eq(other.name, manifest->deployment))
			continue;
		if (n++ == 0 || other.asked < oldest.asked)
			oldest = other;
	}
	if (rc < 0 || n < PREVIEWS_MAX)
		return rc;
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			    "%s already has %d previews. To delete the oldest, run: jaco delete %s",
			    manifest->preview_of, PREVIEWS_MAX, oldest.name);
}

static int check_certificates(struct apply *apply, struct jaco_err *err)
{
	if (certificate_admit(apply->raftd, apply->call, apply->manifest, &apply->old,
			      &apply->findings, err) == 0)
		return 0;
	add_findings(&apply->findings, err);
	return -(int)err->code;
}

/* With open secrets, which are shorter. */
static int check_size(struct apply *apply, struct jaco_err *err)
{
	const struct wire_apply *req = apply->req;
	struct jaco_document jaco = {"jaco.yaml", req->jaco.data, req->jaco.n};
	struct jaco_document compose = {"compose.yaml", req->compose.data, req->compose.n};

	if (jaco_fits_check(apply->manifest, &jaco, &compose, &apply->findings, err) == 0)
		return 0;
	add_findings(&apply->findings, err);
	return -(int)err->code;
}

/* Without what the cluster appended, and with open secrets. */
static int load_sent(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	struct wire_bin sent = req->compose = volume_strip(req->compose);

	if (load(apply, err) < 0 ||
	    (req->secrets_of && scope_check(apply->call, req->secrets_of, err) < 0) ||
	    secret_open(apply->raftd->seal_key,
			req->secrets_of ? req->secrets_of : apply->manifest->deployment,
			&req->compose, apply->call->arena, err) < 0 ||
	    (req->compose.data != sent.data && load(apply, err) < 0))
		return -(int)err->code;
	return 0;
}

static int keep_anonymous(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	struct jaco_arena *arena = apply->call->arena;
	int rc;

	if (req->anonymous.n > 0 &&
	    ability_check_request(apply->raftd, arena, ABILITY_ANONYMOUS, err) < 0)
		return -(int)err->code;
	if (apply->manifest->preview_of)
		return 0;
	rc = volume_append_anonymous(apply->raftd, arena, apply->manifest->deployment, req, err);
	return rc > 0 ? load(apply, err) : rc;
}

/* The records decide which data is used, whatever revision the files come from. */
static int keep_volumes(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	int rc = ability_is_common(apply->raftd, apply->call->arena, ABILITY_VOLUMES, err);

	apply->may_record = rc > 0;
	if (rc < 0 || volume_choose(apply->raftd, apply->call, apply->manifest,
				    apply->cause->restored ? NULL : apply->old_manifest, req,
				    &apply->volumes, err) < 0)
		return -(int)err->code;
	return apply->volumes.n > 0 ? load(apply, err) : 0;
}

/* The parsed manifest of a stored revision; NULL if this version cannot read it. */
static const struct jaco_manifest *read_revision(struct apply *apply,
						 const struct wire_revision *revision)
{
	struct jaco_arena *arena = apply->call->arena;
	struct jaco_err unreadable = JACO_ERR_INIT;
	struct wire_revision opened = *revision;

	(void)secret_open(apply->raftd->seal_key, revision->deployment, &opened.compose, arena,
			  &unreadable);
	return deploy_manifest(&opened, arena, &unreadable);
}

/* The manifest that is in force.  One that an older version wrote and that can no longer be read
 * counts as absent: everything shows as added, nothing is refused because of it. */
static int load_old(struct apply *apply, struct jaco_err *err)
{
	struct jaco_arena *arena = apply->call->arena;
	const char *name = apply->manifest->deployment;
	int rc = store_get(&apply->raftd->node.store, deploy_key(arena, name),
			   &wire_deployment_desc, arena, &apply->old, &apply->old_revision, err);

	if (rc <= 0)
		return rc;
	apply->had_old = true;
	apply->is_born = apply->old.deleting;
	if (apply->is_born)
		return 0;
	rc = store_get(&apply->raftd->node.store,
		       deploy_revision_key(arena, name, apply->old.revision), &wire_revision_desc,
		       arena, &apply->old_text, NULL, err);
	if (rc > 0)
		apply->old_manifest = read_revision(apply, &apply->old_text);
	return rc < 0 ? rc : 0;
}

/* An apply keeps the images that follow_tag found; a rollback restores those of its revision. */
static int keep_images(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	const struct wire_revision *restored = apply->cause->restored;
	const struct jaco_manifest *base =
		restored ? read_revision(apply, restored) : apply->old_manifest;

	return followed_keep(base, apply->manifest, apply->cause->moved, &req->compose,
			     apply->call->arena)
		       ? load(apply, err)
		       : 0;
}

/* Files that say the same as before bring no old value back: the one of secret.set stays. */
static int keep_secrets(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	struct wire_bin sent = req->compose;

	if (apply->cause->restored || apply->cause->sets_secret || !apply->old_text.compose.n)
		return 0;
	if (secret_keep(apply->raftd->seal_key, apply->manifest->deployment,
			apply->old_text.compose, &req->compose, &apply->kept_secrets,
			apply->call->arena, err) < 0)
		return -(int)err->code;
	return req->compose.data == sent.data ? 0 : load(apply, err);
}

/* As the compose document enters the state. */
static int seal_secrets(struct apply *apply, struct jaco_err *err)
{
	int rc = ability_is_common(apply->raftd, apply->call->arena, ABILITY_SECRETS, err);

	apply->stored = apply->req->compose;
	apply->may_seal = rc > 0;
	if (rc <= 0)
		return rc;
	if (secret_seal(apply->raftd->seal_key, apply->manifest->deployment, &apply->stored,
			apply->call->arena, err) < 0)
		return -(int)err->code;
	/* an older member writes out the aliases when it decrypts, and cannot read the result */
	if (apply->stored.data != apply->req->compose.data && !apply->cause->restored &&
	    memmem(apply->stored.data, apply->stored.n, FIRST_ANCHOR, strlen(FIRST_ANCHOR)) &&
	    ability_check_request(apply->raftd, apply->call->arena, ABILITY_SHARED_ENV, err) < 0)
		return jaco_err_pass(err);
	if (apply->stored.data == apply->req->compose.data ||
	    apply->stored.n + apply->req->jaco.n <= JACO_DOCUMENTS_MAX)
		return 0;
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			    "jaco.yaml and the compose document with encrypted secrets have %zu "
			    "bytes, at most %d fit. Mount large files instead",
			    apply->stored.n + apply->req->jaco.n, JACO_DOCUMENTS_MAX);
}

static bool is_pooled(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_networks; i++)
		if (manifest->networks[i].is_pooled)
			return true;
	return false;
}

static bool has_same_files(const struct apply *apply)
{
	struct wire_revision files = {.jaco = apply->req->jaco,
				      .compose = apply->stored,
				      .pooled = is_pooled(apply->manifest)};

	return apply->old_manifest &&
	       volume_has_same_files(&apply->old_text, &files, apply->call->arena);
}

/* Stored files that are applied again join nothing: nobody reads that plan. */
static int share_networks(struct apply *apply, struct jaco_err *err)
{
	const struct deploy_cause *cause = apply->cause;
	bool is_stored = cause->restored || cause->sets_secret ||
			 (apply->req->volumes.n > 0 && has_same_files(apply));

	apply->sharing =
		(struct sharing){.raftd = apply->raftd,
				 .call = apply->call,
				 .manifest = apply->manifest,
				 .old_manifest = apply->old_manifest,
				 .old = apply->had_old && !apply->is_born ? &apply->old : NULL,
				 .restored = cause->restored,
				 .may_join = !is_stored,
				 .findings = &apply->findings};
	return sharing_decide(&apply->sharing, err);
}

/* The same files, volumes and shared networks, in a form that every member reads. */
static bool is_same_text(const struct apply *apply)
{
	if (!has_same_files(apply) || apply->sharing.is_changed ||
	    (apply->old_text.volumes.n > 0 && !apply->may_record))
		return false;
	for (size_t i = 0; i < apply->manifest->n_volumes; i++)
		if (!jaco_str_eq(apply->manifest->volumes[i].engine_name,
				 apply->old_manifest->volumes[i].engine_name))
			return false;
	return true;
}

/* --- the transaction --- */

/* `jaco scale` holds until an apply changes the number; restart counts go on. */
static void keep_overrides(const struct apply *apply, struct wire_deployment *deployment)
{
	const struct wire_follow *moved = apply->cause->moved;
	struct jaco_err ignored = JACO_ERR_INIT;

	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];
		const struct wire_service *old = deploy_service(&apply->old, service->name);
		const struct jaco_service *before =
			apply->old_manifest
				? jaco_manifest_service(apply->old_manifest, service->name)
				: NULL;

		if (!old)
			continue;
		service->restart_nonce = old->restart_nonce;
		if (service->image && old->image &&
		    jaco_imageref_is_same_tag(service->image, old->image))
			service->followed = old->followed;
		if (moved && service->image && jaco_str_ends(service->image, moved->digest))
			service->followed = moved->digest;
		if (service->job && old->job)
			service->job->asked = old->job->asked;
		if (old->scaled && before && before->replicas == service->replicas &&
		    deploy_may_scale(deployment, service, old->replicas, &ignored) >= 0) {
			JACO_SET(service, service, replicas, old->replicas);
			service->scaled = true;
		}
	}
}

static void take_key(struct draft *txn, struct raftd *raftd, const char *key)
{
	struct jaco_err err = JACO_ERR_INIT;
	uint64_t revision = 0;

	/* absent, or as admission has found it */
	(void)machine_get(&raftd->node.store.machine, KV_TEXT(key), NULL, &revision, &err);
	draft_compare(txn, key, revision);
}

/* Deployments share no port, not even at different addresses, and each address has a key of its
 * own.  While one of them is ours nobody else gets the port; else there must be none. */
static int take_port(struct draft *txn, struct raftd *raftd, const struct jaco_port *port,
		     struct jaco_err *err)
{
	const char *whole = jaco_records_tcproute_prefix(port, txn->arena);
	const char *prefix = jaco_arena_printf(txn->arena, "%s/", whole);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_tcproute own;
	uint64_t revision;
	int rc = store_next(&raftd->node.store, prefix, key, &wire_tcproute_desc, txn->arena, &own,
			    &revision, err);

	if (rc < 0)
		return rc;
	if (port->host_ip)
		take_key(txn, raftd, whole);
	if (rc > 0)
		draft_compare(txn, key, revision);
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

static int put_ingress(struct draft *txn, const struct apply *apply, uint64_t revision,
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
		keys[n++] = jaco_records_tcproute_key(&manifest->published[i].port, arena);
	if (deploy_drop_ingress(txn, apply->raftd, manifest->deployment, keys, n, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n; i++)
		take_key(txn, apply->raftd, keys[i]);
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
					 .author = apply->call->identity,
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
	draft_audit(txn, apply->cause->audit, apply->call->identity, pairs);
}

/* --- the answer --- */

static void on_applied(struct raftd *raftd, struct jaco_call *call, uint64_t revision, void *ctx)
{
	struct wire_applied *answer = ctx;

	jaco_log_notice("applied", KV_STR(deployment, answer->deployment),
			KV_STR(identity, call->identity), KV_INT(revision, answer->revision));
	answer->store_revision = revision;
	jaco_call_reply(call, raftd_deploy_apply, answer);
}

/* Is one of its replicas still on the books? */
static int is_ending(struct apply *apply, const char *service, struct jaco_err *err)
{
	struct jaco_arena *arena = apply->call->arena;
	const char *prefix =
		jaco_arena_printf(arena, "/replica/%s/%s/", apply->old.name, service);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_replica replica;

	return store_next(&apply->raftd->node.store, prefix, key, &wire_replica_desc, arena,
			  &replica, NULL, err);
}

/* Who is no longer in the manifest is remembered until its containers have ended: what needs others
 * ends first, and those keep their names as long. */
static int keep_retired(struct apply *apply, struct wire_deployment *deployment,
			struct jaco_err *err)
{
	const struct wire_deployment *old = &apply->old;
	size_t n = old->services.n + old->retired.n;
	int rc;

	deployment->retired.v = jaco_arena_alloc_n(apply->call->arena, RETIRED_MAX,
						   sizeof(*deployment->retired.v));
	for (size_t i = 0; i < n && deployment->retired.n < RETIRED_MAX; i++) {
		struct wire_service service = i < old->services.n
						      ? old->services.v[i]
						      : old->retired.v[i - old->services.n];

		if (deploy_service(deployment, service.name))
			continue;
		rc = is_ending(apply, service.name, err);
		if (rc < 0)
			return rc;
		service.replicas = 0;
		if (rc > 0)
			deployment->retired.v[deployment->retired.n++] = service;
	}
	return 0;
}

/* What the revision takes over from the one before. */
static int inherit(struct apply *apply, struct wire_deployment *deployment, struct draft *txn,
		   struct jaco_err *err)
{
	struct jaco_arena *arena = apply->call->arena;
	const struct wire_deployment *old = &apply->old;
	const char *name = deployment->name;

	deployment->revision = apply->old.revision + 1;
	if (apply->is_born) {
		deployment->born = deployment->revision;
		draft_delete_prefix(txn, jaco_arena_printf(arena, "/counter/%s/", name));
		return 0;
	}
	deployment->born = apply->old.born;
	deployment->created = apply->old.created;
	keep_overrides(apply, deployment);
	if (keep_retired(apply, deployment, err) < 0)
		return -(int)err->code;
	if (revision_previous(apply->raftd, apply->call, &apply->old, apply->cause->restored,
			      &apply->next, err) < 0)
		return -(int)err->code;
	if (apply->may_record && apply->req->volumes.n > 0 && has_same_files(apply))
		apply->next.previous = apply->old.previous;
	deployment->previous = apply->next.previous;
	if (apply->cause->moved || (!apply->cause->restored && has_same_files(apply)))
		deployment->continues = old->continues ? old->continues : old->revision;
	return 0;
}

/* What holds for this apply alone. */
static void note_apply(const struct apply *apply, struct wire_deployment *deployment)
{
	const struct jaco_manifest *manifest = apply->manifest;

	deployment->asked = (uint64_t)jaco_time_wall_ms();
	deployment->renamed = apply->req->renamed || apply->old.renamed;
	deployment->expires =
		manifest->preview_of ? deployment->asked + (uint64_t)manifest->preview_ms : 0;
}

static int commit(struct apply *apply, struct wire_applied *answer, struct jaco_err *err)
{
	struct jaco_call *call = apply->call;
	struct draft txn = api_begin(apply->raftd, call);
	struct wire_deployment *deployment = jaco_records_deployment(apply->manifest, call->arena);
	const char *key = deploy_key(call->arena, apply->manifest->deployment);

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
	if (apply->had_old && inherit(apply, deployment, &txn, err) < 0)
		return -(int)err->code;
	sharing_put(&apply->sharing, deployment, &txn);
	answer->revision = deployment->revision;
	certificate_put(&txn, deployment, &apply->old);
	draft_replace(&txn, key, apply->old_revision, &wire_deployment_desc, deployment);
	put_revision(&txn, apply, deployment);
	if (!apply->had_old && volume_inherit(&txn, deployment->name, err) < 0)
		return -(int)err->code;
	if ((apply->had_old && directory_keep(&txn, &apply->old, deployment, err) < 0) ||
	    directory_adopt(&txn, apply->had_old ? &apply->old : NULL, deployment,
			    apply->req->volumes_at, err) < 0)
		return -(int)err->code;
	if (volume_put(&txn, deployment, apply->manifest, &apply->req->volumes,
		       apply->req->volumes_at, err) < 0 ||
	    put_ingress(&txn, apply, deployment->revision, err) < 0)
		return -(int)err->code;
	put_audit(&txn, apply, deployment->revision);
	api_request_id(&txn, call, apply->req->request_id);
	if (apply->may_seal && secret_seal_older(&txn, deployment, err) < 0)
		return -(int)err->code;
	return api_commit(&txn, call, apply->cause->req, on_applied, answer, err);
}

/* The same text once more: what stopped on the way to it goes on, since the reason may be gone. */
static int resume(struct apply *apply, struct wire_applied *answer, struct jaco_err *err)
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

/* With the numbers of `jaco scale`.  An automatic rollback returns to what still runs. */
static int check_room(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;
	struct wire_deployment *after = jaco_records_deployment(manifest, apply->call->arena);

	if (apply->cause->undoes)
		return 0;
	if (apply->had_old && !apply->is_born)
		keep_overrides(apply, after);
	if (foresee_change(apply->raftd, after, manifest, err) == 0)
		return 0;
	if (err->code != JACO_LIMIT_EXCEEDED || manifest->n_services == 0)
		return jaco_err_pass(err);
	jaco_findings_error(&apply->findings, err->code, manifest->services[0].pos, "services",
			    NULL, "%s", err->text);
	return jaco_findings_to_err(&apply->findings, err);
}

int deploy_run(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
	       const struct deploy_cause *cause, struct jaco_err *err)
{
	struct apply *apply = jaco_arena_alloc(call->arena, sizeof(*apply));
	struct wire_applied *answer = jaco_arena_alloc(call->arena, sizeof(*answer));
	struct wire_apply *own = jaco_arena_alloc(call->arena, sizeof(*own));

	*own = *req;
	*apply = (struct apply){.raftd = raftd, .call = call, .req = own, .cause = cause};
	if (load_sent(apply, own, err) < 0 || load_old(apply, err) < 0 ||
	    keep_anonymous(apply, own, err) < 0 ||
	    keep_volumes(apply, own, err) < 0 || check_size(apply, err) < 0 ||
	    check_previews(apply, err) < 0 || check_certificates(apply, err) < 0 ||
	    keep_images(apply, own, err) < 0 || keep_secrets(apply, own, err) < 0 ||
	    seal_secrets(apply, err) < 0 || share_networks(apply, err) < 0 ||
	    /* what was in force before may come back, whoever has joined or stayed old since */
	    (!cause->restored &&
	     ability_check(raftd, call->arena, apply->manifest, apply->old_manifest, err) < 0) ||
	    check_room(apply, err) < 0)
		return -(int)err->code;
	apply->diff = jaco_manifest_diff(apply->old_manifest, apply->manifest, call->arena);
	/* an older leader would take the derived hashes for changes */
	if (!cause->restored && ability_is_common(raftd, call->arena, ABILITY_RERUN, err) > 0)
		jaco_rerun_add(apply->manifest, &apply->diff, call->arena);
	jaco_plan_hash(apply->manifest, apply->had_old ? apply->old.revision : 0, apply->plan);
	if (req->plan && (strlen(req->plan) < PLAN_DIGITS_MIN ||
			  req->plan[strspn(req->plan, "0123456789abcdef")] != '\0'))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"%.64s is not a plan: use the %d or more digits that jaco diff shows",
			req->plan, PLAN_DIGITS_MIN);
	if (req->plan && !jaco_str_starts(apply->plan, req->plan))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s is not the current plan: the files, their variables or the "
				    "deployment changed. Run jaco diff again",
				    req->plan);
	plan_answer_fill(apply->old_manifest, apply->manifest, &apply->diff, &apply->findings,
			 call->arena, answer);
	answer->plan = apply->plan;
	answer->changed = apply->diff.n > 0;
	answer->dry_run = req->dry_run;
	answer->same = is_same_text(apply);
	answer->revision = apply->had_old ? apply->old.revision : 0;
	answer->store_revision = raftd->node.store.machine.applied;
	answer->rolled_back = cause->rolled_back;
	answer->kept_secrets = apply->kept_secrets;
	if (req->dry_run) {
		jaco_call_reply(call, raftd_deploy_apply, answer);
		return 0;
	}
	/* taking one back makes a new one even of the same text: the scheduler waits for it */
	return is_same_text(apply) && !cause->undoes ? resume(apply, answer, err)
						     : commit(apply, answer, err);
}

int raftd_on_deploy_apply(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
			  struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .req = req};

	return deploy_run(raftd, call, req, &cause, err);
}
