/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/stream/pack.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define CHUNK_BYTES 65536

struct packing {
	const struct pack_options *options;
	size_t n_root; /* length of the path prefix that options->as replaces */
	tar_write_fn *write;
	void *ctx;
	uint64_t n_left_out;
	struct tar_entry entry;
};

static int pack_write_header(struct packing *p, struct jaco_err *err)
{
	if (p->options->on_entry)
		p->options->on_entry(p->options->ctx, &p->entry);
	return tar_put(p->write, p->ctx, &p->entry, err);
}

/* Write exactly as many bytes as the entry's header declares. */
static int pack_write_content(struct packing *p, const char *path, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	uint64_t left = p->entry.size;
	char data[CHUNK_BYTES];

	if (fd < 0)
		return jaco_err_errno(err, "%s", path);
	while (left > 0) {
		ssize_t n = read(fd, data, left < sizeof(data) ? (size_t)left : sizeof(data));

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return jaco_err_errno(err, "%s", path);
		if (n == 0)
			return jaco_err_set(err, JACO_CONFLICT,
					    "%.400s became shorter while it was read", path);
		if (p->write(p->ctx, data, (size_t)n, err) < 0)
			return -(int)err->code;
		left -= (uint64_t)n;
	}
	return tar_pad(p->write, p->ctx, p->entry.size, err);
}

static int pack_write_symlink(struct packing *p, const char *path, struct jaco_err *err)
{
	ssize_t n = readlink(path, p->entry.link, sizeof(p->entry.link) - 1);

	if (n < 0)
		return jaco_err_errno(err, "%s", path);
	p->entry.link[n] = '\0';
	return pack_write_header(p, err);
}

static int pack_write_entry(struct packing *p, const FTSENT *at, struct jaco_err *err)
{
	const struct stat *st = at->fts_statp;
	struct tar_entry *entry = &p->entry;

	*entry = (struct tar_entry){.mode = st->st_mode & 07777, .mtime_s = st->st_mtime};
	if (p->options->has_owners) {
		entry->uid = st->st_uid;
		entry->gid = st->st_gid;
	}
	if (!jaco_str_format(entry->path, sizeof(entry->path), "%s%s%s", p->options->as,
			     at->fts_path + p->n_root, S_ISDIR(st->st_mode) ? "/" : ""))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%.300s: the name is too long",
				    at->fts_path);
	if (S_ISDIR(st->st_mode)) {
		entry->kind = TAR_DIR;
		return pack_write_header(p, err);
	}
	if (S_ISLNK(st->st_mode)) {
		entry->kind = TAR_SYMLINK;
		return pack_write_symlink(p, at->fts_accpath, err);
	}
	if (!S_ISREG(st->st_mode)) {
		p->n_left_out++;
		return 0;
	}
	entry->kind = TAR_FILE;
	entry->size = (uint64_t)st->st_size;
	return pack_write_header(p, err) < 0 ? -(int)err->code
					     : pack_write_content(p, at->fts_accpath, err);
}

static int pack_write_tree(struct packing *p, FTS *fts, struct jaco_err *err)
{
	FTSENT *at;

	for (errno = 0; (at = fts_read(fts)); errno = 0) {
		if (at->fts_info == FTS_DP)
			continue;
		if (at->fts_info == FTS_DNR || at->fts_info == FTS_ERR || at->fts_info == FTS_NS) {
			errno = at->fts_errno;
			return jaco_err_errno(err, "%s", at->fts_path);
		}
		if (pack_write_entry(p, at, err) < 0)
			return -(int)err->code;
	}
	return errno ? jaco_err_errno(err, "reading a directory")
		     : tar_finish(p->write, p->ctx, err);
}

int pack(const char *path, const struct pack_options *options, tar_write_fn *write, void *ctx,
	 uint64_t *out_left_out, struct jaco_err *err)
{
	char *const roots[] = {(char *)(uintptr_t)path, NULL};
	struct packing *p = jaco_alloc(sizeof(*p));
	FTS *fts = fts_open(roots,
			    FTS_PHYSICAL | FTS_NOCHDIR | (options->is_followed ? FTS_COMFOLLOW : 0),
			    NULL);
	int rc;

	*p = (struct packing){
		.options = options, .n_root = strlen(path), .write = write, .ctx = ctx};
	rc = fts ? pack_write_tree(p, fts, err) : jaco_err_errno(err, "%s", path);
	if (fts)
		(void)fts_close(fts);
	*out_left_out = p->n_left_out;
	jaco_free(p);
	return rc;
}
