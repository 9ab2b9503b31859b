/* SPDX-License-Identifier: Apache-2.0
 *
 * send.c - keeps a tree of what the receiver has, and compares each directory with it. */
#include "daemons/helpers/copy/send.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/audit.h"
#include "daemons/helpers/copy/filesystem.h"
#include "daemons/helpers/copy/marks.h"
#include "daemons/helpers/copy/measure.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/stream.h"
#include "daemons/helpers/copy/tree.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/le.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/strmap.h"

#define MISSES_MAX  3 /* then fanotify is no longer trusted */
#define FLUSH_BYTES (32U << 10)
#define HOLD_BYTES  (256U << 20)
/* A timestamp is trusted only if it was this old when the file was read.  A later write could
 * otherwise get the same one: some file systems store whole seconds. */
#define SETTLE_MS 2000

#define LARGE_BYTES (1U << 20)
#define CALM_BYTES  (8U << 20)  /* of changes in a pass; they add little to a freeze */
#define BURST_BYTES (32U << 20) /* end a freeze that files were left to */
#define ACTIVE_S    86400       /* a file that was written this recently may change again */
#define RESENT_PART 10          /* of the data without hashes may be sent again in a pass */

/* The owner of a file with several names. */
struct owner {
	const char *path;
	uint64_t file;
};

/* A file as a walk finds it. */
struct sighting {
	int fd; /* O_PATH */
	uint64_t id;
	struct stat st;
	bool is_settled; /* its ctime is old enough */
	bool is_covered; /* any change after @st comes with an event, or after one */
};

struct sender {
	int base, out;
	struct tree tree;
	struct blocks_reader reader;
	struct jaco_buf path; /* of the current entry */
	unsigned depth;
	struct jaco_buf queue;
	uint64_t bytes;            /* of all records so far */
	struct jaco_strmap owners; /* of this pass and volume, by device and inode */
	struct jaco_arena arena;   /* for @owners */
	bool is_standby;
	bool is_quiet;
	const char *slow; /* see send_find_slow_file_system() */

	uint64_t token; /* marks.h: its own, or that of the sender that it describes for; or 0 */
	uint64_t resent_bytes; /* since the last commit, for lack of hashes */

	/* send_may_postpone() */
	uint64_t committed_bytes;
	bool is_calm, has_postponed;

	struct watch *watch;
	struct due due;
	struct audit audit;
	unsigned n_misses;
	bool is_audit_trusted;
	bool is_obstacle_reported;

	/* send_snapshot() */
	bool is_checking;
	bool is_holding; /* nothing is flushed */
	size_t first_walk; /* the bytes in @queue that a RECORD_END must follow; 0: none */
	struct timespec since;
	struct jaco_buf disturbed; /* the first path that changed after @since */
};

/* --- output --- */

/* The end of a walk counts all bytes before it, so it is written only when no note can overtake it
 * any more.  Returns -1 with errno. */
static int send_flush_first_walk(struct sender *sender)
{
	jaco_auto(jaco_buf) struct jaco_buf end = JACO_BUF_INIT;
	size_t n = sender->first_walk;

	record_write(&end, &(struct record){.type = RECORD_END,
					    .a = RECORD_END_WARM,
					    .b = sender->bytes - (sender->queue.n - n)});
	if (stream_write(sender->out, sender->queue.data, n) < 0)
		return -1;
	jaco_buf_consume(&sender->queue, n);
	sender->first_walk = 0;
	sender->bytes += end.n;
	return stream_write(sender->out, end.data, end.n);
}

static int send_flush(struct sender *sender, struct jaco_err *err)
{
	if ((sender->first_walk > 0 && send_flush_first_walk(sender) < 0) ||
	    stream_write(sender->out, sender->queue.data, sender->queue.n) < 0)
		return jaco_err_errno(err, "cannot send");
	if (sender->queue.cap > RECORD_DATA_MAX)
		jaco_buf_fini(&sender->queue);
	jaco_buf_reset(&sender->queue);
	return 0;
}

/* It overtakes the records that are held. */
static int send_write_note(struct sender *sender, struct record note, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	note.type = RECORD_NOTE;
	note.n = strlen(note.data) + 1;
	record_write(&out, &note);
	sender->bytes += out.n;
	return stream_write(sender->out, out.data, out.n) < 0 ? jaco_err_errno(err, "cannot send")
							      : 0;
}

int send_note(struct sender *sender, enum record_note note, const char *text, struct jaco_err *err)
{
	return send_write_note(sender, (struct record){.a = note, .data = text}, err);
}

/* The rest of the snapshot becomes an ordinary pass. */
static int send_overflow(struct sender *sender, struct jaco_err *err)
{
	sender->is_holding = sender->is_checking = sender->reader.is_urgent = false;
	return send_note(sender, RECORD_NOTE_OVERFLOW, "", err) < 0 ? -(int)err->code
								    : send_flush(sender, err);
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
	sender->is_quiet = false;
	if (sender->is_holding)
		return sender->queue.n > (sender->has_postponed ? BURST_BYTES : HOLD_BYTES)
			       ? send_overflow(sender, err)
			       : 0;
	return sender->queue.n >= FLUSH_BYTES ? send_flush(sender, err) : 0;
}

/* --- one entry --- */

static int send_removal(struct sender *sender, struct entry *entry, struct jaco_err *err)
{
	bool exists = entry->file != 0;

	tree_forget(&sender->tree, entry);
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
	tree_forget(&sender->tree, entry);
	entry->file = ++sender->tree.n_files;
	entry->type = st->st_mode & S_IFMT;
	return send_record(sender, &record, err);
}

/* A file gets a mark only if any later change alters its stamp. */
static uint64_t send_choose_mark(const struct sender *sender, const struct entry *entry, int fd,
				 const struct stat *st)
{
	if (!sender->token)
		return 0;
	if (sender->depth == 1)
		return filesystem_find_unreliable_at(fd) ? 0 : sender->token;
	return entry->is_settled && !entry->is_skimmed ? marks_make_stamp(st) : 0;
}

static int send_attrs(struct sender *sender, const struct entry *entry, int fd,
		      const struct stat *st, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf attrs = JACO_BUF_BOUND(RECORD_DATA_MAX);

	if (sender->reader.is_describing)
		return 0;
	if (attrs_read(fd, st, &attrs, err) < 0)
		return -(int)err->code;
	return send_record(sender,
			   &(struct record){.type = RECORD_ATTRS,
					    .a = (uint64_t)st->st_size,
					    .b = send_choose_mark(sender, entry, fd, st),
					    .data = attrs.data,
					    .n = attrs.n},
			   err);
}

/* Write the dirty pages back, unless that would keep the writers waiting. */
static bool send_clean_pages(struct sender *sender, int fd)
{
	const char *slow;

	if (sender->is_holding)
		return false;
	slow = filesystem_find_unreliable_at(fd);
	if (slow)
		sender->slow = slow;
	return !slow && sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) == 0;
}

const char *send_find_slow_file_system(const struct sender *sender)
{
	return sender->slow ? sender->slow : "";
}

static int send_contents(struct sender *sender, struct entry *entry, int path_fd,
			 const struct stat *st, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = open(attrs_path_of(path_fd).text, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return jaco_err_errno(err, "cannot open it");
	entry->is_settled = entry->is_settled && send_clean_pages(sender, fd);
	entry->is_skimmed =
		entry->may_skim && blocks_is_continued_log(&entry->blocks, &sender->tree.key, fd);
	entry->may_skim = true;
	return blocks_update(&entry->blocks, &sender->reader, fd, (uint64_t)st->st_size,
			     entry->is_skimmed, err);
}

static bool send_is_unchanged(const struct sender *sender, const struct entry *entry,
			      const struct stat *st)
{
	return entry->is_settled && entry->type == (st->st_mode & S_IFMT) &&
	       entry->stamp == tree_make_stamp(&sender->tree, st);
}

static bool send_is_later(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec != b->tv_sec ? a->tv_sec > b->tv_sec : a->tv_nsec > b->tv_nsec;
}

/* Call this after @fd was read.  A time in the future is from before the clock was set back. */
static void send_check_still(struct sender *sender, int fd)
{
	struct timespec now;
	struct stat st;

	if (!sender->is_checking || sender->disturbed.n > 0)
		return;
	if (fstat(fd, &st) < 0 || clock_gettime(CLOCK_REALTIME, &now) < 0 ||
	    (send_is_later(&st.st_ctim, &sender->since) && !send_is_later(&st.st_ctim, &now)))
		jaco_buf_add_str(&sender->disturbed, jaco_buf_str(&sender->path));
}

/* --- marks --- */

/* A large file that is in use keeps its hashes, or else one change would send all of it. */
static int send_describe_mark(struct sender *sender, struct entry *entry,
			      const struct sighting *seen, struct jaco_err *err)
{
	const struct stat *st = &seen->st;
	uint8_t size[sizeof(uint64_t)];
	struct record mark = {.type = RECORD_MARK,
			      .a = marks_read(seen->fd, st),
			      .b = marks_make_stamp(st),
			      .data = size};
	struct timespec now;
	bool is_active = st->st_size >= LARGE_BYTES && clock_gettime(CLOCK_REALTIME, &now) == 0 &&
			 st->st_mtim.tv_sec > now.tv_sec - ACTIVE_S;

	entry->lacks_hashes = S_ISREG(st->st_mode) && st->st_size > 0 && !is_active &&
			      (mark.a || (sender->token & MARKS_RECEIVED));
	jaco_le_put(size, (uint64_t)st->st_size, sizeof(size));
	mark.n = entry->lacks_hashes ? sizeof(size) : 0;
	return send_record(sender, &mark, err);
}

/* An equal file is then like one that an earlier walk has sent. */
static void send_check_marks(const struct sender *sender, struct entry *entry,
			     const struct sighting *seen)
{
	entry->is_settled = entry->stamp == marks_make_stamp(&seen->st) ||
			    ((sender->token & MARKS_RECEIVED) && entry->copy_stamp &&
			     entry->copy_stamp == marks_read(seen->fd, &seen->st) &&
			     !filesystem_find_unreliable_at(seen->fd));
	entry->stamp = tree_make_stamp(&sender->tree, &seen->st);
	entry->next = NULL;
	entry->is_unchecked = false;
}

/* After chown -R, for example, reading the copy is cheaper than sending everything.  A snapshot is
 * never given up for that. */
static int send_count_resent(struct sender *sender, const struct stat *st, struct jaco_err *err)
{
	sender->resent_bytes += (uint64_t)st->st_size;
	if (sender->is_checking ||
	    sender->resent_bytes <= HOLD_BYTES + sender->tree.unhashed_bytes / RESENT_PART)
		return 0;
	sender->resent_bytes = 0;
	return send_note(sender, RECORD_NOTE_UNHASHED, "", err);
}

/* --- one file --- */

/* A snapshot must read a file that has just changed, whatever a walk before it does.  That walk
 * only has to fill the cache, unless there are many changes to send. */
static bool send_may_postpone(const struct sender *sender, const struct entry *entry,
			      const struct sighting *seen)
{
	jaco_auto(names_fd) int fd = -1;
	uint64_t known_bytes;

	if (!sender->is_calm || seen->is_settled || !S_ISREG(entry->type))
		return false;
	known_bytes = blocks_get_end(&entry->blocks);
	if (known_bytes < LARGE_BYTES || (uint64_t)seen->st.st_size > known_bytes + CALM_BYTES)
		return false;
	fd = open(attrs_path_of(seen->fd).text, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && !blocks_is_log(fd) && blocks_fill_cache(&entry->blocks, fd);
}

static int send_children(struct sender *sender, struct entry *dir, int fd, bool has_known_names,
			 struct jaco_err *err);

/* True if a directory that the tree has need not be listed.  With fanotify, its stamp does not say
 * so, since it may be from a walk that did not list it. */
static bool send_knows_names(const struct sender *sender, int fd, bool is_unchanged)
{
	return watch_is_on(sender->watch) ? !sender->due.is_all
					  : is_unchanged && !filesystem_find_unreliable_at(fd);
}

/* Only files and directories change in place.  A directory gets its attributes last, because
 * changes to its entries alter its times. */
static int send_file(struct sender *sender, struct entry *entry, const struct sighting *seen,
		     struct jaco_err *err)
{
	const struct stat *st = &seen->st;
	bool is_unchanged = send_is_unchanged(sender, entry, st);
	bool is_kept = !entry->is_link && !entry->lacks_hashes &&
		       entry->type == (st->st_mode & S_IFMT) &&
		       (S_ISREG(st->st_mode) || S_ISDIR(st->st_mode));
	bool is_known = is_kept && entry->id == seen->id;
	uint64_t before = sender->bytes;
	int fd = seen->fd;

	if (is_unchanged && !S_ISDIR(st->st_mode))
		return 0;
	if (is_known && send_may_postpone(sender, entry, seen)) {
		entry->is_settled = sender->is_quiet = false;
		sender->has_postponed = true;
		return 0;
	}
	if ((entry->lacks_hashes && send_count_resent(sender, st, err) < 0) ||
	    (!is_kept && send_creation(sender, entry, fd, st, err) < 0) ||
	    (sender->reader.is_describing && sender->token &&
	     send_describe_mark(sender, entry, seen, err) < 0))
		return -(int)err->code;
	sender->is_quiet &= is_unchanged;
	tree_set_id(&sender->tree, entry, seen->id);
	entry->stamp = tree_make_stamp(&sender->tree, st);
	entry->is_settled = seen->is_settled;
	if ((S_ISREG(st->st_mode) && !entry->lacks_hashes &&
	     send_contents(sender, entry, fd, st, err) < 0) ||
	    (S_ISDIR(st->st_mode) &&
	     send_children(sender, entry, fd,
			   is_known && send_knows_names(sender, fd, is_unchanged), err) < 0) ||
	    ((!is_unchanged || sender->bytes != before) &&
	     send_attrs(sender, entry, fd, st, err) < 0))
		return -(int)err->code;
	send_check_still(sender, fd);
	return 0;
}

static int send_link(struct sender *sender, struct entry *entry, const struct owner *owner,
		     struct jaco_err *err)
{
	if (entry->is_link && entry->file == owner->file)
		return 0;
	tree_forget(&sender->tree, entry);
	entry->is_link = true;
	entry->file = owner->file;
	return send_record(sender,
			   &(struct record){.type = RECORD_LINK,
					    .data = owner->path,
					    .n = strlen(owner->path) + 1},
			   err);
}

static int send_shared_file(struct sender *sender, struct entry *entry, const struct sighting *seen,
			    struct jaco_err *err)
{
	const struct stat *st = &seen->st;
	/* Unlike an id, the number of an inode may be used again during the walk. */
	const char *key =
		jaco_arena_printf(&sender->arena, "%llx %llx", (unsigned long long)st->st_dev,
				  (unsigned long long)(seen->id ? seen->id : st->st_ino));
	struct owner *owner = jaco_strmap_find(&sender->owners, key);

	if (owner)
		return send_link(sender, entry, owner, err);
	if (send_file(sender, entry, seen, err) < 0)
		return -(int)err->code;
	owner = jaco_arena_alloc(&sender->arena, sizeof(*owner));
	owner->path = jaco_arena_strdup(&sender->arena, jaco_buf_str(&sender->path));
	owner->file = entry->file;
	jaco_strmap_put(&sender->owners, key, owner);
	return 0;
}

/* Returns -1 with errno. */
static int send_read_status(struct sighting *seen)
{
	const struct timespec *ctime = &seen->st.st_ctim;
	struct timespec now;
	double age_ms;

	if (clock_gettime(CLOCK_REALTIME, &now) < 0 || fstat(seen->fd, &seen->st) < 0)
		return -1;
	age_ms = ((double)now.tv_sec - (double)ctime->tv_sec) * 1e3 +
		 (double)(now.tv_nsec - ctime->tv_nsec) / 1e6;
	seen->is_settled = age_ms > SETTLE_MS;
	return 0;
}

/* The status is read again last, so that it shows what happened before the file was covered.  A
 * busy file gets no lease, which could disturb its writer.  A write to a FIFO or a device changes
 * its times without an event.  Returns -1 with errno. */
static int send_look(struct sender *sender, struct sighting *seen)
{
	mode_t mode;

	if (send_read_status(seen) < 0)
		return -1;
	seen->id = watch_add(sender->watch, seen->fd, &seen->st);
	if (!seen->id)
		return 0;
	mode = seen->st.st_mode;
	seen->is_covered = S_ISREG(mode)
				   ? seen->is_settled && watch_is_closed(sender->watch, seen->fd)
				   : S_ISDIR(mode) || S_ISLNK(mode) || S_ISSOCK(mode);
	return send_read_status(seen);
}

static int send_entry(struct sender *sender, struct entry *entry, int dir, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = openat(dir, entry->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct sighting seen = {.fd = fd};

	if (fd < 0 && errno == ENOENT)
		return send_removal(sender, entry, err);
	if (fd < 0 || send_look(sender, &seen) < 0)
		return jaco_err_errno(err, "cannot open it");
	if (sender->path.n > RECORD_PATH_MAX || sender->depth > TREE_DEPTH_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "its path is too long");
	if (entry->is_unchecked)
		send_check_marks(sender, entry, &seen);
	if ((seen.st.st_nlink > 1 && !S_ISDIR(seen.st.st_mode)
		     ? send_shared_file(sender, entry, &seen, err)
		     : send_file(sender, entry, &seen, err)) < 0)
		return jaco_err_pass(err);
	tree_set_id(&sender->tree, entry, seen.id);
	entry->outline = tree_make_outline(&sender->tree, &seen.st);
	if (!seen.is_covered || !(entry->is_settled || entry->is_link))
		due_keep(&sender->due, seen.id);
	return 0;
}

/* --- directories --- */

static void send_forget_owners(struct sender *sender)
{
	jaco_strmap_fini(&sender->owners);
	sender->owners = JACO_STRMAP_INIT;
	jaco_arena_fini(&sender->arena);
	sender->arena = JACO_ARENA_INIT;
}

/* The common case, with one system call: the time of a freeze depends on it.  It does not show
 * whether the file is covered, which is left to the walks while the writers run. */
static bool send_may_skip(const struct sender *sender, const struct entry *child, int dir)
{
	struct stat st;

	return (sender->is_checking || !watch_is_on(sender->watch)) && child->is_settled &&
	       !S_ISDIR(child->type) && fstatat(dir, child->name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
	       st.st_nlink == 1 && send_is_unchanged(sender, child, &st);
}

/* After an error, the path remains that of the entry that failed. */
static int send_child(struct sender *sender, struct entry *child, int dir, struct jaco_err *err)
{
	size_t n = sender->path.n;

	child->is_due = child->is_file_due = false;
	if (sender->due.is_all)
		tree_distrust_log(child);
	if (send_may_skip(sender, child, dir)) {
		due_keep(&sender->due, child->id);
		return 0;
	}
	jaco_buf_printf(&sender->path, "%s%s", n ? "/" : "", child->name);
	sender->depth++;
	if (!(sender->is_standby && record_is_own(sender->path.data)) &&
	    send_entry(sender, child, dir, err) < 0)
		return -(int)err->code;
	sender->depth--;
	sender->path.n = n;
	sender->path.data[n] = '\0';
	if (sender->depth == 0) /* a hard link cannot lead to another volume */
		send_forget_owners(sender);
	return 0;
}

static int send_due_children(struct sender *sender, struct entry *dir, int fd, struct jaco_err *err)
{
	jaco_auto(names) struct names names = {.n = 0};

	due_list(&sender->due, dir, &names);
	tree_add_names(dir, &names);
	for (size_t i = 0; i < names.n; i++)
		if (send_child(sender, tree_find_child(dir, names.items[i]), fd, err) < 0)
			return jaco_err_pass(err);
	tree_prune(dir, &names);
	return 0;
}

static int send_children(struct sender *sender, struct entry *dir, int fd, bool has_known_names,
			 struct jaco_err *err)
{
	if (has_known_names && !sender->due.is_all)
		return send_due_children(sender, dir, fd, err);
	if (!has_known_names) {
		jaco_auto(names) struct names names = {.n = 0};

		if (names_read(&names, fd, err) < 0)
			return -(int)err->code;
		tree_add_names(dir, &names);
	}
	for (size_t i = 0; i < dir->n_children; i++)
		if (send_child(sender, dir->children[i], fd, err) < 0)
			return -(int)err->code;
	tree_prune(dir, NULL);
	return 0;
}

/* Returns 1 if another walk must correct the hard links. */
static int send_walk_once(struct sender *sender, struct jaco_err *err)
{
	if (send_children(sender, sender->tree.root, sender->base, false, err) < 0)
		return jaco_err_wrap(err, "%.200s", jaco_buf_str(&sender->path));
	return due_finish(&sender->due);
}

static int send_report_obstacle(struct sender *sender, struct jaco_err *err)
{
	const char *obstacle = watch_find_obstacle(sender->watch);

	if (!obstacle || sender->is_obstacle_reported)
		return 0;
	sender->is_obstacle_reported = true;
	return send_note(sender, RECORD_NOTE_UNWATCHED, obstacle, err);
}

/* A second walk may touch the same names, so the journal needs an end between the two. */
static int send_walk(struct sender *sender, struct jaco_err *err)
{
	int rc;

	sender->is_quiet = true;
	due_collect(&sender->due);
	rc = send_walk_once(sender, err);
	if (rc > 0) {
		if (sender->is_holding)
			sender->first_walk = sender->queue.n;
		else if (send_end(sender, RECORD_END_WARM, err) < 0)
			return jaco_err_pass(err);
		rc = send_walk_once(sender, err);
	}
	return rc < 0 ? rc : send_report_obstacle(sender, err);
}

int send_pass(struct sender *sender, struct jaco_err *err)
{
	return send_walk(sender, err) < 0 ? -(int)err->code : send_flush(sender, err);
}

bool send_was_quiet(const struct sender *sender)
{
	return sender->is_quiet;
}

int send_total(struct sender *sender, struct jaco_err *err)
{
	struct record total = {.type = RECORD_TOTAL};

	if (sender->tree.has_marks)
		return 0;
	total.a = measure_directory(sender->base).bytes;
	return send_record(sender, &total, err) < 0 ? -(int)err->code : send_flush(sender, err);
}

int send_end(struct sender *sender, enum record_end end, struct jaco_err *err)
{
	if (send_flush(sender, err) < 0)
		return jaco_err_pass(err);
	record_write(&sender->queue,
		     &(struct record){.type = RECORD_END, .a = end, .b = sender->bytes});
	sender->bytes += sender->queue.n;
	if (end == RECORD_END_LAST) {
		sender->is_calm =
			sender->is_standby && sender->bytes - sender->committed_bytes < CALM_BYTES;
		sender->committed_bytes = sender->bytes;
		sender->resent_bytes = 0;
		sender->has_postponed = false;
	}
	return send_flush(sender, err);
}

/* --- standbys --- */

int send_audit(struct sender *sender, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	if (!audit_step(&sender->audit, &sender->due, sender->base, &path))
		return 0;
	sender->due.is_all = true;
	if (++sender->n_misses == MISSES_MAX)
		watch_stop(sender->watch, "fanotify has missed changes");
	return send_note(sender, RECORD_NOTE_MISSED, path.data, err);
}

int send_audit_all(struct sender *sender, struct jaco_err *err)
{
	sender->audit = (struct audit){.block = 0};
	do {
		if (send_audit(sender, err) < 0)
			return jaco_err_pass(err);
	} while (sender->audit.at[0] > 0 && !sender->due.is_all);
	return 0;
}

void send_trust_audit(struct sender *sender)
{
	sender->is_audit_trusted = sender->n_misses == 0;
}

/* Files get their times from a clock that ticks every few milliseconds.  After its next tick, every
 * change gets a time after @since. */
static void send_await_tick(struct timespec *since)
{
	struct timespec coarse;

	(void)clock_gettime(CLOCK_REALTIME, since);
	for (int i = 0; i < 100 && clock_gettime(CLOCK_REALTIME_COARSE, &coarse) == 0 &&
			!send_is_later(&coarse, since);
	     i++)
		(void)usleep(500);
}

int send_snapshot(struct sender *sender, bool is_frozen, struct jaco_err *err)
{
	bool has_result;

	jaco_buf_reset(&sender->disturbed);
	sender->is_checking = sender->reader.is_urgent = true;
	sender->is_holding = is_frozen;
	sender->is_calm = false; /* also for the walks of another attempt */
	sender->due.is_all |= !is_frozen && !sender->is_audit_trusted;
	sender->is_audit_trusted = false;
	send_await_tick(&sender->since);
	if (send_walk(sender, err) < 0)
		return -(int)err->code;
	has_result = sender->is_checking;
	sender->has_postponed = false;
	sender->is_holding = sender->is_checking = sender->reader.is_urgent = false;
	if (has_result &&
	    send_note(sender, sender->disturbed.n ? RECORD_NOTE_DISTURBED : RECORD_NOTE_STILL,
		      jaco_buf_str(&sender->disturbed), err) < 0)
		return -(int)err->code;
	return send_end(sender, RECORD_END_WARM, err);
}

int send_describe(struct sender *sender, uint64_t token, struct jaco_err *err)
{
	struct record key = {
		.type = RECORD_KEY, .data = &sender->tree.key, .n = sizeof(sender->tree.key)};

	sender->is_standby = sender->reader.is_describing = true;
	sender->token = marks_are_trusted(sender->base, token) ? token : 0;
	if (send_record(sender, &key, err) < 0 || send_walk(sender, err) < 0)
		return -(int)err->code;
	return send_end(sender, RECORD_END_LAST, err);
}

struct send_loading {
	struct tree *tree;
	uint64_t bytes;
};

static int send_on_described(void *ctx, const struct record *record, const void *raw, size_t n,
			     struct jaco_err *err)
{
	struct send_loading *loading = ctx;

	if (record->type == RECORD_END && record->b == loading->bytes)
		return 1;
	loading->bytes += n;
	return tree_load(loading->tree, record, err);
}

int send_origin(struct sender *sender, const char *origin, const char *boot, struct jaco_err *err)
{
	sender->token = boot ? marks_make_token(sender->base, boot) : 0;
	return send_write_note(
		sender,
		(struct record){.a = RECORD_NOTE_ORIGIN, .b = sender->token, .data = origin}, err);
}

void send_watch(struct sender *sender)
{
	sender->is_standby = true;
	watch_start(sender->watch);
}

int send_load(struct sender *sender, int in, struct jaco_err *err)
{
	send_watch(sender);
	return stream_read(in, send_on_described, &(struct send_loading){.tree = &sender->tree},
			   err);
}

struct sender *send_new(int base, int out)
{
	struct sender *sender = jaco_alloc(sizeof(*sender));

	sender->base = base;
	sender->out = out;
	sender->reader = (struct blocks_reader){
		.key = &sender->tree.key, .emit = send_record, .ctx = sender};
	tree_init(&sender->tree);
	sender->watch = watch_new();
	sender->due = (struct due){.tree = &sender->tree, .watch = sender->watch, .is_all = true};
	return sender;
}

void send_free(struct sender *sender)
{
	due_fini(&sender->due);
	watch_free(sender->watch);
	tree_fini(&sender->tree);
	send_forget_owners(sender);
	jaco_buf_fini(&sender->path);
	jaco_buf_fini(&sender->disturbed);
	jaco_buf_fini(&sender->queue);
	jaco_free(sender);
}
