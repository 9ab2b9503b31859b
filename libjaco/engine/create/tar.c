/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/create/tar.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/tar.h"

/* Name and, for long paths, the prefix before a slash. */
static bool set_path(struct jaco_tar_head *h, const char *path)
{
	size_t n = strlen(path);
	const char *cut;

	if (n <= sizeof(h->name)) {
		memcpy(h->name, path, n);
		return true;
	}
	cut = strchr(path + n - sizeof(h->name) - 1, '/');
	if (!cut || (size_t)(cut - path) > sizeof(h->prefix) || !cut[1])
		return false;
	memcpy(h->prefix, path, (size_t)(cut - path));
	memcpy(h->name, cut + 1, strlen(cut + 1));
	return true;
}

static bool tar_add_entry(struct jaco_buf *out, const char *path, struct jaco_tar_head head,
			  const void *data, size_t n)
{
	static const char zeros[JACO_TAR_BLOCK];

	while (*path == '/')
		path++;
	if (!*path || !set_path(&head, path))
		return false;
	jaco_tar_seal(&head);
	jaco_buf_add(out, &head, sizeof(head));
	jaco_buf_add(out, data, n);
	jaco_buf_add(out, zeros, -n % JACO_TAR_BLOCK);
	return true;
}

bool tar_add(struct jaco_buf *out, const char *path, uint32_t mode, uint32_t uid, uint32_t gid,
	     const void *data, size_t n)
{
	return tar_add_entry(out, path, jaco_tar_head('0', mode, uid, gid, n, 0), data, n);
}

bool tar_directory(struct jaco_buf *out, const char *path, uint32_t mode, uint32_t uid,
		   uint32_t gid)
{
	if (!tar_add_entry(out, path, jaco_tar_head('5', mode, uid, gid, 0, 0), "", 0))
		return false;
	tar_end(out);
	return true;
}

void tar_end(struct jaco_buf *out)
{
	static const char zeros[2 * JACO_TAR_BLOCK];

	jaco_buf_add(out, zeros, sizeof(zeros));
}

uint32_t tar_number(const char *text)
{
	uint64_t value = 0;

	return text && jaco_str_to_u64(text, UINT32_MAX, &value) ? (uint32_t)value : 0;
}

static bool is_below(const char *path, const char *dir)
{
	size_t n = strlen(dir);

	while (n > 0 && dir[n - 1] == '/')
		n--;
	return jaco_path_is_below_n(path, dir, n);
}

bool tar_reaches(const struct jaco_service *service, const struct jaco_file *file)
{
	struct jaco_tar_head head;

	if (file->is_secret || file->is_kept || service->read_only ||
	    !set_path(&head, file->target + strspn(file->target, "/")))
		return false;
	for (size_t i = 0; i < service->n_mounts; i++)
		if (is_below(file->target, service->mounts[i].target))
			return false;
	for (size_t i = 0; i < service->n_tmpfs; i++)
		if (is_below(file->target, service->tmpfs[i].target))
			return false;
	return true;
}

bool tar_files(const struct jaco_service *service, int64_t mtime_s, struct jaco_buf *out)
{
	bool is_any = false;

	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *f = &service->files[i];

		if (f->content && tar_reaches(service, f))
			is_any |= tar_add_entry(out, f->target,
						jaco_tar_head('0', f->mode, tar_number(f->uid),
							      tar_number(f->gid), f->content_bytes,
							      mtime_s),
						f->content, f->content_bytes);
	}
	tar_end(out);
	return is_any;
}
