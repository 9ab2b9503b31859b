/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/files/tail.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/record.h"
#include "daemons/helpers/files/relay.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"

#define SERIES      "jaco-series"
#define NEW         RECORD_OWN "new"
#define FIRST_BYTES (BINLOG_MAGIC_BYTES + BINLOG_FLAGS_AT + 1) /* up to the flag that differs */

static void tail_name_own(uint32_t number, char out[static TAIL_NAME_BYTES])
{
	(void)jaco_str_format(out, TAIL_NAME_BYTES, RECORD_OWN "%08" PRIu32, number);
}

static void tail_name_original(const struct tail_copy *copy, uint32_t number,
			       char out[static TAIL_NAME_BYTES])
{
	(void)jaco_str_format(out, TAIL_NAME_BYTES, "%s.%06" PRIu32, copy->log, number);
}

void tail_name_file(const struct tail *tail, char out[static TAIL_NAME_BYTES])
{
	tail_name_original(&tail->copy, tail->number, out);
}

/* --- the copy --- */

/* NULL if the file is missing, or ends within a line. */
static char *tail_read_last_line(const char *path, char out[static 512])
{
	jaco_auto(names_fd) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	off_t size = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
	ssize_t n = size > 0 ? pread(fd, out, 512, JACO_MAX(size - 512, 0)) : 0;
	char *end;

	if (n <= 0 || out[n - 1] != '\n')
		return NULL;
	out[n - 1] = '\0';
	end = strrchr(out, '\n');
	return end ? end + 1 : out;
}

/* Rule 4: only a copy with the series of this standby was made under the lock. */
static int tail_read_copy(const char *standby, struct tail_copy *out, struct jaco_err *err)
{
	char text[512], path[TAIL_NAME_BYTES], *line = tail_read_last_line(SERIES, text);
	const char *owner = strsep(&line, " "), *token = strsep(&line, " ");

	(void)strsep(&line, " ");
	if (!line || !jaco_str_eq(owner, standby) || strchr(line, '/') ||
	    !jaco_str_copy(out->token, sizeof(out->token), token) ||
	    !jaco_str_copy(out->log, sizeof(out->log), line))
		return jaco_err_set(err, JACO_UNAVAILABLE, "the copy is not ready for the log yet");
	(void)jaco_str_format(path, sizeof(path), "%s.index", out->log);
	line = tail_read_last_line(path, text);
	if (!line || !binlog_parse_name(line, &out->number))
		return jaco_err_set(err, JACO_UNAVAILABLE, "the copy has no binary log");
	return 0;
}

int tail_check_copy(const char *standby, struct jaco_err *err)
{
	return tail_read_copy(standby, &(struct tail_copy){.number = 0}, err);
}

/* Map the last file of the copy.  Call relay_close() even after a failure. */
static int tail_open_copy(const struct tail_copy *copy, struct binlog *out, struct jaco_err *err)
{
	char path[TAIL_NAME_BYTES];

	tail_name_original(copy, copy->number, path);
	return relay_open(path, out, err) ? 0 : jaco_err_wrap(err, "%s of the copy", path);
}

static int tail_open_own(uint32_t number, struct binlog *out, struct jaco_err *err)
{
	char path[TAIL_NAME_BYTES];

	tail_name_own(number, path);
	return relay_open(path, out, err) ? 0 : jaco_err_wrap(err, "%s", path);
}

static void tail_log_cleanup(struct binlog *log)
{
	relay_close(log);
}

/* Advance @log to the end of its whole transactions.  @out_last is where the last one begins. */
static int tail_scan(struct binlog *log, size_t *out_last, struct jaco_err *err)
{
	struct binlog_transaction one;
	int rc;

	*out_last = BINLOG_MAGIC_BYTES;
	while ((rc = binlog_next(log, &one, err)) > 0)
		*out_last = one.at;
	return rc;
}

/* Are the first @n bytes equal, as far as both files have them? */
static bool tail_is_same(const struct binlog *a, const struct binlog *b, size_t n)
{
	n = JACO_MIN(n, JACO_MIN(a->n, b->n));
	return memcmp(a->data, b->data, FIRST_BYTES - 1) == 0 &&
	       memcmp(a->data + FIRST_BYTES, b->data + FIRST_BYTES, n - FIRST_BYTES) == 0;
}

/* --- the files --- */

/* Without files, both numbers are 0. */
static int tail_list(uint32_t *out_first, uint32_t *out_last, struct jaco_err *err)
{
	jaco_auto(names_fd) int dir = open(".", O_PATH | O_CLOEXEC);
	jaco_auto(names) struct names names = {.n = 0};

	*out_first = *out_last = 0;
	if (names_read(&names, dir, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < names.n; i++)
		if (jaco_str_starts(names.items[i], RECORD_OWN) &&
		    binlog_parse_name(names.items[i], out_last) && !*out_first)
			*out_first = *out_last;
	return 0;
}

static void tail_remove_before(struct tail *tail, uint32_t number)
{
	char path[TAIL_NAME_BYTES];

	for (; tail->first && tail->first < number; tail->first++) {
		tail_name_own(tail->first, path);
		(void)unlink(path);
	}
}

/* Rule 11.  A pass that has changed the index is committed, and will be completed. */
void tail_trim(struct tail *tail)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct tail_copy copy;

	if (tail_read_copy(tail->standby, &copy, &ignored) < 0)
		return;
	tail->copy = copy;
	tail_remove_before(tail, JACO_MIN(copy.number, tail->number - (tail->fd < 0)));
}

/* Has the primary's log begun again, as after RESET MASTER?  A pass may show a part of a file. */
static int tail_is_foreign(const struct tail *tail, struct jaco_err *err)
{
	jaco_auto(tail_log) struct binlog copy = {.n = 0};
	jaco_auto(tail_log) struct binlog own = {.n = 0};

	if (tail_open_copy(&tail->copy, &copy, err) < 0)
		return jaco_err_pass(err);
	if (tail_open_own(tail->copy.number, &own, &(struct jaco_err){.code = JACO_OK}) >= 0 &&
	    tail_is_same(&copy, &own, copy.at))
		return 0;
	return access(RECORD_JOURNAL, F_OK) < 0
		       ? 1
		       : jaco_err_set(err, JACO_UNAVAILABLE, "a pass is changing the copy");
}

/* The last transaction is received again, which shows that the log is the same.  What follows it
 * was never acknowledged, unless it is damaged; so it stays until the primary has answered. */
static int tail_resume(struct tail *tail, struct jaco_err *err)
{
	jaco_auto(tail_log) struct binlog log = {.n = 0};
	char path[TAIL_NAME_BYTES];
	size_t last;

	if (tail_open_own(tail->number, &log, err) < 0)
		return jaco_err_pass(err);
	(void)tail_scan(&log, &last, NULL);
	tail->offset = last <= UINT32_MAX ? last : BINLOG_MAGIC_BYTES;
	tail->known = log.at;
	tail->has_excess = log.at < log.n;
	tail->is_dirty = true;
	tail_name_own(tail->number, path);
	tail->fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	return tail->fd < 0 ? jaco_err_errno(err, "cannot open %s", path)
			    : tail_write(tail, true, err);
}

int tail_open(struct tail *tail, struct jaco_err *err)
{
	uint32_t last;
	int rc = 0;

	if (tail_read_copy(tail->standby, &tail->copy, err) < 0 ||
	    tail_list(&tail->first, &last, err) < 0 ||
	    (tail->copy.number <= last && (rc = tail_is_foreign(tail, err)) < 0))
		return jaco_err_pass(err);
	(void)unlink(RECORD_REPLAYED);
	if (tail->copy.number <= last && rc == 0) {
		tail->number = last;
		return tail_resume(tail, err);
	}
	if (rc > 0) {
		tail_remove_before(tail, last + 1);
		tail->first = 0;
	}
	tail->number = tail->copy.number;
	tail->offset = BINLOG_MAGIC_BYTES;
	return 0;
}

void tail_close(struct tail *tail)
{
	names_fd_cleanup(&tail->fd);
	jaco_buf_fini(&tail->queue);
	*tail = TAIL_INIT(tail->standby);
}

/* --- receiving --- */

int tail_write(struct tail *tail, bool is_durable, struct jaco_err *err)
{
	struct jaco_buf *queue = &tail->queue;

	for (size_t done = 0; done < queue->n;) {
		ssize_t n = pwrite(tail->fd, queue->data + done, queue->n - done,
				   (off_t)(tail->offset - queue->n + done));

		if (n < 0)
			return jaco_err_errno(err, "cannot write the tail of the log");
		done += (size_t)n;
		tail->is_dirty = true;
	}
	if (queue->cap > RECORD_DATA_MAX)
		jaco_buf_fini(queue);
	jaco_buf_reset(queue);
	if (!is_durable || tail->fd < 0)
		return 0;
	if (tail->is_dirty && fdatasync(tail->fd) < 0)
		return jaco_err_errno(err, "cannot flush the tail of the log");
	tail->is_dirty = false;
	tail->flushed = (uint64_t)tail->number << RELAY_OFFSET_BITS | tail->offset;
	return 0;
}

/* Rule 11: it may take half of the space that would be free without it. */
static int tail_check_room(const struct tail *tail, struct jaco_err *err)
{
	char path[TAIL_NAME_BYTES];
	uint64_t bytes = 0;
	struct statvfs fs;
	struct stat st;

	for (uint32_t number = tail->copy.number; number < tail->number; number++) {
		tail_name_own(number, path);
		bytes += stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
	}
	if (statvfs(".", &fs) == 0 && bytes > (uint64_t)fs.f_bavail * fs.f_frsize)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the tail of the log takes half of the free disk space");
	return 0;
}

/* Rule 12: another version might not start on the copy.  A file never lacks its format. */
static int tail_begin_file(struct tail *tail, const struct protocol_event *format,
			   struct jaco_err *err)
{
	jaco_auto(names_fd) int dir = open(".", O_RDONLY | O_CLOEXEC);
	jaco_auto(tail_log) struct binlog copy = {.n = 0};
	char path[TAIL_NAME_BYTES];
	struct binlog log;

	jaco_buf_add(&tail->queue, BINLOG_MAGIC, BINLOG_MAGIC_BYTES);
	jaco_buf_add(&tail->queue, format->data, format->n);
	tail_trim(tail);
	if (binlog_open(&log, tail->queue.data, tail->queue.n, err) < 0 ||
	    tail_open_copy(&tail->copy, &copy, err) < 0 || tail_check_room(tail, err) < 0)
		return jaco_err_pass(err);
	if (!binlog_has_same_server(&log, &copy))
		return jaco_err_set(err, JACO_CONFLICT,
				    "the copy is of another version of the server");
	tail->offset = tail->queue.n;
	(void)unlink(NEW);
	tail->fd = open(NEW, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (tail->fd < 0)
		return jaco_err_errno(err, "cannot create " NEW);
	if (tail_write(tail, true, err) < 0)
		return jaco_err_pass(err);
	tail_name_own(tail->number, path);
	if (rename(NEW, path) < 0 || fsync(dir) < 0)
		return jaco_err_errno(err, "cannot create %s", path);
	tail->first = tail->first ?: tail->number;
	return 0;
}

/* A server that crashed has left its file open, and has rolled back a transaction that is cut.
 * The replay must be able to tell that from a file that has lost its end. */
static int tail_end_file(struct tail *tail, struct jaco_err *err)
{
	jaco_auto(tail_log) struct binlog log = {.n = 0};
	uint8_t stop[BINLOG_HEADER_BYTES + BINLOG_CHECKSUM_BYTES];
	size_t last;

	if (tail->is_closed)
		return tail_write(tail, true, err);
	if (tail_write(tail, false, err) < 0 || tail_open_own(tail->number, &log, err) < 0 ||
	    tail_scan(&log, &last, err) < 0)
		return jaco_err_pass(err);
	if (log.is_closed)
		return tail_write(tail, true, err);
	if (ftruncate(tail->fd, (off_t)log.at) < 0)
		return jaco_err_errno(err, "cannot end a file of the tail");
	jaco_buf_add(&tail->queue, stop, binlog_make_stop(&log, stop));
	tail->offset = log.at + tail->queue.n;
	return tail_write(tail, true, err);
}

static int tail_refuse(const struct tail *tail, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT,
			    "the primary's log does not continue at byte %" PRIu64
			    " of file %" PRIu32,
			    tail->offset, tail->number);
}

static int tail_switch(struct tail *tail, const struct protocol_event *file, struct jaco_err *err)
{
	if (file->number == tail->number && file->offset == tail->offset)
		return 0;
	if (file->number != tail->number + 1 || file->offset != BINLOG_MAGIC_BYTES || tail->fd < 0)
		return tail_refuse(tail, err);
	if (tail_end_file(tail, err) < 0)
		return jaco_err_pass(err);
	names_fd_cleanup(&tail->fd);
	*tail = (struct tail){.standby = tail->standby,
			      .copy = tail->copy,
			      .first = tail->first,
			      .number = file->number,
			      .fd = -1,
			      .offset = BINLOG_MAGIC_BYTES,
			      .flushed = tail->flushed,
			      .queue = tail->queue};
	return 0;
}

static bool tail_has_event(struct tail *tail, const struct protocol_event *event)
{
	char *known = jaco_buf_reserve(&tail->queue, event->n);

	JACO_ASSERT(tail->queue.n == 0);
	return pread(tail->fd, known, event->n, (off_t)tail->offset) == (ssize_t)event->n &&
	       memcmp(known, event->data, event->n) == 0;
}

/* Rule 2: the tail has no gap. */
int tail_add(struct tail *tail, const struct protocol_event *event, struct jaco_err *err)
{
	uint8_t type = event->data[BINLOG_TYPE_AT];

	if (event->kind == PROTOCOL_FILE)
		return tail_switch(tail, event, err);
	if (event->kind == PROTOCOL_SIGN ||
	    (event->kind == PROTOCOL_FORMAT && tail->offset != BINLOG_MAGIC_BYTES))
		return 0;
	if (event->end && event->end != (uint32_t)(tail->offset + event->n))
		return tail_refuse(tail, err);
	if (tail->fd < 0)
		return tail_begin_file(tail, event, err);
	if (tail->offset < tail->known) {
		if (!tail_has_event(tail, event))
			return tail_refuse(tail, err);
	} else {
		if (tail->has_excess && ftruncate(tail->fd, (off_t)tail->known) < 0)
			return jaco_err_errno(err, "cannot shorten the tail of the log");
		tail->has_excess = false;
		jaco_buf_add(&tail->queue, event->data, event->n);
	}
	tail->offset += event->n;
	tail->is_closed = type == BINLOG_ROTATE || type == BINLOG_STOP;
	return 0;
}

/* --- the replay --- */

/* Rule 2 again, now that nothing changes: set the positions of @spec. */
static int tail_find_range(const char *standby, struct relay_spec *spec, struct jaco_err *err)
{
	jaco_auto(tail_log) struct binlog log = {.n = 0};
	jaco_auto(tail_log) struct binlog own = {.n = 0};
	struct tail_copy copy;
	uint32_t first, last;
	size_t ignored;

	if (tail_read_copy(standby, &copy, err) < 0 || tail_list(&first, &last, err) < 0 ||
	    tail_open_copy(&copy, &log, err) < 0)
		return jaco_err_pass(err);
	if (tail_scan(&log, &ignored, err) < 0)
		return jaco_err_wrap(err, "the binary log of the copy");
	if (!last)
		return jaco_err_set(err, JACO_CONFLICT, "the copy has no tail");
	spec->from = spec->to = (uint64_t)copy.number << RELAY_OFFSET_BITS | log.at;
	if (last < copy.number)
		return 0;
	if (tail_open_own(copy.number, &own, err) < 0)
		return jaco_err_pass(err);
	if (!tail_is_same(&log, &own, log.at))
		return jaco_err_set(err, JACO_CONFLICT,
				    "file %" PRIu32 " of the tail differs from that of the copy",
				    copy.number);
	relay_close(&own);
	if (tail_open_own(last, &own, err) < 0)
		return jaco_err_pass(err);
	spec->to = (uint64_t)last << RELAY_OFFSET_BITS | own.n;
	return 0;
}

int tail_make_relay(const char *standby, const char *path, struct jaco_err *err)
{
	struct relay_spec spec = {
		.prefix = RECORD_OWN, .at_ms = INT64_MAX / 2, .until_ms = INT64_MAX / 2};
	int rc;

	if (tail_find_range(standby, &spec, err) < 0)
		return jaco_err_pass(err);
	spec.file = fopen(path, "we");
	if (!spec.file)
		return jaco_err_errno(err, "cannot create %s", path);
	rc = relay_print(&spec, err);
	(void)fclose(spec.file);
	return rc;
}
