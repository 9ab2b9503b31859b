/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/cover.h"

#include "daemons/raftd/admission/feature_gate.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/load/derive.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/wire/records.h"

/* --- volumes that are covered already --- */

/* Would a container of @service get the engine's volume of @mount without its name too? */
static bool cover_is_redundant(const struct api_facts *facts, const char *deployment,
			       const char *service, const struct jaco_mount *mount)
{
	const char *prefix = deploy_replicas_prefix(facts->arena, deployment, service);
	char name[JACO_REPLICA_VOLUME_BYTES];

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_replica, replica) {
		jaco_replica_volume_render(name, deployment, replica->id, mount->target);
		return jaco_str_eq(name, mount->engine_name);
	}
	return false;
}

/* @mount is a covered one of @before. */
static bool cover_stays(const struct api_facts *facts, const struct jaco_manifest *manifest,
			const struct jaco_service *before, const struct jaco_mount *mount)
{
	const struct jaco_service *now = jaco_manifest_service(manifest, before->name);
	const struct jaco_mount *own =
		now ? JACO_FIND(now->mounts, now->n_mounts, .target, mount->target) : NULL;
	char if_written[JACO_NAME_MAX + 1];
	bool is_removed;

	jaco_covered_name_render(if_written, before->name, mount->target, true);
	is_removed = !own && jaco_str_eq(if_written, mount->source);
	if (!now || (own && (own->source || own->type != JACO_MOUNT_VOLUME)) ||
	    JACO_FIND(now->tmpfs, now->n_tmpfs, .target, mount->target))
		return false;
	return (jaco_protect_covers(manifest, now) && !is_removed) ||
	       !cover_is_redundant(facts, manifest->deployment, now->name, mount);
}

void cover_keep(const struct api_facts *facts, const struct jaco_manifest *old,
		const struct jaco_manifest *manifest, struct documents *files,
		struct wire_dict *out_engine_names)
{
	for (size_t i = 0; old && i < old->n_services; i++)
		for (size_t k = 0; k < old->services[i].n_mounts; k++) {
			const struct jaco_service *service = &old->services[i];
			const struct jaco_mount *mount = &service->mounts[k];

			if (!mount->is_covered || wire_dict_get(&files->anonymous, mount->source) ||
			    !cover_stays(facts, manifest, service, mount))
				continue;
			wire_dict_add(&files->anonymous, mount->source,
				      jaco_manifest_volume(old, mount->source)->anonymous_at,
				      facts->arena);
			wire_dict_add(out_engine_names, mount->source, mount->engine_name,
				      facts->arena);
			JACO_SORT(files->anonymous.v, files->anonymous.n, key);
		}
}

void cover_check_replicas(const struct jaco_manifest *manifest, struct jaco_findings *findings)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];

		for (size_t k = 0; !jaco_protect_is_single(s) && k < s->n_mounts; k++)
			if (s->mounts[k].is_covered && !s->mounts[k].is_withdrawn)
				jaco_findings_error(
					findings, JACO_VALIDATION_FAILED, s->pos,
					jaco_arena_printf(findings->arena, "services.%s", s->name),
					"to share it, mount a named volume there, which takes over "
					"the data; to do without it, mount a tmpfs",
					"several replicas would write to the protected anonymous "
					"volume at %.200s",
					s->mounts[k].target);
	}
}

/* --- the keys of protect: --- */

struct cover_paths {
	struct jaco_copies copies;
	const struct jaco_manifest *manifest;
};

/* No node reports a path before it is deployed.  But the command has asked them. */
static bool cover_is_shared(void *ctx, const char *path)
{
	const struct cover_paths *paths = ctx;

	for (size_t i = 0; i < paths->copies.n_members; i++)
		if (jaco_copies_look(&paths->copies, &paths->copies.members[i], path).is_shared)
			return true;
	return jaco_protect_was_shared(paths->manifest, path);
}

static bool cover_is_same(const struct jaco_yaml_node *a, const struct jaco_yaml_node *b)
{
	if (a->kind != b->kind || a->n != b->n || !jaco_str_eq(a->text, b->text))
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (!jaco_str_eq(a->entries[i].key, b->entries[i].key) ||
		    !cover_is_same(a->entries[i].value, b->entries[i].value))
			return false;
	return true;
}

/* The services that keep several replicas from jaco scale. */
static struct jaco_strings cover_list_scaled(const struct api_facts *facts,
					     const struct jaco_manifest *manifest,
					     const struct jaco_manifest *deployed)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, manifest->deployment);
	struct jaco_strings names = {.n = 0};

	for (size_t i = 0; deployed && deployed->is_protected && i < deployed->n_services; i++) {
		const struct jaco_service *before = &deployed->services[i];
		const struct jaco_service *now = jaco_manifest_service(manifest, before->name);
		const struct wire_service *service = jaco_records_service(record, before->name);

		if (service && service->scaled && service->replicas > 1 && now &&
		    now->replicas == before->replicas)
			jaco_strings_add(facts->arena, &names, before->name);
	}
	return names;
}

void cover_derive(const struct api_facts *facts, const struct jaco_manifest *manifest,
		  const struct jaco_manifest *deployed, struct documents *files)
{
	const struct jaco_yaml_node *sent = jaco_yaml_get(files->compose_tree, JACO_PROTECT_KEY);
	const struct wire_deployment named = {.name = manifest->deployment};
	struct cover_paths paths = {.manifest = manifest};
	struct jaco_yaml_node *keys;

	if (!manifest->is_protected || !sent || !feature_gate_is_open(facts, JACO_FEATURE_COVER))
		return;
	paths.copies = api_facts_get_copies(facts, &named);
	keys = jaco_derive_keys(
		&(struct jaco_derive){.arena = facts->arena,
				      .jaco = files->jaco_tree,
				      .compose = documents_complete_tree(files),
				      .deployed = deployed,
				      .scaled = cover_list_scaled(facts, manifest, deployed),
				      .n_servers = paths.copies.n_members,
				      .is_shared = cover_is_shared,
				      .ctx = &paths});
	files->derived = keys && !cover_is_same(keys, sent) ? keys : NULL;
}

bool cover_is_complete(const struct api_facts *facts)
{
	return feature_gate_is_open(facts, JACO_FEATURE_COVER) &&
	       jaco_view_count(facts->view, jaco_keys_node(facts->arena, "")) >=
		       JACO_DERIVE_SERVERS;
}

/* --- new volumes --- */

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

	if (!seen || seen->state != JACO_REPLICA_RUNNING)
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

		if (!service->covers || service->replicas != 1)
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

bool cover_is_due(const struct api_facts *facts, const struct wire_deployment *deployment)
{
	bool has_new_server =
		deployment->protect && !deployment->expanded && cover_is_complete(facts);
	struct documents found = {.arena = facts->arena};

	cover_add_new(facts, deployment, NULL, &found);
	return (has_new_server || found.anonymous.n > 0) && !deployment->deleting &&
	       feature_gate_is_open(facts, JACO_FEATURE_COVER) && cover_is_calm(facts, deployment);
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
int cover_revise(const struct api_facts *facts, const struct wire_deployment *deployment,
		 struct wire_revision *revision, struct jaco_err *err)
{
	struct documents stored = documents_parse_revision(revision, facts->arena);
	struct documents files = documents_parse(revision->jaco, revision->compose, facts->arena);
	const struct jaco_manifest *manifest;
	struct jaco_findings findings;

	if (documents_resolve(&stored, &findings, &manifest, err) < 0)
		return jaco_err_pass(err);
	files.images = cover_read_list(&stored, JACO_FOLLOWED_KEY);
	files.anonymous = cover_read_list(&stored, JACO_ANONYMOUS_KEY);
	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (manifest->volumes[i].is_kept)
			wire_dict_add(&files.volumes, manifest->volumes[i].name,
				      manifest->volumes[i].engine_name, facts->arena);
	cover_add_new(facts, deployment, manifest, &files);
	JACO_SORT(files.anonymous.v, files.anonymous.n, key);
	cover_derive(facts, manifest, manifest, &files);
	revision->volumes = files.volumes;
	return documents_write(&files, &revision->compose, err);
}
