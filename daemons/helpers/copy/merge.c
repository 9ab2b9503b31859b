/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/merge.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/imageref.h"

#define STAGED       MERGE_RECORD ".new"
#define READ_FLAGS   (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
#define RECORD_BYTES (16u << 20) /* twice what the files of one mount need */

struct merge {
	struct jaco_buf before, after; /* records */
	char path[PATH_MAX];           /* of the current entry */
	char *kept;
	bool is_new, has_differed;
};

/* One side of the current entry. */
struct merge_side {
	struct stat st;
	uint64_t version; /* of its path and content; 0: it is missing */
};

static uint64_t merge_hash(uint64_t so_far, const void *data, size_t n)
{
	return jaco_siphash((const uint64_t[2]){so_far, 0}, data, n) | 1;
}

static int merge_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static bool merge_was_sent(const struct merge *m, uint64_t hash)
{
	return m->before.n > JACO_SENT_DIGITS &&
	       bsearch(&hash, m->before.data + JACO_SENT_DIGITS,
		       (m->before.n - JACO_SENT_DIGITS) / sizeof(hash), sizeof(hash),
		       merge_compare);
}

/* What cannot be read gets a version that was never sent. */
static struct merge_side merge_look(int dir, const char *name, uint64_t id)
{
	struct merge_side side = {.version = 0};
	jaco_auto(names_fd) int fd = -1;
	static char data[1 << 16];
	ssize_t n = 0;

	if (fstatat(dir, name, &side.st, AT_SYMLINK_NOFOLLOW) < 0)
		return (struct merge_side){.version = 0};
	side.version = merge_hash(id + (side.st.st_mode & S_IFMT), "", 0);
	if (S_ISLNK(side.st.st_mode) && (n = readlinkat(dir, name, data, sizeof(data))) > 0)
		side.version = merge_hash(side.version, data, (size_t)n);
	if (S_ISREG(side.st.st_mode))
		fd = openat(dir, name, READ_FLAGS);
	while (S_ISREG(side.st.st_mode) && (n = read(fd, data, sizeof(data))) > 0)
		side.version = merge_hash(side.version, data, (size_t)n);
	side.version += n < 0;
	return side;
}

/* A new directory is flushed as a whole. */
static int merge_stage(const struct merge *m, int from, int to, const char *name, mode_t mode)
{
	jaco_auto(names_fd) int in = -1, out = -1;
	char target[PATH_MAX] = "";
	ssize_t n = 1;

	if (unlinkat(to, STAGED, 0) < 0)
		(void)unlinkat(to, STAGED, AT_REMOVEDIR);
	if (S_ISDIR(mode))
		return mkdirat(to, STAGED, S_IRWXU);
	if (readlinkat(from, name, target, sizeof(target) - 1) >= 0)
		return symlinkat(target, to, STAGED);
	in = openat(from, name, READ_FLAGS);
	out = openat(to, STAGED, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	while (n > 0)
		n = sendfile(out, in, NULL, INT_MAX);
	return n < 0 || m->is_new ? (int)n : fsync(out);
}

static int merge_set_attrs(int dir, const char *name, const struct stat *st,
			   const struct stat *owner)
{
	const struct timespec times[] = {st->st_mtim, st->st_mtim};

	if (fchownat(dir, name, owner->st_uid, owner->st_gid, AT_SYMLINK_NOFOLLOW) < 0 ||
	    (!S_ISLNK(st->st_mode) && fchmodat(dir, name, st->st_mode & 0777, 0) < 0))
		return -1;
	return utimensat(dir, name, times, AT_SYMLINK_NOFOLLOW);
}

/* The previous file keeps its owner, which a container may have chosen. */
static int merge_place(const struct merge *m, int from, int to, const char *name,
		       const struct stat *wanted, const struct merge_side *found)
{
	if (merge_stage(m, from, to, name, wanted->st_mode) < 0 ||
	    merge_set_attrs(to, STAGED, wanted, found->version ? &found->st : wanted) < 0)
		return -1;
	if (S_ISDIR(wanted->st_mode))
		(void)unlinkat(to, name, 0);
	return renameat(to, STAGED, to, name);
}

static int merge_directory(struct merge *m, int from, int to, struct jaco_err *err);

/* Either side may be missing, or no directory. */
static int merge_descend(struct merge *m, int from, int to, const char *name, struct jaco_err *err)
{
	jaco_auto(names_fd) int in = openat(from, name, READ_FLAGS | O_DIRECTORY);
	jaco_auto(names_fd) int out = openat(to, name, READ_FLAGS | O_DIRECTORY);

	return in < 0 && out < 0 ? 0 : merge_directory(m, in, out, err);
}

static int merge_entry(struct merge *m, int from, int to, const char *name, struct jaco_err *err)
{
	uint64_t id = merge_hash(0, m->path, strlen(m->path));
	struct merge_side wanted = merge_look(from, name, id), found;
	bool is_untouched;

	if (wanted.version) {
		jaco_buf_add(&m->after, &id, sizeof(id));
		jaco_buf_add(&m->after, &wanted.version, sizeof(wanted.version));
	}
	if (wanted.version ? merge_was_sent(m, wanted.version) : !merge_was_sent(m, id))
		return S_ISDIR(wanted.st.st_mode) ? merge_descend(m, from, to, name, err) : 0;
	found = merge_look(to, name, id);
	is_untouched = found.version ? merge_was_sent(m, found.version)
				     : to >= 0 && !merge_was_sent(m, id);
	is_untouched |= m->is_new && found.st.st_size < wanted.st.st_size; /* after a power cut */
	m->has_differed |= found.version != wanted.version;
	if (S_ISDIR(found.st.st_mode) && merge_descend(m, from, to, name, err) < 0)
		return jaco_err_pass(err);
	if (found.version == wanted.version)
		return 0;
	if (is_untouched && S_ISDIR(found.st.st_mode)) /* fails if others have files there */
		is_untouched = unlinkat(to, name, AT_REMOVEDIR) == 0;
	else if (is_untouched && !wanted.version && unlinkat(to, name, 0) < 0)
		return jaco_err_errno(err, "cannot remove %.200s", name);
	if (wanted.version && !is_untouched && !m->kept[0])
		(void)jaco_str_copy(m->kept, PATH_MAX, m->path);
	if (wanted.version && is_untouched &&
	    merge_place(m, from, to, name, &wanted.st, &found) < 0)
		return jaco_err_errno(err, "cannot copy %.200s", name);
	return S_ISDIR(wanted.st.st_mode) ? merge_descend(m, from, to, name, err) : 0;
}

/* First what only the node has, then all that was sent.  The length of a path limits the depth. */
static int merge_directory(struct merge *m, int from, int to, struct jaco_err *err)
{
	jaco_auto(names) struct names found = {.n = 0}, sent = {.n = 0};
	size_t end = strlen(m->path);

	if ((to >= 0 && names_read(&found, to, err) < 0) ||
	    (from >= 0 && names_read(&sent, from, err) < 0))
		return jaco_err_pass(err);
	for (size_t i = 0; i < found.n + sent.n; i++) {
		const char *name = i < found.n ? found.items[i] : sent.items[i - found.n];

		if (jaco_str_starts(name, MERGE_RECORD) ||
		    (i < found.n && faccessat(from, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0))
			continue;
		if (!jaco_str_format(m->path + end, sizeof(m->path) - end, "/%s", name))
			return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "a path is too long");
		if (merge_entry(m, from, to, name, err) < 0)
			return jaco_err_pass(err);
	}
	m->path[end] = '\0';
	return 0;
}

/* The files are on disk first.  An interrupted run is repeated with the previous record. */
static int merge_write_record(struct jaco_buf *record, int to, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = -1;

	qsort(record->data + JACO_SENT_DIGITS, (record->n - JACO_SENT_DIGITS) / sizeof(uint64_t),
	      sizeof(uint64_t), merge_compare);
	(void)unlinkat(to, STAGED, 0);
	fd = openat(to, STAGED, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, record->data, record->n) != (ssize_t)record->n || syncfs(fd) < 0 ||
	    renameat(to, STAGED, to, MERGE_RECORD) < 0)
		return jaco_err_errno(err, "cannot write " MERGE_RECORD);
	return 0;
}

int merge_run(const struct merge_spec *spec, char out_kept[static PATH_MAX], struct jaco_err *err)
{
	struct merge m = {JACO_BUF_INIT, JACO_BUF_INIT, .kept = out_kept, .is_new = spec->is_new};
	jaco_auto(names_fd) int fd = m.is_new ? -1 : openat(spec->to, MERGE_RECORD, READ_FLAGS);
	char data[4096];
	struct stat st;
	ssize_t n;
	int rc = 0;

	if (m.is_new &&
	    (fstat(spec->from, &st) < 0 || merge_set_attrs(spec->to, ".", &st, &st) < 0))
		return jaco_err_errno(err, "cannot set the owner and mode of the directory");
	while (m.before.n < RECORD_BYTES && (n = read(fd, data, sizeof(data))) > 0)
		jaco_buf_add(&m.before, data, (size_t)n);
	jaco_buf_printf(&m.after, "%-*.*s", JACO_SENT_DIGITS, JACO_SENT_DIGITS, spec->content);
	if (fd >= 0 || m.is_new || spec->is_edited)
		rc = merge_directory(&m, spec->from, spec->to, err);
	if (rc == 0 && (fd >= 0 || m.is_new || m.has_differed))
		rc = merge_write_record(&m.after, spec->to, err);
	jaco_buf_fini(&m.before);
	jaco_buf_fini(&m.after);
	return rc;
}
