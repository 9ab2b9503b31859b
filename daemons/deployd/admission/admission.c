/* SPDX-License-Identifier: Apache-2.0
 *
 * admission.c - takes an apply through five phases, in the order of this file:
 *
 * 1. Read the files, and the revision in force.
 * 2. Complete them with what the cluster remembers: secrets, variables, images, and where data is.
 * 3. Check them against the other deployments, the members and the caller's rights.
 * 4. Decide the images, memberships and numbers of replicas, and which services go to their data.
 * 5. Make the plan, ask about the harm to data (guard.h), and then make the records.
 *
 * After a refusal, the caller discards the transaction. */
#include "daemons/deployd/admission/admission.h"

#include <string.h>

#include "daemons/deployd/admission/commit.h"
#include "daemons/deployd/admission/data/colocate.h"
#include "daemons/deployd/admission/data/cover.h"
#include "daemons/deployd/admission/data/database_files.h"
#include "daemons/deployd/admission/data/edits.h"
#include "daemons/deployd/admission/data/held.h"
#include "daemons/deployd/admission/data/logging.h"
#include "daemons/deployd/admission/data/original.h"
#include "daemons/deployd/admission/data/protection.h"
#include "daemons/deployd/admission/data/renamed.h"
#include "daemons/deployd/admission/data/together.h"
#include "daemons/deployd/admission/data/update.h"
#include "daemons/deployd/admission/data/upgrade.h"
#include "daemons/deployd/admission/data/volume_options.h"
#include "daemons/deployd/admission/expand.h"
#include "daemons/deployd/admission/facts.h"
#include "daemons/deployd/admission/followed.h"
#include "daemons/deployd/admission/foresee.h"
#include "daemons/deployd/admission/guard.h"
#include "daemons/deployd/admission/hostnames.h"
#include "daemons/deployd/admission/images.h"
#include "daemons/deployd/admission/inherit.h"
#include "daemons/deployd/admission/looks.h"
#include "daemons/deployd/admission/own_paths.h"
#include "daemons/deployd/admission/plan/plan_answer.h"
#include "daemons/deployd/admission/preview.h"
#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/admission/rollback.h"
#include "daemons/deployd/admission/routes/claim_certificate.h"
#include "daemons/deployd/admission/routes/exposure.h"
#include "daemons/deployd/admission/routes/override.h"
#include "daemons/deployd/admission/routes/override_warn.h"
#include "daemons/deployd/admission/variables/passwords.h"
#include "daemons/deployd/admission/variables/unread.h"
#include "daemons/deployd/admission/variables/variables.h"
#include "daemons/deployd/data/switch.h"
#include "libjaco/api/masked.h"
#include "libjaco/api/node_path.h"
#include "libjaco/api/scope.h"
#include "libjaco/api/secret.h"
#include "libjaco/base/str.h"
#include "libjaco/model/engine_api.h"
#include "libjaco/model/manifest/compare/rerun.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/needs.h"
#include "libjaco/wire/fits.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

#define PLAN_DIGITS_MIN 12 /* of its hash: what jaco diff shows */

/* @err has the first error of the findings.  Add the others to it, and fail. */
static int admission_refuse(struct apply *apply, struct jaco_err *err)
{
	struct jaco_findings *findings = &apply->findings;
	size_t n = 0;

	for (size_t i = 0; i < findings->n; i++) {
		const struct jaco_finding *one = &findings->items[i];
		const char *code = jaco_code_name(one->code), *text;
		char key[24];

		if (one->severity != JACO_SEVERITY_ERROR || ++n < 2)
			continue;
		(void)jaco_str_format(key, sizeof(key), "finding_%zu", n);
		text = jaco_finding_fit(
			findings, one, sizeof(err->details[0].value) - strlen(code) - sizeof(": "));
		jaco_err_detail(err, key, "%s: %s", code, text);
	}
	if (apply->files.is_protected_by_default &&
	    JACO_FIND(findings->items, findings->n, .path, "backup"))
		jaco_err_detail(err, "hint",
				"the cluster adds backups by default. To opt out, add protect: "
				"false to jaco.yaml");
	return jaco_err_pass(err);
}

/* --- 1. read --- */

/* A confined token may not mount what belongs to another deployment. */
static int admission_check_volume_names(const struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;
	const char *own = jaco_arena_printf(apply->arena, "jaco_%s_", manifest->deployment);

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

/* Make the manifest from the files as they are now, and check it against the cluster.  Engine names
 * and digests enter spec hashes and rights, so a change of them needs this again. */
static int admission_resolve(struct apply *apply, struct jaco_err *err)
{
	if (documents_resolve(&apply->files, &apply->findings, &apply->manifest, err) < 0)
		return admission_refuse(apply, err);
	if (scope_check(apply->call, apply->manifest->deployment, err) < 0 ||
	    admission_check_volume_names(apply, err) < 0)
		return jaco_err_pass(err);
	apply->cluster.own_paths = own_paths_list(apply);
	return jaco_manifest_admit(apply->manifest, &apply->cluster, &apply->findings, err) < 0
		       ? admission_refuse(apply, err)
		       : 0;
}

/* A manifest that an older version wrote and that can no longer be read counts as absent:
 * everything shows as added, and nothing is refused because of it. */
static void admission_read_old(struct apply *apply)
{
	const char *name = apply->files.deployment;
	const struct jaco_view_entry *entry =
		jaco_view_entry(apply->facts->view, deploy_key(apply->arena, name));
	struct jaco_err unreadable = JACO_ERR_INIT;
	const struct wire_revision *revision;
	struct jaco_findings findings;

	if (!entry)
		return;
	apply->old = *(struct wire_deployment *)jaco_view_copy(entry, apply->arena);
	apply->old_revision = entry->revision;
	apply->had_old = true;
	apply->is_born = apply->old.deleting;
	revision = deploy_find_revision(apply->facts, name, apply->old.revision);
	if (apply->is_born || !revision)
		return;
	apply->old_text = *revision;
	apply->old_files = documents_parse_revision(revision, apply->arena);
	(void)secret_open(apply->facts->seal_key, name, &apply->old_files, &unreadable);
	(void)masked_reveal(apply->facts->seal_key, revision, &apply->old_files, NULL, &unreadable);
	if (documents_resolve(&apply->old_files, &findings, &apply->old_manifest, &unreadable) < 0)
		return;
	jaco_pins_hash(revision, apply->old_manifest, apply->arena);
	deploy_resolve(apply->facts->view, &apply->old, apply->old_manifest, apply->arena);
}

/* Files that say the same as before bring no old value back: that of secret.set stays. */
static int admission_read_secrets(struct apply *apply, struct jaco_err *err)
{
	const struct wire_secret_set *set = apply->cause->secret;
	const char *sealed_for = apply->req->secrets_of;
	const uint8_t *key = apply->facts->seal_key;
	struct documents *files = &apply->files;

	if (secret_open(key, sealed_for ? sealed_for : files->deployment, files, err) < 0 ||
	    variables_fill(apply, err) < 0)
		return jaco_err_pass(err);
	if (set)
		return secret_replace(key, set->name, set->value, files, err);
	return apply->cause->is_by_user
		       ? secret_keep(key, &apply->old_files, files, &apply->kept_secrets, err)
		       : 0;
}

static int admission_refuse_reserved_keys(const struct jaco_manifest *manifest,
					  struct jaco_err *err)
{
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (manifest->volumes[i].is_kept)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    VOLUME_LIST_KEY
					    " is reserved for the cluster; use name: instead");
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].is_followed)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    JACO_FOLLOWED_KEY " is set by the cluster. Write the "
							      "digest in image:");
	return 0;
}

/* The secrets of a deployment are opened only for a caller that covers it.  For any other, and for
 * files without a valid name, admission_resolve() has the refusal. */
static int admission_read(struct apply *apply, struct jaco_err *err)
{
	const char *name = apply->files.deployment;
	bool is_covered = *name && scope_covers(apply->call, name);

	facts_gather(apply->facts, apply->call, name, &apply->cluster);
	apply->cluster.is_renamed = apply->req->renamed;
	apply->cluster.is_pooled = apply->cause->is_pooled;
	if (is_covered)
		admission_read_old(apply);
	apply->provenance = inherit_provenance(apply);
	logging_allow(apply);
	expand_files(apply->facts, apply->old_manifest, &apply->old_files, apply->cause->is_by_user,
		     &apply->files);
	if (is_covered && admission_read_secrets(apply, err) < 0)
		return jaco_err_pass(err);
	if (admission_resolve(apply, err) < 0 ||
	    (logging_withdraw(apply) && admission_resolve(apply, err) < 0) ||
	    admission_refuse_reserved_keys(apply->manifest, err) < 0)
		return jaco_err_pass(err);
	colocate_read(apply);
	return 0;
}

/* --- 2. complete --- */

/* An apply keeps the images that follow_tag found; a rollback restores those of its revision. */
static void admission_keep_images(struct apply *apply)
{
	const struct wire_revision *restored = apply->cause->restored;
	const struct jaco_manifest *base = restored ? NULL : apply->old_manifest;

	if (restored && memmem(restored->compose.data, restored->compose.n, JACO_FOLLOWED_KEY,
			       strlen(JACO_FOLLOWED_KEY)))
		base = deploy_manifest(restored, apply->arena, &JACO_ERR_INIT);
	apply->files.images = followed_keep(base, apply->manifest, apply->cause->moved,
					    apply->req->pull, apply->arena);
}

static int admission_keep_anonymous(struct apply *apply, struct jaco_err *err)
{
	if (apply->manifest->preview_of)
		return 0;
	if (volume_list_anonymous(apply->facts, apply->manifest, apply->req,
				  &apply->files.anonymous, err) < 0)
		return jaco_err_pass(err);
	cover_keep(apply->facts, apply->old_manifest, apply->manifest, &apply->files,
		   &apply->covered);
	return 0;
}

/* Does the current revision mount @engine_name, without driver_opts of its own? */
static bool admission_has_plain_volume(const struct jaco_manifest *old, const char *engine_name)
{
	const struct jaco_volume *volume =
		old ? JACO_FIND(old->volumes, old->n_volumes, .engine_name, engine_name) : NULL;

	return volume && volume->driver_opts.n == 0 && jaco_pieces_access_by_any(old, engine_name);
}

/* Files without driver_opts still get the directory that an existing volume is bound to.  A token
 * keeps such a volume if an administrator has applied it that way. */
static int admission_check_bound_volumes(const struct apply *apply, struct jaco_err *err)
{
	for (size_t i = 0; i < apply->manifest->n_volumes; i++) {
		const char *name = apply->manifest->volumes[i].engine_name;

		if (jaco_pieces_access_by_any(apply->manifest, name) &&
		    !admission_has_plain_volume(apply->old_manifest, name) &&
		    node_path_check_volume(apply->facts, apply->call, name, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

static void admission_bind(struct apply *apply)
{
	struct volume_choice choice = volume_choose(apply->facts, apply->manifest,
						    apply->old_manifest, &apply->req->volumes);

	for (size_t i = 0; i < apply->covered.n; i++)
		if (!wire_dict_get(&choice.current, apply->covered.v[i].key))
			wire_dict_add(&choice.bound, apply->covered.v[i].key,
				      apply->covered.v[i].value, apply->arena);
	apply->files.volumes = choice.bound;
	apply->files.copies = choice.current;
}

/* The records decide which data is used, whatever revision the files come from. */
static int admission_choose_volumes(struct apply *apply, struct jaco_err *err)
{
	if (volume_check_request(apply->call, apply->manifest, apply->req, err) < 0)
		return jaco_err_pass(err);
	colocate_adopt(apply);
	volume_add_requests(apply->facts, apply->manifest, apply->old_manifest,
			    apply->cause->restored != NULL, &apply->req->volumes);
	admission_bind(apply);
	expand_derive(apply->facts, apply->manifest, apply->old_manifest, &apply->files);
	if ((apply->files.volumes.n + apply->files.copies.n > 0 || apply->files.derived) &&
	    admission_resolve(apply, err) < 0)
		return jaco_err_pass(err);
	return admission_check_bound_volumes(apply, err);
}

static int admission_complete(struct apply *apply, struct jaco_err *err)
{
	int has_other_volumes;

	admission_keep_images(apply);
	if (admission_keep_anonymous(apply, err) < 0)
		return jaco_err_pass(err);
	if ((hostnames_keep(apply) || apply->files.images.n + apply->files.anonymous.n > 0) &&
	    admission_resolve(apply, err) < 0)
		return jaco_err_pass(err);
	if (admission_choose_volumes(apply, err) < 0)
		return jaco_err_pass(err);
	has_other_volumes = upgrade_decide(apply, err);
	if (has_other_volumes <= 0)
		return has_other_volumes;
	admission_bind(apply);
	return admission_resolve(apply, err);
}

/* --- 3. check --- */

/* With open secrets, which are shorter. */
static int admission_check_size(struct apply *apply, struct jaco_err *err)
{
	struct wire_bin own = documents_write_own(&apply->files);
	struct jaco_document jaco = {"jaco.yaml", apply->files.jaco.data, apply->files.jaco.n};
	struct jaco_document compose = {"compose.yaml", own.data, own.n};

	return jaco_fits_check(apply->manifest, &jaco, &compose, &apply->findings, err) < 0
		       ? admission_refuse(apply, err)
		       : 0;
}

/* The files are final.  Write the compose document as it enters the state. */
static int admission_write_compose(struct apply *apply, struct jaco_err *err)
{
	int is_sealed = secret_seal(apply->facts->seal_key, &apply->files, err);
	size_t n;

	if (is_sealed < 0 || variables_mask(apply, err) < 0 ||
	    documents_write(&apply->files, &apply->stored, err) < 0)
		return jaco_err_pass(err);
	if (!is_sealed && apply->masked.n == 0)
		return 0;
	n = apply->stored.n + apply->files.jaco.n + apply->masked.n;
	if (n <= JACO_DOCUMENTS_MAX)
		return 0;
	return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			    "jaco.yaml and the compose document with encrypted secrets have %zu "
			    "bytes, at most %d fit. Mount large files instead",
			    n, JACO_DOCUMENTS_MAX);
}

static int admission_check_pull(const struct apply *apply, struct jaco_err *err)
{
	if (apply->req->pull && apply->call->read_only)
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "the token of %s is read-only, and --pull downloads images",
				    apply->call->identity);
	return 0;
}

static int admission_check_guests(const struct apply *apply, struct jaco_err *err)
{
	struct wire_dict places = volume_list_switched(apply->old_manifest, apply->manifest,
						       &apply->req->volumes, apply->arena);
	struct wire_strs guests;

	if (apply->upgrade.volume)
		wire_dict_add(&places, apply->upgrade.plan.data, "", apply->arena);
	return switch_list_guests(apply->facts, apply->call, &apply->old, &places, false, &guests,
				  err);
}

static int admission_check(struct apply *apply, struct jaco_err *err)
{
	const struct deploy_cause *cause = apply->cause;

	if (admission_check_size(apply, err) < 0 || preview_check(apply, err) < 0 ||
	    admission_check_pull(apply, err) < 0 || admission_check_guests(apply, err) < 0 ||
	    variables_check(apply, err) < 0 || rollback_check_images(apply, err) < 0 ||
	    protection_check_default(apply, err) < 0 ||
	    exposure_check(apply, override_read_ways(&apply->env, apply->manifest, apply->arena),
			   err) < 0)
		return jaco_err_pass(err);
	if (!cause->undoes)
		cover_check_replicas(apply->manifest, &apply->findings);
	if (apply->findings.n_errors > 0)
		return jaco_findings_to_err(&apply->findings, err);
	if (claim_certificate_check(apply->facts, apply->call, apply->manifest, &apply->old,
				    &apply->findings, err) < 0)
		return admission_refuse(apply, err);
	if (admission_write_compose(apply, err) < 0)
		return jaco_err_pass(err);
	/* the switch of an upgrade mounts what its operation has filled */
	if (!cause->upgrade &&
	    held_check(apply->facts->view, apply->manifest, apply->old_manifest, err) < 0 &&
	    guard_judge(apply, GUARD_HELD, err) < 0)
		return jaco_err_pass(err);
	if (edits_check(apply, err) < 0)
		return jaco_err_pass(err);
	return original_check(apply, err);
}

/* --- 4. decide --- */

/* The hash covers images only with --pull: the diff of a read-only token pulls nothing. */
static void admission_hash(struct apply *apply)
{
	if (!apply->req->pull)
		jaco_plan_hash(apply->manifest, apply->old.revision, apply->plan);
	jaco_pins_hash(&apply->next, apply->manifest, apply->arena);
	if (apply->req->pull)
		jaco_plan_hash(apply->manifest, apply->old.revision, apply->plan);
}

/* Stored files that are applied again join nothing: nobody reads that plan. */
static int admission_share_networks(struct apply *apply, struct jaco_err *err)
{
	const struct deploy_cause *cause = apply->cause;
	bool only_switches_data = apply->req->volumes.n > 0 && is_same_release(apply);
	bool is_stored = cause->restored || cause->secret || cause->env || cause->moved ||
			 only_switches_data;

	apply->sharing = (struct sharing){.facts = apply->facts,
					  .call = apply->call,
					  .req = apply->req,
					  .manifest = apply->manifest,
					  .old_manifest = apply->old_manifest,
					  .old = apply_find_current(apply),
					  .restored = cause->restored,
					  .may_join = !is_stored,
					  .findings = &apply->findings};
	return sharing_decide(&apply->sharing, err);
}

/* An automatic rollback returns to what still runs. */
static int admission_check_room(struct apply *apply, struct jaco_err *err)
{
	const struct jaco_manifest *manifest = apply->manifest;

	if (apply->cause->undoes || foresee_change(apply->facts, apply->after, manifest, err) == 0)
		return 0;
	if (err->code != JACO_LIMIT_EXCEEDED || manifest->n_services == 0)
		return jaco_err_pass(err);
	jaco_findings_error(&apply->findings, err->code, manifest->services[0].pos, "services",
			    NULL, "%s", err->text);
	return jaco_findings_to_err(&apply->findings, err);
}

/* An older Docker would give the container the whole volume. */
static int admission_check_subpaths(struct apply *apply, struct jaco_err *err)
{
	const struct wire_need need = {.kind = JACO_NEED_ENGINE, .amount = JACO_API_SUBPATH};

	if (!apply->cause->is_by_user || !jaco_needs_has_no_engine(&apply->copies, &need))
		return 0;
	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *s = &apply->manifest->services[i];

		for (size_t k = 0; k < s->n_mounts; k++)
			if (s->mounts[k].type == JACO_MOUNT_VOLUME && s->mounts[k].subpath)
				jaco_findings_error(
					&apply->findings, JACO_VALIDATION_FAILED, s->mounts[k].pos,
					jaco_arena_printf(apply->arena, "services.%s.volumes",
							  s->name),
					"upgrade to Docker 26, or remove subpath to mount the "
					"whole volume",
					"no node has an engine that supports subpath");
	}
	return apply->findings.n_errors ? jaco_findings_to_err(&apply->findings, err) : 0;
}

static int admission_place(struct apply *apply, struct jaco_err *err)
{
	const struct wire_deployment *current = apply_find_current(apply);

	if (admission_share_networks(apply, err) < 0)
		return jaco_err_pass(err);
	admission_hash(apply);
	unread_spare(apply);
	apply->after = jaco_records_deployment(apply->manifest, apply->arena);
	if (current)
		inherit_overrides(apply, apply->after);
	together_decide(apply->facts, apply->manifest, current, apply->after);
	sharing_complete(&apply->sharing, apply->after);
	if (original_decide_jobs(apply, err) < 0 ||
	    together_check_standbys(apply->after, err) < 0 ||
	    admission_check_room(apply, err) < 0 || admission_check_subpaths(apply, err) < 0)
		return jaco_err_pass(err);
	return colocate_decide(apply, err);
}

/* --- 5. the plan and the records --- */

/* @asked: the hash that the user got from jaco diff, or NULL. */
static int admission_check_hash(const char *asked, const char *hash, struct jaco_err *err)
{
	if (!asked)
		return 0;
	if (strlen(asked) < PLAN_DIGITS_MIN || asked[strspn(asked, "0123456789abcdef")] != '\0')
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"%.64s is not a plan: use the %d or more digits that jaco diff shows",
			asked, PLAN_DIGITS_MIN);
	if (!jaco_str_starts(hash, asked))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s is not the current plan: the files, their variables or the "
				    "deployment changed. Run jaco diff again",
				    asked);
	return 0;
}

/* The same files, images, volumes and shared networks. */
static bool admission_is_same(const struct apply *apply)
{
	if (!is_same_release(apply) || apply->sharing.is_changed)
		return false;
	for (size_t i = 0; i < apply->manifest->n_volumes; i++)
		if (!jaco_str_eq(apply->manifest->volumes[i].engine_name,
				 apply->old_manifest->volumes[i].engine_name))
			return false;
	return true;
}

static int admission_plan(struct apply *apply, struct wire_applied *plan, struct jaco_err *err)
{
	const struct deploy_cause *cause = apply->cause;

	apply->diff = jaco_manifest_diff(apply->old_manifest, apply->manifest, apply->arena);
	if (!cause->restored)
		jaco_rerun_add(apply->manifest, &apply->diff, apply->arena);
	protection_warn(apply);
	logging_warn(apply);
	override_warn(apply);
	renamed_warn(apply);
	volume_options_warn(apply);
	if (passwords_check(apply, err) < 0)
		return jaco_err_pass(err);
	*plan = (struct wire_applied){.plan = apply->plan,
				      .dry_run = apply->req->dry_run,
				      .revision = apply->old.revision,
				      .store_revision = apply->facts->view->revision,
				      .rolled_back = cause->rolled_back,
				      .kept_secrets = apply->kept_secrets};
	if (cause->is_by_user) {
		plan->derived = expand_render(&apply->files);
		plan->protect_all = apply->files.is_protected_by_default;
		protection_describe(apply, plan);
	}
	plan_answer_fill(apply, plan);
	plan->changed = apply->diff.n > 0 || plan->changes.n > 0;
	variables_describe(apply, plan);
	if (database_files_check(apply, err) < 0)
		return jaco_err_pass(err);
	if (looks_are_pending(apply))
		return 0;
	JACO_SET(plan, applied, same, admission_is_same(apply));
	if (cause->rolled_back)
		revision_find_crossed(apply, cause->rolled_back);
	upgrade_describe(apply, plan);
	update_decide(apply);
	plan->backups = apply->backups;
	if (admission_check_hash(apply->req->plan, apply->plan, err) < 0)
		return jaco_err_pass(err);
	return guard_conclude(apply, plan, err);
}

static int admission_write(struct apply *apply, struct wire_applied *plan, struct draft *txn,
			   struct jaco_err *err)
{
	if (apply->req->dry_run)
		return ADMISSION_NOTHING;
	if (upgrade_is_in_the_way(apply))
		return upgrade_start(apply, plan, txn, err);
	/* taking one back makes a new one even of the same text: the scheduler waits for it */
	if (plan->same && !apply->cause->undoes && !apply->cause->group) {
		commit_resume(apply, plan, txn);
		return ADMISSION_RESUME;
	}
	return commit_revision(apply, plan, txn, err) < 0 ? jaco_err_pass(err) : ADMISSION_REVISION;
}

int admission_decide(const struct admission_request *request, const struct api_facts *facts,
		     struct wire_applied *out_plan, struct draft *txn, struct jaco_err *err)
{
	struct apply *apply = jaco_arena_alloc(facts->arena, sizeof(*apply));

	*apply = (struct apply){
		.facts = facts,
		.call = request->caller,
		.cause = request->cause,
		.arena = facts->arena,
		.req = jaco_arena_memdup(facts->arena, request->options, sizeof(*apply->req)),
		.files = request->files,
		.looks = request->looks};
	if (admission_read(apply, err) < 0 || admission_complete(apply, err) < 0 ||
	    logging_settle(apply, err) < 0 || admission_check(apply, err) < 0)
		return jaco_err_pass(err);
	looks_want_paths(apply);
	if (!request->tags->is_answered) {
		images_list_questions(apply, request->tags);
		if (request->tags->n > 0)
			return ADMISSION_INQUIRE;
	}
	if (looks_are_pending(apply))
		return ADMISSION_INQUIRE;
	if (images_decide(apply, request->tags, err) < 0 ||
	    admission_place(apply, err) < 0 || admission_plan(apply, out_plan, err) < 0)
		return jaco_err_pass(err);
	if (looks_are_pending(apply))
		return ADMISSION_INQUIRE;
	return admission_write(apply, out_plan, txn, err);
}
