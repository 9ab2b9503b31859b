/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/copy/tree.h"

#include <string.h>

#include "libjaco/base/mem.h"

void tree_forget(struct entry *entry)
{
	for (size_t i = 0; i < entry->n_children; i++) {
		tree_forget(&entry->children[i]);
		jaco_free(entry->children[i].name);
	}
	jaco_free(entry->children);
	blocks_fini(&entry->blocks);
	*entry = (struct entry){.name = entry->name};
}

static struct entry *tree_find_child(const struct entry *dir, const char *name, size_t n)
{
	size_t low = 0, high = dir->n_children;

	while (low < high) {
		struct entry *child = &dir->children[(low + high) / 2];
		int order = strncmp(child->name, name, n);

		if (order == 0 && child->name[n] == '\0')
			return child;
		if (order < 0)
			low = (low + high) / 2 + 1;
		else
			high = (low + high) / 2;
	}
	return NULL;
}

/* The directory that contains @path; points @name at the last component. */
static struct entry *tree_find_parent(struct tree *tree, const char *path, const char **name)
{
	struct entry *dir = &tree->root;
	const char *slash;

	while (dir && (slash = strchr(path, '/'))) {
		dir = tree_find_child(dir, path, (size_t)(slash - path));
		if (dir && !S_ISDIR(dir->type))
			dir = NULL;
		path = slash + 1;
	}
	*name = path;
	return dir;
}

static struct entry *tree_find(struct tree *tree, const char *path)
{
	const char *name;
	const struct entry *dir = tree_find_parent(tree, path, &name);

	return dir ? tree_find_child(dir, name, strlen(name)) : NULL;
}

/* Names arrive in the order of the walk. */
static bool tree_add(struct tree *tree, const char *path, struct entry entry)
{
	const char *name;
	struct entry *dir = tree_find_parent(tree, path, &name);
	size_t n = dir ? dir->n_children : 0;

	if (!dir || (n > 0 && strcmp(dir->children[n - 1].name, name) >= 0))
		return false;
	if ((n & (n - 1)) == 0) /* full at each power of two */
		dir->children = jaco_realloc(dir->children, JACO_MAX(2 * n, 1U) * sizeof(entry));
	entry.name = jaco_strdup(name);
	dir->children[dir->n_children++] = entry;
	return true;
}

static bool tree_accepts(struct tree *tree, const struct record *record)
{
	struct entry *known;

	if (record->type == RECORD_KEY && record->n == sizeof(tree->key)) {
		memcpy(&tree->key, record->data, record->n);
		return true;
	}
	if (record->type == RECORD_CREATE)
		return tree_add(
			tree, record->path,
			(struct entry){.file = ++tree->n_files, .type = record->a & S_IFMT});
	if (record->type == RECORD_LINK) {
		known = tree_find(tree, record->data);
		return known && !S_ISDIR(known->type) &&
		       tree_add(tree, record->path,
				(struct entry){.file = known->file, .is_link = true});
	}
	known = record->type == RECORD_HASH ? tree_find(tree, record->path) : NULL;
	return known && S_ISREG(known->type) && blocks_load(&known->blocks, record);
}

int tree_load(struct tree *tree, const struct record *record, struct jaco_err *err)
{
	return tree_accepts(tree, record)
		       ? 0
		       : jaco_err_set(err, JACO_PARSE_FAILED,
				      "received an invalid description of the copy");
}
