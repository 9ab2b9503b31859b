/* SPDX-License-Identifier: Apache-2.0
 *
 * journal.c - the file has a header and then records.  The header is zero until the commit.  Then
 * it has MAGIC and the offset of the first record that may not have been applied. */
#include "daemons/helpers/copy/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/receive.h"
#include "daemons/helpers/copy/roots.h"
#include "daemons/helpers/copy/stream.h"
#include "libjaco/base/le.h"
#include "libjaco/base/str.h"

#define MAGIC        "jacojnl1"
#define MAGIC_BYTES  8
#define HEADER_BYTES 16
#define FLUSH_BYTES  (256U << 10)
#define CHECK_BYTES  (4U << 20)
#define BLOCK_BYTES  4096U      /* allowed for each record, for rounding and metadata */
#define SPARE_BYTES  (8U << 20) /* stay free */

/* --- the file --- */

/* The journal is no part of the copy, so the volume keeps its times.  Returns -1 with errno. */
static int journal_change_name(const struct journal *journal, bool is_created)
{
	struct stat st;
	int rc;

	if (fstat(journal->top, &st) < 0)
		return -1;
	rc = is_created ? openat(journal->top, RECORD_JOURNAL,
				 O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)
			: unlinkat(journal->top, RECORD_JOURNAL, 0);
	if (rc >= 0)
		(void)futimens(journal->top, (struct timespec[]){st.st_atim, st.st_mtim});
	return rc;
}

static int journal_write_header(int fd, uint64_t offset, struct jaco_err *err)
{
	uint8_t header[HEADER_BYTES] = MAGIC;

	jaco_le_put(header + MAGIC_BYTES, offset, HEADER_BYTES - MAGIC_BYTES);
	if (pwrite(fd, header, sizeof(header), 0) != sizeof(header) || fdatasync(fd) < 0)
		return jaco_err_errno(err, "cannot write the journal");
	return 0;
}

/* --- applying --- */

struct journal_replay {
	struct receiver receiver;
	int fd;
	uint64_t offset;
	bool is_flushed;
};

static int journal_on_record(void *ctx, const struct record *record, const void *raw, size_t n,
			     struct jaco_err *err)
{
	struct journal_replay *replay = ctx;

	replay->offset += n;
	if (record->type != RECORD_END) {
		replay->is_flushed = false;
		return receive_apply(&replay->receiver, record, err);
	}
	if (replay->is_flushed)
		return 0;
	replay->is_flushed = true;
	if (roots_flush(replay->receiver.base, err) < 0)
		return jaco_err_pass(err);
	return journal_write_header(replay->fd, replay->offset, err);
}

static int journal_apply(const struct journal *journal, int fd, uint64_t offset,
			 struct jaco_err *err)
{
	struct journal_replay replay = {.receiver = RECEIVER_INIT(journal->base),
					.fd = fd,
					.offset = offset,
					.is_flushed = true};
	int rc;

	replay.receiver.boot = journal->boot;
	rc = lseek(fd, (off_t)offset, SEEK_SET) < 0
		     ? jaco_err_errno(err, "cannot read the journal")
		     : stream_read(fd, journal_on_record, &replay, err);
	receive_fini(&replay.receiver);
	if (rc == 0 && (!replay.is_flushed || lseek(fd, 0, SEEK_END) != (off_t)replay.offset))
		return jaco_err_set(err, JACO_PARSE_FAILED, "the journal is incomplete");
	return rc;
}

/* Apply the journal if it is committed, and delete it. */
static int journal_finish(const struct journal *journal, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd =
		openat(journal->top, RECORD_JOURNAL, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	uint8_t header[HEADER_BYTES] = {0};

	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0 || read(fd, header, sizeof(header)) < 0)
		return jaco_err_errno(err, "cannot read the journal");
	if (memcmp(header, MAGIC, MAGIC_BYTES) == 0) {
		/* a process that was killed may have left the header in the cache only */
		if (fdatasync(fd) < 0)
			return jaco_err_errno(err, "cannot write the journal");
		if (journal_apply(journal, fd,
				  jaco_le_get(header + MAGIC_BYTES, HEADER_BYTES - MAGIC_BYTES),
				  err) < 0)
			return jaco_err_pass(err);
	}
	if (journal_change_name(journal, false) < 0 || fsync(journal->top) < 0)
		return jaco_err_errno(err, "cannot delete the journal");
	return 0;
}

int journal_open(struct journal *journal, int base, uint64_t boot, struct jaco_err *err)
{
	*journal = (struct journal){.base = base,
				    .boot = boot,
				    .top = openat(base, "0", O_RDONLY | O_DIRECTORY | O_CLOEXEC),
				    .fd = -1};
	if (journal->top < 0 || flock(journal->top, LOCK_EX) < 0)
		return jaco_err_errno(err, "cannot open the copy");
	return journal_finish(journal, err);
}

/* --- storing --- */

static int journal_stat_volume(const struct journal *journal, size_t index, struct statvfs *fs,
			       dev_t *device)
{
	jaco_auto(names_fd) int fd = -1;
	char name[24];
	struct stat st;

	(void)jaco_str_format(name, sizeof(name), "%zu", index);
	fd = openat(journal->base, name, O_PATH | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0 || fstatvfs(fd, fs) < 0)
		return -1;
	*device = st.st_dev;
	return 0;
}

/* An overwrite counts as an allocation, as it is one on Btrfs or in a hole. */
static int journal_check_room(struct journal *journal, struct jaco_err *err)
{
	dev_t devices[JOURNAL_VOLUMES_MAX] = {0};

	journal->unchecked = 0;
	for (size_t i = 0; i < JOURNAL_VOLUMES_MAX; i++) {
		struct journal_need sum = {.bytes = SPARE_BYTES};
		struct statvfs fs;

		if (i > 0 && journal->needs[i].bytes == 0)
			continue;
		if (journal_stat_volume(journal, i, &fs, &devices[i]) < 0)
			return jaco_err_errno(err, "cannot read the free space");
		for (size_t k = 0; k <= i; k++) {
			sum.bytes += devices[k] == devices[i] ? journal->needs[k].bytes : 0;
			sum.files += devices[k] == devices[i] ? journal->needs[k].files : 0;
		}
		if ((fs.f_blocks > 0 && (uint64_t)fs.f_bavail * fs.f_frsize < sum.bytes) ||
		    (fs.f_files > 0 && fs.f_favail < sum.files))
			return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
					    "its disk is too full for the changes");
	}
	return 0;
}

static int journal_flush(struct journal *journal, struct jaco_err *err)
{
	if (stream_write(journal->fd, journal->queue.data, journal->queue.n) < 0)
		return jaco_err_errno(err, "cannot write the journal");
	journal->unchecked += journal->queue.n;
	jaco_buf_reset(&journal->queue);
	return journal->unchecked >= CHECK_BYTES ? journal_check_room(journal, err) : 0;
}

static int journal_count(struct journal *journal, const struct record *record, struct jaco_err *err)
{
	char name[8];
	uint64_t index;

	(void)jaco_str_format(name, sizeof(name), "%.*s", (int)strcspn(record->path, "/"),
			      record->path);
	if (!jaco_str_to_u64(name, JOURNAL_VOLUMES_MAX - 1, &index))
		return jaco_err_set(err, JACO_PARSE_FAILED, "received an invalid path");
	journal->needs[index].bytes += record->n + (record->type == RECORD_ATTRS ? 0 : BLOCK_BYTES);
	journal->needs[index].files += record->type == RECORD_CREATE;
	return 0;
}

int journal_add(struct journal *journal, const struct record *record, const void *raw, size_t n,
		struct jaco_err *err)
{
	static const uint8_t uncommitted[HEADER_BYTES];

	if (record->type == RECORD_END && journal->fd < 0)
		return 0;
	if (record->type != RECORD_END && journal_count(journal, record, err) < 0)
		return jaco_err_pass(err);
	if (journal->fd < 0) {
		journal->fd = journal_change_name(journal, true);
		if (journal->fd < 0)
			return jaco_err_errno(err, "cannot create the journal");
		jaco_buf_add(&journal->queue, uncommitted, sizeof(uncommitted));
	}
	jaco_buf_add(&journal->queue, raw, n);
	return journal->queue.n >= FLUSH_BYTES ? journal_flush(journal, err) : 0;
}

int journal_commit(struct journal *journal, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = -1;

	if (journal->fd < 0)
		return 0;
	if (journal_flush(journal, err) < 0 || journal_check_room(journal, err) < 0)
		return jaco_err_pass(err);
	if (fsync(journal->fd) < 0 || fsync(journal->top) < 0)
		return jaco_err_errno(err, "cannot write the journal");
	fd = journal->fd;
	journal->fd = -1;
	memset(journal->needs, 0, sizeof(journal->needs));
	if (journal_write_header(fd, HEADER_BYTES, err) < 0)
		return jaco_err_pass(err);
	return journal_finish(journal, err);
}

void journal_close(struct journal *journal)
{
	if (journal->fd >= 0)
		(void)journal_change_name(journal, false);
	names_fd_cleanup(&journal->fd);
	names_fd_cleanup(&journal->top);
	jaco_buf_fini(&journal->queue);
}
