/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_switch.c - the files were admitted before, so they are not checked against the cluster
 * again: a switch must not fail because of a route or a node that is unrelated to the data. */
#include "daemons/raftd/operation/volume_switch.h"

#include "daemons/raftd/admission/cover.h"
#include "daemons/raftd/admission/expand.h"
#include "daemons/raftd/admission/feature_gate.h"
#include "daemons/raftd/admission/rerun.h"
#include "daemons/raftd/admission/revision.h"
#include "daemons/raftd/admission/secret.h"
#include "daemons/raftd/admission/together.h"
#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/operation/rewind.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/records.h"

struct switching {
	struct draft *txn;
	const struct api_facts *facts;
	const struct volume_switch *change;
	struct wire_deployment deployment; /* read, then updated */
	uint64_t stored;                   /* store revision of its record */
	struct wire_revision revision;     /* likewise */
	const struct jaco_manifest *old, *manifest;
};

static const struct jaco_manifest *switch_parse(const struct switching *sw, struct jaco_err *err)
{
	return secret_read_revision(sw->facts->seal_key, &sw->revision, sw->txn->arena, err);
}

static int switch_read(struct switching *sw, struct jaco_err *err)
{
	const char *name = sw->change->deployment;

	if (deploy_read(sw->facts, name, &sw->deployment, &sw->stored, err) < 0 ||
	    deploy_read_revision(sw->facts, name, sw->deployment.revision, &sw->revision, err) < 0)
		return jaco_err_pass(err);
	sw->old = switch_parse(sw, err);
	return sw->old ? 0 : -(int)err->code;
}

/* Put the new volumes into the revision, and parse it again. */
static int switch_choose(struct switching *sw, struct jaco_err *err)
{
	struct jaco_arena *arena = sw->txn->arena;
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, sw->old->n_volumes + 1, sizeof(*pairs));
	size_t n = 0;

	for (size_t i = 0; i < sw->old->n_volumes; i++) {
		const struct jaco_volume *volume = &sw->old->volumes[i];
		const char *name = wire_dict_get(&sw->change->volumes, volume->name);

		name = name ? name : volume->engine_name;
		if (!jaco_str_eq(name, volume->is_kept ? volume->said_name : volume->engine_name))
			pairs[n++] =
				(struct wire_pair){jaco_manifest_volume_key(volume, arena), name};
	}
	sw->revision.compose = volume_strip_list(sw->revision.compose, arena);
	sw->revision.volumes = (struct wire_dict){.v = pairs, .n = n};
	sw->manifest = switch_parse(sw, err);
	return sw->manifest ? 0 : -(int)err->code;
}

static bool switch_moves_directory(const struct switching *sw, const struct wire_service *service)
{
	for (size_t i = 0; i < service->directories.n; i++)
		if (wire_strs_has(&sw->change->directories, service->directories.v[i]))
			return true;
	return false;
}

static int switch_put_records(const struct switching *sw, struct jaco_err *err)
{
	const struct volume_switch *change = sw->change;
	const char *name = sw->deployment.name;

	for (size_t i = 0; i < change->directories.n; i++) {
		const struct jaco_directory *one =
			jaco_manifest_directory(sw->manifest, change->directories.v[i]);

		draft_put(sw->txn,
			  jaco_arena_printf(sw->txn->arena, "/volume/%s/" JACO_DIRECTORY_MARK "%s",
					    name, one->name),
			  &wire_kept_volume_desc,
			  &(struct wire_kept_volume){.deployment = name,
						     .volume = one->name,
						     .engine_name = one->path,
						     .node = change->node,
						     .revision = sw->deployment.revision});
	}
	return volume_put(sw->txn, sw->facts, &sw->deployment,
			  &(struct volume_change){.old = sw->old,
						  .manifest = sw->manifest,
						  .volumes = change->volumes,
						  .directories = change->directories,
						  .node = change->node,
						  .leaves_rest = change->leaves_rest},
			  err);
}

/* Only services with other volumes get another spec, so no other container is replaced. */
static void switch_update_services(struct switching *sw)
{
	struct jaco_arena *arena = sw->txn->arena;
	struct wire_deployment *fresh = jaco_records_deployment(sw->manifest, arena);
	bool has_specs = sw->revision.specs.n > 0;

	sw->deployment.pieces = fresh->pieces;
	sw->deployment.has_pieces = true;
	if (has_specs) {
		sw->revision.specs = (struct wire_dict){.n = 0};
		secret_hide_hashes(sw->facts->seal_key, sw->manifest, &sw->deployment, NULL,
				   sw->revision.masked.n > 0, fresh, arena, &sw->revision.specs);
	}
	for (size_t i = 0; i < sw->deployment.services.n; i++) {
		struct wire_service *service = &sw->deployment.services.v[i];
		const struct wire_service *now = deploy_service(fresh, service->name);

		if (now) {
			service->standby = now->standby;
			service->needs = now->needs;
		}
		if (now && now->job && service->job)
			service->job->data = now->job->data;
		if (now && !wire_strs_equal(&service->volumes, &now->volumes)) {
			service->volumes = now->volumes;
			/* A rollback may have restored the hash that it had with these volumes. */
			service->spec_hash =
				jaco_str_eq(service->spec_hash, now->spec_hash)
					? rerun_derive_hash(now->spec_hash, sw->deployment.revision,
							    arena)
					: now->spec_hash;
		}
		if (!service->job && switch_moves_directory(sw, service))
			service->restart_nonce++; /* its spec stays the same */
		if (has_specs)
			rerun_list_hash(sw->manifest, service, &sw->revision.specs, arena);
	}
}

/* @is_common: every member knows revision.volumes.  An older schedd would also take an inherited
 * rollback target for the way back from a failed switch. */
static void switch_write(struct switching *sw, bool is_common)
{
	const struct volume_switch *change = sw->change;
	struct wire_deployment *now = &sw->deployment;
	struct draft *txn = sw->txn;
	struct wire_revision next = {.deployment = now->name,
				     .number = now->revision + 1,
				     .release = now->release ? now->release : now->revision,
				     .previous = is_common ? now->previous : now->revision,
				     .jaco = sw->revision.jaco,
				     .compose = sw->revision.compose,
				     .masked = sw->revision.masked,
				     .variables = sw->revision.variables,
				     .provenance = sw->revision.provenance,
				     .volumes = sw->revision.volumes,
				     .specs = sw->revision.specs,
				     .images = sw->revision.images,
				     .networks = sw->revision.networks,
				     .pooled = sw->revision.pooled,
				     .strict = sw->revision.strict,
				     .author = change->who,
				     .time = sw->facts->now_ms,
				     .message = change->why};

	if (!is_common)
		volume_append_list(&next, txn->arena);
	if (!now->continues)
		now->continues = now->revision;
	now->revision = next.number;
	now->release = next.release;
	now->previous = next.previous;
	now->undoes = 0;
	now->message = next.message;
	now->updated = next.time;
	draft_replace(txn, deploy_key(txn->arena, now->name), sw->stored, &wire_deployment_desc,
		      now);
	draft_put(txn, deploy_revision_key(txn->arena, now->name, next.number), &wire_revision_desc,
		  &next);
	revision_prune(txn, sw->facts, now);
}

static void switch_audit(const struct switching *sw)
{
	const char *revision = jaco_arena_printf(sw->txn->arena, "%llu",
						 (unsigned long long)sw->deployment.revision);

	if (sw->txn->txn.audit.n == 0)
		draft_audit(sw->txn, JACO_AUDIT_APPLY, sw->change->who,
			    (const char *const[]){"deployment", sw->deployment.name, "revision",
						  revision, "message", sw->change->why, NULL});
}

int volume_switch(struct draft *txn, const struct api_facts *facts,
		  const struct volume_switch *change, uint64_t *out_revision, struct jaco_err *err)
{
	struct switching sw = {.txn = txn, .facts = facts, .change = change};

	if (switch_read(&sw, err) < 0 || volume_check_names(sw.old, &change->volumes, err) < 0 ||
	    switch_choose(&sw, err) < 0 || feature_gate_check(facts, sw.manifest, sw.old, err) < 0)
		return -(int)err->code;
	if (change->volumes.n + change->directories.n > 0) {
		switch_update_services(&sw);
		(void)rewind_request_jobs(&sw.deployment, &change->rewound);
		switch_write(&sw, feature_gate_is_open(facts, JACO_FEATURE_VOLUMES));
		switch_audit(&sw);
	}
	if (switch_put_records(&sw, err) < 0)
		return -(int)err->code;
	if (out_revision)
		*out_revision = sw.deployment.revision;
	return 0;
}

/* --- more protection --- */

/* @now, with the containers and the overrides of @before. */
static void switch_keep_containers(struct wire_service *now, const struct wire_service *before)
{
	if (now->job && before->job) {
		now->job->asked = before->job->asked;
		now->job->required = before->job->required;
	}
	if (!now->job || !(now->job->backup || jaco_str_starts(now->name, JACO_DRILL_JOB)))
		now->spec_hash = before->spec_hash;
	now->replicas = before->replicas;
	now->scaled = before->scaled;
	now->restart_nonce = before->restart_nonce;
	now->followed = before->followed;
	now->networks = before->networks;
}

static int switch_cover_services(struct switching *sw, struct jaco_err *err)
{
	struct wire_deployment *fresh = jaco_records_deployment(sw->manifest, sw->txn->arena);
	struct wire_dict specs = {.n = 0};

	secret_hide_hashes(sw->facts->seal_key, sw->manifest, &sw->deployment, NULL,
			   sw->revision.masked.n > 0, fresh, sw->txn->arena, &specs);
	for (size_t i = 0; i < fresh->services.n; i++) {
		struct wire_service *now = &fresh->services.v[i];
		const struct wire_service *before = deploy_service(&sw->deployment, now->name);

		if (before)
			switch_keep_containers(now, before);
		together_copy(sw->facts, now, before ? before : now);
		if (now->scaled && deploy_may_scale(fresh, now, now->replicas, err) < 0)
			return jaco_err_pass(err);
		rerun_list_hash(sw->manifest, now, &specs, sw->txn->arena);
	}
	sw->revision.specs = specs;
	sw->deployment.services = fresh->services;
	sw->deployment.pieces = fresh->pieces;
	return 0;
}

int volume_switch_cover(struct draft *txn, const struct api_facts *facts, const char *deployment,
			struct jaco_err *err)
{
	const struct volume_switch change = {
		.deployment = deployment, .who = "raftd", .why = "more data is protected"};
	struct switching sw = {.txn = txn, .facts = facts, .change = &change};
	struct wire_revision before;

	if (switch_read(&sw, err) < 0)
		return jaco_err_pass(err);
	before = sw.revision;
	if (cover_revise(facts, &sw.deployment, &sw.revision, err) < 0)
		return jaco_err_pass(err);
	sw.deployment.expanded = sw.deployment.protect && expand_is_complete(facts);
	if (volume_is_same_release(&before, &sw.revision, txn->arena)) {
		draft_replace(txn, deploy_key(txn->arena, deployment), sw.stored,
			      &wire_deployment_desc, &sw.deployment);
		return 0;
	}
	sw.manifest = switch_parse(&sw, err);
	if (!sw.manifest || switch_cover_services(&sw, err) < 0)
		return jaco_err_pass(err);
	switch_write(&sw, true);
	switch_audit(&sw);
	return 0;
}
