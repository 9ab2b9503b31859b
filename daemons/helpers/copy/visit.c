/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/visit.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/record.h"
#include "libjaco/base/str.h"

#define FLAGS (O_PATH | O_NOFOLLOW | O_CLOEXEC)

struct visitor {
	char path[VISIT_PATH_MAX], target[PATH_MAX];
	visit_fn *each;
	void *ctx;
};

static int visit_file(struct visitor *visitor, int fd, struct jaco_err *err);

static int visit_children(struct visitor *visitor, int dir, const struct names *names,
			  struct jaco_err *err)
{
	size_t length = strlen(visitor->path);
	bool is_top = !strchr(visitor->path, '/');

	for (size_t i = 0; i < names->n; i++) {
		jaco_auto(names_fd) int fd = -1;

		if (is_top && jaco_str_eq(names->items[i], RECORD_JOURNAL))
			continue;
		if (!jaco_str_format(visitor->path + length, VISIT_PATH_MAX - length, "/%s",
				     names->items[i]))
			return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "the path is too long");
		fd = openat(dir, names->items[i], FLAGS);
		if (fd < 0 && errno != ENOENT)
			return jaco_err_errno(err, "cannot open it");
		if (fd >= 0 && visit_file(visitor, fd, err) < 0)
			return jaco_err_pass(err);
	}
	visitor->path[length] = '\0';
	return 0;
}

static int visit_file(struct visitor *visitor, int fd, struct jaco_err *err)
{
	struct visit file = {.path = visitor->path, .fd = fd, .target = visitor->target};
	jaco_auto(names) struct names names = {.n = 0};
	ssize_t n;

	if (fstat(fd, &file.st) < 0)
		return jaco_err_errno(err, "cannot examine it");
	if (S_ISSOCK(file.st.st_mode))
		return 0;
	n = S_ISLNK(file.st.st_mode) ? readlinkat(fd, "", visitor->target, PATH_MAX - 1) : 0;
	if (n < 0)
		return jaco_err_errno(err, "cannot read the link");
	visitor->target[n] = '\0';
	if (!S_ISDIR(file.st.st_mode))
		return visitor->each(visitor->ctx, &file, err);
	if (names_read(&names, fd, err) < 0)
		return jaco_err_pass(err);
	file.has_children = names.n > 0;
	file.target = "";
	if (visitor->each(visitor->ctx, &file, err) < 0 ||
	    visit_children(visitor, fd, &names, err) < 0)
		return jaco_err_pass(err);
	file.is_left = true;
	return visitor->each(visitor->ctx, &file, err);
}

static int visit_open(int base, size_t index, const char *name)
{
	char path[PATH_MAX];

	(void)jaco_str_format(path, sizeof(path), "%zu/%s", index, name);
	return openat(base, path, FLAGS | O_DIRECTORY);
}

int visit_all(int base, char **args, size_t n, visit_fn *each, void *ctx, struct jaco_err *err)
{
	struct visitor visitor = {.each = each, .ctx = ctx};

	for (size_t i = 0; i < n; i++, args += 3) {
		jaco_auto(names_fd) int top = visit_open(base, i, args[2]);

		if (top < 0 && errno == ENOENT)
			top = visit_open(base, i, args[1]);
		if (top < 0)
			return jaco_err_errno(err, "cannot open %.200s", args[0]);
		(void)jaco_str_copy(visitor.path, NAME_MAX, args[0]);
		if (visit_file(&visitor, top, err) < 0)
			return jaco_err_wrap(err, "%.200s", visitor.path);
	}
	return 0;
}

/* The start of the next block from @at on that may have data. */
static off_t visit_skip_hole(int fd, off_t at, off_t size)
{
	off_t next = lseek(fd, at, SEEK_DATA);

	if (next < 0)
		return errno == ENXIO ? size : at;
	return JACO_MAX(at, next - next % VISIT_BYTES);
}

int visit_read(const struct visit *file, visit_data_fn *each, void *ctx, struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = -1;
	char data[VISIT_BYTES];

	if (!S_ISREG(file->st.st_mode))
		return 0;
	fd = open(attrs_path_of(file->fd).text, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return jaco_err_errno(err, "cannot open it");
	for (off_t at = 0; (at = visit_skip_hole(fd, at, file->st.st_size)) < file->st.st_size;) {
		ssize_t n = pread(fd, data,
				  (size_t)JACO_MIN(file->st.st_size - at, (off_t)VISIT_BYTES), at);

		if (n <= 0)
			return n < 0 ? jaco_err_errno(err, "cannot read it") : 0;
		if ((data[0] || memcmp(data, data + 1, (size_t)n - 1) != 0) &&
		    each(ctx, at, data, (size_t)n, err) < 0)
			return jaco_err_pass(err);
		at += n;
	}
	return 0;
}
