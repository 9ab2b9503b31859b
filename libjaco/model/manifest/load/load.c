/* SPDX-License-Identifier: Apache-2.0
 *
 * load.c - the server's way: two documents, as they were sent, to a manifest. */
#include "libjaco/model/manifest/load/load.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/model/manifest/compare/spec_hash.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/name.h"

const char *jaco_load_deployment(const struct jaco_yaml_node *jaco)
{
	const char *name = jaco_yaml_text(jaco, "deployment");

	return name && jaco_name_check_deployment(name, NULL) == 0 ? name : "";
}

int jaco_load_trees(const struct jaco_yaml_node *jaco, const struct jaco_yaml_node *compose,
		    struct jaco_findings *findings, bool is_client,
		    const struct jaco_manifest **out_manifest, struct jaco_err *err)
{
	struct jaco_read *read = jaco_arena_alloc(findings->arena, sizeof(*read));
	struct jaco_manifest *manifest = jaco_arena_alloc(findings->arena, sizeof(*manifest));
	jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;
	struct overlay overlay = {.acme = true};
	struct compose_doc doc = {0};

	if (jaco)
		findings->first_file = jaco->pos.file;
	read->arena = findings->arena;
	read->findings = findings;
	read->deployment = jaco_load_deployment(jaco);
	read->is_client = is_client;
	read->find_home = jaco_misplaced_in_overlay;
	if (jaco)
		jaco_overlay_read(read, jaco_load_protect(read, jaco, compose), &overlay);
	if (overlay.preview.of)
		jaco_preview_reduce(&overlay);
	if (compose)
		compose = jaco_backup_add_jobs(read, &overlay, compose);
	read->find_home = jaco_misplaced_in_compose;
	if (compose)
		jaco_compose_read(read, compose, &doc);
	if (overlay.preview.of)
		jaco_preview_empty(read, &doc);
	if (jaco && compose && doc.n_services > 0)
		jaco_resolve_run(&(struct resolve){
			.read = read, .overlay = &overlay, .compose = &doc, .manifest = manifest});
	jaco_findings_sort(findings);
	if (findings->n_errors > 0)
		return jaco_findings_to_err(findings, err);
	for (size_t i = 0; i < manifest->n_services; i++) {
		jaco_spec_hash_set(&manifest->services[i], &scratch);
		jaco_arena_reset(&scratch);
	}
	*out_manifest = manifest;
	return 0;
}

static void load_set_volumes(struct jaco_yaml_node *compose, struct jaco_pairs volumes,
			     struct jaco_arena *arena)
{
	struct jaco_yaml_node *map = jaco_yaml_new(arena, JACO_YAML_MAP, compose->pos);

	for (size_t i = 0; i < volumes.n; i++) {
		const char *name = jaco_arena_strdup(arena, volumes.items[i].value);

		jaco_yaml_append_text(arena, map, jaco_arena_strdup(arena, volumes.items[i].key),
				      map->pos, name);
	}
	jaco_yaml_set(arena, compose, "x-jaco-volumes", map->pos, map);
}

int jaco_manifest_load_volumes(const struct jaco_document *jaco,
			       const struct jaco_document *compose, struct jaco_pairs volumes,
			       struct jaco_findings *findings,
			       const struct jaco_manifest **out_manifest, struct jaco_err *err)
{
	const struct jaco_yaml_node *overlay_tree =
		jaco_yaml_parse(jaco->name, jaco->data, jaco->n, findings->arena, findings);
	struct jaco_yaml_node *compose_tree = jaco_yaml_parse(
		compose->name, compose->data, compose->n, findings->arena, findings);

	if (volumes.n > 0 && compose_tree && compose_tree->kind == JACO_YAML_MAP)
		load_set_volumes(compose_tree, volumes, findings->arena);
	return jaco_load_trees(overlay_tree, compose_tree, findings, false, out_manifest, err);
}

int jaco_manifest_load(const struct jaco_document *jaco, const struct jaco_document *compose,
		       struct jaco_findings *findings, const struct jaco_manifest **out_manifest,
		       struct jaco_err *err)
{
	return jaco_manifest_load_volumes(jaco, compose, (struct jaco_pairs){.n = 0}, findings,
					  out_manifest, err);
}

static int compare_service(const void *key, const void *item)
{
	return strcmp(key, ((const struct jaco_service *)item)->name);
}

const struct jaco_service *jaco_manifest_service(const struct jaco_manifest *manifest,
						 const char *name)
{
	return manifest->n_services ? bsearch(name, manifest->services, manifest->n_services,
					      sizeof(*manifest->services), compare_service)
				    : NULL;
}
