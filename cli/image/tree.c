/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/image/tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cli/image/recovery_file.h"
#include "libjaco/base/digest_run.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/yaml/read.h"

#define DEPTH_MAX   100
#define TRACKED_MAX (64u << 20) /* bytes of names */
#define CHUNK_BYTES (128u << 10)

struct scan {
	const struct jaco_parcel *parcel;
	struct jaco_arena *arena;
	struct tree *tree;
	struct jaco_strmap tracked; /* of a seed: relative paths of files, and of their parents */
	const char *obstacle;
	bool has_content; /* more than directories and placeholders */
};

static void tree_list_tracked(struct scan *scan)
{
	const char *const argv[] = {
		"git", "-C", scan->parcel->path, "ls-files", "-z", "--recurse-submodules", NULL};
	jaco_auto(jaco_fd) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	jaco_auto(jaco_buf) struct jaco_buf names = JACO_BUF_BOUND(TRACKED_MAX);
	bool is_any = false; /* placeholders alone do not count as tracked files */

	if (jaco_proc_run(&(struct jaco_proc_options){.argv = argv, .err_fd = null}, &names,
			  NULL) != 0)
		return;
	for (size_t at = 0; at < names.n; at += strlen(names.data + at) + 1)
		is_any |= !jaco_path_is_placeholder(names.data + at);
	for (size_t at = 0; is_any && at < names.n; at += strlen(names.data + at) + 1) {
		const char *name = names.data + at;

		for (size_t n = strlen(name); n > 0; n--)
			if (!name[n] || name[n] == '/')
				jaco_strmap_put(&scan->tracked,
						jaco_arena_strndup(scan->arena, name, n), scan);
	}
}

static size_t tree_add(struct scan *scan, struct tree_entry entry)
{
	struct tree *tree = scan->tree;

	tree->entries = jaco_arena_grow(scan->arena, tree->entries, &tree->cap, tree->n + 1,
					sizeof(*tree->entries));
	tree->entries[tree->n] = entry;
	tree->bytes += entry.bytes;
	return tree->n++;
}

/* As under docker compose, the container's user may be the only one who can read or write. */
static struct tree_entry tree_describe(const struct scan *scan, const struct stat *st)
{
	mode_t needed = S_ISDIR(st->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;
	bool has_owner = scan->parcel->is_seed || (st->st_mode & needed) != needed;

	return (struct tree_entry){.mode = st->st_mode & (S_IFMT | 0777),
				   .uid = has_owner ? st->st_uid : 0,
				   .gid = has_owner ? st->st_gid : 0,
				   .bytes = S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0,
				   .mtime_s = JACO_MAX(st->st_mtime, (time_t)0)};
}

static void tree_refuse(struct scan *scan, const char *path, const char *why)
{
	if (!scan->obstacle)
		scan->obstacle = jaco_arena_printf(scan->arena, "%.200s %s", path, why);
}

static int tree_check_size(const struct scan *scan, struct jaco_err *err)
{
	if (scan->tree->bytes > TREE_BYTES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "%.200s is larger than the limit of 1 GB", scan->parcel->path);
	if (scan->tree->n > TREE_FILES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "%.200s has more than the limit of %d files",
				    scan->parcel->path, TREE_FILES_MAX);
	return 0;
}

/* The names in the directory @relative: its own, and those that lead to mount points. */
static struct jaco_strings tree_list(struct scan *scan, const char *local, const char *relative)
{
	static const char *const skipped[] = {".", "..", ".git"}; /* every fetch changes it */
	const struct jaco_strings *holes = &scan->parcel->holes;
	struct jaco_strings names = {.n = 0};
	DIR *dir = local ? opendir(local) : NULL;
	const struct dirent *file;

	if (local && !dir)
		tree_refuse(scan, local, "cannot be read");
	while (dir && names.n <= TREE_FILES_MAX && (file = readdir(dir)))
		if (!jaco_str_is_in(file->d_name, skipped, JACO_ARRAY_SIZE(skipped)))
			jaco_strings_add(scan->arena, &names,
					 jaco_arena_strdup(scan->arena, file->d_name));
	if (dir)
		(void)closedir(dir);
	for (size_t i = 0; i < holes->n; i++) {
		const char *rest = jaco_str_starts(holes->items[i], relative)
					   ? holes->items[i] + strlen(relative)
					   : "";

		if (*rest)
			jaco_strings_add(scan->arena, &names,
					 jaco_arena_strndup(scan->arena, rest, strcspn(rest, "/")));
	}
	jaco_strings_sort(&names, true);
	return names;
}

/* Fill @out for the file at @relative, and return its path; NULL for a mount point or its missing
 * parent. */
static const char *tree_look(struct scan *scan, const char *relative, struct tree_entry *out)
{
	const struct jaco_strings *holes = &scan->parcel->holes;
	const char *local = jaco_arena_printf(scan->arena, "%s/%s", scan->parcel->path, relative);
	char link[PATH_MAX] = "";
	struct stat st;

	*out = (struct tree_entry){.mode = S_IFDIR | 0755};
	if (jaco_strings_has(holes, relative))
		out->mode = S_IFREG | 0644;
	if (holes->n > 0 &&
	    (S_ISREG(out->mode) ||
	     jaco_strings_has(holes, jaco_arena_printf(scan->arena, "%s/", relative))))
		return NULL;
	if (lstat(local, &st) < 0) {
		if (errno != ENOENT)
			tree_refuse(scan, local, "cannot be read");
		return NULL;
	}
	*out = tree_describe(scan, &st);
	if (S_ISLNK(st.st_mode) && readlink(local, link, sizeof(link) - 1) > 0)
		out->link = jaco_arena_strdup(scan->arena, link);
	else if (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode))
		tree_refuse(scan, local, "is a socket, a pipe or a device");
	else if (access(local, R_OK) < 0)
		tree_refuse(scan, local, "cannot be read");
	/* a database would refuse to start next to a placeholder */
	scan->has_content |= !S_ISDIR(st.st_mode) &&
			     !(scan->parcel->is_seed && jaco_path_is_placeholder(relative));
	return local;
}

/* @relative is "" or ends with a slash. */
static int tree_walk(struct scan *scan, size_t parent, const char *relative, unsigned depth,
		     struct jaco_err *err)
{
	const char *above = scan->tree->entries[parent].name;
	struct jaco_strings names = tree_list(scan, scan->tree->entries[parent].local, relative);

	for (size_t i = 0; i < names.n && !scan->obstacle; i++) {
		const char *path = jaco_arena_printf(scan->arena, "%s%s", relative, names.items[i]);
		struct tree_entry entry;
		const char *local;
		size_t index;

		if (scan->tracked.n > 0 && !jaco_strmap_find(&scan->tracked, path))
			continue;
		local = tree_look(scan, path, &entry);
		if (local && recovery_file_is(local))
			continue;
		entry.local = local;
		entry.name = jaco_arena_printf(scan->arena, "%s/%s", above, names.items[i]);
		entry.parent = parent;
		if (scan->parcel->is_seed && scan->tracked.n == 0 && scan->has_content)
			return 0; /* that is all there is to know */
		if (jaco_str_starts(names.items[i], ".wh.") || depth == DEPTH_MAX)
			tree_refuse(scan, path, "has a name or a depth that images do not allow");
		index = tree_add(scan, entry);
		if (tree_check_size(scan, err) < 0 ||
		    (S_ISDIR(entry.mode) &&
		     tree_walk(scan, index, jaco_arena_printf(scan->arena, "%s/", path), depth + 1,
			       err) < 0))
			return -(int)err->code;
	}
	return 0;
}

/* The root of a volume does not take the attributes from an archive, so these get a parent. */
static size_t tree_add_root(struct scan *scan, const struct stat *st)
{
	struct tree_entry root = tree_describe(scan, st);

	root.local = scan->parcel->path;
	root.name = scan->tree->is_file     ? JACO_SENT_ROOT "/" JACO_SENT_FILE
		    : scan->parcel->is_seed ? JACO_SENT_ROOT "/" JACO_SENT_SEED
					    : JACO_SENT_ROOT;
	if (scan->tree->is_file || scan->parcel->is_seed)
		(void)tree_add(scan,
			       (struct tree_entry){.name = JACO_SENT_ROOT, .mode = S_IFDIR | 0755});
	return tree_add(scan, root);
}

int tree_scan(const struct jaco_parcel *parcel, struct jaco_arena *arena, struct tree *out,
	      struct jaco_packed *packed, struct jaco_err *err)
{
	struct scan scan = {.parcel = parcel, .arena = arena, .tree = out};
	const char *missing = parcel->is_seed ? "" : "it is missing here";
	const char *empty = parcel->is_seed ? "" : "it has no files";
	struct stat st;
	size_t root;
	int rc;

	*out = (struct tree){.n = 0};
	if (stat(parcel->path, &st) < 0 || access(parcel->path, R_OK) < 0) {
		packed->obstacle = errno == ENOENT ? missing : "it cannot be read";
		return 0;
	}
	if (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode)) {
		packed->obstacle = "it is a socket, a pipe or a device";
		return 0;
	}
	out->is_file = scan.has_content = S_ISREG(st.st_mode);
	if (parcel->is_seed)
		tree_list_tracked(&scan);
	root = tree_add_root(&scan, &st);
	rc = out->is_file ? tree_check_size(&scan, err) : tree_walk(&scan, root, "", 0, err);
	packed->has_untracked = parcel->is_seed && scan.tracked.n == 0 && scan.has_content;
	packed->obstacle = scan.obstacle           ? scan.obstacle
			   : packed->has_untracked ? "Git tracks none of its files"
			   : !scan.has_content     ? empty
						   : NULL;
	jaco_strmap_fini(&scan.tracked);
	return rc;
}

/* --- contents --- */

int tree_read(const struct tree_entry *entry,
	      int (*write)(void *ctx, const void *data, size_t n, struct jaco_err *err), void *ctx,
	      struct jaco_err *err)
{
	static char data[CHUNK_BYTES];
	jaco_auto(jaco_fd) int fd =
		entry->bytes ? open(entry->local, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;

	for (uint64_t left = entry->bytes; left > 0;) {
		ssize_t n = fd < 0 ? -1 : read(fd, data, (size_t)JACO_MIN(left, sizeof(data)));

		if (n < 0)
			return jaco_err_errno(err, "%.400s", entry->local);
		if (n == 0)
			return jaco_err_set(err, JACO_CONFLICT, "%.400s changed while it was read",
					    entry->local);
		if (write(ctx, data, (size_t)n, err) < 0)
			return -(int)err->code;
		left -= (uint64_t)n;
	}
	return 0;
}

static int tree_on_content(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	jaco_sha256_add(ctx, data, n);
	return 0;
}

static int tree_hash_entry(struct tree_entry *entry, struct jaco_err *err)
{
	struct jaco_sha256_run *run = jaco_sha256_begin();
	bool is_public = entry->mode & S_IROTH;
	char head[64];
	int rc;

	/* the write permissions of a checkout depend on its umask */
	(void)jaco_str_format(head, sizeof(head), "%o %u %u\n", entry->mode & ~(S_IWGRP | S_IWOTH),
			      is_public ? 0 : entry->uid, is_public ? 0 : entry->gid);
	jaco_sha256_add(run, head, strlen(head));
	if (entry->link)
		jaco_sha256_add(run, entry->link, strlen(entry->link));
	rc = tree_read(entry, tree_on_content, run, err);
	jaco_sha256_end(run, entry->digest);
	return rc;
}

int tree_hash(struct tree *tree, struct jaco_err *err)
{
	struct jaco_sha256_run *run = jaco_sha256_begin();
	int rc = 0;

	for (size_t i = 0; i < tree->n && rc == 0; i++) {
		struct tree_entry *entry = &tree->entries[i];

		rc = tree_hash_entry(entry, err);
		jaco_sha256_add(run, entry->name, strlen(entry->name) + 1);
		jaco_sha256_add(run, entry->digest, sizeof(entry->digest));
	}
	jaco_sha256_end(run, tree->digest);
	return rc;
}
