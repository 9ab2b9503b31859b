/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/receive.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/marks.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/roots.h"
#include "daemons/helpers/copy/stream.h"
#include "libjaco/base/str.h"

#define REPORT_BYTES    (1U << 20)
#define WRITEBACK_BYTES (8U << 20)

/* Open the directory that contains @path, and point @name at the last component. */
static int receive_open_parent(const struct receiver *receiver, const char *path, const char **name,
			       struct jaco_err *err)
{
	int dir = fcntl(receiver->base, F_DUPFD_CLOEXEC, 0);
	const char *slash;

	while (dir >= 0 && (slash = strchr(path, '/'))) {
		jaco_auto(names_fd) int parent = dir;
		char component[NAME_MAX + 1];

		(void)jaco_str_format(component, sizeof(component), "%.*s", (int)(slash - path),
				      path);
		dir = openat(parent, component, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		path = slash + 1;
	}
	*name = path;
	return dir < 0 ? jaco_err_errno(err, "cannot open its directory") : dir;
}

/* Returns an O_PATH descriptor. */
static int receive_open(const struct receiver *receiver, const char *path, struct stat *st,
			struct jaco_err *err)
{
	const char *name;
	jaco_auto(names_fd) int dir = receive_open_parent(receiver, path, &name, err);
	int fd;

	if (dir < 0)
		return dir;
	if (fstatat(dir, name, st, AT_SYMLINK_NOFOLLOW) < 0)
		return jaco_err_errno(err, "cannot open it");
	fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? jaco_err_errno(err, "cannot open it") : fd;
}

/* --- names --- */

/* Remove only what the directory @name contains. */
static int receive_empty_directory(int parent, const char *name, struct jaco_err *err)
{
	jaco_auto(names_fd) int dir =
		openat(parent, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	jaco_auto(names) struct names names = {.n = 0};

	if (dir < 0)
		return jaco_err_errno(err, "cannot open the directory");
	if (names_read(&names, dir, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < names.n; i++)
		if (receive_remove(dir, names.items[i], err) < 0)
			return -(int)err->code;
	return 0;
}

int receive_remove(int dir, const char *name, struct jaco_err *err)
{
	if (unlinkat(dir, name, 0) == 0 || errno == ENOENT)
		return 0;
	if (errno != EISDIR)
		return jaco_err_errno(err, "cannot remove it");
	if (receive_empty_directory(dir, name, err) < 0)
		return -(int)err->code;
	return unlinkat(dir, name, AT_REMOVEDIR) < 0 ? jaco_err_errno(err, "cannot remove it") : 0;
}

static int receive_create(int dir, const char *name, const struct record *record,
			  struct jaco_err *err)
{
	mode_t type = record->a & S_IFMT;
	int rc = type == S_IFDIR   ? mkdirat(dir, name, S_IRWXU)
		 : type == S_IFLNK ? symlinkat(record->n ? record->data : "", dir, name)
				   : mknodat(dir, name, type | S_IRUSR | S_IWUSR,
					     makedev(record->b >> 32, record->b & UINT32_MAX));

	return rc < 0 ? jaco_err_errno(err, "cannot create it") : 0;
}

static int receive_link(const struct receiver *receiver, int dir, const char *name,
			const char *existing, struct jaco_err *err)
{
	const char *old_name;
	jaco_auto(names_fd) int old_dir = receive_open_parent(receiver, existing, &old_name, err);

	if (old_dir < 0)
		return old_dir;
	return linkat(old_dir, old_name, dir, name, 0) < 0 ? jaco_err_errno(err, "cannot link it")
							   : 0;
}

static int receive_replace(const struct receiver *receiver, const struct record *record,
			   struct jaco_err *err)
{
	const char *name;
	jaco_auto(names_fd) int dir = receive_open_parent(receiver, record->path, &name, err);

	if (dir < 0)
		return dir;
	if (name == record->path) /* a volume, which is a mount point */
		return receive_empty_directory(dir, name, err);
	if (receive_remove(dir, name, err) < 0)
		return -(int)err->code;
	if (record->type == RECORD_LINK)
		return receive_link(receiver, dir, name, record->data, err);
	return record->type == RECORD_CREATE ? receive_create(dir, name, record, err) : 0;
}

/* --- contents and attributes --- */

static void receive_close_file(struct receiver *receiver)
{
	names_fd_cleanup(&receiver->file);
	receiver->file = -1;
	receiver->unflushed = 0;
}

static int receive_open_file(struct receiver *receiver, const char *path, struct jaco_err *err)
{
	struct stat st = {.st_mode = 0};
	jaco_auto(names_fd) int fd = receive_open(receiver, path, &st, err);

	receive_close_file(receiver);
	if (fd < 0)
		return fd;
	if (!S_ISREG(st.st_mode))
		return jaco_err_set(err, JACO_PARSE_FAILED, "received data, but it is not a file");
	receiver->file = open(attrs_path_of(fd).text, O_WRONLY | O_CLOEXEC);
	jaco_buf_reset(&receiver->file_path);
	jaco_buf_add_str(&receiver->file_path, path);
	return receiver->file < 0 ? jaco_err_errno(err, "cannot open it") : 0;
}

static int receive_contents(struct receiver *receiver, const struct record *record,
			    struct jaco_err *err)
{
	if ((receiver->file < 0 || !jaco_str_eq(receiver->file_path.data, record->path)) &&
	    receive_open_file(receiver, record->path, err) < 0)
		return -(int)err->code;
	if (record->type == RECORD_HOLE &&
	    fallocate(receiver->file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)record->a,
		      (off_t)record->b) < 0)
		return jaco_err_errno(err, "cannot make a hole in it");
	for (size_t done = 0; done < record->n;) {
		ssize_t n = pwrite(receiver->file, (const char *)record->data + done,
				   record->n - done, (off_t)(record->a + done));

		if (n < 0)
			return jaco_err_errno(err, "cannot write it");
		done += (size_t)n;
	}
	receiver->bytes += record->n;
	receiver->unflushed += record->n;
	if (receiver->unflushed >= WRITEBACK_BYTES) { /* leave little for the flush at the end */
		(void)sync_file_range(receiver->file, 0, 0, SYNC_FILE_RANGE_WRITE);
		receiver->unflushed = 0;
	}
	return 0;
}

static int receive_attrs(const struct receiver *receiver, const struct record *record,
			 struct jaco_err *err)
{
	struct stat st = {.st_mode = 0};
	jaco_auto(names_fd) int fd = receive_open(receiver, record->path, &st, err);

	if (fd < 0)
		return fd;
	if (S_ISREG(st.st_mode) && (uint64_t)st.st_size != record->a &&
	    truncate(attrs_path_of(fd).text, (off_t)record->a) < 0)
		return jaco_err_errno(err, "cannot set its size");
	if (attrs_apply(fd, record->data, record->n, err) < 0)
		return jaco_err_pass(err);
	if (receiver->boot && record->b && strchr(record->path, '/'))
		marks_write(fd, record->b);
	else if (receiver->boot && record->b)
		marks_write_boots(fd, record->b, receiver->boot);
	return 0;
}

/* --- the stream --- */

static int receive_report(struct receiver *receiver, const char *state, struct jaco_err *err)
{
	if (receiver->report < 0)
		return 0;
	receiver->reported = receiver->bytes;
	receiver->total = JACO_MAX(receiver->total, receiver->bytes);
	return dprintf(receiver->report, "%s %llu %llu\n", state,
		       (unsigned long long)receiver->bytes, (unsigned long long)receiver->total) < 0
		       ? jaco_err_errno(err, "cannot report the progress")
		       : 0;
}

static int receive_end(struct receiver *receiver, const struct record *record, struct jaco_err *err)
{
	if (roots_flush(receiver->base, err) < 0)
		return -(int)err->code;
	receiver->total = receiver->bytes;
	return receive_report(receiver, record->a == RECORD_END_LAST ? "done" : "warm", err);
}

int receive_apply(struct receiver *receiver, const struct record *record, struct jaco_err *err)
{
	if (record->type != RECORD_DATA && record->type != RECORD_HOLE)
		receive_close_file(receiver);
	switch (record->type) {
	case RECORD_TOTAL:
		receiver->total = record->a;
		return receive_report(receiver, "copying", err);
	case RECORD_END:
		return receive_end(receiver, record, err);
	case RECORD_REMOVE:
	case RECORD_CREATE:
	case RECORD_LINK:
		return receive_replace(receiver, record, err);
	case RECORD_DATA:
	case RECORD_HOLE:
		if (receive_contents(receiver, record, err) < 0)
			return -(int)err->code;
		return receiver->bytes - receiver->reported >= REPORT_BYTES
			       ? receive_report(receiver, "copying", err)
			       : 0;
	case RECORD_ATTRS:
		return receive_attrs(receiver, record, err);
	case RECORD_KEY:
	case RECORD_HASH:
	case RECORD_MARK:
	case RECORD_NOTE:
		break;
	}
	return jaco_err_set(err, JACO_PARSE_FAILED, "received an unexpected record");
}

int receive_count(struct receiver *receiver, const struct record *record, size_t n,
		  struct jaco_err *err)
{
	if (record->type == RECORD_END && record->b != receiver->stream_bytes)
		return jaco_err_set(err, JACO_PARSE_FAILED,
				    "a part of the data was lost in transit");
	receiver->stream_bytes += n;
	return 0;
}

void receive_fini(struct receiver *receiver)
{
	receive_close_file(receiver);
	jaco_buf_fini(&receiver->file_path);
}

static int receive_on_record(void *ctx, const struct record *record, const void *raw, size_t n,
			     struct jaco_err *err)
{
	return receive_count(ctx, record, n, err) < 0 ? -(int)err->code
						      : receive_apply(ctx, record, err);
}

int receive_all(int base, int in, int report, struct jaco_err *err)
{
	struct receiver receiver = RECEIVER_INIT(base);
	int rc;

	receiver.report = report;
	rc = stream_read(in, receive_on_record, &receiver, err);
	receive_fini(&receiver);
	return rc;
}
