/* SPDX-License-Identifier: Apache-2.0
 *
 * attrs.c - the encoding is seven numbers of 8 bytes, then for each extended attribute its name
 * with a NUL, the length of its value in 4 bytes, and the value.  ACLs are extended attributes. */
#include "daemons/helpers/copy/attrs.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "libjaco/base/le.h"
#include "libjaco/base/str.h"

enum { MODE, UID, GID, ATIME_S, ATIME_NS, MTIME_S, MTIME_NS, N_NUMBERS };

#define NUMBER_BYTES sizeof(uint64_t)
#define LENGTH_BYTES sizeof(uint32_t)

struct attrs_path attrs_path_of(int fd)
{
	struct attrs_path path;

	(void)jaco_str_format(path.text, sizeof(path.text), "/proc/self/fd/%d", fd);
	return path;
}

static bool attrs_is_copied(const char *name)
{
	static const char *const of_host[] = {"security.selinux", "security.SMACK", "security.ima",
					      "security.evm"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(of_host); i++)
		if (jaco_str_starts(name, of_host[i]))
			return false;
	return jaco_str_starts(name, "user.") || jaco_str_starts(name, "trusted.") ||
	       jaco_str_starts(name, "security.") || jaco_str_starts(name, "system.posix_acl_");
}

/* Returns the bytes in @names. */
static int attrs_list(const char *path, char names[static XATTR_LIST_MAX], struct jaco_err *err)
{
	ssize_t n = listxattr(path, names, XATTR_LIST_MAX);

	if (n < 0 && errno != ENOTSUP)
		return jaco_err_errno(err, "cannot list the extended attributes");
	return n < 0 ? 0 : (int)n;
}

static void attrs_add_number(struct jaco_buf *out, uint64_t number, size_t n)
{
	uint8_t bytes[NUMBER_BYTES];

	jaco_le_put(bytes, number, n);
	jaco_buf_add(out, bytes, n);
}

int attrs_read(int fd, const struct stat *st, struct jaco_buf *out, struct jaco_err *err)
{
	const uint64_t numbers[N_NUMBERS] = {[MODE] = st->st_mode,
					     [UID] = st->st_uid,
					     [GID] = st->st_gid,
					     [ATIME_S] = (uint64_t)st->st_atim.tv_sec,
					     [ATIME_NS] = (uint64_t)st->st_atim.tv_nsec,
					     [MTIME_S] = (uint64_t)st->st_mtim.tv_sec,
					     [MTIME_NS] = (uint64_t)st->st_mtim.tv_nsec};
	struct attrs_path path = attrs_path_of(fd);
	char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
	int n = attrs_list(path.text, names, err);

	if (n < 0)
		return n;
	for (size_t i = 0; i < N_NUMBERS; i++)
		attrs_add_number(out, numbers[i], NUMBER_BYTES);
	for (const char *name = names; name < names + n; name += strlen(name) + 1) {
		ssize_t length;

		if (!attrs_is_copied(name) || jaco_str_eq(name, ATTRS_MARK))
			continue;
		length = getxattr(path.text, name, value, sizeof(value));
		if (length < 0 && errno == ENODATA)
			continue;
		if (length < 0)
			return jaco_err_errno(err, "cannot read the attribute %s", name);
		jaco_buf_add(out, name, strlen(name) + 1);
		attrs_add_number(out, (uint64_t)length, LENGTH_BYTES);
		jaco_buf_add(out, value, (size_t)length);
	}
	return out->overflow ? jaco_err_set(err, JACO_LIMIT_EXCEEDED,
					    "its extended attributes are too large")
			     : 0;
}

/* A new file may have inherited an ACL from its directory. */
static int attrs_clear_extended(const char *path, struct jaco_err *err)
{
	char names[XATTR_LIST_MAX];
	int n = attrs_list(path, names, err);

	if (n < 0)
		return n;
	for (const char *name = names; name < names + n; name += strlen(name) + 1)
		if (attrs_is_copied(name) && removexattr(path, name) < 0 && errno != ENODATA)
			return jaco_err_errno(err, "cannot remove the attribute %s", name);
	return 0;
}

static int attrs_set_extended(const char *path, const uint8_t *data, size_t n, struct jaco_err *err)
{
	while (n > 0) {
		const char *name = (const char *)data;
		size_t head = strnlen(name, n) + 1 + LENGTH_BYTES;
		size_t length =
			head <= n ? jaco_le_get(data + head - LENGTH_BYTES, LENGTH_BYTES) : 0;

		if (head + length > n || !attrs_is_copied(name))
			return jaco_err_set(err, JACO_PARSE_FAILED,
					    "received an invalid attribute");
		if (!jaco_str_eq(name, ATTRS_MARK) &&
		    setxattr(path, name, data + head, length, 0) < 0)
			return jaco_err_errno(err, "cannot set the attribute %s", name);
		data += head + length;
		n -= head + length;
	}
	return 0;
}

/* The owner comes first: changing it clears the set-user-ID bit and the file's capabilities. */
int attrs_apply(int fd, const void *data, size_t n, struct jaco_err *err)
{
	struct attrs_path path = attrs_path_of(fd);
	const uint8_t *bytes = data;
	uint64_t numbers[N_NUMBERS];
	struct timespec times[2];

	if (n < sizeof(numbers))
		return jaco_err_set(err, JACO_PARSE_FAILED, "received incomplete attributes");
	for (size_t i = 0; i < N_NUMBERS; i++)
		numbers[i] = jaco_le_get(bytes + i * NUMBER_BYTES, NUMBER_BYTES);
	times[0] = (struct timespec){(time_t)numbers[ATIME_S], (long)numbers[ATIME_NS]};
	times[1] = (struct timespec){(time_t)numbers[MTIME_S], (long)numbers[MTIME_NS]};
	if (fchownat(fd, "", (uid_t)numbers[UID], (gid_t)numbers[GID], AT_EMPTY_PATH) < 0)
		return jaco_err_errno(err, "cannot set the owner");
	if (attrs_clear_extended(path.text, err) < 0 ||
	    attrs_set_extended(path.text, bytes + sizeof(numbers), n - sizeof(numbers), err) < 0)
		return -(int)err->code;
	if (!S_ISLNK(numbers[MODE]) && chmod(path.text, numbers[MODE] & ALLPERMS) < 0)
		return jaco_err_errno(err, "cannot set the mode");
	if (utimensat(AT_FDCWD, path.text, times, 0) < 0)
		return jaco_err_errno(err, "cannot set the times");
	return 0;
}
