/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_pages.c - reads x-jaco-pages, the error pages that the client has embedded. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"

#define KEY "error_pages"

bool jaco_compose_is_page_name(const char *name)
{
	static const char *const names[] = {"404.html", "502.html", "503.html", "5xx.html",
					    "maintenance.html"};

	return jaco_str_is_in(name, names, JACO_ARRAY_SIZE(names));
}

void jaco_compose_fill_pages(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_pairs *pages = out;
	size_t bytes = 0;

	if (!jaco_read_is_map(read, node))
		return;
	pages->items = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*pages->items));
	for (size_t i = 0; i < node->n; i++) {
		const struct jaco_yaml_entry *entry = &node->entries[i];
		size_t n = entry->value->kind == JACO_YAML_SCALAR ? strlen(entry->value->text)
								  : SIZE_MAX;

		if (!jaco_compose_is_page_name(entry->key) || n > JACO_PAGE_BYTES) {
			jaco_read_error(read, entry->pos,
					"apply with the jaco command, which writes this key",
					"\"%.80s\" is not an error page", entry->key);
			return;
		}
		pages->items[pages->n++] = (struct jaco_pair){entry->key, entry->value->text};
		bytes += n;
	}
	jaco_pairs_sort(pages);
	if (bytes > JACO_PAGES_BYTES)
		jaco_findings_error(read->findings, JACO_VALIDATION_FAILED, node->pos, KEY,
				    "load images and styles from another server",
				    "the error pages have %zu bytes, at most %d fit", bytes,
				    JACO_PAGES_BYTES);
}
