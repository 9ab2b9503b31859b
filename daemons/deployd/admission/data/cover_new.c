/* SPDX-License-Identifier: Apache-2.0
 *
 * cover_new.c - gives a deployment more protection between applies: for a new volume or server, or
 * because protect has become the default of the cluster. */
#include "daemons/deployd/admission/data/cover.h"
#include "daemons/deployd/admission/data/together.h"
#include "daemons/deployd/admission/expand.h"
#include "daemons/deployd/admission/revision.h"
#include "daemons/deployd/data/volume.h"
#include "libjaco/api/deployment.h"
#include "libjaco/api/secret.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/standby.h"
#include "libjaco/wire/records.h"

/* @manifest may be NULL if the name does not matter. */
static const char *cover_name(const struct jaco_manifest *manifest, const char *service,
			      const char *target, struct jaco_arena *arena)
{
	const struct jaco_service *s = manifest ? jaco_manifest_service(manifest, service) : NULL;
	char *name = jaco_arena_alloc(arena, JACO_NAME_MAX + 1);

	jaco_covered_name_render(name, service, target,
				 s && JACO_FIND(s->mounts, s->n_mounts, .target, target));
	return name;
}

static void cover_add_container(const struct api_facts *facts,
				const struct wire_deployment *deployment,
				const struct wire_replica *replica,
				const struct jaco_manifest *manifest, struct documents *files)
{
	const struct wire_service *service = jaco_records_service(deployment, replica->service);
	const struct wire_obs_gen *seen;
	const struct wire_replica_gen *gen =
		jaco_copies_find_container(facts->view, replica, &seen);
	struct jaco_copies_member member = {.node = NULL};

	if (!seen || (seen->state != JACO_REPLICA_RUNNING && seen->state != JACO_REPLICA_COMPLETED))
		return;
	member.places = api_facts_find_report(facts, gen->host, "places");
	for (size_t i = 0; i < seen->volumes.n && i < seen->targets.n; i++) {
		const char *place = seen->volumes.v[i], *target = seen->targets.v[i], *name;
		const struct wire_obs_place *look = jaco_copies_find_place(&member, place);
		bool has_files = look && look->content != JACO_CONTENT_EMPTY;

		if (*target != '/' || jaco_records_piece(deployment, place) ||
		    !(has_files || service->covers_empty))
			continue;
		name = cover_name(manifest, service->name, target, facts->arena);
		wire_dict_add(&files->anonymous, name,
			      jaco_arena_printf(facts->arena, "%s:%s", service->name, target),
			      facts->arena);
		wire_dict_add(&files->volumes, name, place, facts->arena);
	}
}

static void cover_add_new(const struct api_facts *facts, const struct wire_deployment *deployment,
			  const struct jaco_manifest *manifest, struct documents *files)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		const char *prefix;

		if (!service->covers || service->replicas != 1 ||
		    (!deployment->protect &&
		     jaco_standby_is_apart(facts->view, deployment, service)))
			continue;
		prefix = deploy_replicas_prefix(facts->arena, deployment->name, service->name);
		JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_replica, replica)
			cover_add_container(facts, deployment, replica, manifest, files);
	}
}

/* A new revision would resume a paused rollout.  Other data replaces a standby, which must not
 * happen while its primary is away. */
static bool cover_is_calm(const struct api_facts *facts, const struct wire_deployment *deployment)
{
	const char *replicas = deploy_replicas_prefix(facts->arena, deployment->name, NULL);
	const char *operations = jaco_keys_operation(
		facts->arena, jaco_arena_printf(facts->arena, "%s/", deployment->name));

	JACO_VIEW_FOREACH_RECORD(facts->view, operations, wire_operation, operation)
		if (operation->phase != JACO_PHASE_DONE && operation->phase != JACO_PHASE_FAILED)
			return false;
	JACO_VIEW_FOREACH_RECORD(facts->view, replicas, wire_replica, replica) {
		const struct wire_service *service =
			jaco_records_service(deployment, replica->service);
		const struct wire_rollout *rollout =
			deploy_find_rollout(facts, deployment->name, replica->service);
		const struct wire_replica_gen *gen = replica->generations.v;
		bool is_rolling =
			rollout && rollout->to_revision == deployment->revision &&
			rollout->state != JACO_ROLLOUT_COMPLETED &&
			(rollout->state != JACO_ROLLOUT_ROLLED_BACK || rollout->from_revision);

		if (!service || service->job || replica->generations.n == 0)
			continue;
		if (is_rolling || !jaco_str_eq(replica->phase, "settled") ||
		    gen->revision != deployment->revision ||
		    ((service->covers || service->standby_of) &&
		     jaco_liveness_is_lost(facts->view, gen->host)))
			return false;
	}
	return true;
}

static bool cover_lacks_default(const struct api_facts *facts,
				const struct wire_deployment *deployment)
{
	return !deployment->protect && !deployment->opts_out && expand_protects_all(facts);
}

bool cover_is_due(const struct api_facts *facts, const struct wire_deployment *deployment)
{
	bool has_new_server =
		deployment->protect && !deployment->expanded && expand_is_complete(facts);
	struct documents found = {.arena = facts->arena};

	cover_add_new(facts, deployment, NULL, &found);
	return (has_new_server || found.anonymous.n > 0 ||
		cover_lacks_default(facts, deployment)) &&
	       !deployment->deleting && cover_is_calm(facts, deployment);
}

static struct wire_dict cover_read_list(const struct documents *stored, const char *key)
{
	const struct jaco_yaml_node *map = jaco_yaml_get(stored->compose_tree, key);
	struct wire_dict list = {.n = 0};

	for (size_t i = 0; map && map->kind == JACO_YAML_MAP && i < map->n; i++)
		if (map->entries[i].value->text)
			wire_dict_add(&list, map->entries[i].key, map->entries[i].value->text,
				      stored->arena);
	return list;
}

/* The secrets stay sealed: they do not change what is protected. */
static int cover_revise(const struct api_facts *facts, const struct wire_deployment *deployment,
			struct wire_revision *revision, struct jaco_err *err)
{
	struct documents stored = documents_parse_revision(revision, facts->arena);
	struct documents files = documents_parse(revision->jaco, revision->compose, facts->arena);
	const struct jaco_manifest *manifest, *next;
	struct jaco_findings findings;

	if (documents_resolve(&stored, &findings, &manifest, err) < 0)
		return jaco_err_pass(err);
	expand_files(facts, manifest, &stored, false, &files);
	files.images = cover_read_list(&stored, JACO_FOLLOWED_KEY);
	files.anonymous = cover_read_list(&stored, JACO_ANONYMOUS_KEY);
	files.volumes = appendix_list_volumes(manifest, facts->arena);
	cover_add_new(facts, deployment, manifest, &files);
	JACO_SORT(files.anonymous.v, files.anonymous.n, key);
	next = manifest;
	if (files.is_protected_by_default && !manifest->is_protected &&
	    documents_resolve(&files, &findings, &next, err) < 0)
		return jaco_err_pass(err);
	expand_derive(facts, next, manifest, &files);
	revision->volumes = files.volumes;
	return documents_write(&files, &revision->compose, err);
}

/* @now, with the containers and the overrides of @before. */
static void cover_keep_containers(struct wire_service *now, const struct wire_service *before)
{
	if (now->job && before->job) {
		now->job->asked = before->job->asked;
		now->job->update = before->job->update;
		now->job->required = before->job->required;
	}
	if (!now->job || !(now->job->backup || jaco_str_starts(now->name, JACO_DRILL_JOB)))
		now->spec_hash = before->spec_hash;
	now->replicas = before->replicas;
	now->scaled = before->scaled;
	now->restart_nonce = before->restart_nonce;
	now->epoch = before->epoch;
	now->followed = before->followed;
	now->networks = before->networks;
}

/* The first backup job may be the only user of the default network. */
static void cover_add_networks(struct wire_deployment *deployment,
			       const struct wire_deployment *fresh, struct jaco_arena *arena)
{
	struct wire_network *all = jaco_arena_alloc_n(arena, fresh->networks.n + 1, sizeof(*all));
	size_t n = 0;

	for (size_t i = 0; i < fresh->networks.n; i++) {
		const struct wire_network *before =
			jaco_records_network(deployment, fresh->networks.v[i].name);

		all[n++] = before ? *before : fresh->networks.v[i];
	}
	if (n <= deployment->networks.n)
		return;
	deployment->networks.v = all;
	deployment->networks.n = n;
}

static int cover_update_services(const struct api_facts *facts, struct wire_deployment *deployment,
				 struct wire_revision *next, struct jaco_err *err)
{
	struct jaco_arena *arena = facts->arena;
	const struct jaco_manifest *manifest =
		secret_read_revision(facts->seal_key, next, arena, err);
	struct wire_deployment *fresh;

	if (!manifest)
		return jaco_err_pass(err);
	deploy_resolve(facts->view, deployment, manifest, arena);
	fresh = jaco_records_deployment(manifest, arena);
	next->specs = (struct wire_dict){.n = 0};
	secret_hide_hashes(facts->seal_key, manifest, deployment, NULL, next->masked.n > 0, fresh,
			   arena, &next->specs);
	for (size_t i = 0; i < fresh->services.n; i++) {
		struct wire_service *now = &fresh->services.v[i];
		const struct wire_service *before = deploy_service(deployment, now->name);

		if (before)
			cover_keep_containers(now, before);
		together_copy(now, before ? before : now);
		if (now->scaled && deploy_may_scale(fresh, now, now->replicas, err) < 0)
			return jaco_err_pass(err);
		deploy_list_hash(jaco_manifest_service(manifest, now->name), now, &next->specs,
				 arena);
	}
	deployment->services = fresh->services;
	deployment->pieces = fresh->pieces;
	deployment->protect = fresh->protect;
	cover_add_networks(deployment, fresh, arena);
	return 0;
}

int cover_put(struct draft *txn, const struct api_facts *facts, const char *name,
	      struct jaco_err *err)
{
	static const char why[] = "more data is protected";
	struct wire_revision before, next;
	struct wire_deployment now;
	uint64_t version = 0;

	if (deploy_read(facts, name, &now, &version, err) < 0 ||
	    deploy_read_revision(facts, name, now.revision, &before, err) < 0)
		return jaco_err_pass(err);
	next = before;
	if (cover_lacks_default(facts, &now) &&
	    !jaco_load_takes_default(documents_parse_revision(&before, facts->arena).jaco_tree))
		now.opts_out = true; /* an older version wrote the record */
	else if (cover_revise(facts, &now, &next, err) < 0)
		return jaco_err_pass(err);
	if (!volume_is_same_release(&before, &next, txn->arena)) {
		const char *number =
			jaco_arena_printf(txn->arena, "%llu", (unsigned long long)now.revision + 1);

		if (cover_update_services(facts, &now, &next, err) < 0)
			return jaco_err_pass(err);
		deploy_continue(txn, facts, &now, next, "raftd", why);
		revision_prune(txn, facts, &now, NULL);
		draft_audit_at(txn, facts->now_ms, JACO_AUDIT_APPLY, "raftd",
			       (const char *const[]){"deployment", name, "revision", number,
						     "message", why, NULL});
	}
	now.expanded = now.protect && expand_is_complete(facts);
	draft_replace(txn, deploy_key(txn->arena, name), version, &wire_deployment_desc, &now);
	return 0;
}
