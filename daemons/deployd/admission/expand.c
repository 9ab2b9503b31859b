/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/expand.h"

#include "daemons/deployd/admission/data/together.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/load/declare.h"
#include "libjaco/model/manifest/load/derive.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/wire/records.h"

#define RENDERED_MAX (128u << 10) /* leaves room for the plan in the same answer */

struct expand_paths {
	struct jaco_copies copies;
	const struct jaco_manifest *manifest; /* or NULL */

	/* For expand_on_data(). */
	struct jaco_yaml_node *root;
	const struct jaco_manifest *deployed; /* or NULL */
	bool trusts_reports;
};

/* No node reports a path before it is deployed.  But the command has asked them. */
static bool expand_is_shared(void *ctx, const char *path)
{
	const struct expand_paths *paths = ctx;

	for (size_t i = 0; i < paths->copies.n_members; i++)
		if (jaco_copies_look(&paths->copies, &paths->copies.members[i], path).is_shared)
			return true;
	return paths->manifest && jaco_protect_was_shared(paths->manifest, path);
}

static bool expand_is_directory(const struct expand_paths *paths, const char *path)
{
	bool exists = false;

	for (size_t i = 0; i < paths->copies.n_members; i++) {
		struct jaco_copies_found found =
			jaco_copies_look(&paths->copies, &paths->copies.members[i], path);

		if (found.is_file)
			return false;
		exists |=
			found.content == JACO_CONTENT_EMPTY || found.content == JACO_CONTENT_FILLED;
	}
	return exists;
}

/* Declare the data of files that a command has resolved without protect. */
static void expand_on_data(void *ctx, const struct jaco_service *service,
			   const struct jaco_mount *mount)
{
	const struct expand_paths *paths = ctx;
	struct jaco_arena *arena = paths->copies.arena;

	if (mount->engine_name)
		jaco_declare_volume(arena, paths->root, mount);
	else if ((paths->deployed && jaco_manifest_directory(paths->deployed, mount->source)) ||
		 (paths->trusts_reports && expand_is_directory(paths, mount->source)))
		jaco_declare_path(arena, paths->root, mount->source, mount->pos);
}

static bool expand_is_same(const struct jaco_yaml_node *a, const struct jaco_yaml_node *b)
{
	if (a->kind != b->kind || a->n != b->n || !jaco_str_eq(a->text, b->text))
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (!jaco_str_eq(a->entries[i].key, b->entries[i].key) ||
		    !expand_is_same(a->entries[i].value, b->entries[i].value))
			return false;
	return true;
}

/* Fill @in with what the replicas of @manifest will be, also by jaco scale. */
static void expand_list_replicas(const struct api_facts *facts,
				 const struct jaco_manifest *manifest, struct jaco_derive *in)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, manifest->deployment);
	struct wire_deployment *next = jaco_records_deployment(manifest, facts->arena);

	together_decide(facts, manifest, record && !record->deleting ? record : NULL, next);
	for (size_t i = 0; i < next->services.n; i++) {
		const struct wire_service *now = &next->services.v[i];
		const struct wire_service *old = jaco_records_service(record, now->name);
		const struct jaco_service *before =
			in->deployed ? jaco_manifest_service(in->deployed, now->name) : NULL;
		bool is_scaled = old && old->scaled && before && before->replicas == now->replicas;
		bool may_share = now->together &&
				 jaco_protect_may_share(jaco_manifest_service(manifest, now->name));

		if (is_scaled && old->replicas == 0)
			jaco_strings_add(facts->arena, &in->halted, now->name);
		if (!may_share &&
		    (now->replicas > 1 || (is_scaled && old->replicas > 1 &&
					   (in->is_default || in->deployed->is_protected))))
			jaco_strings_add(facts->arena, &in->spread, now->name);
	}
}

static struct jaco_derive expand_prepare(const struct api_facts *facts,
					 const struct jaco_manifest *deployed,
					 const struct documents *files, struct expand_paths *paths)
{
	struct wire_deployment *named = jaco_arena_alloc(facts->arena, sizeof(*named));
	struct documents plain = *files;

	plain.derived = NULL;
	named->name = files->deployment;
	paths->copies = api_facts_get_copies(facts, named);
	return (struct jaco_derive){
		.arena = facts->arena,
		.jaco = files->is_protected_by_default
				? jaco_load_add_protect(facts->arena, files->jaco_tree)
				: files->jaco_tree,
		.compose = documents_complete_tree(&plain),
		.deployed = deployed,
		.is_default = files->is_protected_by_default,
		.n_servers = paths->copies.n_members,
		.is_shared = expand_is_shared,
		.ctx = paths};
}

bool expand_protects_all(const struct api_facts *facts)
{
	const struct wire_cluster_protect *setting =
		jaco_keys_find_cluster_protect(facts->view, "");

	return setting && setting->all;
}

static void expand_set_compose(struct documents *files, struct jaco_yaml_node *root)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);

	jaco_yaml_render(&text, root);
	files->compose_tree = root;
	files->compose =
		(struct wire_bin){jaco_arena_memdup(files->arena, text.data, text.n), text.n};
}

/* Only the command lists read-only directories, and only with protect.  A release from before the
 * default has none, so a rollback to it takes those of @stored. */
static void expand_keep_read(const struct documents *stored, struct jaco_yaml_node *root,
			     struct jaco_arena *arena)
{
	const struct jaco_yaml_node *read = jaco_yaml_get(stored->compose_tree, JACO_READ_KEY);

	if (read && !jaco_yaml_get(root, JACO_READ_KEY))
		jaco_yaml_append(arena, root, JACO_READ_KEY, root->pos,
				 jaco_yaml_copy(arena, read));
}

/* @stored is NULL for the files of a user.  Only the command can tell the data of a git push from
 * its checkout. */
static void expand_add_default(const struct api_facts *facts, const struct jaco_manifest *deployed,
			       const struct documents *stored, struct documents *files)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(facts->view, files->deployment);
	struct expand_paths paths = {.root = jaco_yaml_copy(facts->arena, files->compose_tree),
				     .deployed = deployed,
				     .trusts_reports = stored && deployed && record &&
						       !record->protect && !record->pushed};
	struct jaco_derive in;

	(void)jaco_yaml_remove(paths.root, JACO_PROTECT_KEY);
	(void)jaco_yaml_remove(paths.root, JACO_DERIVED_KEY);
	if (stored)
		expand_keep_read(stored, paths.root, facts->arena);
	files->is_protected_by_default = true;
	in = expand_prepare(facts, deployed, files, &paths);
	in.compose = paths.root;
	in.on_data = expand_on_data;
	files->derived = jaco_derive_keys(&in);
	if (!files->derived)
		files->derived = jaco_yaml_new(facts->arena, JACO_YAML_MAP, paths.root->pos);
	expand_set_compose(files, paths.root);
}

/* The text is that of jaco config, and of stored revisions: the same files remain the same one. */
static void expand_add_asked(const struct api_facts *facts, const struct jaco_manifest *deployed,
			     struct documents *files)
{
	struct expand_paths paths = {.manifest = NULL};
	struct jaco_derive in = expand_prepare(facts, deployed, files, &paths);
	struct jaco_yaml_node *keys = jaco_derive_keys(&in);
	struct jaco_yaml_node *root = jaco_yaml_copy(facts->arena, files->compose_tree);

	jaco_yaml_append(facts->arena, root, JACO_PROTECT_KEY, root->pos,
			 keys ? keys : jaco_yaml_new(facts->arena, JACO_YAML_MAP, root->pos));
	expand_set_compose(files, root);
}

void expand_files(const struct api_facts *facts, const struct jaco_manifest *deployed,
		  const struct documents *stored, bool is_by_user, struct documents *files)
{
	const struct jaco_yaml_node *root = files->compose_tree;
	bool keeps_default = jaco_load_has_default(stored->jaco_tree, stored->compose_tree) &&
			     (!is_by_user || expand_protects_all(facts));

	if (!root || root->kind != JACO_YAML_MAP)
		return;
	if (jaco_load_takes_default(files->jaco_tree) &&
	    (keeps_default || expand_protects_all(facts)))
		expand_add_default(facts, deployed, is_by_user ? NULL : stored, files);
	else if (jaco_derive_is_asked(files->jaco_tree) && !jaco_yaml_get(root, JACO_PROTECT_KEY))
		expand_add_asked(facts, deployed, files);
}

struct wire_bin expand_render(const struct documents *files)
{
	const struct jaco_yaml_node *keys =
		files->derived ? files->derived
			       : jaco_yaml_get(files->compose_tree, JACO_PROTECT_KEY);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (keys)
		jaco_yaml_render(&text, keys);
	if (text.n == 0 || text.n > RENDERED_MAX)
		return (struct wire_bin){.n = 0};
	return (struct wire_bin){jaco_arena_memdup(files->arena, text.data, text.n), text.n};
}

/* Does @manifest dump a database without root's login? */
static bool expand_uses_own_login(const struct jaco_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_backup *backup = manifest->services[i].backup;

		if (backup && backup->recipe &&
		    jaco_recipe_uses_own_login(jaco_recipe_find_type(backup->recipe),
					       jaco_manifest_service(manifest, backup->service)))
			return true;
	}
	return false;
}

void expand_derive(const struct api_facts *facts, const struct jaco_manifest *manifest,
		   const struct jaco_manifest *deployed, struct documents *files)
{
	const struct jaco_yaml_node *sent = jaco_yaml_get(files->compose_tree, JACO_PROTECT_KEY);
	struct expand_paths paths = {.manifest = manifest};
	bool is_default = files->is_protected_by_default;
	struct jaco_yaml_node *keys;
	struct jaco_derive in;

	if (!manifest->is_protected || !(sent || is_default))
		return;
	in = expand_prepare(facts, deployed, files, &paths);
	/* Only an apply changes files to dumps, since it keeps the earlier backups: renamed.h. */
	in.needs_root = manifest == deployed && !expand_uses_own_login(deployed);
	expand_list_replicas(facts, manifest, &in);
	keys = jaco_derive_keys(&in);
	if (!is_default)
		files->derived = keys && !expand_is_same(keys, sent) ? keys : NULL;
	else if (keys)
		files->derived = keys;
}

bool expand_is_complete(const struct api_facts *facts)
{
	return jaco_view_count(facts->view, jaco_keys_node(facts->arena, "")) >=
	       JACO_DERIVE_SERVERS;
}
