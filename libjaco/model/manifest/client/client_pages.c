/* SPDX-License-Identifier: Apache-2.0
 *
 * client_pages.c - embeds the files that error_pages: of jaco.yaml names in the compose document.
 * As x-jaco-pages, they are part of the revision. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/yaml/textfile.h"

#define KEY   "error_pages"
#define NAMES "404.html, 502.html, 503.html, 5xx.html or maintenance.html"

static void pages_error(struct jaco_client *client, struct jaco_pos pos, const char *path,
			const char *problem, const char *remedy)
{
	jaco_findings_error(client->findings, JACO_VALIDATION_FAILED, pos, KEY, remedy, "%.200s %s",
			    path, problem);
}

static void pages_add_file(struct jaco_client *client, struct jaco_yaml_node *pages,
			   const char *dir, const char *name)
{
	const char *path = jaco_client_join(client->arena, dir, name);
	struct jaco_document document;

	if (!jaco_compose_is_page_name(name)) {
		pages_error(client, pages->pos, path, "is not an error page",
			    "rename it to " NAMES ", or move it elsewhere");
		return;
	}
	if (!jaco_client_read(client, path, pages->pos, KEY, &document))
		return;
	jaco_textfile_decode(client->arena, &document.data, &document.n);
	if (document.n > JACO_PAGE_BYTES)
		pages_error(client, pages->pos, path,
			    jaco_arena_printf(client->arena, "has %zu bytes, at most %d fit",
					      document.n, JACO_PAGE_BYTES),
			    "load images and styles from another server");
	else if (!jaco_str_is_utf8(document.data, document.n) ||
		 memchr(document.data, '\0', document.n))
		pages_error(client, pages->pos, path, "is not UTF-8 text", "save it as UTF-8");
	else
		jaco_yaml_append_text(client->arena, pages, name, pages->pos,
				      jaco_arena_strndup(client->arena, document.data, document.n));
}

void jaco_client_fold_pages(struct jaco_client *client, struct jaco_yaml_node *root)
{
	const struct jaco_manifest_options *options = client->options;
	const struct jaco_yaml_node *node = jaco_yaml_get(client->jaco, KEY);
	size_t n_errors = client->findings->n_errors;
	struct jaco_yaml_node *pages;
	struct jaco_strings names = {0};
	const char *dir;

	if (node && options->has_no_directory && jaco_yaml_get(root, JACO_PAGES_KEY))
		return;
	(void)jaco_yaml_remove(root, JACO_PAGES_KEY);
	if (!node || node->kind != JACO_YAML_SCALAR || jaco_read_is_unset(node))
		return;
	dir = jaco_client_join(client->arena, jaco_client_dir(client->arena, options->jaco_path),
			       node->text);
	pages = jaco_yaml_new(client->arena, JACO_YAML_MAP, node->pos);
	jaco_yaml_set(client->arena, root, JACO_PAGES_KEY, node->pos, pages);
	if (!options->list || options->list(options->read_ctx, dir, client->arena, &names) < 0) {
		pages_error(client, node->pos, dir, "is not a readable directory",
			    "create it next to jaco.yaml, without symbolic links");
		return;
	}
	for (size_t i = 0; i < names.n && client->findings->n_errors == n_errors; i++)
		if (names.items[i][0] != '.') /* left by editors and git */
			pages_add_file(client, pages, dir, names.items[i]);
	if (pages->n == 0 && client->findings->n_errors == n_errors)
		pages_error(client, node->pos, dir, "contains no error pages",
			    "create " NAMES " in it");
}
