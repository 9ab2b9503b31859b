/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/view_file.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/hash.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/codec.h"
#include "libjaco/wire/cursor.h"

#define FILE_MAX    ((size_t)256 * 1024 * 1024)
#define BATCHES_MIN ((size_t)64 * 1024) /* bytes that even a small file may grow by */

static const char magic[] = "JACOVIEW1\n";

/* The first part and each batch are a revision and a list of entries. */
static void view_file_pack(struct jaco_buf *out, uint64_t revision,
			   const struct wire_entry *entries, size_t n)
{
	jaco_pack_u64(out, revision);
	jaco_pack_array(out, n);
	for (size_t i = 0; i < n; i++)
		(void)jaco_pack(out, &wire_entry_desc, &entries[i], NULL);
}

static int view_file_unpack(struct jaco_cursor *cursor, jaco_view_file_fn *fn, void *ctx,
			    uint64_t *out_revision, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	uint32_t n;

	*out_revision = jaco_cursor_u64(cursor, UINT64_MAX);
	n = jaco_cursor_array(cursor);
	for (uint32_t i = 0; i < n; i++) {
		struct wire_entry entry;

		if (jaco_unpack_at(&wire_entry_desc, cursor, &arena, &entry, err) < 0)
			return jaco_err_pass(err);
		fn(ctx, &entry);
		jaco_arena_reset(&arena);
	}
	return cursor->state == JACO_CURSOR_OK
		       ? 0
		       : jaco_err_set(err, JACO_VALIDATION_FAILED, "the saved view is malformed");
}

/* A batch is followed by the hash of its bytes. */
static bool view_file_has_batch(struct jaco_cursor cursor)
{
	const uint8_t *begin = cursor.at;
	uint64_t hash;

	jaco_cursor_skip(&cursor);
	jaco_cursor_skip(&cursor);
	if (cursor.state != JACO_CURSOR_OK)
		return false;
	hash = jaco_hash(JACO_HASH_START, begin, (size_t)(cursor.at - begin));
	return jaco_cursor_u64(&cursor, UINT64_MAX) == hash && cursor.state == JACO_CURSOR_OK;
}

int jaco_view_file_read(const struct jaco_view_file *file, jaco_view_file_fn *fn, void *ctx,
			uint64_t *out_revision, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf data = JACO_BUF_INIT;
	size_t head = sizeof(magic) - 1;
	struct jaco_cursor cursor;

	if (!file->path[0] || !jaco_fs_exists(file->path))
		return 0;
	if (jaco_fs_read(file->path, FILE_MAX, &data, err) < 0)
		return jaco_err_pass(err);
	if (data.n < head || memcmp(data.data, magic, head) != 0)
		return 0;
	cursor = jaco_cursor_over(data.data + head, data.n - head);
	if (view_file_unpack(&cursor, fn, ctx, out_revision, err) < 0)
		return jaco_err_pass(err);
	while (view_file_has_batch(cursor)) {
		if (view_file_unpack(&cursor, fn, ctx, out_revision, err) < 0)
			return jaco_err_pass(err);
		jaco_cursor_skip(&cursor);
	}
	return 1;
}

int jaco_view_file_write(struct jaco_view_file *file, uint64_t revision,
			 const struct wire_entry *entries, size_t n, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_BOUND(FILE_MAX);
	struct stat st;

	file->whole_bytes = 0;
	jaco_buf_add(&out, magic, sizeof(magic) - 1);
	view_file_pack(&out, revision, entries, n);
	file->bytes = out.n;
	if (out.overflow)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "it has more than %zu bytes",
				    FILE_MAX);
	if (jaco_fs_replace_cache(file->path, out.data, out.n, 0600, err) < 0)
		return jaco_err_pass(err);
	if (stat(file->path, &st) == 0) {
		file->whole_bytes = out.n;
		file->inode = st.st_ino;
	}
	return 0;
}

bool jaco_view_file_append(struct jaco_view_file *file, uint64_t revision,
			   const struct wire_entry *entries, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	jaco_auto(jaco_fd) int fd = -1;
	size_t most = file->whole_bytes + JACO_MAX(file->whole_bytes, BATCHES_MIN);
	struct stat st;

	if (!file->whole_bytes)
		return false;
	view_file_pack(&out, revision, entries, n);
	jaco_pack_u64(&out, jaco_hash(JACO_HASH_START, out.data, out.n));
	if (file->bytes + out.n > JACO_MIN(most, FILE_MAX))
		return false;
	/* during an upgrade, two proxyd save to one path */
	fd = open(file->path, O_WRONLY | O_APPEND | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0 || st.st_ino != file->inode ||
	    (size_t)st.st_size != file->bytes || write(fd, out.data, out.n) != (ssize_t)out.n)
		return false;
	file->bytes += out.n;
	return true;
}
