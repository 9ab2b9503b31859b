/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/wire/state_file.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/archive.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/codec.h"
#include "libjaco/wire/print.h"

int jaco_state_file_begin(struct jaco_state_file *file, struct jaco_arena *arena, const char *path,
			  struct jaco_err *err)
{
	const char *slash = strrchr(path, '/');
	char dir[1024];

	*file = (struct jaco_state_file){.arena = arena, .fd = -1};
	file->sha256 = jaco_sha256_begin();
	(void)jaco_str_format(dir, sizeof(dir), "%.*s", slash ? (int)(slash - path) + 1 : 1,
			      slash ? path : ".");
	file->fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	return file->fd >= 0 ? 0 : jaco_err_errno(err, "%s", dir);
}

/* Copy the metadata to the arena by packing and unpacking it. */
static void state_file_copy_meta(struct jaco_state_file *file,
				 const struct wire_backup_chunk *chunk)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

	file->has_meta = jaco_pack(&packed, &wire_backup_meta_desc, chunk->meta, &file->err) >= 0 &&
			 jaco_unpack(&wire_backup_meta_desc, packed.data, packed.n, file->arena,
				     &file->meta, &file->err) >= 0;
	file->n_seal_key = JACO_MIN(chunk->seal_key.n, sizeof(file->seal_key));
	if (file->n_seal_key)
		memcpy(file->seal_key, chunk->seal_key.data, file->n_seal_key);
}

void jaco_state_file_add(struct jaco_state_file *file, const struct wire_backup_chunk *chunk)
{
	if (chunk->meta && !file->has_meta)
		state_file_copy_meta(file, chunk);
	if (file->err.code == JACO_OK &&
	    jaco_fd_write(file->fd, chunk->data.data, chunk->data.n, -1) < 0)
		jaco_err_errno(&file->err, "write the snapshot");
	if (chunk->data.n)
		jaco_sha256_add(file->sha256, chunk->data.data, chunk->data.n);
	file->bytes += chunk->data.n;
}

static int state_file_add_snapshot(struct jaco_state_file *file, struct jaco_archive *archive,
				   struct jaco_err *err)
{
	char data[65536];
	uint64_t at = 0;

	if (jaco_archive_member(archive, "snapshot", file->bytes, err) < 0)
		return -(int)err->code;
	while (at < file->bytes) {
		ssize_t n = pread(file->fd, data, sizeof(data), (off_t)at);

		if (n <= 0)
			return jaco_err_errno(err, "read the snapshot");
		if (jaco_archive_add(archive, data, (size_t)n, err) < 0)
			return -(int)err->code;
		at += (uint64_t)n;
	}
	return 0;
}

static int state_file_write(struct jaco_state_file *file, struct jaco_archive *archive,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf meta = JACO_BUF_INIT;
	json_t *json = jaco_json_from_msg(&wire_backup_meta_desc, &file->meta);

	jaco_json_print(&meta, json);
	json_decref(json);
	jaco_buf_add_char(&meta, '\n');
	if (jaco_archive_member(archive, "meta.json", meta.n, err) < 0 ||
	    jaco_archive_add(archive, meta.data, meta.n, err) < 0 ||
	    jaco_archive_member(archive, "seal.key", file->n_seal_key, err) < 0 ||
	    jaco_archive_add(archive, file->seal_key, file->n_seal_key, err) < 0)
		return -(int)err->code;
	return state_file_add_snapshot(file, archive, err);
}

int jaco_state_file_save(struct jaco_state_file *file, const char *path, const char *passphrase,
			 struct jaco_err *err)
{
	char *sha256 = jaco_arena_alloc(file->arena, JACO_SHA256_TEXT_BYTES);
	struct jaco_archive *archive = NULL;
	int rc;

	jaco_sha256_end(file->sha256, sha256);
	file->sha256 = NULL;
	file->meta.sha256 = sha256;
	if (file->err.code != JACO_OK) {
		*err = file->err;
		return -(int)err->code;
	}
	if (!file->has_meta)
		return jaco_err_set(err, JACO_INTERNAL, "the backup has no header");
	rc = jaco_archive_create(path, passphrase, &archive, err);
	if (rc >= 0)
		rc = state_file_write(file, archive, err);
	if (rc >= 0)
		return jaco_archive_finish(archive, err);
	jaco_archive_discard(archive);
	return rc;
}

void jaco_state_file_fini(struct jaco_state_file *file)
{
	jaco_sha256_discard(&file->sha256);
	jaco_wipe(file->seal_key, sizeof(file->seal_key));
	jaco_fd_close(&file->fd);
}
