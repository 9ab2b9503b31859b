/* SPDX-License-Identifier: Apache-2.0
 *
 * deploy.c - admission: what a deployment is to be, checked against all others.  commit.c writes
 * it. */
#include <stdlib.h>
#include <string.h>

#include "daemons/raftd/access/node_path.h"
#include "daemons/raftd/access/scope.h"
#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/deploy/certificate.h"
#include "daemons/raftd/admission/colocate.h"
#include "daemons/raftd/admission/commit.h"
#include "daemons/raftd/admission/facts.h"
#include "daemons/raftd/admission/feature_gate.h"
#include "daemons/raftd/admission/foresee.h"
#include "daemons/raftd/admission/inherit.h"
#include "daemons/raftd/admission/plan_answer.h"
#include "daemons/raftd/admission/protection.h"
#include "daemons/raftd/admission/revision.h"
#include "daemons/raftd/admission/secret.h"
#include "daemons/raftd/admission/sharing.h"
#include "daemons/raftd/admission/together.h"
#include "daemons/raftd/admission/upgrade.h"
#include "daemons/raftd/request/api.h"
#include "daemons/raftd/request/deployment.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/pieces.h"
#include "libjaco/model/manifest/rerun.h"
#include "libjaco/model/recipe/initial.h"
#include "libjaco/wire/fits.h"
#include "libjaco/wire/records.h"

#define PLAN_DIGITS_MIN 12 /* of its hash: what jaco diff shows people */

#define PREVIEWS_MAX 20 /* of one deployment */

#define FIRST_ANCHOR "- &env1\n" /* of variables that services share, see yaml_render.c */

/* --- the digests that follow_tag has found ---
 *
 * They are stored at the end of the compose document, so each revision has its own, and a rollback
 * restores the image that ran. */

#define FOLLOWED_MARK                                                                              \
	VOLUME_APPENDED_MARK "the images that follow_tag has found.\n" JACO_FOLLOWED_KEY ":\n"
#define FOLLOWED_AT "@sha256:"

/* Does @service pull the tag @image? */
static bool followed_is_user(const struct jaco_service *service, const char *image)
{
	return !service->build.is_set && !strchr(service->image, '@') &&
	       jaco_imageref_is_same_tag(service->image, image);
}

/* Does any service follow the tag of @service? */
static bool followed_is_active(const struct jaco_manifest *manifest,
			       const struct jaco_service *service)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].follow_ms &&
		    followed_is_user(service, manifest->services[i].image))
			return true;
	return false;
}

static const char *followed_digest(const struct jaco_service *service)
{
	const char *at = service->is_followed ? strstr(service->image, FOLLOWED_AT) : NULL;

	return at ? at + strlen(FOLLOWED_AT) : NULL;
}

/* The digest that @service inherits from @base, or NULL.  A new user of a followed tag gets the
 * image of the others.  Without follow_tag, pull_policy: always pulls the tag's current image. */
static const char *followed_find(const struct jaco_manifest *base,
				 const struct jaco_service *service, bool is_active)
{
	const struct jaco_service *old = jaco_manifest_service(base, service->name);

	if (!is_active && service->pull_policy == JACO_PULL_ALWAYS)
		return NULL;
	if (old && followed_is_user(service, old->image))
		return followed_digest(old);
	for (size_t i = 0; is_active && i < base->n_services; i++)
		if (base->services[i].is_followed &&
		    followed_is_user(service, base->services[i].image))
			return followed_digest(&base->services[i]);
	return NULL;
}

/* Append to @compose the digests from @base for the services whose image: is unchanged.
 *
 * @base   another revision of the deployment, or NULL
 * @moved  a tag with a new digest, which all its services get; or NULL
 *
 * Returns true if any were added; the caller must then parse the document again. */
static bool followed_keep(const struct jaco_manifest *base, const struct jaco_manifest *manifest,
			  const struct wire_follow *moved, struct wire_bin *compose,
			  struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	bool is_any = false;

	jaco_buf_add(&text, compose->data, compose->n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, FOLLOWED_MARK);
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		bool is_active = followed_is_active(manifest, service);
		const char *digest = base ? followed_find(base, service, is_active) : NULL;

		if (moved && is_active && followed_is_user(service, moved->image))
			digest = moved->digest;
		if (!digest)
			continue;
		jaco_buf_printf(&text, "  \"%s\": \"sha256:%s\"\n", service->name, digest);
		is_any = true;
	}
	if (is_any)
		*compose =
			(struct wire_bin){jaco_arena_memdup(arena, text.data, text.n + 1), text.n};
	return is_any;
}

/* --- a manifest must not mount the copy of a standby, or data that is being filled --- */

static int held_refuse(const char *service, const char *data, struct jaco_holder holder,
		       struct jaco_err *err)
{
	jaco_err_set(err, JACO_CONFLICT, "service %s cannot mount %.200s: %s %s/%s", service, data,
		     holder.kind == JACO_HOLDER_STANDBY ? "it is the standby of"
							: "a restore or move is filling it for",
		     holder.deployment, holder.part);
	jaco_err_detail(err, "hint",
			"give the service a volume of its own. To copy data into it, see "
			"jaco-data(7)");
	return jaco_err_pass(err);
}

/* A deployment keeps the data that it has switched to, even while the holder's record remains. */
static int held_check_record(const struct jaco_desc *desc, const void *record,
			     const struct jaco_manifest *manifest, const struct jaco_manifest *old,
			     struct jaco_err *err)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const char *data = jaco_pieces_place(&manifest->services[i].mounts[k]);
			struct jaco_holder holder;

			if (!data)
				continue;
			holder = jaco_holder_of(desc, record, data);
			if (holder.kind != JACO_HOLDER_NONE &&
			    !(jaco_str_eq(holder.deployment, manifest->deployment) &&
			      jaco_pieces_access_by_any(old, data)))
				return held_refuse(manifest->services[i].name, data, holder, err);
		}
	return 0;
}

static int held_check_records(struct raftd *raftd, struct jaco_arena *arena, const char *prefix,
			      const struct jaco_desc *desc, const struct jaco_manifest *manifest,
			      const struct jaco_manifest *old, struct jaco_err *err)
{
	void *record = jaco_arena_alloc(arena, desc->size);
	char key[JACO_KEY_MAX + 1] = "";
	int rc;

	while ((rc = store_next(&raftd->node.store, prefix, key, desc, arena, record, NULL, err)) >
	       0)
		if (held_check_record(desc, record, manifest, old, err) < 0)
			return jaco_err_pass(err);
	return rc;
}

/* @old: the manifest in force, or NULL.  Errors: CONFLICT; INTERNAL. */
static int held_check(struct raftd *raftd, struct jaco_arena *arena,
		      const struct jaco_manifest *manifest, const struct jaco_manifest *old,
		      struct jaco_err *err)
{
	if (held_check_records(raftd, arena, "/standby/", &wire_standby_desc, manifest, old, err) <
	    0)
		return jaco_err_pass(err);
	return held_check_records(raftd, arena, "/operation/", &wire_operation_desc, manifest, old,
				  err);
}

/* --- admission --- */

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
	    feature_gate_require(apply->raftd, apply->call->arena, JACO_FEATURE_MANY_SERVICES,
				 err) < 0)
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
	    feature_gate_require(apply->raftd, arena, JACO_FEATURE_ANONYMOUS, err) < 0)
		return -(int)err->code;
	if (apply->manifest->preview_of)
		return 0;
	rc = volume_append_anonymous(apply->raftd, arena, apply->manifest, req, err);
	return rc > 0 ? load(apply, err) : rc;
}

/* Does the current revision mount @engine_name, without driver_opts of its own? */
static bool deploy_has_plain_volume(const struct jaco_manifest *old, const char *engine_name)
{
	const struct jaco_volume *volume =
		old ? JACO_FIND(old->volumes, old->n_volumes, .engine_name, engine_name) : NULL;

	return volume && volume->driver_opts.n == 0 && jaco_pieces_access_by_any(old, engine_name);
}

/* Files without driver_opts still get the directory that an existing volume is bound to.  A token
 * keeps such a volume if an administrator has applied it that way. */
static int deploy_check_bound_volumes(const struct apply *apply, struct jaco_err *err)
{
	for (size_t i = 0; i < apply->manifest->n_volumes; i++) {
		const char *name = apply->manifest->volumes[i].engine_name;

		if (jaco_pieces_access_by_any(apply->manifest, name) &&
		    !deploy_has_plain_volume(apply->old_manifest, name) &&
		    node_path_check_volume(apply->raftd, apply->call, name, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

/* The records decide which data is used, whatever revision the files come from. */
static int keep_volumes(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	int rc = feature_gate_is_open(apply->raftd, apply->call->arena, JACO_FEATURE_VOLUMES, err);

	apply->may_record = rc > 0;
	if (rc < 0 || volume_check_request(apply->call, apply->manifest, req, err) < 0)
		return jaco_err_pass(err);
	if (feature_gate_is_open(apply->raftd, apply->call->arena, JACO_FEATURE_ANONYMOUS, err) > 0)
		colocate_adopt(apply, req);
	if (volume_choose(apply->raftd, apply->call, apply->manifest,
			  apply->cause->restored ? NULL : apply->old_manifest, req, &apply->volumes,
			  err) < 0)
		return -(int)err->code;
	if (apply->volumes.n > 0 && load(apply, err) < 0)
		return jaco_err_pass(err);
	return deploy_check_bound_volumes(apply, err);
}

static int deploy_choose_upgrade(struct apply *apply, struct wire_apply *req, struct jaco_err *err)
{
	int rc = upgrade_decide(apply, req, err);

	return rc > 0 ? load(apply, err) : rc;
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

	if (apply->cause->restored || apply->cause->sets_secret || apply->cause->upgrade ||
	    !apply->old_text.compose.n)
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
	int rc = feature_gate_is_open(apply->raftd, apply->call->arena, JACO_FEATURE_SECRETS, err);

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
	    feature_gate_require(apply->raftd, apply->call->arena, JACO_FEATURE_SHARED_ENV, err) <
		    0)
		return jaco_err_pass(err);
	if (apply->stored.data == apply->req->compose.data ||
	    apply->stored.n + apply->req->jaco.n <= JACO_DOCUMENTS_MAX)
		return 0;
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			    "jaco.yaml and the compose document with encrypted secrets have %zu "
			    "bytes, at most %d fit. Mount large files instead",
			    apply->stored.n + apply->req->jaco.n, JACO_DOCUMENTS_MAX);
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
				 .req = apply->req,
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

static int deploy_count_replicas(struct apply *apply, struct jaco_err *err)
{
	const struct wire_deployment *before =
		apply->had_old && !apply->is_born ? &apply->old : NULL;

	apply->after = jaco_records_deployment(apply->manifest, apply->call->arena);
	if (before)
		inherit_overrides(apply, apply->after);
	return together_decide(apply->raftd, apply->manifest, before, apply->after, err);
}

/* An automatic rollback returns to what still runs. */
static int check_room(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;

	if (apply->cause->undoes || foresee_change(apply->raftd, apply->after, manifest, err) == 0)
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
	int rc;

	*own = *req;
	*apply = (struct apply){.raftd = raftd, .call = call, .req = own, .cause = cause};
	if (load_sent(apply, own, err) < 0 || load_old(apply, err) < 0 ||
	    colocate_read(apply, err) < 0 || keep_anonymous(apply, own, err) < 0 ||
	    keep_volumes(apply, own, err) < 0 ||
	    deploy_choose_upgrade(apply, own, err) < 0 || check_size(apply, err) < 0 ||
	    check_previews(apply, err) < 0 || check_certificates(apply, err) < 0 ||
	    keep_images(apply, own, err) < 0 || keep_secrets(apply, own, err) < 0 ||
	    seal_secrets(apply, err) < 0 || share_networks(apply, err) < 0 ||
	    /* what was in force before may come back, whoever has joined or stayed old since */
	    (!cause->restored && feature_gate_check(raftd, call->arena, apply->manifest,
						    apply->old_manifest, err) < 0) ||
	    (!cause->undoes && !cause->upgrade &&
	     held_check(raftd, call->arena, apply->manifest, apply->old_manifest, err) < 0) ||
	    deploy_count_replicas(apply, err) < 0 || check_room(apply, err) < 0 ||
	    colocate_decide(apply, err) < 0 || protection_warn(apply, err) < 0)
		return -(int)err->code;
	apply->diff = jaco_manifest_diff(apply->old_manifest, apply->manifest, call->arena);
	/* an older leader would take the derived hashes for changes */
	if (!cause->restored &&
	    feature_gate_is_open(raftd, call->arena, JACO_FEATURE_RERUN, err) > 0)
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
	jaco_initial_warn(apply->old_manifest, apply->manifest, &apply->findings);
	sharing_complete(&apply->sharing, apply->after);
	if (plan_answer_fill(apply, answer, err) < 0)
		return jaco_err_pass(err);
	answer->plan = apply->plan;
	answer->changed = apply->diff.n > 0 || answer->changes.n > 0;
	answer->dry_run = req->dry_run;
	JACO_SET(answer, applied, same, is_same_text(apply));
	answer->revision = apply->had_old ? apply->old.revision : 0;
	answer->store_revision = raftd->node.store.machine.applied;
	answer->rolled_back = cause->rolled_back;
	if (cause->rolled_back)
		revision_find_crossed(apply, cause->rolled_back);
	answer->kept_secrets = apply->kept_secrets;
	upgrade_describe(apply, answer);
	if (req->dry_run) {
		jaco_call_reply(call, raftd_deploy_apply, answer);
		return 0;
	}
	rc = upgrade_start(apply, answer, err);
	if (rc != 0)
		return JACO_MIN(rc, 0);
	/* taking one back makes a new one even of the same text: the scheduler waits for it */
	return is_same_text(apply) && !cause->undoes ? commit_resume(apply, answer, err)
						     : commit_revision(apply, answer, err);
}

int raftd_on_deploy_apply(struct raftd *raftd, struct jaco_call *call, const struct wire_apply *req,
			  struct jaco_err *err)
{
	struct deploy_cause cause = {.audit = JACO_AUDIT_APPLY, .is_by_user = true, .req = req};

	return deploy_run(raftd, call, req, &cause, err);
}
