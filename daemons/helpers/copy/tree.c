/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/tree.h"

#include <string.h>

#include "libjaco/base/le.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/strmap.h"

/* --- the index of ids --- */

void tree_ids_add(struct tree_ids *ids, uint64_t id)
{
	if (ids->n < TREE_IDS_MAX)
		*JACO_APPEND(ids->items, ids->n, ids->cap) = id;
}

void tree_ids_fini(struct tree_ids *ids)
{
	jaco_free(ids->items);
	*ids = (struct tree_ids){.n = 0};
}

static struct entry *tree_find_in_bucket(struct entry *entry, uint64_t id)
{
	while (entry && entry->id != id)
		entry = entry->next;
	return entry;
}

struct entry *tree_find_id(const struct tree *tree, uint64_t id)
{
	return tree->n_buckets ? tree_find_in_bucket(tree->buckets[id % tree->n_buckets], id)
			       : NULL;
}

struct entry *tree_find_next(const struct entry *entry)
{
	return tree_find_in_bucket(entry->next, entry->id);
}

static void tree_index(struct tree *tree, struct entry *entry)
{
	entry->previous = &tree->buckets[entry->id % tree->n_buckets];
	entry->next = *entry->previous;
	if (entry->next)
		entry->next->previous = &entry->next;
	*entry->previous = entry;
}

static void tree_grow_index(struct tree *tree)
{
	struct entry **old = tree->buckets;
	size_t n = tree->n_buckets;

	tree->n_buckets = JACO_MAX(2 * n, 1U);
	tree->buckets = jaco_alloc_n(tree->n_buckets, sizeof(struct entry *));
	for (size_t i = 0; i < n; i++) {
		for (struct entry *entry = old[i], *next; entry; entry = next) {
			next = entry->next;
			tree_index(tree, entry);
		}
	}
	jaco_free(old);
}

static void tree_regroup(struct tree *tree, uint64_t id)
{
	if (tree_find_id(tree, id))
		tree_ids_add(&tree->regrouped, id);
}

void tree_set_id(struct tree *tree, struct entry *entry, uint64_t id)
{
	if (entry->id == id)
		return;
	tree_distrust_log(entry);
	if (entry->id) {
		*entry->previous = entry->next;
		if (entry->next)
			entry->next->previous = entry->previous;
		tree->n_ids--;
		tree_regroup(tree, entry->id);
	}
	entry->id = id;
	if (!id)
		return;
	tree_regroup(tree, id);
	if (++tree->n_ids > 2 * tree->n_buckets)
		tree_grow_index(tree);
	tree_index(tree, entry);
}

/* --- entries --- */

static struct entry *tree_new_entry(struct entry *parent, const char *name)
{
	size_t n = strlen(name) + 1;
	struct entry *entry =
		jaco_alloc(JACO_MAX(offsetof(struct entry, name) + n, sizeof(*entry)));

	entry->parent = parent;
	memcpy(entry->name, name, n);
	return entry;
}

uint64_t tree_make_stamp(const struct tree *tree, const struct stat *st)
{
	const int64_t numbers[] = {(int64_t)st->st_ino, st->st_size, st->st_ctim.tv_sec,
				   st->st_ctim.tv_nsec};

	return jaco_siphash(tree->key.words, numbers, sizeof(numbers));
}

uint32_t tree_make_outline(const struct tree *tree, const struct stat *st)
{
	const int64_t numbers[] = {st->st_size, st->st_mtim.tv_sec, st->st_mtim.tv_nsec,
				   st->st_mode, st->st_uid,         st->st_gid};

	return (uint32_t)jaco_siphash(tree->key.words, numbers, sizeof(numbers));
}

void tree_distrust_log(struct entry *entry)
{
	entry->is_settled = entry->is_settled && !entry->is_skimmed;
	entry->may_skim = entry->is_skimmed = false;
}

void tree_forget(struct tree *tree, struct entry *entry)
{
	struct entry *parent = entry->parent;

	if (S_ISDIR(entry->type)) {
		for (size_t i = 0; i < entry->n_children; i++) {
			tree_forget(tree, entry->children[i]);
			jaco_free(entry->children[i]);
		}
		jaco_free(entry->children);
	} else {
		blocks_fini(&entry->blocks);
	}
	tree_set_id(tree, entry, 0);
	memset(entry, 0, offsetof(struct entry, name));
	entry->parent = parent;
}

void tree_init(struct tree *tree)
{
	*tree = (struct tree){.root = tree_new_entry(NULL, "")};
	tree->root->type = S_IFDIR;
	jaco_random_bytes(&tree->key, sizeof(tree->key));
}

void tree_fini(struct tree *tree)
{
	tree_forget(tree, tree->root);
	jaco_free(tree->root);
	jaco_free(tree->buckets);
	tree_ids_fini(&tree->regrouped);
}

/* --- directories --- */

/* The first index from @low to @high whose name is not before the @n bytes of @name. */
static size_t tree_search(const struct entry *dir, size_t low, size_t high, const char *name,
			  size_t n)
{
	while (low < high) {
		size_t middle = (low + high) / 2;

		if (strncmp(dir->children[middle]->name, name, n) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static struct entry *tree_find_component(const struct entry *dir, const char *name, size_t n)
{
	size_t end = S_ISDIR(dir->type) ? dir->n_children : 0;
	size_t i = tree_search(dir, 0, end, name, n);
	struct entry *child = i < end ? dir->children[i] : NULL;

	return child && strncmp(child->name, name, n) == 0 && !child->name[n] ? child : NULL;
}

struct entry *tree_find_child(const struct entry *dir, const char *name)
{
	return tree_find_component(dir, name, strlen(name));
}

static void tree_reserve(struct entry *dir, size_t n)
{
	if (n <= dir->cap_children)
		return;
	dir->cap_children = (uint32_t)(n + n / 4);
	dir->children = jaco_realloc(dir->children, dir->cap_children * sizeof(struct entry *));
}

static void tree_move(struct entry *dir, size_t to, size_t from, size_t end)
{
	if (to != from)
		memmove(dir->children + to, dir->children + from,
			(end - from) * sizeof(struct entry *));
}

/* A directory may be huge.  So this and tree_prune() move each child once, and look at few. */
void tree_add_names(struct entry *dir, const struct names *names)
{
	jaco_auto(jaco_ptr) const char **fresh = NULL;
	size_t n = 0, cap = 0, end = dir->n_children;

	for (size_t i = 0; i < names->n; i++) /* a directory that changes may list a name twice */
		if (!tree_find_child(dir, names->items[i]) &&
		    (n == 0 || strcmp(fresh[n - 1], names->items[i]) != 0))
			*JACO_APPEND(fresh, n, cap) = names->items[i];
	tree_reserve(dir, end + n);
	dir->n_children += (uint32_t)n;
	for (; n > 0; n--) {
		size_t at = tree_search(dir, 0, end, fresh[n - 1], strlen(fresh[n - 1]));

		tree_move(dir, at + n, at, end);
		dir->children[at + n - 1] = tree_new_entry(dir, fresh[n - 1]);
		end = at;
	}
}

void tree_prune(struct entry *dir, const struct names *names)
{
	size_t end = dir->n_children, n_freed = 0, unmoved = 0;

	for (size_t i = 0; i < (names ? names->n : end); i++) {
		size_t at = names ? tree_search(dir, unmoved, end, names->items[i],
						strlen(names->items[i]))
				  : i;

		if (at == end || dir->children[at]->file)
			continue;
		jaco_free(dir->children[at]);
		tree_move(dir, unmoved - n_freed, unmoved, at);
		unmoved = at + 1;
		n_freed++;
	}
	tree_move(dir, unmoved - n_freed, unmoved, end);
	dir->n_children -= (uint32_t)n_freed;
}

/* --- descriptions --- */

/* The directory that contains @path; points @name at the last component. */
static struct entry *tree_find_parent(struct tree *tree, const char *path, const char **name)
{
	struct entry *dir = tree->root;
	const char *slash;

	while (dir && (slash = strchr(path, '/'))) {
		dir = tree_find_component(dir, path, (size_t)(slash - path));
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

	return dir ? tree_find_child(dir, name) : NULL;
}

/* Names arrive in the order of the walk.  @owner: of a link, else NULL. */
static bool tree_add(struct tree *tree, const char *path, uint16_t type, const struct entry *owner)
{
	const char *name;
	struct entry *dir = tree_find_parent(tree, path, &name);
	size_t n = dir ? dir->n_children : 0;
	struct entry *entry;

	if (!dir || (n > 0 && strcmp(dir->children[n - 1]->name, name) >= 0))
		return false;
	entry = tree_new_entry(dir, name);
	entry->type = type;
	entry->is_link = owner != NULL;
	entry->file = owner ? owner->file : ++tree->n_files;
	tree_reserve(dir, n + 1);
	dir->children[dir->n_children++] = entry;
	return true;
}

static bool tree_add_mark(struct tree *tree, const struct record *record)
{
	struct entry *entry = tree_find(tree, record->path);

	if (!entry || (record->n && (record->n != sizeof(uint64_t) || !S_ISREG(entry->type))))
		return false;
	entry->stamp = record->a;
	entry->copy_stamp = record->b;
	entry->is_unchecked = tree->has_marks = true;
	entry->lacks_hashes = record->n > 0;
	tree->unhashed_bytes += jaco_le_get(record->data, record->n);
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
		return tree_add(tree, record->path, record->a & S_IFMT, NULL);
	if (record->type == RECORD_MARK)
		return tree_add_mark(tree, record);
	if (record->type == RECORD_LINK) {
		known = tree_find(tree, record->data);
		return known && !S_ISDIR(known->type) && tree_add(tree, record->path, 0, known);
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
