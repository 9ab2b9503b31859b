/* SPDX-License-Identifier: Apache-2.0
 *
 * send.c - keeps a tree of what the receiver has, and compares each directory with it. */
#include "daemons/runtimed/copy/send.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "daemons/runtimed/copy/attrs.h"
#include "daemons/runtimed/copy/blocks.h"
#include "daemons/runtimed/copy/names.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

#define DEPTH_MAX   900 /* each level keeps a descriptor open */
#define FLUSH_BYTES (32U << 10)
/* A timestamp is trusted only if it was this old when the file was read.  A later write could
 * otherwise get the same one: some file systems store whole seconds. */
#define SETTLE_MS 2000

/* A name as the receiver has it.  Of the names of one file, the first in the walk owns the file,
 * and the others are links to it. */
struct entry {
	char *name;
	uint64_t file; /* counts the files that the receiver has created; 0: it has none here */
	bool is_link;
	bool is_settled; /* any later change to the file changes its ctime */
	mode_t type;
	ino_t inode;
	struct timespec ctime;
	struct blocks blocks;
	struct entry *children; /* sorted by name */
	size_t n_children;
};

/* The owner of a file with several names. */
struct owner {
	const char *path;
	uint64_t file;
};

struct sender {
	int base, out;
	struct entry root;
	struct jaco_buf path; /* of the current entry */
	unsigned depth;
	struct jaco_buf queue;
	uint64_t bytes; /* of all records so far */
	uint64_t n_files;
	struct jaco_strmap owners; /* of this pass and volume, by device and inode */
	struct jaco_arena arena;   /* for @owners */
	struct blocks_key key;
};

static void send_forget(struct entry *entry)
{
	for (size_t i = 0; i < entry->n_children; i++) {
		send_forget(&entry->children[i]);
		jaco_free(entry->children[i].name);
	}
	jaco_free(entry->children);
	blocks_fini(&entry->blocks);
	*entry = (struct entry){.name = entry->name};
}

/* --- output --- */

static int send_flush(struct sender *sender, struct jaco_err *err)
{
	for (size_t done = 0; done < sender->queue.n;) {
		ssize_t n = write(sender->out, sender->queue.data + done, sender->queue.n - done);

		if (n < 0)
			return jaco_err_errno(err, "cannot send");
		done += (size_t)n;
	}
	jaco_buf_reset(&sender->queue);
	return 0;
}

/* Send @record for the current path. */
static int send_record(void *ctx, const struct record *record, struct jaco_err *err)
{
	struct sender *sender = ctx;
	struct record whole = *record;
	size_t before = sender->queue.n;

	whole.path = jaco_buf_str(&sender->path);
	record_write(&sender->queue, &whole);
	sender->bytes += sender->queue.n - before;
	return sender->queue.n >= FLUSH_BYTES ? send_flush(sender, err) : 0;
}

/* --- one entry --- */

static int send_removal(struct sender *sender, struct entry *entry, struct jaco_err *err)
{
	bool exists = entry->file != 0;

	send_forget(entry);
	return exists ? send_record(sender, &(struct record){.type = RECORD_REMOVE}, err) : 0;
}

static int send_creation(struct sender *sender, struct entry *entry, int fd, const struct stat *st,
			 struct jaco_err *err)
{
	char target[PATH_MAX];
	struct record record = {.type = RECORD_CREATE,
				.a = st->st_mode & S_IFMT,
				.b = (uint64_t)major(st->st_rdev) << 32 | minor(st->st_rdev),
				.data = target};

	if (S_ISLNK(st->st_mode)) {
		ssize_t n = readlinkat(fd, "", target, sizeof(target) - 1);

		if (n < 0)
			return jaco_err_errno(err, "cannot read the link");
		target[n] = '\0';
		record.n = (size_t)n + 1;
	}
	send_forget(entry);
	entry->file = ++sender->n_files;
	entry->type = st->st_mode & S_IFMT;
	return send_record(sender, &record, err);
}

static int send_attrs(struct sender *sender, int fd, const struct stat *st, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf attrs = JACO_BUF_BOUND(RECORD_DATA_MAX);

	if (attrs_read(fd, st, &attrs, err) < 0)
		return -(int)err->code;
	return send_record(sender,
			   &(struct record){.type = RECORD_ATTRS,
					    .a = (uint64_t)st->st_size,
					    .data = attrs.data,
					    .n = attrs.n},
			   err);
}

/* A write through mmap(2) changes the ctime only if the page was clean, so write the dirty pages
 * back.  Returns false if that does not help: tmpfs, for one, never updates the ctime. */
static bool send_clean_pages(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) == 0 &&
	       (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
		fs.f_type == BTRFS_SUPER_MAGIC) &&
	       sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) == 0;
}

static int send_contents(struct sender *sender, struct entry *entry, int path_fd,
			 const struct stat *st, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = open(attrs_path_of(path_fd).text, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return jaco_err_errno(err, "cannot open it");
	entry->is_settled = entry->is_settled && send_clean_pages(fd);
	return blocks_update(&entry->blocks, &sender->key, fd, (uint64_t)st->st_size, send_record,
			     sender, err);
}

static bool send_is_unchanged(const struct entry *entry, const struct stat *st)
{
	return entry->is_settled && entry->type == (st->st_mode & S_IFMT) &&
	       entry->inode == st->st_ino && entry->ctime.tv_sec == st->st_ctim.tv_sec &&
	       entry->ctime.tv_nsec == st->st_ctim.tv_nsec;
}

/* @now: the time before @st was read. */
static void send_remember(struct entry *entry, const struct stat *st, const struct timespec *now)
{
	double age_ms = ((double)now->tv_sec - (double)st->st_ctim.tv_sec) * 1e3 +
			(double)(now->tv_nsec - st->st_ctim.tv_nsec) / 1e6;

	entry->inode = st->st_ino;
	entry->ctime = st->st_ctim;
	entry->is_settled = age_ms > SETTLE_MS;
}

static int send_children(struct sender *sender, struct entry *dir, int fd, struct jaco_err *err);

/* Only files and directories change in place.  A directory gets its attributes last, because
 * changes to its entries alter its times. */
static int send_file(struct sender *sender, struct entry *entry, int fd, const struct stat *st,
		     const struct timespec *now, struct jaco_err *err)
{
	bool is_unchanged = send_is_unchanged(entry, st);
	bool is_kept = !entry->is_link && entry->type == (st->st_mode & S_IFMT) &&
		       (S_ISREG(st->st_mode) || S_ISDIR(st->st_mode));
	uint64_t before = sender->bytes;

	if (is_unchanged && !S_ISDIR(st->st_mode))
		return 0;
	if (!is_kept && send_creation(sender, entry, fd, st, err) < 0)
		return -(int)err->code;
	send_remember(entry, st, now);
	if ((S_ISREG(st->st_mode) && send_contents(sender, entry, fd, st, err) < 0) ||
	    (S_ISDIR(st->st_mode) && send_children(sender, entry, fd, err) < 0))
		return -(int)err->code;
	return is_unchanged && sender->bytes == before ? 0 : send_attrs(sender, fd, st, err);
}

static int send_link(struct sender *sender, struct entry *entry, const struct owner *owner,
		     struct jaco_err *err)
{
	if (entry->is_link && entry->file == owner->file)
		return 0;
	send_forget(entry);
	entry->is_link = true;
	entry->file = owner->file;
	return send_record(sender,
			   &(struct record){.type = RECORD_LINK,
					    .data = owner->path,
					    .n = strlen(owner->path) + 1},
			   err);
}

static int send_shared_file(struct sender *sender, struct entry *entry, int fd,
			    const struct stat *st, const struct timespec *now, struct jaco_err *err)
{
	const char *key =
		jaco_arena_printf(&sender->arena, "%llx %llx", (unsigned long long)st->st_dev,
				  (unsigned long long)st->st_ino);
	struct owner *owner = jaco_strmap_find(&sender->owners, key);

	if (owner)
		return send_link(sender, entry, owner, err);
	if (send_file(sender, entry, fd, st, now, err) < 0)
		return -(int)err->code;
	owner = jaco_arena_alloc(&sender->arena, sizeof(*owner));
	owner->path = jaco_arena_strdup(&sender->arena, jaco_buf_str(&sender->path));
	owner->file = entry->file;
	jaco_strmap_put(&sender->owners, key, owner);
	return 0;
}

static int send_entry(struct sender *sender, struct entry *entry, int dir, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = openat(dir, entry->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct timespec now;
	struct stat st;

	if (fd < 0 && errno == ENOENT)
		return send_removal(sender, entry, err);
	if (fd < 0 || clock_gettime(CLOCK_REALTIME, &now) < 0 || fstat(fd, &st) < 0)
		return jaco_err_errno(err, "cannot open it");
	if (sender->path.n > RECORD_PATH_MAX || sender->depth > DEPTH_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "its path is too long");
	return st.st_nlink > 1 && !S_ISDIR(st.st_mode)
		       ? send_shared_file(sender, entry, fd, &st, &now, err)
		       : send_file(sender, entry, fd, &st, &now, err);
}

/* --- directories --- */

static void send_forget_owners(struct sender *sender)
{
	jaco_strmap_fini(&sender->owners);
	sender->owners = JACO_STRMAP_INIT;
	jaco_arena_fini(&sender->arena);
	sender->arena = JACO_ARENA_INIT;
}

/* After an error, the path remains that of the entry that failed. */
static int send_child(struct sender *sender, struct entry *child, int dir, struct jaco_err *err)
{
	size_t n = sender->path.n;

	jaco_buf_printf(&sender->path, "%s%s", n ? "/" : "", child->name);
	sender->depth++;
	if (send_entry(sender, child, dir, err) < 0)
		return -(int)err->code;
	sender->depth--;
	sender->path.n = n;
	sender->path.data[n] = '\0';
	if (sender->depth == 0) /* a hard link cannot lead to another volume */
		send_forget_owners(sender);
	return 0;
}

/* Add the new ones of @names to the children of @dir, and drop those that have been removed. */
static void send_merge_names(struct entry *dir, const struct names *names)
{
	struct entry *merged = jaco_alloc_n(dir->n_children + names->n + 1, sizeof(*merged));
	size_t n = 0, i = 0, k = 0;

	while (i < dir->n_children || k < names->n) {
		int order = i == dir->n_children ? 1
			    : k == names->n      ? -1
						 : strcmp(dir->children[i].name, names->items[k]);

		if (order > 0)
			merged[n++].name = jaco_strdup(names->items[k]);
		else if (order == 0 || dir->children[i].file)
			merged[n++] = dir->children[i];
		else
			jaco_free(dir->children[i].name);
		i += order <= 0;
		k += order >= 0;
	}
	jaco_free(dir->children);
	dir->children = jaco_realloc(merged, (n + 1) * sizeof(*merged));
	dir->n_children = n;
}

static int send_children(struct sender *sender, struct entry *dir, int fd, struct jaco_err *err)
{
	jaco_auto(names) struct names names = {.n = 0};

	if (names_read(&names, fd, err) < 0)
		return -(int)err->code;
	send_merge_names(dir, &names);
	for (size_t i = 0; i < dir->n_children; i++)
		if (send_child(sender, &dir->children[i], fd, err) < 0)
			return -(int)err->code;
	return 0;
}

int send_pass(struct sender *sender, struct jaco_err *err)
{
	if (send_children(sender, &sender->root, sender->base, err) < 0)
		return jaco_err_wrap(err, "%.200s", jaco_buf_str(&sender->path));
	return send_flush(sender, err);
}

/* An estimate, so errors are left to the pass. */
static uint64_t send_measure(int dir, unsigned depth)
{
	jaco_auto(names) struct names names = {.n = 0};
	struct jaco_err ignored = JACO_ERR_INIT;
	uint64_t bytes = 0;

	(void)names_read(&names, dir, &ignored);
	for (size_t i = 0; i < names.n && depth < DEPTH_MAX; i++) {
		jaco_auto(names_fd) int fd =
			openat(dir, names.items[i], O_PATH | O_NOFOLLOW | O_CLOEXEC);
		struct stat st;

		if (fd < 0 || fstat(fd, &st) < 0)
			continue;
		if (S_ISDIR(st.st_mode))
			bytes += send_measure(fd, depth + 1);
		else if (S_ISREG(st.st_mode) && st.st_nlink > 0)
			bytes += (uint64_t)JACO_MIN(st.st_size, st.st_blocks * 512) / st.st_nlink;
	}
	return bytes;
}

int send_total(struct sender *sender, struct jaco_err *err)
{
	struct record total = {.type = RECORD_TOTAL, .a = send_measure(sender->base, 0)};

	return send_record(sender, &total, err) < 0 ? -(int)err->code : send_flush(sender, err);
}

int send_end(struct sender *sender, enum record_end end, struct jaco_err *err)
{
	struct record record = {.type = RECORD_END, .a = end, .b = sender->bytes};

	return send_record(sender, &record, err) < 0 ? -(int)err->code : send_flush(sender, err);
}

struct sender *send_new(int base, int out)
{
	struct sender *sender = jaco_alloc(sizeof(*sender));

	sender->base = base;
	sender->out = out;
	jaco_random_bytes(&sender->key, sizeof(sender->key));
	return sender;
}

void send_free(struct sender *sender)
{
	send_forget(&sender->root);
	send_forget_owners(sender);
	jaco_buf_fini(&sender->path);
	jaco_buf_fini(&sender->queue);
	jaco_free(sender);
}
