/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_files.c - configs: and secrets:, the files they become in a container. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"

void jaco_compose_add_file(struct jaco_read *read, struct jaco_service *service,
			   const struct jaco_file *file)
{
	*JACO_ARENA_APPEND(read->arena, service->files, service->n_files) = *file;
}

struct file_use {
	const char *source, *target, *uid, *gid;
	struct jaco_opt_i64 mode;
};

/* The engine takes numbers; a name is known to the image alone. */
void jaco_compose_fill_owner(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char **text = out;
	uint64_t number;

	jaco_fill_text(read, node, out);
	if (!*text || jaco_str_to_u64(*text, UINT32_MAX - 1, &number))
		return;
	jaco_read_warn_remedy(read, node->pos,
			      "write its number, which \"docker run --rm IMAGE id NAME\" prints",
			      "\"%.40s\" is not a number: the file belongs to root", *text);
	*text = NULL;
}

static const struct jaco_key_row file_rows[] = {
	{"gid", JACO_HONOURED, jaco_compose_fill_owner, offsetof(struct file_use, gid)},
	{"mode", JACO_HONOURED, jaco_compose_fill_mode, offsetof(struct file_use, mode)},
	{"source", JACO_HONOURED, jaco_fill_text, offsetof(struct file_use, source)},
	{"target", JACO_HONOURED, jaco_fill_text, offsetof(struct file_use, target)},
	{"uid", JACO_HONOURED, jaco_compose_fill_owner, offsetof(struct file_use, uid)},
	{NULL},
};

static void read_file_use(struct jaco_read *read, const struct jaco_yaml_node *node, bool is_secret,
			  struct compose_service *service)
{
	struct file_use use = {0};
	struct jaco_file file;

	if (node->kind == JACO_YAML_MAP)
		jaco_read_rows(read, node, file_rows, &use, is_secret ? "a secret" : "a config");
	else if (!jaco_read_text(read, node, &use.source))
		return;
	if (!use.source) {
		jaco_read_error(read, node->pos, "add source: with its top-level name",
				"a %s needs a source", is_secret ? "secret" : "config");
		return;
	}
	file = (struct jaco_file){.name = use.source,
				  .is_secret = is_secret,
				  .uid = use.uid,
				  .gid = use.gid,
				  .pos = node->pos,
				  .mode = use.mode.is_set ? (uint32_t)use.mode.value : 0444};
	file.target = use.target ? use.target : use.source;
	if (*file.target != '/')
		file.target = jaco_arena_printf(read->arena, "%s%s",
						is_secret ? "/run/secrets/" : "/", file.target);
	file.target = jaco_compose_clean_path(read->arena, file.target);
	jaco_compose_add_file(read, &service->s, &file);
}

static void fill_files(struct jaco_read *read, const struct jaco_yaml_node *node, bool is_secret,
		       struct compose_service *service)
{
	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_BLOBS_MAX, "files of one service"))
		return;
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		read_file_use(read, entry->value, is_secret, service);
}

void jaco_compose_fill_configs(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	fill_files(read, node, false, out);
}

void jaco_compose_fill_secrets(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	fill_files(read, node, true, out);
}

struct blob_form {
	bool is_external;
	const char *external_name, *name, *file, *environment, *content, *encoding;
};

static void fill_external(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct blob_form *form = out;

	form->is_external = true;
	if (node->kind == JACO_YAML_MAP) {
		const struct jaco_yaml_node *name = jaco_yaml_get(node, "name");

		if (name)
			(void)jaco_read_text(read, name, &form->external_name);
	} else if (!jaco_read_is_unset(node)) {
		(void)jaco_read_bool(read, node, &form->is_external);
	}
}

static const struct jaco_key_row blob_rows[] = {
	{"content", JACO_HONOURED, jaco_fill_text, offsetof(struct blob_form, content)},
	{"driver", JACO_REFUSED, NULL, 0, "use file:, content: or external: true"},
	{"driver_opts", JACO_REFUSED, NULL, 0, "use file:, content: or external: true"},
	{"environment", JACO_HONOURED, jaco_fill_text, offsetof(struct blob_form, environment)},
	{"external", JACO_HONOURED, fill_external},
	{"file", JACO_HONOURED, jaco_fill_text, offsetof(struct blob_form, file)},
	{"labels", JACO_IGNORED, NULL},
	{"name", JACO_HONOURED, jaco_fill_text, offsetof(struct blob_form, name)},
	{"template_driver", JACO_REFUSED, NULL, 0, "write the final text"},
	{JACO_ENCODING_KEY, JACO_HONOURED, jaco_fill_text, offsetof(struct blob_form, encoding),
	 NULL},
	{NULL},
};

bool jaco_compose_take_content(struct jaco_read *read, struct jaco_pos pos, const char *text,
			       const char *encoding, const uint8_t **out, size_t *out_n)
{
	size_t n = strlen(text);
	uint8_t *data;
	long decoded;

	*out = (const uint8_t *)text;
	*out_n = n;
	if (!jaco_str_eq(encoding, "base64"))
		return true;
	data = jaco_arena_alloc(read->arena, n + 1);
	decoded = jaco_base64_decode(text, data, n);
	if (decoded < 0)
		return jaco_read_error(read, pos, NULL, "content is not base64");
	*out = data;
	*out_n = (size_t)decoded;
	return true;
}

static void read_blob(struct jaco_read *read, const struct jaco_yaml_entry *entry, bool is_secret,
		      struct compose_doc *doc)
{
	struct blob_form form = {0};
	struct compose_blob *blob;

	if (!jaco_read_is_map(read, entry->value))
		return;
	jaco_read_rows(read, entry->value, blob_rows, &form, is_secret ? "a secret" : "a config");
	doc->blobs = jaco_arena_append(read->arena, doc->blobs, doc->n_blobs, sizeof(*blob));
	blob = &doc->blobs[doc->n_blobs];
	*blob = (struct compose_blob){
		.name = entry->key,
		.is_secret = is_secret,
		.is_external = form.is_external,
		.engine_name = form.external_name ? form.external_name
			       : form.name        ? form.name
						  : entry->key,
		.host_path = form.file,
		.environment = form.environment,
		.pos = entry->pos,
	};
	if (!form.content)
		form.content =
			jaco_yaml_text(entry->value, "content"); /* an empty file is a file */
	/* declared in any case, so that its users are not reported as well */
	if (is_secret && jaco_str_eq(form.encoding, JACO_SEALED))
		blob->sealed = form.content;
	if (form.content && !blob->sealed)
		(void)jaco_compose_take_content(read, blob->pos, form.content, form.encoding,
						&blob->content, &blob->content_bytes);
	if (!form.is_external && !form.file && !form.environment && !form.content)
		jaco_read_error(read, entry->pos,
				"add file:, content:, environment: or external: true",
				"a %s needs a source", is_secret ? "secret" : "config");
	else if (!form.is_external && !form.content)
		jaco_read_error(read, entry->pos,
				"apply with the jaco command, which inlines the files",
				"\"%s\" must be inlined as content: by the client",
				form.file ? "file" : "environment");
	doc->n_blobs++;
}

void jaco_compose_read_blobs(struct jaco_read *read, const struct jaco_yaml_node *map,
			     bool is_secret, struct compose_doc *doc)
{
	if (jaco_read_is_unset(map) || !jaco_read_is_map(read, map) ||
	    !jaco_compose_check_count(read, map, COMPOSE_BLOBS_MAX, "configs or secrets"))
		return;
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, map, &entry);)
		read_blob(read, entry, is_secret, doc);
}
