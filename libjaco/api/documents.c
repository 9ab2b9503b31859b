/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/documents.h"

#include "libjaco/api/appendix.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/load/load.h"

#define COMPOSE "compose.yaml"

#define ANONYMOUS_MARK                                                                             \
	VOLUME_APPENDED_MARK "the anonymous volumes that were imported.\n" JACO_ANONYMOUS_KEY ":"  \
			     "\n"
#define FOLLOWED_MARK                                                                              \
	VOLUME_APPENDED_MARK "the images that follow_tag has found.\n" JACO_FOLLOWED_KEY ":\n"
#define DERIVED_MARK VOLUME_APPENDED_MARK "what protect stands for.\n"

/* --- reading --- */

static struct documents documents_parse_whole(struct wire_bin jaco, struct wire_bin compose,
					      struct jaco_arena *arena)
{
	struct documents files = {.arena = arena,
				  .jaco = jaco,
				  .compose = compose,
				  .malformed = JACO_FINDINGS_INIT(arena)};

	files.jaco_tree = jaco_yaml_parse("jaco.yaml", jaco.data, jaco.n, arena, &files.malformed);
	files.compose_tree =
		jaco_yaml_parse(COMPOSE, compose.data, compose.n, arena, &files.malformed);
	files.deployment = jaco_load_deployment(files.jaco_tree);
	files.has_binary_log = jaco_yaml_get(files.compose_tree, JACO_BINARY_LOG_KEY) != NULL;
	return files;
}

struct documents documents_parse(struct wire_bin jaco, struct wire_bin compose,
				 struct jaco_arena *arena)
{
	return documents_parse_whole(jaco, appendix_strip(compose), arena);
}

struct documents documents_parse_revision(const struct wire_revision *revision,
					  struct jaco_arena *arena)
{
	struct documents files = documents_parse_whole(revision->jaco, revision->compose, arena);

	files.volumes = revision->volumes;
	return files;
}

/* --- resolving --- */

static void documents_set_list(struct jaco_yaml_node *root, const char *key,
			       const struct wire_dict *list, struct jaco_arena *arena)
{
	struct jaco_yaml_node *map = jaco_yaml_new(arena, JACO_YAML_MAP, root->pos);

	for (size_t i = 0; i < list->n; i++)
		jaco_yaml_append_text(arena, map, jaco_arena_strdup(arena, list->v[i].key),
				      root->pos, jaco_arena_strdup(arena, list->v[i].value));
	if (list->n > 0)
		jaco_yaml_set(arena, root, key, root->pos, map);
}

static void documents_mark_binary_log(const struct documents *files, struct jaco_yaml_node *root)
{
	(void)jaco_yaml_remove(root, JACO_BINARY_LOG_KEY);
	if (files->has_binary_log)
		jaco_yaml_append_text(files->arena, root, JACO_BINARY_LOG_KEY, root->pos, "saved");
}

const struct jaco_yaml_node *documents_complete_tree(const struct documents *files)
{
	const struct jaco_yaml_node *own = files->compose_tree;
	struct jaco_arena *arena = files->arena;
	struct jaco_yaml_node *root;

	if (!own || own->kind != JACO_YAML_MAP)
		return own;
	root = jaco_yaml_new(arena, JACO_YAML_MAP, own->pos);
	for (size_t i = 0; i < own->n; i++)
		jaco_yaml_append(arena, root, own->entries[i].key, own->entries[i].pos,
				 own->entries[i].value);
	documents_mark_binary_log(files, root);
	documents_set_list(root, JACO_ANONYMOUS_KEY, &files->anonymous, arena);
	documents_set_list(root, JACO_FOLLOWED_KEY, &files->images, arena);
	documents_set_list(root, VOLUME_LIST_KEY, &files->volumes, arena);
	if (files->derived)
		jaco_yaml_set(arena, root, JACO_DERIVED_KEY, root->pos, files->derived);
	return root;
}

int documents_resolve(const struct documents *files, struct jaco_findings *findings,
		      const struct jaco_manifest **out, struct jaco_err *err)
{
	*findings = files->malformed;
	if (jaco_load_trees(files->jaco_tree, documents_complete_tree(files), findings, false, out,
			    err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < files->copies.n; i++)
		jaco_pieces_redirect(*out, files->copies.v[i].key, files->copies.v[i].value);
	return 0;
}

/* --- writing --- */

void documents_write_jaco(struct documents *files)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_yaml_render(&text, files->jaco_tree);
	files->jaco = (struct wire_bin){jaco_arena_memdup(files->arena, text.data, text.n), text.n};
}

/* x- extensions are unused by now, and often hold YAML anchors with the plaintext of secrets. */
static const struct jaco_yaml_node *documents_drop_extensions(const struct documents *files)
{
	const struct jaco_yaml_node *own = files->compose_tree;
	struct jaco_yaml_node *root = jaco_yaml_new(files->arena, JACO_YAML_MAP, own->pos);

	for (size_t i = 0; i < own->n; i++)
		if (!jaco_str_starts(own->entries[i].key, "x-") ||
		    jaco_str_starts(own->entries[i].key, "x-jaco-"))
			jaco_yaml_append(files->arena, root, own->entries[i].key,
					 own->entries[i].pos, own->entries[i].value);
	documents_mark_binary_log(files, root);
	return root;
}

struct wire_bin documents_write_own(const struct documents *files)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);

	if (!files->is_edited &&
	    files->has_binary_log == !!jaco_yaml_get(files->compose_tree, JACO_BINARY_LOG_KEY))
		return files->compose;
	jaco_yaml_render(&text, documents_drop_extensions(files));
	return (struct wire_bin){jaco_arena_memdup(files->arena, text.data, text.n), text.n};
}

static struct wire_bin documents_append_derived(const struct documents *files, struct wire_bin own)
{
	struct jaco_yaml_node *root =
		jaco_yaml_new(files->arena, JACO_YAML_MAP, files->derived->pos);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_yaml_append(files->arena, root, JACO_DERIVED_KEY, root->pos, files->derived);
	jaco_buf_add(&text, own.data, own.n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, DERIVED_MARK);
	jaco_yaml_render(&text, root);
	return (struct wire_bin){jaco_arena_memdup(files->arena, text.data, text.n + 1), text.n};
}

int documents_write(const struct documents *files, struct wire_bin *out, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(files->arena);

	*out = documents_write_own(files);
	if (files->anonymous.n == 0 && files->images.n == 0 && !files->derived)
		return 0;
	*out = appendix_add(*out, ANONYMOUS_MARK, &files->anonymous, files->arena);
	*out = appendix_add(*out, FOLLOWED_MARK, &files->images, files->arena);
	if (files->derived)
		*out = documents_append_derived(files, *out);
	return jaco_yaml_parse(COMPOSE, out->data, out->n, files->arena, &findings)
		       ? 0
		       : jaco_findings_to_err(&findings, err);
}
